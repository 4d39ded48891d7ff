"""Writes and reads the record of a prepared claim: its parameters and its device files.

The record consists of annotations in the claim's CDI file, and is stored nowhere else. A restarted
operator derives the desired state of the relay from these records, without the API server. A record
that cannot be read is left as it is, and the pods of its claim are evicted, because nothing shows
that their containers have the right nodes.

A record of format 1 contains `demand` instead of `parameters`, and its nodes do not name the
virtual device.

The records of vacant players are nested in the record of their model. Release 0.7.0 also listed
their device numbers among the model's nodes, without a fingerprint. Those entries are skipped.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence, Set
from contextlib import suppress
from dataclasses import astuple, dataclass, replace
from functools import lru_cache

from bluezclient import Address, AddressError
from draplugin import ClaimRef, Prepared, PreparedClaim
from draplugin.parameters import ParameterError, decode
from uinputrelay import PLAYERS, HidrawState, NodeState

from .. import names
from ..kinds.formats import FORMAT, format_problem
from .delivery import BY_REQUEST, JOYSTICK_NAME, JOYSTICK_PATH, Delivery
from .guests import GuestOption, read_options, write_options
from .parameters import HIDRAW, Parameters
from .user_namespace import BY_NUMBER

ADDRESS = "address"
PARAMETERS = "parameters"
NODES = "nodes"
# These three annotations exist only for claims with `discovery`.
FOLDER = "folder"
NUMBERED_FOLDER = "numbered-folder"
JOYSTICKS = "joysticks"
# This annotation exists only if the parameter `order` is set, and is not `address`.
PLACE = "place"
# This one exists only for a gamepad that may change its player.
GROUP = "group"
# This one exists only for a gamepad with `discovery: [js0]`.
JS_NUMBER = "js-number"
# These exist only for a gamepad whose player a guest may take, and for the model of vacant players.
GUEST_OPTIONS = "guest-options"
VACANT = "vacant"
# This one exists only if the claim asks the operator to reserve the controller.
RESERVE = "reserve"
_FORMAT = "format"
_DEMAND = "demand"

# linux/kdev_t.h: a device number has 12 bits for the major and 20 for the minor number.
_MAX_MAJOR = (1 << 12) - 1
_MAX_MINOR = (1 << 20) - 1
_MAX_TEXT = 64
_JOYSTICK_PATHS = re.compile(rf"{JOYSTICK_PATH}\d+|{BY_REQUEST}/[^/]+/{JOYSTICK_NAME}(-\d+)?")


@dataclass(frozen=True, slots=True)
class DeliveredNode:
    """The record of one mirror (a virtual input device) that a claim has received."""

    major: int
    minor: int
    # The fingerprint of the mirror's snapshot, which identifies its capabilities. It is "hidraw"
    # for a filtered hidraw device.
    fingerprint: str
    # The identity of the virtual device itself; empty in a record of format 1.
    device: str = ""

    def is_among(self, mirrors: Set[DeliveredNode]) -> bool:
        """Return whether this device file, which a claim has received, is still one of `mirrors`.

        `mirrors` describe the controller's current virtual input devices. If this record does not
        name its `device`, only the device number and the fingerprint are compared.
        """
        return self in (
            mirrors if self.device else {replace(mirror, device="") for mirror in mirrors}
        )


@dataclass(frozen=True, slots=True)
class PreparedController:
    """One controller in one prepared claim, as the claim's CDI file records it."""

    claim: ClaimRef
    address: Address
    parameters: Parameters
    # Every event node and hidraw device that the claim has received since it was prepared. A
    # running container may still use any of them.
    nodes: tuple[DeliveredNode, ...]
    # The device numbers of those `nodes` that the claim's next container gets.
    numbers: frozenset[tuple[int, int]] = frozenset()
    # Why the record cannot be read; empty if it can.
    problem: str = ""
    # Every node jsN that the claim has received since it was prepared.
    joysticks: tuple[DeliveredNode, ...] = ()
    # The name of the controller's folder in /dev/input/by-request; empty if it has none.
    folder: str = ""
    # A second folder, such as "pads-1", for the only controller of a request that allows several.
    numbered_folder: str = ""
    # The controller's position among the controllers of its request, from 0; None if not recorded.
    place: int | None = None
    # The name of the request, if the controller may take the player of another of its gamepads.
    group: str = ""
    # The N of /dev/input/jsN in the containers, if the claim numbers these files itself.
    js_number: int | None = None
    # What a guest has to pass to take this controller's player; empty if no guest may.
    guest_options: tuple[GuestOption, ...] = ()
    # The players without a gamepad whose mirrors copy this controller; see `claims.vacant`.
    vacant: tuple[PreparedController, ...] = ()
    # For a vacant player, the controller that its mirror copies.
    model: Address | None = None
    # Whether the controller is to be reserved for the claim's namespace if it is a keyboard.
    reserves: bool = False

    @property
    def player(self) -> int | None:
        """The player number of this controller's mirror, or None if the claim has no numbers."""
        shown = self.parameters.lights.player
        if self.place is None:
            return shown
        # The lights start again at 1 after the fourth player.
        first_of_request = (shown - 1 - self.place) % PLAYERS + 1 if shown else 1
        return first_of_request + self.place

    def moved(self, mirrors: Iterable[NodeState], hidraw: HidrawState | None = None) -> bool:
        """Return whether a container may have a device file that no longer leads to the controller.

        `mirrors` are the controller's current virtual input devices, and `hidraw` is its current
        filtered hidraw device.

        A mirror that the relay had to create again counts as a different mirror, even if it has the
        same number. The result then stays true until the claim is unprepared. It is also true if
        the record cannot be read. Additional mirrors do not affect the result.

        If `mirrors` is empty, the relay has probably not reported them yet. The record alone then
        decides: after the mirrors have changed, it lists more nodes than the next container gets.
        """
        present = set(_given(self.parameters, mirrors, hidraw))
        is_gone = any(not node.is_among(present) for node in self.nodes)
        return bool(self.problem) or (is_gone if present else len(self.nodes) > len(self.numbers))

    def outdated(self, mirrors: Sequence[NodeState], hidraw: HidrawState | None = None) -> bool:
        """Return whether the claim's CDI file lists old device files, and has to be rewritten.

        `mirrors` are the controller's current virtual input devices, which the claim's next
        container has to get. The result is false if `mirrors` is empty, if mirrors were only added,
        or if the record cannot be read.
        """
        present = set(_given(self.parameters, mirrors, hidraw))
        if self.problem or not present:
            return False
        numbers = {(node.major, node.minor) for node in present}
        is_moved = self.moved(mirrors, hidraw)
        return is_moved and (numbers != self.numbers or not present.issubset(self.nodes))


