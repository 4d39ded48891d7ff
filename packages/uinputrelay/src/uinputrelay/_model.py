"""The desired state, which the client sends, and the observed state, which the relay sends.

All values are immutable and can be converted to JSON. Values that are read from JSON are validated;
invalid ones raise InvalidValueError. An *input node* is the kernel's evdev node for a real device.
A *mirror* is a uinput device that is created from the snapshot of an input node. It keeps its
device number while the device disconnects and returns.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping
from dataclasses import asdict, dataclass, field
from types import MappingProxyType
from typing import Any, NamedTuple

from inputid import codes

from . import _checks as checks
from . import _formats
from . import _limits as limits
from ._checks import InvalidValueError
from ._lights import Lights
from ._snapshot import Snapshot, read_axis_code, read_codes

INPUT_MAJOR = 13
MAX_PERIPHERALS = 256
"""The largest number of peripherals in a desired state."""
MAX_NODES = 32
"""The largest number of nodes of one peripheral."""
MAX_RESERVED = 1024
"""The largest number of reserved device numbers in a desired state."""
MAX_ADDRESS = 64  # characters
MAX_TEXT = 4096  # characters


@dataclass(frozen=True)
class DesiredNode:
    """A mirror that has to exist, and the event types to forward to it.

    ``types`` is None for all event types. While it is empty, no event of the input node is read.
    """

    snapshot: Snapshot
    types: frozenset[int] | None = frozenset()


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

    address: str
    adapter: str | None = None
    nodes: tuple[DesiredNode, ...] = ()
    axes: Mapping[int, Axis] = field(default_factory=dict)
    awake: bool | None = None
    exclusive: bool = False
    last_disconnection: str = field(default="", kw_only=True)
    rumble: bool = field(default=False, kw_only=True)
    lights: Lights = field(default_factory=Lights, kw_only=True)
    wake_press: bool = field(default=True, kw_only=True)
    idle_timeout: int = field(default=0, kw_only=True)
    hidraw: bool = field(default=False, kw_only=True)
    cable: bool = field(default=False, kw_only=True)
    disconnected_by: str = field(default="", kw_only=True)
    wanted_seat: str = field(default="", kw_only=True)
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

    major: int
    minor: int
    address: str
    fingerprint: str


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
    reserved: tuple[ReservedNumber, ...] = ()
    reserved_joysticks: tuple[ReservedNumber, ...] = field(default=(), kw_only=True)
    player_groups: tuple[tuple[str, ...], ...] = field(default=(), kw_only=True)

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
        items = checks.items(members.get("peripherals", []), "peripherals", MAX_PERIPHERALS)
        peripherals = tuple(
            _read_peripheral(item, f"peripherals[{index}]") for index, item in enumerate(items)
        )
        checks.unique((peripheral.address for peripheral in peripherals), "peripherals: address")
        groups = checks.items(members.get("player_groups", []), "player_groups", MAX_PERIPHERALS)
        return cls(
            peripherals,
            _read_numbers(members, "reserved"),
            reserved_joysticks=_read_numbers(members, "reserved_joysticks"),
            player_groups=tuple(_read_addresses(group, "player_groups") for group in groups),
        )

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
    path: str | None = None
    major: int | None = None
    minor: int | None = None
    connected: bool = False
    events: int = 0
    losses: int = 0
    error: str = ""
    differences: tuple[str, ...] = ()
    input_path: str | None = None
    replaced: bool = False
    reserved: bool = False
    reads: int = 0
    device: str = ""
    frames: int = field(default=0, kw_only=True)
    rumble: bool = field(default=False, kw_only=True)
    can_rumble: bool = field(default=False, kw_only=True)
    joystick: int | None = field(default=None, kw_only=True)

    def to_json(self) -> str:
        """Return the JSON object as one line of ASCII."""
        return json.dumps(_node_state_members(self), separators=(",", ":"))


@dataclass(frozen=True)
class HidrawState:
    """The observed state of a filtered hidraw device.

    ``path`` is empty if the device does not exist; ``error`` says why. ``device`` identifies the
    virtual device itself, and ``reserved`` means that its number is reserved, as in ``NodeState``.
    """

    path: str = ""
    major: int = 0
    minor: int = 0
    device: str = ""
    reserved: bool = False
    error: str = ""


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
    gamepad whose ``seat`` is a guest feeds no program.
    """

    address: str
    nodes: tuple[NodeState, ...] = ()
    error: str = ""
    idle: bool = field(default=False, kw_only=True)
    on_usb: bool = field(default=False, kw_only=True)
    on_cable: bool = field(default=False, kw_only=True)
    hidraw: HidrawState | None = field(default=None, kw_only=True)
    waits_for_udev: bool = field(default=False, kw_only=True)
    seat: str = field(default="", kw_only=True)
    possible_seats: tuple[str, ...] = field(default=(), kw_only=True)
    granted_seat: str = field(default="", kw_only=True)
    guest: bool = field(default=False, kw_only=True)


