"""Decide which mirrors exist, which input node belongs to each, and what is forwarded.

``plan`` is a pure function of the desired state, the nodes that the engine has, and the input nodes
that it has found. ``reconcile.py`` observes these and executes the result. A node is "listed" if
the desired state contains its snapshot. A "second mirror" gets the keyboard keys of a node that is
more than a keyboard (see ``_mirrors.split``).
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import NamedTuple

from inputid import codes

from .._forwarding.axislimits import fitting_axes
from .._inputs.discovery import InputNode
from .._inputs.matching import assign, nodes_by_id
from .._mirrors.numbers import reserved_minors
from .._mirrors.spec import can_rumble
from .._mirrors.split import keyboard_part
from .._model import MAX_NODES, Axis, DesiredPeripheral, DesiredState, MirrorId
from .._snapshot import Snapshot

# Seconds within which all known input nodes of a device appear after it has reconnected.
RECONNECT_TIMEOUT = 2.0
# The event types of buttons and sticks. No other type is forwarded for a guest.
_LENT_TYPES = frozenset({codes.EV_SYN, codes.EV_KEY, codes.EV_ABS})


@dataclass(frozen=True)
class NodeTarget:
    """The desired settings of one input node.

    ``types`` are the event types to forward, or None for all. ``axes`` maps ABS_* codes to their
    fuzz and flat. With ``exclusive``, no other program receives the node's events. With ``rumble``,
    programs can move the motors of the device. With ``watched``, the relay detects whether a person
    uses the device. ``guest`` is explained in ``DesiredPeripheral``.
    """

    types: frozenset[int] | None = frozenset()
    axes: Mapping[int, Axis] = field(default_factory=dict)
    exclusive: bool = False
    rumble: bool = False
    watched: bool = False
    guest: bool = False

    @property
    def is_read(self) -> bool:
        """Whether events of the input node have to be forwarded."""
        return self.types != frozenset()

    @property
    def includes_keys(self) -> bool:
        """Whether EV_KEY is one of the event types."""
        return self.types is None or codes.EV_KEY in self.types


@dataclass(frozen=True)
class Node:
    """The current or planned state of one mirrored node.

    ``outdated`` means that an inherited mirror differs from a new one, and ``has_rumble``
    that the mirror has force feedback. ``MirroredNode`` explains the other fields.
    """

    snapshot: Snapshot
    index: int
    input_node: InputNode | None = None
    target: NodeTarget = field(default_factory=NodeTarget)
    was_desired: bool = False
    replaced: bool = False
    reserved: bool = False
    outdated: bool = False
    part_of: MirrorId | None = None
    has_rumble: bool = False


class Found(NamedTuple):
    """An input node of a device: its snapshot if it can be read, and its ``age`` in seconds."""

    input_node: InputNode
    snapshot: Snapshot | None
    age: float


@dataclass
class Plan:
    """The nodes that have to exist, in the order in which their mirrors are created.

    The engine removes every node that is not in ``nodes``, and replaces the mirror of each node in
    ``renewed``. ``errors`` maps the address of a device to the reason why one of its input nodes
    gets no mirror. ``delays`` are the times, in seconds from now, at which the engine has to plan
    again even if no event arrives.
    """

    nodes: dict[MirrorId, Node]
    renewed: set[MirrorId] = field(default_factory=set)
    errors: dict[str, str] = field(default_factory=dict)
    delays: list[float] = field(default_factory=list)

    def keyboards(self) -> dict[MirrorId, MirrorId]:
        """Map the id of each node that forwards keys to a second mirror to that mirror's id."""
        return {
            node.part_of: mirror_id
            for mirror_id, node in self.nodes.items()
            if node.part_of and node.target.includes_keys
        }


def attached_inputs(
    desired: DesiredState, known: Mapping[MirrorId, Node], inherited: Mapping[str, MirrorId]
) -> dict[str, MirrorId]:
    """Map the sysfs path of each attached input node to the id of its mirror.

    ``known`` are the nodes of this relay. ``inherited`` are the input nodes of the earlier relay,
    which count only if their mirror is known or desired.
    """
    wanted = {
        *known,
        *(mirror_id for peripheral in desired.peripherals for mirror_id in nodes_by_id(peripheral)),
    }
    return {
        **{path: mirror_id for path, mirror_id in inherited.items() if mirror_id in wanted},
        **{
            node.input_node.sysfs_path: mirror_id
            for mirror_id, node in known.items()
            if node.input_node
        },
    }