def delivered(mirror: NodeState) -> DeliveredNode:
    """Return the device number, fingerprint and identity of a mirror (a virtual input device).

    A claim's CDI file records these values, so that the operator can tell later whether the claim's
    pods still have the right device files.
    """
    fingerprint = mirror.snapshot.fingerprint
    return DeliveredNode(mirror.major or 0, mirror.minor or 0, fingerprint, mirror.device)


def _given(
    parameters: Parameters, mirrors: Iterable[NodeState], hidraw: HidrawState | None
) -> Iterator[DeliveredNode]:
    """Yield the record of each event node and hidraw device that a claim gets of a controller."""
    yield from map(delivered, mirrors)
    if hidraw is not None and HIDRAW in parameters.discovery:
        yield DeliveredNode(hidraw.major, hidraw.minor, HIDRAW, hidraw.device)


def record(
    address: Address,
    parameters: Parameters,
    mirrors: Iterable[NodeState],
    earlier: Iterable[DeliveredNode] = (),
    hidraw: HidrawState | None = None,
) -> dict[str, str]:
    """Return the annotations that record a prepared controller in the claim's CDI file.

    They contain its address, the claim's parameters, and the device files that the claim has
    received. `mirrors` are the controller's current virtual input devices, and `earlier` are the
    device files that the claim received before the mirrors changed. `hidraw` is the controller's
    filtered hidraw device, if it has one.
    """
    nodes = dict.fromkeys((*earlier, *_given(parameters, mirrors, hidraw)))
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
    """Return the CDI annotations that record a controller's folder and its /dev/input/jsN nodes.

    The folder is in /dev/input/by-request. A claim gets both through the parameter `discovery`.
    `earlier` are the nodes jsN that the claim received before its virtual input devices changed.
    """
    minors = {node.minor for node in delivery.device_nodes if node.path.startswith(JOYSTICK_PATH)}
    given = (
        replace(delivered(mirror), minor=mirror.joystick or 0)
        for mirror in mirrors
        if mirror.joystick in minors
    )
    nodes = [astuple(node) for node in dict.fromkeys((*earlier, *given))]
    members = {FOLDER: folder, JOYSTICKS: json.dumps(nodes) if nodes else ""}
    return {name: text for name, text in members.items() if text}


def place_record(
    place: int | None, numbered_folder: str, group: str = "", js_number: int | None = None
) -> dict[str, str]:
    """Return the CDI annotations that record a controller's position and its numbered folder.

    If a request of a claim has several controllers, `place` says which of them this is, from 0. The
    record lets the controller keep that position. `numbered_folder` is a name such as "pads-1" in
    /dev/input/by-request. `group` is the request within which the controller may change its player.
    `js_number` is the N of its /dev/input/jsN in the containers.
    A value that is None or empty is left out.
    """
    members = {
        PLACE: "" if place is None else str(place),
        NUMBERED_FOLDER: numbered_folder,
        GROUP: group,
        JS_NUMBER: "" if js_number is None else str(js_number),
    }
    return {name: text for name, text in members.items() if text}


def guest_record(options: Sequence[GuestOption]) -> dict[str, str]:
    """Return the CDI annotation that records which guests may take a controller's player."""
    return {GUEST_OPTIONS: write_options(options)} if options else {}


def vacant_record(vacant: Mapping[Address, Mapping[str, str]]) -> dict[str, str]:
    """Return the CDI annotation that contains the annotations of a controller's vacant players."""
    by_name = {address.dashes: own for address, own in vacant.items()}
    return {VACANT: json.dumps(by_name)} if vacant else {}


