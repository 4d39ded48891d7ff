"""Merges the user's settings with the defaults, for bluetoothd's files and for the kernel."""

from __future__ import annotations

from typing import NamedTuple

from ..kinds.adapter import NO_PRIVACY
from .known_keys import INPUT, MAIN, Key
from .validation import LONGEST, SHORTEST, Settings

_DEFAULTS = {
    # A controller reconnects in 0.2 s instead of up to 2.5 s. The radio uses a little more power.
    Key(MAIN, "General", "FastConnectable"): "true",
    # A radio must accept no connection before its bonds are loaded and its blocked devices are set.
    Key(MAIN, "Policy", "AutoEnable"): "false",
    # Without this, any device in range could send key presses (CVE-2023-45866).
    Key(INPUT, "General", "ClassicBondedOnly"): "true",
    # The operator and the relay find input devices by the names that they get through /dev/uhid.
    # The input devices of a keyboard persist while it sleeps, so the relay already reads them when
    # the first key press arrives.
    Key(INPUT, "General", "UserspaceHID"): "persist",
}


class Timing(NamedTuple):
    """The timing parameters of an LE connection."""

    # The minimum and the maximum connection interval, in units of 1.25 ms.
    shortest: int
    longest: int
    # How many connection events the device may skip.
    latency: int = 0
    # The supervision timeout, in units of 10 ms.
    timeout: int = 42


# Xbox controllers request no connection interval, and lag with the kernel's default interval
# (hci_alloc_dev_priv).
GAMEPAD = Timing(7, 9)
KERNEL = Timing(24, 40)


def timing(settings: Settings, default: Timing) -> Timing:
    """Return the LE connection parameters that the user has configured, or else from `default`.

    If only one bound of the connection interval is set, the default of the other is moved so that
    minimum <= maximum.
    """
    values = settings.values
    longest = int(values.get(LONGEST, max(default.longest, int(values.get(SHORTEST, 0)))))
    return Timing(
        int(values.get(SHORTEST, min(default.shortest, longest))),
        longest,
        int(values.get(Key(MAIN, "LE", "ConnectionLatency"), default.latency)),
        int(values.get(Key(MAIN, "LE", "ConnectionSupervisionTimeout"), default.timeout)),
    )


def resolves_addresses(settings: Settings) -> bool:
    """Return whether radios may get the identity keys of devices, to resolve private addresses.

    That is allowed unless the user has set CentralAddressResolution to 0.
    """
    return settings.values.get(Key(MAIN, "LE", "CentralAddressResolution")) != "0"


def content(file: str, settings: Settings, privacy: str = NO_PRIVACY) -> str:
    """Return the text of main.conf or input.conf: the defaults, overridden by the user's settings.

    `privacy` is a value of `Adapter.spec.privacy`.
    """
    values = {**_DEFAULTS, **settings.values}
    if SHORTEST in values or LONGEST in values:
        values[SHORTEST], values[LONGEST] = map(str, timing(settings, KERNEL)[:2])
    if privacy != NO_PRIVACY:
        values[Key(MAIN, "General", "Privacy")] = privacy
    groups: dict[str, str] = {}
    for key, value in sorted(values.items()):
        if key.file == file:
            groups[key.group] = f"{groups.get(key.group, '')}{key.name}={value}\n"
    return "".join(f"[{group}]\n{lines}" for group, lines in groups.items())
