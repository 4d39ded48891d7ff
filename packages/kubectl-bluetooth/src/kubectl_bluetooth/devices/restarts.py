"""Restarts the workloads that lose a controller by an unpairing, so that they go on without it.

Without device taints, nothing else ends their pods, and the unpairing waits for them. With taints
the pod is evicted, but its successor can start before the other controllers have been released.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from dataclasses import replace

from .. import read_cluster, rollout
from ..kubectl import Kubectl, KubectlError, Object
from ..shared.diagnosis.cluster import Cluster, Workload, key_of
from ..shared.diagnosis.predictions import can_restart, controller_of
from ..shared.diagnosis.programs import Program, allocated_to, our_claims, program_of, programs
from ..shared.diagnosis.selection import Selection
from ..shared.diagnosis.shortage import find_unmatched_request
from ..shared.objects import Peripheral
from ..terminal import Terminal

_TIMEOUT = 120  # seconds
# How long to wait until the ResourceSlice shows the unpairing. Release 0.4.0 never shows it on a
# cluster without device taints.
_PUBLISHED_WITHIN = 5.0  # seconds
_INTERVAL = 0.5  # seconds


def restartable_users(cluster: Cluster, device: Peripheral) -> list[Program]:
    """Return the workloads that use a device, and that `kubectl rollout restart` can restart."""
    return [
        program
        for program in programs(cluster)
        if any(controller.name == device.name for controller in allocated_to(cluster, program))
        if can_restart(program)
    ]


class Restarts:
    """Restarts the workloads in `programs` during the unpairing of a device, and checks them."""

    def __init__(
        self, kubectl: Kubectl, terminal: Terminal, device: Peripheral, programs: Sequence[Program]
    ) -> None:
        self.programs = programs
        self._kubectl = kubectl
        self._terminal = terminal
        self._device = device
        self._has_begun = False
        self._is_new: dict[Workload, Callable[[Object], bool]] = {}

    def begin(self) -> None:
        """Restart the workloads once no new pod can get the device. Further calls do nothing."""
        if self._has_begun or not self.programs:
            return
        self._has_begun = True
        self._wait_until_withdrawn()
        for program in self.programs:
            try:
                self._is_new[program.workload] = rollout.restart(self._kubectl, program)
            except KubectlError as error:
                self._terminal.say(f"{program.workload} was not restarted: {error}")

    def follow(self) -> bool:
        """Wait until the restarted workloads run, and return whether all went as it should.

        A workload for which no controller is left keeps waiting, which is not a failure.
        """
        results = [self._follow(workload, is_new) for workload, is_new in self._is_new.items()]
        return all(results) and len(results) == len(self.programs)

    def _follow(self, workload: Workload, is_new: Callable[[Object], bool]) -> bool:
        cluster = read_cluster.read(self._kubectl, workload.namespace)
        cluster = cluster.with_attribute("unavailable", "gone", self._device.name)
        program = program_of(cluster, workload)
        claims = our_claims(cluster, program.next_pod or {"spec": {}})
        if not any(
            find_unmatched_request(cluster.all_connected, claim.devices) for claim in claims
        ):
            return rollout.follow(self._kubectl, self._terminal, workload, is_new, _TIMEOUT)
        self._terminal.say(f"{workload} waits until a controller that suits it is paired.")
        if program.templates:
            self._suggest_the_others(program)
        return True

    def _suggest_the_others(self, program: Program) -> None:
        """Print the command that drops the device from the controllers that the user has named."""
        before = Selection.of(program.templates[0])
        own = (self._device.address, self._device.alias)
        after = replace(before, named=tuple(text for text in before.named if text not in own))
        if after != before and str(after):
            self._terminal.say("To start it with its other controllers, run:")
            self._terminal.say(f"    {after.command(program.workload)}")

    def _wait_until_withdrawn(self) -> None:
        """Wait for a few seconds until the ResourceSlice keeps the device from new claims."""
        end = time.monotonic() + _PUBLISHED_WITHIN
        while time.monotonic() < end:
            slices = self._kubectl.items(*read_cluster.OUR_SLICES)
            cluster = Cluster(slices={key_of(item): item for item in slices})
            controller = controller_of(cluster, self._device.name)
            if controller is None or "unavailable" in controller.attributes:
                return
            time.sleep(_INTERVAL)
