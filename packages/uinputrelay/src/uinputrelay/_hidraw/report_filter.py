"""Decide what passes between a program and a DualSense or DualShock 4, without any I/O.

No report of a program is passed on. Its fields for the motors, the triggers and the lights are
copied into the *effects*, from which the relay builds a report of its own. The effects have the
layout of the part that the output reports for Bluetooth and for USB have in common. Everything else
is dropped, because other reports write the firmware or change the pairing.

A program always sees a gamepad on Bluetooth, even while the real one is on its cable. The layouts
are the structures of drivers/hid/hid-playstation.c.
"""

from __future__ import annotations

import struct
import zlib
from collections.abc import Container, Mapping
from typing import NamedTuple

from .._snapshot import Snapshot

SONY = 0x054C
SIZE = 78  # bytes in an input or output report on Bluetooth, with its checksum
# The first byte of a checksum's input is the Bluetooth HID header of the report.
_INPUT, _OUTPUT, _FEATURE = b"\xa1", b"\xa2", b"\xa3"
_USB_INPUT = 0x01
_USB_INPUT_SIZE = 64
# Some gamepads with the ids of a DualShock 4 send only a report with the sticks and the buttons.
_SHORT_INPUT_SIZE = 10
_PAIRING_INFO = 0x09
_ANY = range(256)


class _Effect(NamedTuple):
    """One thing that a program may set, such as the light bar.

    ``flags`` maps offsets to the bits that say that a report sets it, and ``fields`` are its bytes.
    It is ignored unless its first byte is one of ``modes``.
    """

    flags: Mapping[int, int]
    fields: slice
    modes: Container[int] = _ANY
    is_light: bool = False


class Model(NamedTuple):
    """The reports of one model of gamepad."""

    input_header: bytes
    # The beginning of an input report before the gamepad has sent any.
    first_input: bytes
    # By offset after the header: the bytes of an input report while nobody touches the gamepad.
    rest: Mapping[int, bytes]
    output_header: bytes
    usb_output: bytes  # an empty output report for USB
    # The first effect is the motors.
    effects: tuple[_Effect, ...]
    # The effects that switch off everything but the lights, which the kernel's driver restores.
    off: bytes
    # The feature reports that are copied from the gamepad, each with a value for the time before.
    features: Mapping[int, bytes]


def _signed(seed: bytes, report: bytes, size: int = SIZE) -> bytes:
    body = report.ljust(size - 4, b"\0")
    return body + struct.pack("<I", zlib.crc32(seed + body))


def _calibration(number: int, size: int, signs: tuple[int, ...]) -> bytes:
    """Return the calibration of an ideal sensor: 16 steps per degree per second, and 8192 per g."""
    gyroscope = (540 * 16 * sign for sign in signs)
    values = struct.pack("<B17h", number, 0, 0, 0, *gyroscope, 540, 540, *(8192, -8192) * 3)
    return _signed(_FEATURE, values, size) if size >= len(values) + 4 else values.ljust(size, b"\0")


# The known modes of an adaptive trigger. The list excludes 0xFC to 0xFE, which are for calibration.
_TRIGGER_MODES = frozenset({0x00, 0x01, 0x02, 0x05, 0x06, 0x11, 0x12, *b"\x21\x22\x23\x25\x26\x27"})
_TRIGGER_OFF = b"\x05".ljust(11, b"\0")
_CENTRED = b"\x80" * 4
_NO_FINGER = b"\x80"
_ALTERNATING = (1, -1) * 3
# These values of the battery's byte mean an error to hid-playstation, and "unknown" to SDL 3. SDL 2
# has no such value, and would warn of an empty battery if the lower four bits were zero.
_UNKNOWN_CHARGE = b"\xff"
_UNKNOWN_CHARGE_OF_DUALSHOCK = b"\x1f"

DUALSENSE = Model(
    input_header=b"\x31\x00",
    first_input=b"\x31\x00" + bytes(52) + _UNKNOWN_CHARGE,
    rest={
        0: _CENTRED + bytes(2),  # sticks and triggers
        7: b"\x08\x00\x00\x00",  # direction pad and buttons
        15: bytes(6),  # gyroscope
        32: _NO_FINGER,
        36: _NO_FINGER,
    },
    output_header=b"\x31\x00\x10",
    usb_output=b"\x02".ljust(63, b"\0"),
    effects=(
        _Effect({0: 0x03, 38: 0x04}, slice(2, 4)),  # motors
        _Effect({0: 0x04}, slice(10, 21), _TRIGGER_MODES),  # right trigger
        _Effect({0: 0x08}, slice(21, 32), _TRIGGER_MODES),  # left trigger
        _Effect({1: 0x10}, slice(43, 44), is_light=True),  # player lights
        _Effect({1: 0x04}, slice(44, 47), is_light=True),  # light bar
    ),
    off=(b"\x0f".ljust(10, b"\0") + 2 * _TRIGGER_OFF).ljust(47, b"\0"),
    features={0x05: _calibration(0x05, 41, _ALTERNATING), 0x20: _signed(_FEATURE, b"\x20", 64)},
)
DUALSHOCK = Model(
    input_header=b"\x11\xc0\x00",
    first_input=b"\x11\xc0\x00" + bytes(29) + _UNKNOWN_CHARGE_OF_DUALSHOCK,
    rest={
        0: _CENTRED + b"\x08" + bytes(4),  # sticks, direction pad, buttons and triggers
        12: bytes(6),  # gyroscope
        **dict.fromkeys(
            (34, 38, 43, 47, 52, 56, 61, 65), _NO_FINGER
        ),  # four samples of two fingers
    },
    output_header=b"\x11\xc4\x00",
    usb_output=b"\x05".ljust(32, b"\0"),
    effects=(
        _Effect({0: 0x01}, slice(3, 5)),  # motors
        _Effect({0: 0x02}, slice(5, 8), is_light=True),  # light bar
        _Effect({0: 0x04}, slice(8, 10), is_light=True),  # blinking
    ),
    off=b"\x05".ljust(10, b"\0"),
    features={
        0x02: _calibration(0x02, 37, _ALTERNATING),
        0x05: _calibration(0x05, 41, (1, 1, 1, -1, -1, -1)),
        0xA3: _signed(_FEATURE, b"\xa3", 49),
    },
)
# By product: drivers/hid/hid-ids.h.
MODELS = {0x0CE6: DUALSENSE, 0x0DF2: DUALSENSE, 0x05C4: DUALSHOCK, 0x09CC: DUALSHOCK}