@dataclass(frozen=True)
class Observed:
    """The whole observed state.

    ``desired_digest`` is the digest of the desired state that was applied last, empty before the
    first one. ``placeholders`` are the minor numbers that placeholder devices occupy. ``instance``
    changes with each start of the relay.
    """

    peripherals: tuple[PeripheralState, ...] = ()
    placeholders: tuple[int, ...] = ()
    desired_digest: str = ""
    instance: str = field(default="", compare=False, kw_only=True)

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
                    ),
                }
                for peripheral in self.peripherals
            ],
            "placeholders": list(self.placeholders),
            "desired_digest": self.desired_digest,
            "instance": self.instance,
        }

    @classmethod
    def from_mapping(cls, value: object) -> Observed:
        """Read the members of a JSON object; unknown ones are ignored. Raises InvalidValueError."""
        members = _formats.members(value, "observed")
        items = checks.items(members.get("peripherals", []), "peripherals", MAX_PERIPHERALS)
        minors = checks.items(members.get("placeholders", []), "placeholders", MAX_RESERVED)
        return cls(
            tuple(
                _read_peripheral_state(item, f"peripherals[{index}]")
                for index, item in enumerate(items)
            ),
            tuple(checks.integer(minor, "placeholders", 0, 1 << 20) for minor in minors),
            checks.text(members.get("desired_digest", ""), "desired_digest", 64),
            instance=checks.text(members.get("instance", ""), "instance", 64),
        )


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
            lights=_present(**vars(peripheral.lights)),
            idle_timeout=peripheral.idle_timeout,
            hidraw=peripheral.hidraw,
            cable=peripheral.cable,
            disconnected_by=peripheral.disconnected_by,
            wanted_seat=peripheral.wanted_seat,
            guest=peripheral.guest,
        ),
        **({} if peripheral.wake_press else {"wake_press": False}),
    }


def _read_peripheral(value: object, where: str) -> DesiredPeripheral:
    members = checks.members(value, where)
    adapter = members.get("adapter")
    awake = members.get("awake")
    items = checks.items(members.get("nodes", []), f"{where}.nodes", MAX_NODES)
    return DesiredPeripheral(
        address=_read_address(checks.member(members, "address", where), f"{where}.address"),
        adapter=None if adapter is None else _read_address(adapter, f"{where}.adapter"),
        nodes=tuple(
            _read_node(item, f"{where}.nodes[{index}]") for index, item in enumerate(items)
        ),
        axes=_read_axes(members.get("axes", {}), f"{where}.axes"),
        awake=None if awake is None else checks.boolean(awake, f"{where}.awake"),
        exclusive=_read_flag(members, "exclusive", where),
        last_disconnection=checks.text(
            members.get("last_disconnection", ""), f"{where}.last_disconnection", 64
        ),
        rumble=_read_flag(members, "rumble", where),
        lights=_read_lights(members.get("lights", {}), f"{where}.lights"),
        wake_press=checks.boolean(members.get("wake_press", True), f"{where}.wake_press"),
        idle_timeout=_read_counter(members, "idle_timeout", where),
        hidraw=_read_flag(members, "hidraw", where),
        cable=_read_flag(members, "cable", where),
        disconnected_by=checks.text(
            members.get("disconnected_by", ""), f"{where}.disconnected_by", 64
        ),
        wanted_seat=_read_optional_address(members, "wanted_seat", where),
        guest=_read_flag(members, "guest", where),
    )


def _read_addresses(value: object, where: str) -> tuple[str, ...]:
    return tuple(_read_address(item, where) for item in checks.items(value, where, MAX_PERIPHERALS))


def _read_lights(value: object, where: str) -> Lights:
    members: Mapping[str, Any] = checks.members(value, where)
    try:
        return Lights(members.get("player"), members.get("color"))
    except InvalidValueError as error:
        raise InvalidValueError(f"{where}.{error}") from None


def _read_address(value: object, where: str) -> str:
    """Read an address. It becomes part of the mirror's phys, so spaces and slashes are refused."""
    address = checks.text(value, where, MAX_ADDRESS)
    graphic = address.isascii() and address.isprintable() and not set(address) & {" ", "/"}
    if not address or not graphic or address != address.upper():
        raise InvalidValueError(f"{where}: not an upper-case address: {checks.printable(value)}")
    return address


def _read_node(value: object, where: str) -> DesiredNode:
    members = checks.members(value, where)
    types = checks.member(members, "types", where)
    snapshot = Snapshot.from_mapping(checks.member(members, "snapshot", where), f"{where}.snapshot")
    if types is None:
        return DesiredNode(snapshot, None)
    return DesiredNode(snapshot, frozenset(read_codes(types, f"{where}.types", limits.EV_CNT)))


def _read_axes(value: object, where: str) -> dict[int, Axis]:
    axes = {}
    for key, settings in checks.members(value, where).items():
        code = read_axis_code(key, where)
        if code == codes.ABS_MT_SLOT:
            raise InvalidValueError(f"{where}: ABS_MT_SLOT cannot be changed")
        members = checks.members(settings, f"{where}.{code}")
        axes[code] = Axis(
            *(_read_setting(members.get(name), f"{where}.{code}.{name}") for name in Axis._fields)
        )
    return axes