def plan(
    desired: DesiredState,
    known: Mapping[MirrorId, Node],
    found: Mapping[str, Sequence[Found]],
    attached: Mapping[str, MirrorId],
    *,
    mirror_unlisted: bool = True,
    offers_rumble: bool = True,
) -> Plan:
    """Decide which mirrors have to exist, and which input node and settings each of them gets.

    ``known`` are the engine's current nodes. ``found`` maps the address of each device to its input
    nodes, in order of registration. ``attached`` is the result of ``attached_inputs``.
    """
    result = Plan(dict(known))
    for peripheral in desired.peripherals:
        _add_listed(result.nodes, peripheral)
    for peripheral in desired.peripherals:
        inputs = found.get(peripheral.address, ())
        _assign_inputs(result, peripheral, inputs, attached, mirror_unlisted=mirror_unlisted)
    staying = dict(_desired_nodes(result.nodes, desired, offers_rumble=offers_rumble))
    result.nodes = _with_keyboards(staying, known, desired)
    result.renewed = {
        mirror_id
        for mirror_id, node in result.nodes.items()
        if mirror_id in known and _is_renewed(known[mirror_id], node)
    }
    return result


def _is_renewed(known: Node, planned: Node) -> bool:
    """Return whether the mirror of a node has to be replaced with a new mirror.

    A mirror is never replaced while its number is reserved. Otherwise it is replaced in these
    cases:

    * The reservation has just ended. The container may still have a descriptor that would receive
      the events of the next container. It may also have changed the axes (EVIOCSABS), which applies
      to all readers.
    * Force feedback has to be added or removed, which uinput cannot do for an existing device.
    * The mirror is inherited, and differs from a new one (``outdated``).
    """
    differs = known.outdated or known.has_rumble != planned.target.rumble
    return not planned.reserved and (known.reserved or differs)


def _add_listed(nodes: dict[MirrorId, Node], peripheral: DesiredPeripheral) -> None:
    """Add the nodes that the desired state lists, in its order and with its snapshots."""
    for index, (mirror_id, listed) in enumerate(nodes_by_id(peripheral).items()):
        node = nodes.get(mirror_id) or Node(listed.snapshot, _free_index(nodes, mirror_id, index))
        snapshot = with_rests(listed.snapshot, node.snapshot)
        nodes[mirror_id] = replace(node, snapshot=snapshot, was_desired=True)


def with_rests(stored: Snapshot, own: Snapshot) -> Snapshot:
    """Return the client's snapshot ``stored``, with the rest positions of the relay's ``own``.

    The client's snapshot contains what the device first reported. The rest positions that the relay
    has found since then take precedence, because the client may not have stored them yet. The same
    applies to the feature reports that the relay has copied.
    """
    rests = own.rests or stored.rests
    features = own.features or stored.features
    if (rests, features) == (stored.rests, stored.features):
        return stored
    return replace(stored, rests=rests, features=features)


def _free_index(nodes: Mapping[MirrorId, Node], new: MirrorId, index: int) -> int:
    taken = {node.index for mirror_id, node in nodes.items() if mirror_id.address == new.address}
    while index in taken:
        index += 1
    return index


def _assign_inputs(
    result: Plan,
    peripheral: DesiredPeripheral,
    found: Sequence[Found],
    attached: Mapping[str, MirrorId],
    *,
    mirror_unlisted: bool,
) -> None:
    """Assign each input node of a device to its node in ``result``, or add a node for it.

    A new input node can replace a listed node. That is decided only if all input nodes of the
    device could be read, because it is not certain otherwise.
    """
    nodes = result.nodes
    ages = {candidate.input_node: candidate.age for candidate in found}
    assigned = assign(peripheral.address, [candidate[:2] for candidate in found], attached)
    listed = {mirror_id: nodes[mirror_id] for mirror_id in nodes_by_id(peripheral)}
    expected = {
        mirror_id: listed[mirror_id].snapshot
        for mirror_id in listed.keys() - _keyboards(listed).keys()
    }
    missing = expected.keys() - {mirror_id for mirror_id, *_ in assigned}
    for mirror_id, input_node, snapshot in assigned:
        if mirror_id in nodes:
            nodes[mirror_id] = replace(nodes[mirror_id], input_node=input_node)
        elif sum(other.address == mirror_id.address for other in nodes) >= MAX_NODES:
            error = f"more than {MAX_NODES} input nodes; {input_node.path} is not mirrored"
            result.errors[mirror_id.address] = error
        elif not mirror_unlisted:
            continue
        elif (delay := _delay(mirror_id, ages[input_node], has_missing=bool(missing))) > 0:
            result.delays.append(delay)
        else:
            index = _free_index(nodes, mirror_id, len(peripheral.nodes))
            nodes[mirror_id] = Node(snapshot, index, input_node)
            if len(assigned) == len(found):
                for other in _replaced(expected, missing, snapshot):
                    nodes[other] = replace(nodes[other], replaced=True)


