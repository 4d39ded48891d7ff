"""Decode the output reports that kernel drivers send to a gamepad, for its motors and lights.

The layouts are the structures of drivers/hid/hid-playstation.c, hid-microsoft.c and hid-nintendo.c.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from functools import reduce


@dataclass(frozen=True)
class Shown:
    """The state of a gamepad's rumble motors and lights."""

    # The strength of the strong and of the weak motor, in percent.
    motors: tuple[int, int] = (0, 0)
    # The player LEDs that are lit, numbered from 1.
    leds: tuple[int, ...] = ()
    color: str = ""
    # The mode of a DualSense's right adaptive trigger; 5 is off.
    trigger: int = 5


def _percent(strong: int, weak: int, full: int) -> tuple[int, int]:
    return round(100 * strong / full), round(100 * weak / full)


def _lit(bits: int, count: int) -> tuple[int, ...]:
    return tuple(bit + 1 for bit in range(count) if bits >> bit & 1)


def _dualsense(shown: Shown, report: bytes) -> Shown:
    return Shown(
        _percent(report[6], report[5], 0xFF) if report[3] & 0x02 else shown.motors,
        _lit(report[46], 5) if report[4] & 0x10 else shown.leds,
        f"#{report[47:50].hex()}" if report[4] & 0x04 else shown.color,
        report[13] if report[3] & 0x04 else shown.trigger,
    )


def _dualshock(shown: Shown, report: bytes) -> Shown:
    motors = _percent(report[7], report[6], 0xFF) if report[3] & 0x01 else shown.motors
    return Shown(motors, (), f"#{report[8:11].hex()}" if report[3] & 0x02 else shown.color)


def _xbox(shown: Shown, report: bytes) -> Shown:
    return replace(shown, motors=_percent(report[4], report[5], 100))


def _switch(shown: Shown, report: bytes) -> Shown:
    """Return the state after an output report for a Switch controller.

    Every such report contains the rumble amplitudes, on a scale that is not linear.
    """
    sets_leds = report[0] == 0x01 and report[10] == 0x30
    motors = _percent(report[3] & 0xFE, report[7] & 0xFE, 0xC8)
    return Shown(motors, _lit(report[11], 4) if sets_leds else shown.leds)


_BY_NUMBER: dict[int, Callable[[Shown, bytes], Shown]] = {
    0x31: _dualsense,
    0x11: _dualshock,
    0x03: _xbox,
    0x01: _switch,
    0x10: _switch,
}


def after(shown: Shown, report: bytes) -> Shown:
    """Return the state of the motors and lights after one more output report.

    The first byte of `report` is the report ID.
    """
    return _BY_NUMBER[report[0]](shown, report)


def shown_by(reports: Iterable[bytes]) -> Shown:
    """Return the state of a gamepad's motors and lights after these output reports."""
    return reduce(after, reports, Shown())
