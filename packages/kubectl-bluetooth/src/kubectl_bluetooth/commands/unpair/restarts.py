"""Restarts the workloads that lose a controller by an unpairing, so that they go on without it.

Without device taints, nothing else ends their pods, and the unpairing waits for them. With taints
the pod is evicted, but its successor can start before the other controllers have been released.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from dataclasses import replace

from ...cluster import read_cluster, rollout, turns
from ...cluster.kubectl import Kubectl, KubectlError
from ...model.diagnosis.checks import ENDS_PROGRAM
from ...model.forecast.forecast import Forecast, forecast
from ...model.forecast.shortage import advice_without_missing
from ...model.forecast.turn import advice, to_restart, to_stop_rivals
from ...model.kinds.peripherals import Peripheral
from ...model.kinds.pods import Pod
from ...model.programs.program import Program, allocated_to, our_claims, programs
from ...model.state import what_if
from ...model.state.cluster import ClusterState
from ...model.text import readable
from ...model.workloads import Workload
from ...problem import Problem
from ...terminal import Terminal

_TIMEOUT = 120  # seconds
# How long to wait until the ResourceSlice shows the unpairing.
_PUBLISHED_WITHIN = 5.0  # seconds
_INTERVAL = 0.5  # seconds


class Restarts:
    """Plans, makes and checks the restarts that the unpairing of one device needs.

    `now` is the cluster before the unpairing.
    """

    def __init__(
        self, kubectl: Kubectl, terminal: Terminal, now: ClusterState, device: Peripheral
    ) -> None:
        self._kubectl = kubectl
        self._terminal = terminal
        self._now = now
        self._after = what_if.without_device(now, device.name)
        self._device = device
        # The workloads that the user has agreed to restart.
        self.agreed: Sequence[Forecast] = ()
        self._has_begun = False
        self._is_new: dict[Workload, Callable[[Pod], bool]] = {}

    def print_commands(self) -> None:
        """Print the command with which the user can restart each workload that has the device."""
        for found in self._users():
            text = f"To let {found.program.workload} go on without it, restart it. {ENDS_PROGRAM}"
            self._terminal.say(text)
            self._terminal.say(f"    {advice(self._after, found)}")

    def ask(self) -> bool:
        """Ask whether to unpair the device and restart its workloads, and return the answer."""
        possible = []
        for found in self._users():
            if reason := turns.why_not(self._kubectl, self._now, to_restart(self._after, found)):
                self._terminal.say(f"{found.program.workload} will not be restarted: {reason}")
            else:
                possible.append(found)
        names = " and ".join(str(found.program.workload) for found in possible)
        others = turns.also_stopped(*(to_restart(self._after, found) for found in possible))
        question = f"Unpair it, and restart {names}?{others}" if possible else "Unpair it?"
        is_agreed = self._terminal.confirm(question, "To unpair it anyway, add --force.")
        self.agreed = possible if is_agreed else ()
        return is_agreed

    def stop_rivals(self) -> None:
        """Stop the waiting workloads. With taints, the unpairing itself frees the controllers."""
        for found in self.agreed:
            moves = to_stop_rivals(self._after, found).moves
            turns.run(self._kubectl, self._terminal, self._now, moves)

    def begin(self) -> None:
        """Restart the workloads once no new pod can get the device. Further calls do nothing."""
        if self._has_begun or not self.agreed:
            return
        self._has_begun = True
        self._wait_until_withdrawn()
        for found in self.agreed:
            workload = found.program.workload
            without_rivals = replace(found, alone=replace(found.alone, rivals=()))
            moves = to_restart(self._after, without_rivals).moves
            try:
                self._is_new[workload] = turns.run(self._kubectl, self._terminal, self._now, moves)
            except (KubectlError, Problem) as error:
                self._terminal.say(f"{workload} was not restarted: {error}")

    def follow(self) -> bool:
        """Wait until the restarted workloads run, and return whether all went as it should.

        A workload for which no controller is left keeps waiting, which is not a failure.
        """
        results = []
        for program in programs(self._after):
            workload = program.workload
            if self._loses_its_last_chance(program):
                self._terminal.say(f"{workload} waits until a controller that suits it is paired.")
                for line in advice_without_missing(self._after, program):
                    self._terminal.say(line)
            elif is_new := self._is_new.get(workload):
                results.append(self._follow(program, is_new))
        return all(results) and len(self._is_new) == len(self.agreed)

    def _follow(self, program: Program, is_new: Callable[[Pod], bool]) -> bool:
        if not forecast(self._after, program).needs_holders:
            return rollout.follow(self._kubectl, self._terminal, program.workload, is_new, _TIMEOUT)
        text = f"{program.workload} waits, because other workloads have the remaining controllers."
        self._terminal.say(f"{readable(text)} To let it play, run:")
        self._terminal.say(f"    {program.workload.switch}")
        return True

    def _users(self) -> list[Forecast]:
        """Forecast the next start of each Deployment or StatefulSet that has the device."""
        found = []
        for program in programs(self._now):
            has = allocated_to(self._now, program)
            has_device = any(controller.name == self._device.name for controller in has)
            if has_device and program.replicas and self._now.can_stop(program.workload):
                found.append(replace(forecast(self._after, program), has=has))
        return found

    def _loses_its_last_chance(self, program: Program) -> bool:
        """Return whether a workload can start only with the device, even if it is stopped now."""
        if not any(our_claims(self._now, program.model_pod)):
            return False
        before = forecast(what_if.switched_on(self._now), program)
        after = forecast(what_if.switched_on(self._after), program)
        could_start = before.best.replicas or before.has
        return bool(could_start) and after.obstacle is not None

    def _wait_until_withdrawn(self) -> None:
        """Wait for a few seconds until the ResourceSlice keeps the device from new claims."""
        end = time.monotonic() + _PUBLISHED_WITHIN
        while time.monotonic() < end:
            slices = self._kubectl.items(*read_cluster.OUR_SLICES)
            cluster = ClusterState.of(slices)
            controller = cluster.controller(self._device.name)
            if controller is None or "unavailable" in controller.attributes:
                return
            time.sleep(_INTERVAL)