def has_hidraw(snapshot: Snapshot) -> bool:
    """Return whether this is the main node of a gamepad that can get a filtered hidraw device."""
    return snapshot.vendor == SONY and snapshot.product in MODELS and snapshot.has_gamepad_controls


def input_report(model: Model, report: bytes) -> bytes | None:
    """Return a gamepad's report as a program gets it, or None unless it has the controls' state."""
    if len(report) == SIZE and report[0] == model.input_header[0]:
        return report
    if len(report) == _USB_INPUT_SIZE and report[0] == _USB_INPUT:
        return _signed(_INPUT, model.input_header + report[1:])
    if model is DUALSHOCK and len(report) == _SHORT_INPUT_SIZE and report[0] == _USB_INPUT:
        start = model.input_header + report[1:]
        return _signed(_INPUT, start + at_rest(model)[len(start) : -4])
    return None


def at_rest(model: Model, last: bytes = b"") -> bytes:
    """Return the input report ``last`` with everything released. Battery and gravity stay."""
    report = bytearray((last[:-4] or model.first_input).ljust(SIZE - 4, b"\0"))
    for offset, value in model.rest.items():
        start = len(model.input_header) + offset
        report[start : start + len(value)] = value
    return _signed(_INPUT, bytes(report))


def feature_report(model: Model, number: int, copies: Mapping[int, bytes], address: str) -> bytes:
    """Return the answer to a program's request for a feature report, or b"" to refuse it."""
    if model is DUALSENSE and number == _PAIRING_INFO:
        # The real report also contains the address of the radio, so it is never copied.
        own = bytes.fromhex(address.replace(":", ""))[::-1]
        return _signed(_FEATURE, bytes([number]) + own, 20)
    return copies.get(number, model.features[number]) if number in model.features else b""


def with_checksum(feature: bytes | bytearray) -> bytes:
    """Return a DualSense's feature report from USB with the checksum that it has on Bluetooth."""
    return _signed(_FEATURE, bytes(feature[:-4]), len(feature))


def calibrations_from_usb(report: bytes) -> dict[int, bytes]:
    """Return a DualShock 4's two calibration reports, given the one that it has on USB.

    The report 0x05 lists the three positive limits of the gyroscope before the negative ones, and
    the report 0x02 alternates (hid-playstation.c, dualshock4_get_calibration_data).
    """
    limits = struct.unpack_from("<6h", report, 7)
    reordered = (
        b"\x05" + report[1:7] + struct.pack("<6h", *limits[::2], *limits[1::2]) + report[19:]
    )
    return {0x02: report, 0x05: _signed(_FEATURE, reordered, len(DUALSHOCK.features[0x05]))}


def with_report(model: Model, effects: bytes, report: bytes) -> bytes:
    """Return the effects after a program has written ``report``. No effects are b""."""
    # SDL sends a report without a checksum to test the connection, which a gamepad ignores too.
    if report[:1] != model.output_header[:1] or report != _signed(_OUTPUT, report[:-4]):
        return effects
    # SDL 2 leaves out the third byte of a DualSense's header, and says so in the second byte.
    asked = report[2 if model is DUALSENSE and report[1] == 0x02 else 3 :]
    # The motors of a DualSense stop at any report that does not set them. SDL relies on that.
    before = without_motors(model, effects) if model is DUALSENSE else effects
    merged = bytearray(before.ljust(len(model.off), b"\0"))
    for effect in model.effects:
        is_set = any(asked[offset] & bits for offset, bits in effect.flags.items())
        if is_set and asked[effect.fields.start] in effect.modes:
            merged[effect.fields] = asked[effect.fields]
            for offset, bits in effect.flags.items():
                merged[offset] = merged[offset] & ~bits | asked[offset] & bits
    return bytes(merged) if any(merged) else b""


def without_motors(model: Model, effects: bytes) -> bytes:
    """Return the effects with both motors at a standstill."""
    fields = model.effects[0].fields
    return effects and effects[: fields.start] + bytes(2) + effects[fields.stop :]


def only_lights(model: Model, effects: bytes) -> bytes:
    """Return the effects with the motors and the triggers switched off. The lights stay."""
    kept = bytearray(model.off)
    for effect in model.effects:
        if effect.is_light:
            kept[effect.fields] = effects[effect.fields]
            for offset, bits in effect.flags.items():
                kept[offset] |= effects[offset] & bits
    return bytes(kept)


def output_report(model: Model, effects: bytes, *, on_usb: bool) -> bytes:
    """Return the report that sets these effects on the real gamepad."""
    if on_usb:
        return (model.usb_output[:1] + effects).ljust(len(model.usb_output), b"\0")
    return _signed(_OUTPUT, model.output_header + effects)
