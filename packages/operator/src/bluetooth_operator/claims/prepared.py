"""The record of a prepared claim: its parameters, and the device nodes that it received.

The record is kept in the claim's CDI file and nowhere else. A restarted operator derives the
desired state of the relay from these records, without the API server. A record that cannot be read
is left as it is, and its claim is evicted: nothing shows that its containers have the right nodes.

Format 1 has `demand` instead of `parameters`, and its nodes do not name the virtual device.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Mapping, Set
from contextlib import suppress
from dataclasses import astuple, dataclass, replace
from functools import lru_cache

from bluezclient import Address, AddressError
from draplugin import ClaimRef, Prepared, PreparedClaim
from draplugin.parameters import ParameterError, decode
from uinputrelay import NodeState
from uinputrelay.lights import PLAYERS

from .. import names
from ..kinds.formats import FORMAT, format_problem
from .delivery import BY_NUMBER, JOYSTICK_PATH, Delivery
from .parameters import Parameters

ADDRESS = "address"
PARAMETERS = "parameters"
NODES = "nodes"
# Only for claims with `discovery`. An earlier release ignores them.
FOLDER = "folder"
NUMBERED_FOLDER = "numbered-folder"
JOYSTICKS = "joysticks"
# Only with the orders `connected` and `paired`.
PLACE = "place"
_FORMAT = "format"
_DEMAND = "demand"

# linux/kdev_t.h: a device number has 12 bits for the major and 20 for the minor number.
_MAX_MAJOR = (1 << 12) - 1
_MAX_MINOR = (1 << 20) - 1
_MAX_TEXT = 64


@dataclass(frozen=True, slots=True)
class DeliveredNode:
    """A mirror that a claim received: its number, its snapshot, and the virtual device itself."""

    major: int
    minor: int
    fingerprint: str
    device: str = ""

    def is_among(self, mirrors: Set[DeliveredNode]) -> bool:
        """Whether it is one of these. If its `device` is not known, the number decides."""
        return self in (mirrors if self.device else {replace(m, device="") for m in mirrors})


@dataclass(frozen=True, slots=True)
class PreparedController:
    """One controller in one prepared claim.

    `nodes` are all nodes that its containers may have, since the claim was prepared. `numbers` are
    the device numbers that the next container gets. `problem` says why the record cannot be read.
    `joysticks` are like `nodes`, for jsN. `folder` is its name in /dev/input/by-request, where a
    lone controller can also have `numbered_folder`. `place` is that in its request, if recorded.
    """

    claim: ClaimRef
    address: Address
    parameters: Parameters
    nodes: tuple[DeliveredNode, ...]
    numbers: frozenset[tuple[int, int]] = frozenset()
    problem: str = ""
    joysticks: tuple[DeliveredNode, ...] = ()
    folder: str = ""
    numbered_folder: str = ""
    place: int | None = None

    @property
    def player(self) -> int | None:
        """The number of the controller's player, or None if the claim does not number players."""
        shown = self.parameters.lights.player
        if self.place is None:
            return shown
        # The lights start again at 1 after the fourth player.
        first_of_request = (shown - 1 - self.place) % PLAYERS + 1 if shown else 1
        return first_of_request + self.place

    def moved(self, mirrors: Iterable[NodeState]) -> bool:
        """Whether a container may have a node that is no longer one of the controller's mirrors.

        A mirror that the relay had to create again is another one, also if it has the same number.

        This stays true until the claim is released. Additional mirrors change nothing for the
        claim. Without any mirror the relay has probably not reported them yet. Then only the record
        counts, which has more nodes than the next container gets after they have changed.
        """
        present = {delivered(mirror) for mirror in mirrors}
        is_gone = any(not node.is_among(present) for node in self.nodes)
        return bool(self.problem) or (is_gone if present else len(self.nodes) > len(self.numbers))

    def outdated(self, mirrors: Iterable[NodeState]) -> bool:
        """Whether the next container would get other nodes than the controller's mirrors."""
        present = {delivered(mirror) for mirror in mirrors}
        if self.problem or not present:
            return False
        numbers = {(node.major, node.minor) for node in present}
        return self.moved(mirrors) and (numbers != self.numbers or not present.issubset(self.nodes))


def delivered(mirror: NodeState) -> DeliveredNode:
    """How a mirror is recorded that a claim receives."""
    fingerprint = mirror.snapshot.fingerprint
    return DeliveredNode(mirror.major or 0, mirror.minor or 0, fingerprint, mirror.device)


def record(
    address: Address,
    parameters: Parameters,
    mirrors: Iterable[NodeState],
    earlier: Iterable[DeliveredNode] = (),
) -> dict[str, str]:
    """The annotations that record a prepared controller in the claim's CDI file.

    `earlier` are the nodes that the claim received before its mirrors changed.
    """
    nodes = dict.fromkeys((*earlier, *(delivered(mirror) for mirror in mirrors)))
    return {
        _FORMAT: FORMAT,
        ADDRESS: address.colons,
        PARAMETERS: json.dumps(parameters.to_json(), sort_keys=True),
        NODES: json.dumps([astuple(node) for node in nodes]),
    }


