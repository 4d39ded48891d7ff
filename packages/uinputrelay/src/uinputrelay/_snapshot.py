"""The snapshot of an input node: everything that is needed to create its mirror."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import cached_property
from types import MappingProxyType
from typing import Annotated, NamedTuple

import inputid
from inputid import codes
from msgspec import Meta, Struct

from . import _checks as checks
from . import _formats
from . import _limits as limits
from ._checks import Int32, InvalidValueError

MAX_NAME = 256  # characters; HID drivers cut names to 128, and no other driver has longer names
_SURFACES = frozenset({"touchpad", "touchscreen", "tablet", "tablet_pad"})

AxisCode = Annotated[int, Meta(ge=0, lt=limits.CODE_COUNTS[codes.EV_ABS])]
_Codes = Annotated[tuple[int, ...], Meta(max_length=limits.CODE_COUNTS[codes.EV_KEY])]
_Report = Annotated[str, Meta(max_length=128, pattern=r"\A([0-9a-f]{2})+\Z")]


class _Stored(Struct):
    """The JSON object of a snapshot. ``Snapshot`` itself checks the other ranges."""

    name: str
    id: tuple[int, int, int, int]
    props: _Codes = ()
    types: Mapping[int, _Codes] = {}
    abs: Mapping[int, tuple[int, int, int, int, int, int]] = {}
    rests: Mapping[AxisCode, Int32] = {}
    features: Mapping[Annotated[int, Meta(ge=0, le=255)], _Report] = {}


class AbsInfo(NamedTuple):
    """The kernel's struct input_absinfo: value, range and filters of one axis, 32-bit signed."""

    value: int = 0
    minimum: int = 0
    maximum: int = 0
    fuzz: int = 0
    flat: int = 0
    resolution: int = 0


@dataclass(frozen=True, eq=False)
class Snapshot:
    """The capabilities of one input node as the device first reported them.

    ``bus``, ``vendor``, ``product`` and ``version`` are the 16-bit fields of struct input_id, and
    ``props`` are the INPUT_PROP_* numbers. ``types`` maps each event type of the node to its codes
    (EV_REP and EV_PWR have none), ``absinfo`` maps the codes of EV_ABS. KEY_UNKNOWN is only
    included if the device itself declares it. ``rests`` maps axes to their rest positions; it is
    empty until the relay has found them. ``features`` maps numbers to the HID feature reports that
    the relay has copied for a filtered hidraw device. Snapshots are equal if all fields are.
    """

    name: str
    bus: int
    vendor: int
    product: int
    version: int
    props: tuple[int, ...] = ()
    types: Mapping[int, tuple[int, ...]] = field(default_factory=dict)
    absinfo: Mapping[int, AbsInfo] = field(default_factory=dict)
    rests: Mapping[int, int] = field(default_factory=dict)
    features: Mapping[int, bytes] = field(default_factory=dict, kw_only=True)

    def __post_init__(self) -> None:
        types = {key: tuple(sorted(set(self.types[key]))) for key in sorted(self.types)}
        axes = {code: AbsInfo(*self.absinfo[code]) for code in sorted(self.absinfo)}
        object.__setattr__(self, "props", tuple(sorted(set(self.props))))
        object.__setattr__(self, "types", MappingProxyType(types))
        object.__setattr__(self, "absinfo", MappingProxyType(axes))
        object.__setattr__(self, "rests", MappingProxyType(dict(sorted(self.rests.items()))))
        object.__setattr__(self, "features", MappingProxyType(dict(sorted(self.features.items()))))
        _check(self)

    def __eq__(self, other: object) -> bool:
        if not isinstance(other, Snapshot):
            return NotImplemented
        return self.to_mapping() == other.to_mapping()

    def __hash__(self) -> int:
        return hash(self.fingerprint)

    @cached_property
    def fingerprint(self) -> str:
        """32 hex digits that identify this node whenever its device connects.

        It does not depend on the value, fuzz and flat of the axes: the value changes whenever the
        device is used, and the relay itself sets fuzz and flat (EVIOCSABS). Identical nodes of one
        device have the same fingerprint.
        """
        members = self.to_mapping()
        members.pop("rests", None)
        members.pop("features", None)
        members["abs"] = {
            code: [axis.minimum, axis.maximum, axis.resolution]
            for code, axis in self.absinfo.items()
        }
        packed = json.dumps(members, sort_keys=True, separators=(",", ":")).encode()
        return hashlib.sha256(packed).hexdigest()[:32]

    @cached_property
    def capabilities(self) -> inputid.Capabilities:
        """The capabilities of this node, as ``inputid.classes`` needs them."""
        return inputid.Capabilities.from_mapping(_capabilities(self))

    def codes(self, event_type: int) -> tuple[int, ...]:
        """Return the codes of one event type, or an empty tuple if the node lacks the type."""
        return self.types.get(event_type, ())

    @property
    def has_keyboard_key(self) -> bool:
        """Whether the node has a key below BTN_MISC. KEY_RESERVED (0) does not count."""
        return any(0 < code < codes.BTN_MISC for code in self.codes(codes.EV_KEY))

    @property
    def can_type(self) -> bool:
        """Whether the text console of the host would react to this node: a keyboard or a remote.

        The keys that gamepads usually have, such as arrows, do not count. A gamepad can type only
        if it has a key below KEY_HOME: these are letters, digits, Enter, Ctrl, Alt and SysRq.
        """
        is_gamepad = "joystick" in inputid.classes(self.capabilities)
        end = codes.KEY_HOME if is_gamepad else codes.BTN_MISC
        return any(0 < code < end for code in self.codes(codes.EV_KEY))

    @cached_property
    def has_gamepad_controls(self) -> bool:
        """Whether the node has the buttons and a stick of a gamepad, whatever else it has.

        udev does not call such a node a joystick if it also has many keys, like the Xbox Elite 2.
        The buttons of some tablets have the same codes, so those do not count.
        """
        has_buttons = {codes.BTN_SOUTH, codes.BTN_EAST} <= set(self.codes(codes.EV_KEY))
        has_stick = {codes.ABS_X, codes.ABS_Y} <= set(self.codes(codes.EV_ABS))
        return (
            has_buttons and has_stick and _SURFACES.isdisjoint(inputid.classes(self.capabilities))
        )

    def to_mapping(self) -> dict[str, object]:
        """Return the members of the JSON object."""
        return {
            "name": self.name,
            "id": [self.bus, self.vendor, self.product, self.version],
            "props": list(self.props),
            "types": {
                str(event_type): list(event_codes) for event_type, event_codes in self.types.items()
            },
            "abs": {str(code): list(axis) for code, axis in self.absinfo.items()},
            **(
                {"rests": {str(code): position for code, position in self.rests.items()}}
                if self.rests
                else {}
            ),
            **(
                {"features": {str(number): data.hex() for number, data in self.features.items()}}
                if self.features
                else {}
            ),
        }

    @classmethod
    def from_mapping(cls, value: object, where: str = "snapshot") -> Snapshot:
        """Read the members of a JSON object; unknown ones are ignored. Raises InvalidValueError.

        ``where`` is the path of the object in the JSON document, for error messages.
        """
        stored = checks.convert(_formats.members(value, where), _Stored, where)
        axes = {code: AbsInfo(*numbers) for code, numbers in stored.abs.items()}
        features = {number: bytes.fromhex(text) for number, text in stored.features.items()}
        try:
            return cls(
                stored.name,
                *stored.id,
                props=stored.props,
                types=stored.types,
                absinfo=axes,
                rests=stored.rests,
                features=features,
            )
        except InvalidValueError as error:
            raise InvalidValueError(where + str(error).removeprefix("snapshot")) from None

    def to_json(self) -> str:
        """Return the JSON object as one line of ASCII."""
        return json.dumps(self.to_mapping() | _formats.MARKER, separators=(",", ":"))

    @classmethod
    def from_json(cls, text: str | bytes) -> Snapshot:
        """Read the result of ``to_json``. Raises InvalidValueError for anything else."""
        try:
            value = json.loads(text)
        except (ValueError, RecursionError) as error:
            raise InvalidValueError(f"snapshot: not JSON: {error}") from None
        return cls.from_mapping(value)


