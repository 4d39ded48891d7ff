"""Derive the declaration of a mirror from its snapshot.

A mirror declares EV_FF only if rumble is desired: a relay that hangs would block each upload of a
program for 30 s, even after SIGKILL. It never declares:

* EV_REP: the input node already repeats keys, and its repeats are forwarded (value 2).
* fuzz: the kernel would filter the events of an axis a second time.
* the keys and the switch with which the kernel turns radios off and on (net/rfkill/input.c,
  rfkill_ids): the kernel has already received them from the input node. With a mirrored key it
  would receive each press twice, and the second one reverts the first (seen with Linux 7.2). A
  mirrored switch is off when the mirror is created, which turns off every radio of the host.

The mirror of a keyboard is a HID device (see ``keyboard.py``). Such a mirror has no LEDs and
sounds. A node that is more than a keyboard has two mirrors (see ``split.py``).
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from inputid import codes, name_of

from .. import _checks as checks
from .._kernel.restpositions import rest_positions
from .._snapshot import AbsInfo, Snapshot
from .split import is_keyboard, moved_keys

_OMITTED_TYPES = frozenset({codes.EV_SYN, codes.EV_REP, codes.EV_FF})
_OUTPUT_TYPES = frozenset({codes.EV_LED, codes.EV_SND})
# What the kernel offers for a device with two motors (ff-memless.c, input_ff_create_memless).
_WAVES = (codes.FF_PERIODIC, codes.FF_SQUARE, codes.FF_TRIANGLE, codes.FF_SINE)
_RUMBLE = (codes.FF_RUMBLE, *_WAVES, codes.FF_GAIN)
_RADIO_SWITCHES = frozenset(
    {
        (codes.EV_KEY, codes.KEY_BLUETOOTH),
        (codes.EV_KEY, codes.KEY_WLAN),
        (codes.EV_KEY, codes.KEY_UWB),
        (codes.EV_KEY, codes.KEY_WWAN),
        (codes.EV_KEY, codes.KEY_RFKILL),
        (codes.EV_SW, codes.SW_RFKILL_ALL),
    }
)
_MAX_NAME_BYTES = 80  # UINPUT_MAX_NAME_SIZE
_MAX_SLOTS = 100  # drivers/input/misc/uinput.c, uinput_validate_absinfo


@dataclass(frozen=True)
class MirrorSpec:
    """The declaration of a mirror, which is a uinput or a HID device.

    ``differences`` lists differences from the snapshot.
    """

    name: bytes
    ids: tuple[int, int, int, int]
    props: tuple[int, ...]
    types: Mapping[int, tuple[int, ...]]
    absinfo: Mapping[int, AbsInfo]
    differences: tuple[str, ...] = ()
    is_hid: bool = False


PLACEHOLDER = MirrorSpec(b"uinputrelay placeholder", (0x06, 0, 0, 0), (), {}, {})


def can_rumble(snapshot: Snapshot) -> bool:
    """Return whether a node has motors, and its mirror can have force feedback."""
    return codes.FF_RUMBLE in snapshot.codes(codes.EV_FF) and not is_keyboard(snapshot)


def mirror_spec(snapshot: Snapshot, *, rumble: bool = False) -> MirrorSpec:
    """Return the declaration of the mirror of ``snapshot``."""
    differences: list[str] = []
    is_hid = is_keyboard(snapshot)
    keys = tuple(code for code in snapshot.codes(codes.EV_KEY) if code not in moved_keys(snapshot))
    types = {
        kind: _without_radio_switches(kind, keys if kind == codes.EV_KEY else declared, differences)
        for kind, declared in snapshot.types.items()
        if kind not in _OMITTED_TYPES and not (is_hid and kind in _OUTPUT_TYPES)
    }
    if snapshot.has_keyboard_key:
        types[codes.EV_KEY] = tuple(sorted({*types[codes.EV_KEY], codes.KEY_UNKNOWN}))
    if rumble:
        types[codes.EV_FF] = _RUMBLE
    rests = rest_positions(snapshot)
    axes = {
        code: _axis(code, axis._replace(value=rests.get(code, axis.value)), differences)
        for code, axis in snapshot.absinfo.items()
    }
    return MirrorSpec(
        name=_name(snapshot.name, differences),
        ids=(snapshot.bus, snapshot.vendor, snapshot.product, snapshot.version),
        props=snapshot.props,
        types=types,
        absinfo=axes,
        differences=tuple(differences),
        is_hid=is_hid,
    )


def _name(text: str, differences: list[str]) -> bytes:
    raw = text.encode("utf-8", "surrogateescape")
    if not raw:
        differences.append('name: "?" instead of an empty name, which uinput does not accept')
        return b"?"
    # Shorten by whole characters: python-evdev cannot open a device whose name is not UTF-8.
    while len(short := text.encode("utf-8", "surrogateescape")) > _MAX_NAME_BYTES:
        text = text[:-1]
    if short != raw:
        differences.append(f"name: shortened from {len(raw)} to {len(short)} bytes")
    return short


def _without_radio_switches(
    event_type: int, event_codes: tuple[int, ...], differences: list[str]
) -> tuple[int, ...]:
    omitted = [code for code in event_codes if (event_type, code) in _RADIO_SWITCHES]
    differences += [
        f"{name_of(event_type, code)}: omitted, because the kernel turns radios off with it"
        for code in omitted
    ]
    return tuple(code for code in event_codes if code not in omitted)


def _axis(code: int, axis: AbsInfo, differences: list[str]) -> AbsInfo:
    """Change one axis so that uinput accepts it (uinput.c, uinput_validate_absinfo)."""
    changes = []
    low = axis.minimum
    high = axis.maximum
    flat = axis.flat
    if low > high:
        changes.append(f"minimum {low} and maximum {high} exchanged")
        low, high = high, low
    if code == codes.ABS_MT_SLOT:
        last = min(max(high, 0), _MAX_SLOTS - 1)
        if last != high:
            changes.append(f"maximum {last} instead of {high}")
        low = min(low, last)
        high = last
        flat = 0
        axis = axis._replace(value=0)
    elif high - low <= checks.INT32[1] and flat > high - low:
        changes.append(f"flat {high - low} instead of {flat}")
        flat = high - low
    differences += [f"{name_of(codes.EV_ABS, code)}: {change}" for change in changes]
    return AbsInfo(axis.value, low, high, 0, flat, axis.resolution)
