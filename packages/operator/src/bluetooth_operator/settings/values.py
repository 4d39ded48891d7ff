"""What bluetoothd and the kernel get: the user's settings on top of the defaults."""

from __future__ import annotations

from typing import NamedTuple

from ..kinds.adapter import NO_PRIVACY
from .keys import INPUT, MAIN, Key
from .lines import LONGEST, SHORTEST, Settings

_DEFAULTS = {
    # Answer controllers that return in 0.2 s instead of up to 2.5 s, with a little more power.
    Key(MAIN, "General", "FastConnectable"): "true",
    # A radio must accept no connection before its bonds are loaded and its blocked devices are set.
    Key(MAIN, "Policy", "AutoEnable"): "false",
    # Without this any device in range could type (CVE-2023-45866).
    Key(INPUT, "General", "ClassicBondedOnly"): "true",
    # The operator and the relay find input devices by the names that they get through /dev/uhid.
    # Those of keyboards persist while they sleep, so the relay has them when the first key comes.
    Key(INPUT, "General", "UserspaceHID"): "persist",
}


class Timing(NamedTuple):
    """The parameters of an LE connection. Intervals are in 1.25 ms, the timeout is in 10 ms."""

    shortest: int
    longest: int
    latency: int = 0
    timeout: int = 42


# Xbox controllers ask for no interval, and lag with that of the kernel (hci_alloc_dev_priv).
GAMEPAD = Timing(7, 9)
KERNEL = Timing(24, 40)


def timing(settings: Settings, default: Timing) -> Timing:
    """The user's values. An end of the range that they lack stays on its side of the other one."""
    values = settings.values
    longest = int(values.get(LONGEST, max(default.longest, int(values.get(SHORTEST, 0)))))
    return Timing(
        int(values.get(SHORTEST, min(default.shortest, longest))),
        longest,
        int(values.get(Key(MAIN, "LE", "ConnectionLatency"), default.latency)),
        int(values.get(Key(MAIN, "LE", "ConnectionSupervisionTimeout"), default.timeout)),
    )


def resolves_addresses(settings: Settings) -> bool:
    """Whether radios may get the identity keys of devices."""
    return settings.values.get(Key(MAIN, "LE", "CentralAddressResolution")) != "0"


def content(file: str, settings: Settings, privacy: str = NO_PRIVACY) -> str:
    """The text of one of bluetoothd's two files."""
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