def _check(snapshot: Snapshot) -> None:
    """Raise InvalidValueError for a value that no kernel reports."""
    checks.text(snapshot.name, "snapshot.name", MAX_NAME)
    try:
        snapshot.name.encode("utf-8", "surrogateescape")
    except UnicodeEncodeError:
        raise InvalidValueError(
            f"snapshot.name: cannot be encoded: {checks.printable(snapshot.name)}"
        ) from None
    for number in (snapshot.bus, snapshot.vendor, snapshot.product, snapshot.version):
        checks.integer(number, "snapshot.id", *checks.UINT16)
    for prop in snapshot.props:
        checks.integer(prop, "snapshot.props", 0, limits.INPUT_PROP_CNT - 1)
    for event_type, event_codes in snapshot.types.items():
        checks.integer(event_type, "snapshot.types", 0, limits.EV_CNT - 1)
        last = limits.CODE_COUNTS.get(event_type, 0) - 1
        for code in event_codes:
            checks.integer(code, f"snapshot.types.{event_type}", 0, last)
    for code, axis in snapshot.absinfo.items():
        checks.integer(code, "snapshot.abs", 0, limits.CODE_COUNTS[codes.EV_ABS] - 1)
        for number in axis:
            checks.integer(number, f"snapshot.abs.{code}", *checks.INT32)


def _capabilities(snapshot: Snapshot) -> dict[str, object]:
    """Return the members that ``inputid.Capabilities.from_mapping`` reads."""
    names = {
        "key": codes.EV_KEY,
        "rel": codes.EV_REL,
        "abs": codes.EV_ABS,
        "msc": codes.EV_MSC,
        "sw": codes.EV_SW,
        "led": codes.EV_LED,
        "snd": codes.EV_SND,
        "ff": codes.EV_FF,
    }
    members: dict[str, object] = {
        name: list(snapshot.codes(event_type)) for name, event_type in names.items()
    }
    members["ev"] = list(snapshot.types)
    members["props"] = list(snapshot.props)
    members["id"] = [snapshot.bus, snapshot.vendor, snapshot.product, snapshot.version]
    for name, code in (("x", codes.ABS_X), ("y", codes.ABS_Y)):
        if (axis := snapshot.absinfo.get(code)) is not None:
            members[name] = [axis.minimum, axis.maximum, axis.resolution]
    return members
