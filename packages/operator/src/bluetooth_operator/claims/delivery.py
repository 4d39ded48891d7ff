"""Decides which device nodes and udev entries the containers of a claim get for one controller.

Without the claim's parameter `discovery`, they get one /dev/input/event node for each mirror (a
virtual input device that repeats the controller's events), and nothing else.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace

import inputid
from draplugin import DeviceNode
from uinputrelay import HidrawState, NodeState, main_part

from .input_classes import node_classes
from .parameters import HIDRAW, NAMES, RUMBLE, UDEV, Parameters

# Everybody may read and write the nodes, because a container's user need not be in the host's group
# `input`.
NODE_MODE = 0o666
INPUT_FOLDER = "/dev/input"
JOYSTICK_PATH = "/dev/input/js"
BY_REQUEST = "/dev/input/by-request"
# The name of the node jsN in a folder of BY_REQUEST.
JOYSTICK_NAME = "js"


@dataclass(frozen=True, slots=True)
class Delivery:
    """The device nodes and udev entries that the containers of a claim get for one controller."""

    device_nodes: tuple[DeviceNode, ...] = ()
    # The text of each entry in udev's database, by the device number in the form "major:minor".
    entries: Mapping[str, str] = field(default_factory=dict, hash=False)
    # Whether the nodes have to be mounted, because the pod has a user namespace.
    is_mounted: bool = False
    # Whether the claim chooses the N of /dev/input/jsN, so that the host may have no such file.
    renames_joystick: bool = False


def delivery(
    mirrors: Sequence[NodeState],
    parameters: Parameters,
    kind: str,
    *folders: str,
    hidraw: HidrawState | None = None,
    js_number: int | None = None,
    may_write: bool = False,
) -> Delivery:
    """Return the device nodes and udev entries that a claim gets for one controller.

    `kind` is the input kind of the controller. `folders` are the names of its folders in
    /dev/input/by-request. `hidraw` is its filtered hidraw device, if it has one.

    `js_number` replaces the host's N in the name jsN, and further nodes jsN of the controller are
    then left out. The host's name cannot stay beside it, because Kodi opens every such file, and
    would see two gamepads. Chromium takes the name from sysfs, so it needs the host's name.

    A mirror with force feedback is read-only for a claim without rumble, because another claim can
    switch the motors on. `may_write` lifts that for the one claim that has no admin access.
    """
    nodes: list[DeviceNode] = []
    entries: dict[str, str] = {}
    named: Counter[str] = Counter()
    for mirror in mirrors:
        (node,) = device_nodes([mirror])
        if mirror.rumble and RUMBLE not in parameters.feedback and not may_write:
            node = replace(node, permissions="r")  # the motors belong to another claim
        classes = _classes(mirror, kind)
        joystick = next(_joystick(mirror, classes), None) if parameters.has_joydev else None
        if joystick is not None and js_number is not None:
            is_first = not any(given.path.startswith(JOYSTICK_PATH) for given in nodes)
            joystick = replace(joystick, path=f"{JOYSTICK_PATH}{js_number}") if is_first else None
        own = [node, *filter(None, [joystick])]
        nodes += own
        if UDEV in parameters.discovery:
            entries |= {
                f"{own_node.major}:{own_node.minor}": _entry(mirror, classes) for own_node in own
            }
        if NAMES not in parameters.discovery:
            continue
        by_name = dict.fromkeys(classes, node) | ({JOYSTICK_NAME: joystick} if joystick else {})
        for name, named_node in by_name.items():
            named[name] += 1
            suffix = f"-{named[name]}" if named[name] > 1 else ""
            # CDI has no symbolic links, so this is a second node with the same number.
            paths = (f"{BY_REQUEST}/{folder}/{name}{suffix}" for folder in folders if folder)
            nodes += (replace(named_node, path=path) for path in paths)
    if hidraw is not None and HIDRAW in parameters.discovery:
        # hidapi finds the device in sysfs, so the node needs the same name as on the host.
        nodes.append(_node(hidraw.path, hidraw.major, hidraw.minor))
    return Delivery(tuple(nodes), entries, not parameters.host_users, js_number is not None)


def device_nodes(mirrors: Iterable[NodeState]) -> tuple[DeviceNode, ...]:
    """Return a container's /dev/input/event node for each mirror (virtual input device).

    The container may read and write the node, but not use mknod. Mirrors without a path are
    skipped.
    """
    return tuple(
        _node(mirror.path, mirror.major, mirror.minor) for mirror in mirrors if mirror.path
    )


def joysticks(mirrors: Iterable[NodeState], kind: str) -> list[NodeState]:
    """Return the mirrors (virtual input devices) that belong to the input class `joystick`.

    A node jsN does not prove that class, because the kernel also creates one for motion sensors.
    """
    return [mirror for mirror in mirrors if "joystick" in _classes(mirror, kind)]


def _node(path: str, major: int | None, minor: int | None) -> DeviceNode:
    return DeviceNode(path, path, "c", major, minor, "rw", NODE_MODE)


def _classes(mirror: NodeState, kind: str) -> list[str]:
    classes = node_classes(main_part(mirror.snapshot), kind)
    return [name for name in inputid.CLASSES if name in classes]


def _joystick(mirror: NodeState, classes: Sequence[str]) -> Iterator[DeviceNode]:
    """Yield the mirror's node /dev/input/jsN, if it has one and belongs to the class `joystick`."""
    if mirror.joystick is not None and "joystick" in classes:
        yield _node(f"{JOYSTICK_PATH}{mirror.joystick}", mirror.major, mirror.joystick)


def _entry(mirror: NodeState, classes: Sequence[str]) -> str:
    """Return the text of a mirror's entry in the udev database of a container.

    The format is defined by systemd's sd-device.c. The line `I:` makes libudev regard the device as
    initialised. The host's entry cannot be used, because the relay's udev rule tells libinput to
    ignore the mirrors.
    """
    properties = {
        **inputid.properties(main_part(mirror.snapshot).capabilities),
        **{f"ID_INPUT_{name.upper()}": "1" for name in classes},
        "ID_BUS": "bluetooth",
    }
    return "".join(f"E:{name}={value}\n" for name, value in properties.items()) + "I:1\nV:1\n"
