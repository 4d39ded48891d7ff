"""Finds the pods that look for Bluetooth on their node's D-Bus, where our bluetoothd is not."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from ...model.diagnosis.checks import about
from ...model.diagnosis.mount_collisions import mounts_from_node
from ...model.finding import Finding
from ...model.kinds.pods import Pod
from ...model.names import GROUP
from ...model.programs.program import programs
from ...model.state.cluster import ClusterState

_BUS = "/run/dbus"
# Many pods mount the bus for systemd or for Avahi. The manual of Home Assistant asks for this mount
# only for Bluetooth, and the other words leave no doubt.
_USES_BLUETOOTH = re.compile(r"home-?assistant|theengs|bluez|bluetooth|\bble(\b|2)", re.IGNORECASE)


def findings(cluster: ClusterState, operators: Sequence[Pod]) -> Iterator[Finding]:
    """Yield a warning for each such workload. `operators` are the running pods of the operator."""
    private = {
        pod.spec.node_name
        for pod in operators
        if all(volume.name != "host-bus" for volume in pod.spec.volumes)
    }
    for program in programs(cluster):
        for pod in program.pods[:1]:
            if pod.spec.node_name in private and asks_bus(pod):
                text = (
                    "It mounts the node's D-Bus, but finds no Bluetooth there. The component"
                    " host-bus changes that. Read its risks first: docs/start/host-bus.md."
                )
                yield about(program.workload, Finding("warning", text))


def asks_bus(pod: Pod) -> bool:
    """Return whether a pod that is not a part of the product mounts the bus for Bluetooth."""
    if pod.labels.get("app.kubernetes.io/part-of") == GROUP:
        return False
    for container in pod.spec.running_containers:
        # The registry and the owner in the name of an image say nothing about the program.
        words = " ".join((container.image.rpartition("/")[2], *container.command))
        if mounts_from_node(pod.spec, container, _BUS) and _USES_BLUETOOTH.search(words):
            return True
    return False
