"""Removes the mounts through which a workload reached input devices before it had a claim.

For example, a hostPath mount of /dev/input would hide the device files of the claim. The removed
mounts are recorded in an annotation of the workload, so that `use --undo` can put them back.
"""

from __future__ import annotations

import json
import re
import shlex
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from ...cluster.kubectl import Object
from ...model.diagnosis import mount_collisions
from ...model.diagnosis.mount_collisions import Collision
from ...model.kinds.pods import Container, Mount, Volume, in_their_lists
from ...model.kinds.workloads import WorkloadObject
from ...model.names import GROUP
from ...model.programs.managers import source_of
from ...model.state.cluster import Controller
from ...model.text import readable
from ...problem import UNFINISHED, Problem

# The annotation that records the removed mounts, as a JSON list with one `_Removed` for each mount.
REMOVED = f"{GROUP}/removed-mounts"
_INPUT = "/dev/input"
# Device plugins name their resources freely, such as squat.ai/input or smarter-devices/input_js0.
_INPUT_RESOURCE = re.compile("/.*(input|joystick|gamepad)", re.IGNORECASE)


class _Removed(NamedTuple):
    """The record of a removed mount and its volume, each with the index that it had in its list."""

    container: str
    mount: Object
    mount_index: int
    volume: Object
    volume_index: int


def removable(
    item: WorkloadObject, found: Sequence[Collision], *, force: bool, is_requested: bool = False
) -> list[Collision]:
    """Return which of the mounts `found` may be removed from the workload `item`.

    These mounts hide the device files or udev entries of the workload's claim. Raises Problem if a
    mount cannot be removed safely and permanently, because it may have another use or a tool such
    as Helm would undo the change. With `force`, such a mount stays without an error if it hides
    only the claim's udev entries. `is_requested` stands for --remove-mounts, with which a pod that
    creates input devices loses its mount too.
    """
    source = source_of(item)
    unremovable = [
        collision
        for collision in found
        if source or (collision.other_use and not (is_requested and collision.is_for_own_devices))
    ]
    is_harmless = not any(collision.covers_device_files for collision in unremovable)
    if unremovable and not (force and is_harmless):
        lines = [
            *(f"{item.workload}: {collision}" for collision in unremovable),
            mount_collisions.what_to_edit(unremovable, source),
        ]
        if is_harmless:
            lines.append("If it needs the node's udev, add --force to keep the mount.")
        if not source and any(collision.is_for_own_devices for collision in unremovable):
            lines.append(f"With --remove-mounts, this command removes {_INPUT} anyway.")
        lines.append("Nothing was changed.")
        raise Problem("\n".join(map(readable, lines)), UNFINISHED)
    return [collision for collision in found if collision not in unremovable]


def removing(item: WorkloadObject, removed: Sequence[Collision]) -> Object:
    """Return the patch that removes mounts from a workload, and records them in an annotation."""
    if not removed:
        return {}
    spec = item.template.spec
    mounts_of = {container.name: container.mounts for container in spec.running_containers}
    records = {(record.container, record.mount["mountPath"]): record for record in _recorded(item)}
    for collision in removed:
        mount_index = mounts_of[collision.container].index(collision.mount)
        volume_index = spec.volumes.index(collision.volume)
        record = _Removed(
            collision.container,
            collision.mount.raw,
            mount_index,
            collision.volume.raw,
            volume_index,
        )
        records[collision.container, collision.path] = record
    text = json.dumps([record._asdict() for record in records.values()])
    return {
        "metadata": {"annotations": {REMOVED: text}},
        "spec": {"template": {"spec": mount_collisions.removal(spec, removed)}},
    }


def restoring(item: WorkloadObject) -> Object:
    """Return the patch that gives a workload back the mounts that `use` has removed from it.

    The patch also deletes the annotation that records them. It is empty if there is no such
    annotation.
    """
    if REMOVED not in item.annotations:
        return {}
    spec = item.template.spec
    missing = _missing(item)
    volumes = [volume.raw for volume in spec.volumes]
    for record in sorted(missing, key=lambda record: record.volume_index):
        if record.volume not in volumes:
            volumes.insert(record.volume_index, record.volume)
    containers = []
    for container in spec.running_containers:
        own = [record for record in missing if record.container == container.name]
        restored = [mount.raw for mount in container.mounts]
        for record in sorted(own, key=lambda record: record.mount_index):
            restored.insert(record.mount_index, record.mount)
        if own:
            containers.append({"name": container.name, "volumeMounts": _whole(restored)})
    patch: Object = {"metadata": {"annotations": {REMOVED: None}}}
    if missing:
        changes = {**in_their_lists(spec, containers), "volumes": _whole(volumes)}
        patch["spec"] = {"template": {"spec": changes}}
    return patch