def prepared_controllers(claims: Iterable[PreparedClaim]) -> Iterator[PreparedController]:
    """Yield the address, parameters and device files of each controller in these prepared claims.

    They are parsed from the claims' CDI files. Devices that are not controllers are left out.
    """
    for claim in claims:
        for device in claim.devices:
            controller = _read(claim.ref, device)
            if controller is not None:
                yield controller


def prepared_buses(claims: Iterable[PreparedClaim]) -> Iterator[Address]:
    """Yield the address of each radio whose media bus is in one of these prepared claims.

    A media bus is the device that gives a pod access to bluetoothd, so that it can play sound.
    """
    for claim in claims:
        for device in claim.devices:
            if device.device.endswith(names.MEDIA_SUFFIX):
                with suppress(AddressError):
                    yield Address(device.device.removesuffix(names.MEDIA_SUFFIX))


def _read(claim: ClaimRef, device: Prepared) -> PreparedController | None:
    """Parse the record of one prepared device, or return None if the device is not a controller."""
    try:
        address = Address(device.device)
    except AddressError:
        return None
    numbers = _numbers(device, joysticks=False)
    try:
        parameters, nodes = _record(device.annotations)
        joysticks = _nodes(device.annotations.get(JOYSTICKS, "[]"))
        place = _optional_number(device.annotations, PLACE)
        js_number = _optional_number(device.annotations, JS_NUMBER)
        options = read_options(device.annotations.get(GUEST_OPTIONS, "[]"))
        vacant = tuple(_vacant(claim, device))
    except (ValueError, RecursionError, ParameterError) as error:
        nodes = _unknown(numbers)
        joysticks = _unknown(_numbers(device, joysticks=True))
        return PreparedController(
            claim, address, Parameters(), nodes, numbers, str(error), joysticks
        )
    folder, numbered = (device.annotations.get(name, "") for name in (FOLDER, NUMBERED_FOLDER))
    group = device.annotations.get(GROUP, "")
    vacant_nodes = _placeholders(node for player in vacant for node in player.nodes)
    vacant_joysticks = _placeholders(node for player in vacant for node in player.joysticks)
    return PreparedController(
        claim,
        address,
        parameters,
        tuple(node for node in nodes if node not in vacant_nodes),
        numbers.difference(*(player.numbers for player in vacant)),
        "",
        tuple(node for node in joysticks if node not in vacant_joysticks),
        folder,
        numbered,
        place,
        group,
        js_number,
        options,
        vacant,
        reserves=RESERVE in device.annotations,
    )


def _vacant(claim: ClaimRef, model: Prepared) -> Iterator[PreparedController]:
    """Parse the records of the vacant players in a controller's entry. Raises ValueError."""
    records = json.loads(model.annotations.get(VACANT, "{}"))
    if not isinstance(records, dict) or not all(map(_is_record, records.values())):
        raise ValueError(f"{VACANT}: must map addresses to records")
    for name, own in records.items():
        player = _read(claim, replace(model, device=name, annotations=own))
        if player is None or player.problem:
            raise ValueError(f"{VACANT}: {player.problem if player else 'invalid address'}")
        numbers = player.numbers & {(node.major, node.minor) for node in player.nodes}
        yield replace(player, numbers=numbers, model=Address(model.device))


def _is_record(value: object) -> bool:
    return isinstance(value, dict) and all(isinstance(text, str) for text in value.values())


def _placeholders(nodes: Iterable[DeliveredNode]) -> tuple[DeliveredNode, ...]:
    return _unknown({(node.major, node.minor) for node in nodes})


def _optional_number(annotations: Mapping[str, str], name: str) -> int | None:
    return int(annotations[name]) if name in annotations else None


def _numbers(device: Prepared, *, joysticks: bool) -> frozenset[tuple[int, int]]:
    """Return the (major, minor) numbers of the device files that a pod gets for a prepared device.

    With `joysticks` these are the nodes /dev/input/jsN, and otherwise the event nodes.

    The path in the pod tells the two apart. With a user namespace, that is the path of a mount.
    """
    mounted = {
        f"{BY_NUMBER}/{mount.host_path.rpartition('/')[2]}": mount.container_path
        for mount in device.mounts
    }
    nodes = (
        node
        for node in device.device_nodes
        if bool(_JOYSTICK_PATHS.fullmatch(mounted.get(node.path, node.path))) == joysticks
    )
    return frozenset((node.major or 0, node.minor or 0) for node in nodes)


def _unknown(numbers: Iterable[tuple[int, int]]) -> tuple[DeliveredNode, ...]:
    """Return a placeholder for each valid device number of a claim whose record cannot be read.

    The fingerprint of a placeholder is empty and matches no device. So the relay gives these
    numbers to no virtual input device until the claim has ended.
    """
    return tuple(DeliveredNode(*number, "") for number in sorted(numbers) if _is_number(*number))


def _record(annotations: Mapping[str, str]) -> tuple[Parameters, tuple[DeliveredNode, ...]]:
    """Parse the parameters and the event nodes from the annotations of a prepared controller."""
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