def discovery_record(
    delivery: Delivery,
    mirrors: Iterable[NodeState],
    folder: str,
    earlier: Iterable[DeliveredNode] = (),
) -> dict[str, str]:
    """The annotations for what `discovery` adds. `earlier` are nodes jsN, as in `record`."""
    minors = {node.minor for node in delivery.device_nodes if node.path.startswith(JOYSTICK_PATH)}
    given = (replace(delivered(m), minor=m.joystick or 0) for m in mirrors if m.joystick in minors)
    nodes = [astuple(node) for node in dict.fromkeys((*earlier, *given))]
    members = {FOLDER: folder, JOYSTICKS: json.dumps(nodes) if nodes else ""}
    return {name: text for name, text in members.items() if text}


def place_record(place: int | None, numbered_folder: str) -> dict[str, str]:
    """The annotations by which a controller among several keeps its place."""
    members = {PLACE: "" if place is None else str(place), NUMBERED_FOLDER: numbered_folder}
    return {name: text for name, text in members.items() if text}


def prepared_controllers(claims: Iterable[PreparedClaim]) -> Iterator[PreparedController]:
    """Every controller in a prepared claim; a media bus is left out."""
    for claim in claims:
        for device in claim.devices:
            controller = _read(claim.ref, device)
            if controller is not None:
                yield controller


def prepared_buses(claims: Iterable[PreparedClaim]) -> Iterator[Address]:
    """The radio of every media bus in a prepared claim."""
    for claim in claims:
        for device in claim.devices:
            if device.device.endswith(names.MEDIA_SUFFIX):
                with suppress(AddressError):
                    yield Address(device.device.removesuffix(names.MEDIA_SUFFIX))


def _read(claim: ClaimRef, device: Prepared) -> PreparedController | None:
    try:
        address = Address(device.device)
    except AddressError:
        return None
    numbers = _numbers(device, joysticks=False)
    try:
        parameters, nodes = _record(device.annotations)
        joysticks = _nodes(device.annotations.get(JOYSTICKS, "[]"))
        place = int(device.annotations[PLACE]) if PLACE in device.annotations else None
    except (ValueError, RecursionError, ParameterError) as error:
        nodes, joysticks = _unknown(numbers), _unknown(_numbers(device, joysticks=True))
        return PreparedController(
            claim, address, Parameters(), nodes, numbers, str(error), joysticks
        )
    folder, numbered = (device.annotations.get(name, "") for name in (FOLDER, NUMBERED_FOLDER))
    return PreparedController(
        claim, address, parameters, nodes, numbers, "", joysticks, folder, numbered, place
    )


def _numbers(device: Prepared, *, joysticks: bool) -> frozenset[tuple[int, int]]:
    """In a user namespace, a mount has the path that the pod sees."""
    mounted = {
        f"{BY_NUMBER}/{mount.host_path.rpartition('/')[2]}": mount.container_path
        for mount in device.mounts
    }
    nodes = (
        node
        for node in device.device_nodes
        if mounted.get(node.path, node.path).startswith(JOYSTICK_PATH) == joysticks
    )
    return frozenset((node.major or 0, node.minor or 0) for node in nodes)


def _unknown(numbers: Iterable[tuple[int, int]]) -> tuple[DeliveredNode, ...]:
    """No mirror has this fingerprint, so the numbers go to none until the claim has ended."""
    return tuple(DeliveredNode(*number, "") for number in sorted(numbers) if _is_number(*number))


def _record(annotations: Mapping[str, str]) -> tuple[Parameters, tuple[DeliveredNode, ...]]:
    if problem := format_problem(annotations.get(_FORMAT)):
        raise ValueError(problem)
    parameters = annotations.get(PARAMETERS, annotations.get(_DEMAND))
    if parameters is None or NODES not in annotations:
        raise ValueError(f"it lacks {PARAMETERS} or {NODES}")
    return _parameters(parameters), _nodes(annotations[NODES])


@lru_cache(maxsize=1024)
def _parameters(text: str) -> Parameters:
    return decode(Parameters, json.loads(text), lenient=True)


@lru_cache(maxsize=1024)
def _nodes(text: str) -> tuple[DeliveredNode, ...]:
    nodes = json.loads(text)
    if not isinstance(nodes, list) or not all(map(_is_node, nodes)):
        raise ValueError(f"{NODES}: must be a list of major, minor, fingerprint and device")
    return tuple(DeliveredNode(*node) for node in nodes)


def _is_node(node: object) -> bool:
    return (
        isinstance(node, list)
        and len(node) in (3, 4)
        and _is_number(*node[:2])
        and all(isinstance(text, str) and len(text) <= _MAX_TEXT for text in node[2:])
    )


def _is_number(major: object, minor: object) -> bool:
    limits = ((major, _MAX_MAJOR), (minor, _MAX_MINOR))
    return all(type(value) is int and 0 <= value <= most for value, most in limits)