def restored_paths(item: WorkloadObject) -> list[str]:
    """Return the paths of the mounts that `use --undo` would give back to a workload."""
    return [record.mount["mountPath"] for record in _missing(item)]


def notes_for_undo(item: WorkloadObject, held: Sequence[Controller]) -> Iterator[str]:
    """Yield notes about what a container can read after `use --undo` has given it /dev/input back.

    `held` are the controllers that the workload has now.
    """
    names = {
        record.container
        for record in _missing(item)
        if mount_collisions.shows_input(Mount.parse(record.mount), Volume.parse(record.volume))
    }
    for container in item.template.spec.running_containers:
        if container.name in names and not container.is_privileged:
            yield (
                f"Its container {container.name} is not privileged, so it cannot open the"
                " devices in the node's /dev/input."
            )
    if not names:
        return
    yield (
        "While the operator is installed, a paired controller delivers no input through the node's"
        " /dev/input. To change that, share it with the node, and switch it off and on:"
    )
    change = shlex.quote('{"spec":{"sharedWithNode":true}}')
    for name in [controller.name for controller in held] or ["NAME"]:
        yield f"    kubectl patch peripheral {name} --type=merge -p {change}"


def other_ways_to_input(container: Container) -> Iterator[str]:
    """Yield a note for each setting of a container, other than a mount, that selects input devices.

    These are the resources of a device plugin for input devices, and the environment variable
    SDL_JOYSTICK_DEVICE.
    """
    for name in container.limits:
        if _INPUT_RESOURCE.search(name) and not mount_collisions.CREATOR_NAME.search(name):
            yield (
                f"It also keeps the resource {name}. Remove that if it was for a Bluetooth"
                " controller, because the pod waits while the device plugin finds no device."
            )
    if "SDL_JOYSTICK_DEVICE" in container.env:
        yield "A claim for gamepads replaces its variable SDL_JOYSTICK_DEVICE."


def _whole(entries: list[Object]) -> list[Object]:
    """Append the directive that makes a strategic merge patch replace a list as a whole.

    The patched list then contains exactly these entries, in this order.
    """
    return [*entries, {"$patch": "replace"}]


def _missing(item: WorkloadObject) -> list[_Removed]:
    """Return the records of a workload's removed mounts that can be put back.

    A mount is left out if its container is gone, if its path is mounted again, or if a different
    volume uses the name of its volume.
    """
    spec = item.template.spec
    volumes = {volume.name: volume.raw for volume in spec.volumes}
    paths = {
        container.name: {mount.path for mount in container.mounts}
        for container in spec.running_containers
    }
    return [
        record
        for record in _recorded(item)
        if record.container in paths
        and record.mount["mountPath"] not in paths[record.container]
        and volumes.get(record.volume["name"], record.volume) == record.volume
    ]


def _recorded(item: WorkloadObject) -> list[_Removed]:
    """Parse the annotation that lists a workload's removed mounts, or raise Problem."""
    try:
        entries = json.loads(item.annotations.get(REMOVED, "[]"))
        records = [_Removed(*(entry[name] for name in _Removed._fields)) for entry in entries]
        if all(map(_is_valid, records)):
            return records
    except (ValueError, TypeError, KeyError, RecursionError):
        pass
    command = f"kubectl annotate {item.workload.arguments} {REMOVED}-"
    raise Problem(
        f"The annotation {REMOVED} cannot be read, so nothing was changed. Put the mounts that it"
        f" lists back by hand, and remove it:\n    {command}"
    )


def _is_valid(record: _Removed) -> bool:
    texts = (record.container, record.mount["mountPath"], record.volume["name"])
    indexes = (record.mount_index, record.volume_index)
    return all(isinstance(text, str) for text in texts) and all(
        type(index) is int for index in indexes
    )