def _read_setting(value: object, where: str) -> int | None:
    return None if value is None else checks.integer(value, where, 0, checks.INT32[1])


def _read_numbers(members: dict[str, object], name: str) -> tuple[ReservedNumber, ...]:
    items = checks.items(members.get(name, []), name, MAX_RESERVED)
    return tuple(_read_reserved(item, f"{name}[{index}]") for index, item in enumerate(items))


def _read_reserved(value: object, where: str) -> ReservedNumber:
    items = checks.items(value, where, 4)
    if len(items) != 4:
        raise InvalidValueError(f"{where}: expected [major, minor, address, fingerprint]")
    major, minor, address, fingerprint = items
    return ReservedNumber(
        checks.integer(major, f"{where}: major", 0, 0xFFF),
        checks.integer(minor, f"{where}: minor", 0, (1 << 20) - 1),
        _read_address(address, f"{where}: address"),
        checks.text(fingerprint, f"{where}: fingerprint", 64),
    )


def _node_state_members(state: NodeState) -> dict[str, object]:
    return {
        **vars(state),
        "snapshot": state.snapshot.to_mapping(),
        "differences": list(state.differences),
    }


def _read_peripheral_state(value: object, where: str) -> PeripheralState:
    members = checks.members(value, where)
    nodes = checks.items(members.get("nodes", []), f"{where}.nodes", 2 * MAX_NODES)
    return PeripheralState(
        _read_address(checks.member(members, "address", where), f"{where}.address"),
        tuple(
            _read_node_state(item, f"{where}.nodes[{index}]") for index, item in enumerate(nodes)
        ),
        checks.text(members.get("error", ""), f"{where}.error", MAX_TEXT),
        idle=_read_flag(members, "idle", where),
        on_usb=_read_flag(members, "on_usb", where),
        on_cable=_read_flag(members, "on_cable", where),
        hidraw=read_hidraw(members["hidraw"], f"{where}.hidraw") if "hidraw" in members else None,
        waits_for_udev=_read_flag(members, "waits_for_udev", where),
        seat=_read_optional_address(members, "seat", where),
        possible_seats=_read_addresses(
            members.get("possible_seats", []), f"{where}.possible_seats"
        ),
        granted_seat=_read_optional_address(members, "granted_seat", where),
        guest=_read_flag(members, "guest", where),
    )


def read_hidraw(value: object, where: str) -> HidrawState:
    """Return the state of a hidraw device from its JSON object. Raises InvalidValueError."""
    members = checks.members(value, where)
    return HidrawState(
        path=_read_optional_text(members, "path", where) or "",
        major=_read_optional_number(members, "major", where) or 0,
        minor=_read_optional_number(members, "minor", where) or 0,
        device=checks.text(members.get("device", ""), f"{where}.device", 64),
        reserved=_read_flag(members, "reserved", where),
        error=_read_optional_text(members, "error", where) or "",
    )


def _read_node_state(value: object, where: str) -> NodeState:
    members = _formats.members(value, where)
    items = checks.items(members.get("differences", []), f"{where}.differences", 256)
    snapshot = checks.member(members, "snapshot", where)
    return NodeState(
        snapshot=Snapshot.from_mapping(snapshot, f"{where}.snapshot"),
        path=_read_optional_text(members, "path", where),
        major=_read_optional_number(members, "major", where),
        minor=_read_optional_number(members, "minor", where),
        input_path=_read_optional_text(members, "input_path", where),
        error=checks.text(members.get("error", ""), f"{where}.error", MAX_TEXT),
        differences=tuple(checks.text(item, f"{where}.differences", MAX_TEXT) for item in items),
        connected=_read_flag(members, "connected", where),
        replaced=_read_flag(members, "replaced", where),
        reserved=_read_flag(members, "reserved", where),
        events=_read_counter(members, "events", where),
        losses=_read_counter(members, "losses", where),
        reads=_read_counter(members, "reads", where),
        frames=_read_counter(members, "frames", where),
        device=checks.text(members.get("device", ""), f"{where}.device", 64),
        rumble=_read_flag(members, "rumble", where),
        can_rumble=_read_flag(members, "can_rumble", where),
        joystick=_read_optional_number(members, "joystick", where),
    )


def _read_flag(members: dict[str, object], name: str, where: str) -> bool:
    return checks.boolean(members.get(name, False), f"{where}.{name}")


def _read_counter(members: dict[str, object], name: str, where: str) -> int:
    return checks.integer(members.get(name, 0), f"{where}.{name}", *checks.COUNTER)


def _read_optional_address(members: dict[str, object], name: str, where: str) -> str:
    return _read_address(members[name], f"{where}.{name}") if name in members else ""


def _read_optional_text(members: dict[str, object], name: str, where: str) -> str | None:
    value = members.get(name)
    return None if value is None else checks.text(value, f"{where}.{name}", MAX_TEXT)


def _read_optional_number(members: dict[str, object], name: str, where: str) -> int | None:
    value = members.get(name)
    return None if value is None else checks.integer(value, f"{where}.{name}", 0, (1 << 20) - 1)