def _replaced(
    expected: Mapping[MirrorId, Snapshot], missing: set[MirrorId], new: Snapshot
) -> set[MirrorId]:
    """Return the ids of the missing nodes that the new input node ``new`` replaces.

    If all expected nodes are missing, it replaces all of them. Otherwise it replaces only the
    missing nodes with the same name. The others may return, as the node of a Wii Remote's Nunchuk
    does after another extension was plugged in.
    """
    if missing == expected.keys():
        return missing
    return {mirror_id for mirror_id in missing if expected[mirror_id].name == new.name}


def _delay(mirror_id: MirrorId, age: float, *, has_missing: bool) -> float:
    """Return for how many seconds a new input node has to wait for its mirror.

    An input node that is identical to an attached one may be its successor, if the device has
    reconnected and the old node is not removed yet. With ``has_missing``, listed input nodes of
    the device do not exist, but may still appear.
    """
    is_certain = mirror_id.ordinal == 0 and not has_missing
    return 0 if is_certain else RECONNECT_TIMEOUT - age


def _desired_nodes(
    nodes: Mapping[MirrorId, Node], desired: DesiredState, *, offers_rumble: bool
) -> Iterable[tuple[MirrorId, Node]]:
    """Yield the id and the planned state of each node that continues to exist.

    A node that the desired state does not list forwards no events. It stays while its input node
    exists, or if the client has never listed it yet. A second mirror that is not listed is skipped
    here, because ``_with_keyboards`` adds it.
    """
    peripherals = {
        peripheral.address: (peripheral, nodes_by_id(peripheral))
        for peripheral in desired.peripherals
    }
    keyboards = _keyboards(nodes)
    for mirror_id, node in nodes.items():
        if mirror_id.address not in peripherals:
            continue
        peripheral, listed = peripherals[mirror_id.address]
        if mirror_id in listed:
            axes = fitting_axes(node.snapshot, peripheral.axes)
            target = NodeTarget(listed[mirror_id].types, axes, peripheral.exclusive)
        elif mirror_id in keyboards:
            continue
        elif node.input_node is not None or not node.was_desired:
            target = NodeTarget(exclusive=peripheral.exclusive)
        else:
            continue
        if offers_rumble and peripheral.rumble and can_rumble(node.snapshot):
            target = replace(target, rumble=True)
        if peripheral.guest:
            types = _LENT_TYPES if target.types is None else target.types & _LENT_TYPES
            target = replace(target, types=types, guest=True)
        target = replace(target, watched=peripheral.idle_timeout > 0)
        is_reserved = bool(reserved_minors(mirror_id, desired.reserved))
        yield mirror_id, replace(node, target=target, reserved=is_reserved, part_of=None)


def _keyboards(nodes: Mapping[MirrorId, Node]) -> dict[MirrorId, tuple[MirrorId, Snapshot]]:
    """Map the id of each second mirror to the id of its main node and to its own snapshot.

    A node and its replacement can have the same keys, and therefore the same second mirror. The
    replacement is the main node then.
    """
    return {
        mirror_id._replace(fingerprint=part.fingerprint): (mirror_id, part)
        for mirror_id, node in sorted(nodes.items(), key=lambda item: not item[1].replaced)
        if (part := keyboard_part(node.snapshot)) is not None
    }


def _with_keyboards(
    nodes: dict[MirrorId, Node], known: Mapping[MirrorId, Node], desired: DesiredState
) -> dict[MirrorId, Node]:
    """Add a node for each second mirror to ``nodes``, and return ``nodes``.

    A second mirror that the desired state does not list gets the event types of its main node.
    """
    for mirror_id, (whole_id, part) in _keyboards(nodes).items():
        whole = nodes[whole_id]
        node = nodes.get(mirror_id) or replace(
            known.get(mirror_id) or Node(part, _free_index(nodes, mirror_id, whole.index)),
            target=replace(whole.target, rumble=False),
            reserved=bool(reserved_minors(mirror_id, desired.reserved)),
        )
        nodes[mirror_id] = replace(node, part_of=whole_id, replaced=whole.replaced)
    return nodes
