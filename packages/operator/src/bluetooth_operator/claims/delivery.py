"""What the containers of a claim get for one controller: device nodes, and entries for udev.

Without the parameter `discovery` that is one event node for each mirror, and nothing else.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace

import inputid
from draplugin import DeviceNode, Mount, Prepared
from uinputrelay import NodeState, main_part

from .. import names
from .classes import node_classes
from .parameters import JOYDEV, NAMES, RUMBLE, UDEV, Parameters

# A container's user need not be in the host's input group.
NODE_MODE = 0o666
JOYSTICK_PATH = "/dev/input/js"
BY_REQUEST = "/dev/input/by-request"
BY_NUMBER = "/dev/char"


@dataclass(frozen=True, slots=True)
class Delivery:
    """`entries` has the text of udev's database for each major and minor number.

    `is_mounted`: the nodes are for a pod with a user namespace.
    """

    device_nodes: tuple[DeviceNode, ...] = ()
    entries: Mapping[str, str] = field(default_factory=dict, hash=False)
    is_mounted: bool = False


def delivery(
    mirrors: Sequence[NodeState], parameters: Parameters, kind: str, *folders: str
) -> Delivery:
    """Return what a claim gets for one controller, whose input kind is `kind`.

    `folders` are the names of the controller in /dev/input/by-request.
    """
    nodes: list[DeviceNode] = []
    entries: dict[str, str] = {}
    named: Counter[str] = Counter()
    for mirror in mirrors:
        (node,) = device_nodes([mirror])
        if mirror.rumble and RUMBLE not in parameters.feedback:
            node = replace(node, permissions="r")  # the motors belong to another claim
        classes = _classes(mirror, kind)
        own = [node, *(_joystick(mirror, classes) if JOYDEV in parameters.discovery else ())]
        nodes += own
        if UDEV in parameters.discovery:
            entries |= {f"{each.major}:{each.minor}": _entry(mirror, classes) for each in own}
        for name in classes if NAMES in parameters.discovery else ():
            named[name] += 1
            suffix = f"-{named[name]}" if named[name] > 1 else ""
            # CDI has no symbolic links, so this is a second node with the same number.
            paths = (f"{BY_REQUEST}/{folder}/{name}{suffix}" for folder in folders if folder)
            nodes += (replace(node, path=path) for path in paths)
    return Delivery(tuple(nodes), entries, not parameters.host_users)


def for_user_namespace(device: Prepared) -> Prepared:
    """Mount the relay's openable nodes where the device has its own.

    In a user namespace the runtime mounts the host's node with the same path, which only root may
    open (runc, issue 2121). So the nodes that open the device cgroup go where udev has a link.
    """
    numbered = [(f"{node.major}:{node.minor}", node) for node in device.device_nodes]
    mounts = (
        Mount(f"{names.OPENABLE_NODES}/{number}", node.path, ("ro", "nosuid", "bind"))
        for number, node in numbered
    )
    nodes = {number: replace(node, path=f"{BY_NUMBER}/{number}") for number, node in numbered}
    return replace(device, device_nodes=tuple(nodes.values()), mounts=(*device.mounts, *mounts))


def device_nodes(mirrors: Iterable[NodeState]) -> tuple[DeviceNode, ...]:
    """The event nodes, with permission to read and write but not to create (mknod)."""
    return tuple(_node(each.path, each.major, each.minor) for each in mirrors if each.path)


def joysticks(mirrors: Iterable[NodeState], kind: str) -> list[NodeState]:
    """The mirrors of the class joystick. The kernel also gives a node jsN to motion sensors."""
    return [mirror for mirror in mirrors if "joystick" in _classes(mirror, kind)]


def _node(path: str, major: int | None, minor: int | None) -> DeviceNode:
    return DeviceNode(path, path, "c", major, minor, "rw", NODE_MODE)


def _classes(mirror: NodeState, kind: str) -> list[str]:
    classes = node_classes(main_part(mirror.snapshot), kind)
    return [name for name in inputid.CLASSES if name in classes]


def _joystick(mirror: NodeState, classes: Sequence[str]) -> Iterator[DeviceNode]:
    if mirror.joystick is not None and "joystick" in classes:
        yield _node(f"{JOYSTICK_PATH}{mirror.joystick}", mirror.major, mirror.joystick)


def _entry(mirror: NodeState, classes: Sequence[str]) -> str:
    """The format is that of systemd's sd-device.c. With `I:`, libudev calls a device initialised.

    The entry of the host would not do: the relay's rule tells libinput to ignore the mirrors.
    """
    properties = {
        **inputid.properties(main_part(mirror.snapshot).capabilities),
        **{f"ID_INPUT_{name.upper()}": "1" for name in classes},
        "ID_BUS": "bluetooth",
    }
    return "".join(f"E:{name}={value}\n" for name, value in properties.items()) + "I:1\nV:1\n"
