"""Finds the pods that look for Bluetooth on their node's D-Bus, where our bluetoothd is not."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Sequence

from ...cluster.kubectl import Object
from ...model.diagnosis.checks import about
from ...model.diagnosis.mount_collisions import mounts_from_node
from ...model.finding import Finding
from ...model.objects import GROUP
from ...model.pod_containers import running_containers
from ...model.programs import programs
from ...model.snapshot import Snapshot

_BUS = "/run/dbus"
# Many pods mount the bus for systemd or for Avahi. The manual of Home Assistant asks for this mount
# only for Bluetooth, and the other words leave no doubt.
_USES_BLUETOOTH = re.compile(r"home-?assistant|theengs|bluez|bluetooth|\bble(\b|2)", re.IGNORECASE)


def findings(cluster: Snapshot, operators: Sequence[Object]) -> Iterator[Finding]:
    """Yield a warning for each such workload. `operators` are the running pods of the operator."""
    private = {
        pod["spec"]["nodeName"]
        for pod in operators
        if all(volume["name"] != "host-bus" for volume in pod["spec"].get("volumes", ()))
    }
    for program in programs(cluster):
        for pod in program.pods[:1]:
            labels = pod["metadata"].get("labels", {})
            is_ours = labels.get("app.kubernetes.io/part-of") == GROUP
            if pod["spec"].get("nodeName") in private and not is_ours and asks_bus(pod["spec"]):
                text = (
                    "It mounts the node's D-Bus, but finds no Bluetooth there. The component"
                    " host-bus changes that. Read its risks first: docs/start/host-bus.md."
                )
                yield about(program.workload, Finding("warning", text))


def asks_bus(spec: Object) -> bool:
    for container in running_containers(spec):
        # The registry and the owner in the name of an image say nothing about the program.
        program = container.get("image", "").rpartition("/")[2]
        words = json.dumps([program, container.get("command"), container.get("args")])
        if mounts_from_node(spec, container, _BUS) and _USES_BLUETOOTH.search(words):
            return True
    return False
