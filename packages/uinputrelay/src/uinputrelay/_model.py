"""The desired state, which the client sends, and the observed state, which the relay sends.

All values are immutable and can be converted to JSON. Values that are read from JSON are validated;
invalid ones raise InvalidValueError. An *input node* is the kernel's evdev node for a real device.
A *mirror* is a uinput device that is created from the snapshot of an input node. It keeps its
device number while the device disconnects and returns.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterable, Mapping
from dataclasses import asdict, dataclass, field, fields
from types import MappingProxyType
from typing import Annotated, Any, NamedTuple

from inputid import codes
from msgspec import Meta, Struct

from . import _checks as checks
from . import _formats
from . import _limits as limits
from ._checks import Address, Counter, DeviceNumber, InvalidValueError, ShortText, Text
from ._lights import Lights
from ._snapshot import AxisCode, Snapshot

INPUT_MAJOR = 13
MAX_PERIPHERALS = 256
"""The largest number of peripherals in a desired state."""
MAX_NODES = 32
"""The largest number of nodes of one peripheral."""
MAX_RESERVED = 1024
"""The largest number of reserved device numbers in a desired state."""

_Addresses = Annotated[tuple[Address, ...], Meta(max_length=MAX_PERIPHERALS)]
_Objects = Annotated[list[dict[str, Any]], Meta(max_length=MAX_PERIPHERALS)]
_EventType = Annotated[int, Meta(ge=0, lt=limits.EV_CNT)]
_Setting = Annotated[int, Meta(ge=0, le=checks.INT32[1])]


class _AxisMembers(Struct):
    fuzz: _Setting | None = None
    flat: _Setting | None = None


@dataclass(frozen=True)
class DesiredNode:
    """A mirror that has to exist, and the event types to forward to it.

    ``types`` is None for all event types. While it is empty, no event of the input node is read.
    """

    snapshot: Snapshot
    types: Annotated[frozenset[_EventType], Meta(max_length=limits.EV_CNT)] | None = frozenset()


class Axis(NamedTuple):
    """The fuzz and flat to set on an axis of the input node. None keeps the reported value."""

    fuzz: int | None = None
    flat: int | None = None


def largest(*settings: Mapping[int, Axis]) -> dict[int, Axis]:
    """Combine axis settings. Return the largest fuzz and the largest flat of each axis."""
    return {
        code: Axis(
            _maximum(axes[code].fuzz for axes in settings if code in axes),
            _maximum(axes[code].flat for axes in settings if code in axes),
        )
        for code in sorted(set().union(*settings))
    }


def _maximum(numbers: Iterable[int | None]) -> int | None:
    return max((number for number in numbers if number is not None), default=None)


@dataclass(frozen=True)
class DesiredPeripheral:
    """A device to mirror, with its desired settings.

    * ``address`` is the HID uniq in upper case; for a Bluetooth device this is its address.
    * With an ``adapter``, only input nodes whose HID phys starts with it belong to the device.
    * ``nodes`` lists the stored snapshots in a stable order. Input nodes that are not listed get
      mirrors too, but are not read until they are listed.
    * ``axes`` maps ABS_* codes to settings.
    * ``awake`` is True while the device is connected, False while it sleeps, and None if neither is
      certain. Its return from a sleep causes one wake press (see ``_engine.wakepress``), unless
      ``wake_press`` is False.
    * With ``exclusive``, no other program on the host receives events of the input nodes, even
      while no event is forwarded.
    * ``last_disconnection`` is any text that changes with each disconnection, for a device whose
      input nodes remain while it is disconnected. When the text changes, the relay releases the
      pressed keys, contacts and axes.
    * With ``rumble``, programs can move the motors of the device. The relay replaces a mirror to
      add force feedback, unless the mirror's number is reserved.
    * ``lights`` are set at each connection, and restored when they are no longer desired.
    * After ``idle_timeout`` seconds without use by a person, ``PeripheralState.idle`` is set. For
      that all input nodes are read, even if no event is forwarded. 0 turns idle detection off.
    * With ``hidraw``, a DualSense or DualShock 4 gets a filtered hidraw device.
    * With ``cable``, a USB device that claims the address feeds the listed nodes that it equals,
      except nodes that can type.
    * ``disconnected_by`` is "device" while the device is off because somebody has switched it off.
      Other values count as a lost connection. It matters only for ``player_groups``.
    * A new ``wanted_seat``, which is one of ``PeripheralState.possible_seats``, lets a connected
      gamepad feed that mirror. The relay grants it once. Withdraw it when
      ``PeripheralState.granted_seat`` equals it; the gamepad then stays where it is.
    * A ``guest`` is lent to its group in ``DesiredState.player_groups``. No program of that group
      reads its mirror, so it plays only by feeding the mirror of another gamepad.
    """

    address: Address
    adapter: Address | None = None
    nodes: Annotated[tuple[DesiredNode, ...], Meta(max_length=MAX_NODES)] = ()
    axes: Mapping[int, Axis] = field(default_factory=dict)
    awake: bool | None = None
    exclusive: bool = False
    last_disconnection: ShortText = field(default="", kw_only=True)
    rumble: bool = field(default=False, kw_only=True)
    lights: Lights = field(default_factory=Lights, kw_only=True)
    wake_press: bool = field(default=True, kw_only=True)
    idle_timeout: Counter = field(default=0, kw_only=True)
    hidraw: bool = field(default=False, kw_only=True)
    cable: bool = field(default=False, kw_only=True)
    disconnected_by: ShortText = field(default="", kw_only=True)
    wanted_seat: Address = field(default="", kw_only=True)
    guest: bool = field(default=False, kw_only=True)

    def __post_init__(self) -> None:
        object.__setattr__(self, "axes", MappingProxyType(dict(sorted(self.axes.items()))))

    def __hash__(self) -> int:
        return hash((self.address, self.adapter, self.nodes, self.awake, self.exclusive))


class MirrorId(NamedTuple):
    """Identifies a mirror by the address of its device and the fingerprint of its snapshot.

    ``ordinal`` counts the device's nodes with the same fingerprint, starting at 0.
    """

    address: str
    fingerprint: str
    ordinal: int = 0


class ReservedNumber(NamedTuple):
    """A device number that is reserved for one mirror, for example because a container uses it.

    ``address`` and ``fingerprint`` identify the mirror, and no other mirror gets this number. When
    no number is reserved for a mirror any more, the relay replaces it with a new mirror, which the
    previous container can neither read nor change.
    """

    major: Annotated[int, Meta(ge=0, le=0xFFF)]
    minor: DeviceNumber
    address: Address
    fingerprint: ShortText


_Numbers = Annotated[tuple[ReservedNumber, ...], Meta(max_length=MAX_RESERVED)]


@dataclass(frozen=True)
class DesiredState:
    """The whole desired state. The relay removes all mirrors that it does not contain.

    ``reserved`` lists the reserved numbers of event nodes and of filtered hidraw devices, and
    ``reserved_joysticks`` the reserved numbers of joystick nodes (/dev/input/jsN).

    Each of the ``player_groups`` lists the addresses of gamepads, from player 1, whose reserved
    mirrors only one program reads. With its first press, a gamepad takes the mirror of the first
    free player of its group (see ``_engine.seating``). Guests stand at the end of their group.
    """

    peripherals: tuple[DesiredPeripheral, ...] = ()
    reserved: _Numbers = ()
    reserved_joysticks: _Numbers = field(default=(), kw_only=True)
    player_groups: Annotated[tuple[_Addresses, ...], Meta(max_length=MAX_PERIPHERALS)] = field(
        default=(), kw_only=True
    )

    def __post_init__(self) -> None:
        gamepads = (address for group in self.player_groups for address in group)
        checks.unique(gamepads, "player_groups: address")

    def to_mapping(self) -> dict[str, object]:
        """Return the members of the JSON object."""
        return {
            "peripherals": [_peripheral_members(peripheral) for peripheral in self.peripherals],
            "reserved": [list(number) for number in self.reserved],
            **_present(reserved_joysticks=[list(number) for number in self.reserved_joysticks]),
            **_present(player_groups=[list(group) for group in self.player_groups]),
        }

    @classmethod
    def from_mapping(cls, value: object) -> DesiredState:
        """Read the members of a JSON object; unknown ones are ignored. Raises InvalidValueError."""
        members = _formats.members(value, "desired")
        peripherals = _read_peripherals(members, _read_node)
        for index, peripheral in enumerate(peripherals):
            where = f"peripherals[{index}].axes"
            peripheral["axes"] = _read_axes(peripheral.get("axes", {}), where)
        state = checks.convert(members | {"peripherals": peripherals}, cls, "desired")
        checks.unique((item.address for item in state.peripherals), "peripherals: address")
        return state

    @property
    def digest(self) -> str:
        """16 hex digits that identify this state. Compare them with ``Observed.desired_digest``."""
        return _formats.digest(self.to_mapping())

    def to_json(self) -> bytes:
        """Return this state as JSON. Equal states result in the same bytes."""
        members = self.to_mapping() | _formats.MARKER
        return json.dumps(members, sort_keys=True, separators=(",", ":")).encode()


@dataclass(frozen=True)
class NodeState:
    """The observed state of one mirror and its input node.

    * ``path``, ``major`` and ``minor`` are None if the mirror could not be created; ``error`` says
      why.
    * ``device`` identifies the virtual device itself. A device that is created later has another
      value, even if it gets the same number.
    * ``connected`` means that the input node exists, and ``input_path`` is its path.
    * ``replaced`` means that the device has returned with other input nodes and without this node,
      as after a firmware update. The client can stop listing the node.
    * ``reserved`` means that a number is reserved for the mirror.
    * ``differences`` lists how the mirror differs from the snapshot.
    * ``events`` and ``frames`` count what was forwarded, ``reads`` counts the read calls, and
      ``losses`` counts how often the kernel dropped events (SYN_DROPPED). All four start at 0 when
      the mirror is created and when the relay is restarted.
    * ``rumble`` means that the mirror has force feedback. ``can_rumble`` means that this relay can
      give the mirror force feedback if that is desired.
    * ``joystick`` is the minor of a gamepad's node ``/dev/input/jsN``, which is also its N.
    """

    snapshot: Snapshot
    path: Text | None = None
    major: DeviceNumber | None = None
    minor: DeviceNumber | None = None
    connected: bool = False
    events: Counter = 0
    losses: Counter = 0
    error: Text = ""
    differences: Annotated[tuple[Text, ...], Meta(max_length=256)] = ()
    input_path: Text | None = None
    replaced: bool = False
    reserved: bool = False
    reads: Counter = 0
    device: ShortText = ""
    frames: Counter = field(default=0, kw_only=True)
    rumble: bool = field(default=False, kw_only=True)
    can_rumble: bool = field(default=False, kw_only=True)
    joystick: DeviceNumber | None = field(default=None, kw_only=True)

    def to_json(self) -> str:
        """Return the JSON object as one line of ASCII."""
        return json.dumps(_node_state_members(self), separators=(",", ":"))


@dataclass(frozen=True)
class HidrawState:
    """The observed state of a filtered hidraw device.

    ``path`` is empty if the device does not exist; ``error`` says why. ``device`` identifies the
    virtual device itself, and ``reserved`` means that its number is reserved, as in ``NodeState``.
    """

    path: Text = ""
    major: DeviceNumber = 0
    minor: DeviceNumber = 0
    device: ShortText = ""
    reserved: bool = False
    error: Text = ""


@dataclass(frozen=True)
class PeripheralState:
    """The observed state of a desired device. Its desired nodes come first, in their order.

    ``error`` says why an input node of the device has no mirror yet. ``idle`` means that nobody has
    used it for its ``idle_timeout``. ``on_usb`` means that a USB device of the host claims to have
    its address, as a gamepad on a cable does. ``on_cable`` means that this USB device feeds the
    mirrors. ``hidraw`` is None unless a filtered hidraw device exists or has failed.
    ``waits_for_udev`` means that the device has a new input node which udev has not handled yet, so
    that ``nodes`` may be incomplete. The relay waits for at most ten seconds. ``seat`` is the
    address of the gamepad whose mirror this one feeds, which can be its own. It is empty unless the
    gamepad can be exchanged with another of its group in ``DesiredState.player_groups``.
    ``possible_seats`` are its present seat and the seats that it can take now, from the lowest
    player. They are empty if ``seat`` is. ``granted_seat`` repeats ``wanted_seat`` once the relay
    has granted it, even if the gamepad has moved on since then. ``guest`` means that the gamepad is
    in a group as a guest. When it turns false, the group gets none of its events any more. A
    gamepad whose ``seat`` is a guest feeds no program. ``can_join`` means that the gamepad is a
    guest without a player, and that its next press would get one.
    """

    address: Address
    nodes: Annotated[tuple[NodeState, ...], Meta(max_length=2 * MAX_NODES)] = ()
    error: Text = ""
    idle: bool = field(default=False, kw_only=True)
    on_usb: bool = field(default=False, kw_only=True)
    on_cable: bool = field(default=False, kw_only=True)
    hidraw: HidrawState | None = field(default=None, kw_only=True)
    waits_for_udev: bool = field(default=False, kw_only=True)
    seat: Address = field(default="", kw_only=True)
    possible_seats: _Addresses = field(default=(), kw_only=True)
    granted_seat: Address = field(default="", kw_only=True)
    guest: bool = field(default=False, kw_only=True)
    can_join: bool = field(default=False, kw_only=True)


@dataclass(frozen=True)
class Observed:
    """The whole observed state.

    ``desired_digest`` is the digest of the desired state that was applied last, empty before the
    first one. ``placeholders`` are the minor numbers that placeholder devices occupy. ``instance``
    changes with each start of the relay. ``in_use_file`` is the file that a container has to mount
    so that the relay does not end before it, or empty if the relay has no such file.
    """

    peripherals: tuple[PeripheralState, ...] = ()
    placeholders: Annotated[tuple[DeviceNumber, ...], Meta(max_length=MAX_RESERVED)] = ()
    desired_digest: ShortText = ""
    instance: ShortText = field(default="", compare=False, kw_only=True)
    in_use_file: Text = field(default="", kw_only=True)

    def to_mapping(self) -> dict[str, object]:
        """Return the members of the JSON object."""
        return {
            "peripherals": [
                {
                    "address": peripheral.address,
                    "nodes": [_node_state_members(node) for node in peripheral.nodes],
                    "error": peripheral.error,
                    **_present(
                        idle=peripheral.idle,
                        on_usb=peripheral.on_usb,
                        on_cable=peripheral.on_cable,
                        hidraw=peripheral.hidraw and asdict(peripheral.hidraw),
                        waits_for_udev=peripheral.waits_for_udev,
                        seat=peripheral.seat,
                        possible_seats=list(peripheral.possible_seats),
                        granted_seat=peripheral.granted_seat,
                        guest=peripheral.guest,
                        can_join=peripheral.can_join,
                    ),
                }
                for peripheral in self.peripherals
            ],
            "placeholders": list(self.placeholders),
            "desired_digest": self.desired_digest,
            "instance": self.instance,
            **_present(in_use_file=self.in_use_file),
        }

    @classmethod
    def from_mapping(cls, value: object) -> Observed:
        """Read the members of a JSON object; unknown ones are ignored. Raises InvalidValueError."""
        members = _formats.members(value, "observed")
        peripherals = _read_peripherals(members, _read_node_state)
        return checks.convert(members | {"peripherals": peripherals}, cls, "observed")


def _present(**members: object) -> dict[str, object]:
    """Return only the optional JSON members that are set, which means not empty, zero or False.

    A state that does not use a newer member therefore keeps its digest.
    """
    return {name: value for name, value in members.items() if value}


def _peripheral_members(peripheral: DesiredPeripheral) -> dict[str, object]:
    return {
        "address": peripheral.address,
        "adapter": peripheral.adapter,
        "nodes": [
            {
                "snapshot": node.snapshot.to_mapping(),
                "types": None if node.types is None else sorted(node.types),
            }
            for node in peripheral.nodes
        ],
        "axes": {str(code): axis._asdict() for code, axis in peripheral.axes.items()},
        "awake": peripheral.awake,
        "exclusive": peripheral.exclusive,
        **_present(
            last_disconnection=peripheral.last_disconnection,
            rumble=peripheral.rumble,
            lights=_present(**asdict(peripheral.lights)),
            idle_timeout=peripheral.idle_timeout,
            hidraw=peripheral.hidraw,
            cable=peripheral.cable,
            disconnected_by=peripheral.disconnected_by,
            wanted_seat=peripheral.wanted_seat,
            guest=peripheral.guest,
        ),
        **({} if peripheral.wake_press else {"wake_press": False}),
    }


def _node_state_members(state: NodeState) -> dict[str, object]:
    return {
        # msgspec stores no attribute for a member that is missing, so ``vars`` would omit it.
        **{member.name: getattr(state, member.name) for member in fields(state)},
        "snapshot": state.snapshot.to_mapping(),
        "differences": list(state.differences),
    }


def _read_peripherals(
    members: Mapping[str, Any], read_node: Callable[[dict[str, Any], str], object]
) -> list[dict[str, Any]]:
    """Return the JSON objects of a state's peripherals, with each node read by ``read_node``.

    msgspec cannot read a node by itself, because the JSON of a snapshot differs from its fields.
    """
    peripherals = checks.convert(members.get("peripherals", []), _Objects, "peripherals")
    for index, peripheral in enumerate(peripherals):
        where = f"peripherals[{index}].nodes"
        nodes = checks.convert(peripheral.get("nodes", []), _Objects, where)
        peripheral["nodes"] = [
            read_node(node, f"{where}[{number}]") for number, node in enumerate(nodes)
        ]
    return peripherals


def _read_node(members: dict[str, Any], where: str) -> DesiredNode:
    if "types" not in members:
        raise InvalidValueError(f"{where}: types is missing")
    return checks.convert(_with_snapshot(members, where), DesiredNode, where)


def _read_node_state(members: dict[str, Any], where: str) -> NodeState:
    return checks.convert(_with_snapshot(members, where), NodeState, where)


def _with_snapshot(members: dict[str, Any], where: str) -> dict[str, object]:
    snapshot = Snapshot.from_mapping(members.get("snapshot"), f"{where}.snapshot")
    return _formats.members(members, where) | {"snapshot": snapshot}


def _read_axes(value: object, where: str) -> dict[int, Axis]:
    """Read the settings of axes, which are JSON objects. For ``Axis``, msgspec expects an array."""
    axes = checks.convert(value, dict[AxisCode, _AxisMembers], where)
    if codes.ABS_MT_SLOT in axes:
        raise InvalidValueError(f"{where}: ABS_MT_SLOT cannot be changed")
    return {code: Axis(axis.fuzz, axis.flat) for code, axis in axes.items()}
