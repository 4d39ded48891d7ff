"""Lists the configuration keys that bluetoothd reads, and the values that it accepts for each.

They are taken from BlueZ 5.87: src/main.c, plugins/policy.c, and manager.c and hog.c in
profiles/input. bluetoothd ignores any other spelling, and says so only in its log.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from typing import NamedTuple

MAIN = "main.conf"
INPUT = "input.conf"


class Key(NamedTuple):
    """A configuration key of bluetoothd, with its file and group, as bluetoothd spells them."""

    file: str
    group: str
    name: str


# A function that converts a user's value to the spelling that bluetoothd accepts. For an invalid
# value it raises ValueError with a description of the valid values.
Spelling = Callable[[str], str]


def _bare(value: str) -> str:
    """Return a value without its quotes and its trailing comment, because GLib supports neither."""
    value = re.split("[#;]", value)[0].strip()
    return value[1:-1].strip() if re.fullmatch(r"""(["']).*\1""", value) else value


def _words(*words: str, **others: str) -> Spelling:
    """Return a function that checks that a configuration value is one of `words`, ignoring case.

    The function returns the word in lower case, or raises ValueError. `others` maps synonyms, which
    are accepted too, to the words that replace them.
    """

    def spell(value: str) -> str:
        word = _bare(value).lower()
        if word not in (*words, *others):
            raise ValueError(" or ".join(words))
        return others.get(word, word)

    return spell


def _number(least: int, most: int) -> Spelling:
    def spell(value: str) -> str:
        # A leading zero is refused, because bluetoothd reads it as octal for some keys only.
        found = re.fullmatch("0|-?[1-9][0-9]{0,9}|0x[0-9a-f]{1,8}", _bare(value).lower())
        if not found or not least <= int(found[0], 0) <= most:
            raise ValueError(f"a number from {least} to {most}")
        return str(int(found[0], 0))

    return spell


def _like(pattern: str, description: str) -> Spelling:
    """Return a function that checks a configuration value against a regular expression.

    The function returns the value in lower case, without quotes, a comment, or spaces around
    commas. It raises ValueError with `description` if that text does not match.
    """

    def spell(value: str) -> str:
        text = re.sub(" *, *", ",", _bare(value).lower())
        if not re.fullmatch(pattern, text):
            raise ValueError(description)
        return text

    return spell


def _text(value: str) -> str:
    if re.search(r"[\x00-\x1f\ufffd\\]", re.sub(r"\\[stnr\\]", "", value)):
        raise ValueError("a text in UTF-8, in which each backslash is doubled")
    return value


_YES = dict.fromkeys(("yes", "on", "1"), "true")
_NO = dict.fromkeys(("no", "off", "0"), "false")
_BOOLEAN = _words("true", "false", **_YES, **_NO)
_SECONDS = _number(0, (1 << 31) - 1)
_SCAN = _number(4, 0x4000)
_UUIDS = "([0-9a-f-]{4,36}(,|$))*"

_GROUPS: Mapping[tuple[str, str], Mapping[str, Spelling]] = {
    (MAIN, "General"): {
        "Name": _text,
        "Class": _like("(0x)?[0-9a-f]{1,6}", "a hexadecimal number, such as 0x000100"),
        "DeviceID": _like(
            "false|(usb:|bluetooth:)?[0-9a-f]{1,4}(:[0-9a-f]{1,4}){1,2}",
            "false, or IDs such as usb:1d6b:0246:0001",
        ),
        **dict.fromkeys(("DiscoverableTimeout", "PairableTimeout", "TemporaryTimeout"), _SECONDS),
        **dict.fromkeys(("AlwaysPairable", "ReverseServiceDiscovery", "NameResolving"), _BOOLEAN),
        **dict.fromkeys(("DebugKeys", "FastConnectable", "RefreshDiscovery"), _BOOLEAN),
        **dict.fromkeys(("Experimental", "Testing", "FilterDiscoverable"), _BOOLEAN),
        "KernelExperimental": _like(rf"true|false|on|off|\*|{_UUIDS}", "true, false or UUIDs"),
        "ControllerMode": _words("dual", "bredr", "le"),
        "MaxControllers": _number(0, 0xFFFF),
        "MultiProfile": _words("off", "single", "multiple"),
        "SecureConnections": _words("off", "on", "only", true="on", false="off"),
        "Privacy": _text,
        "JustWorksRepairing": _words("never", "confirm", "always"),
        "RemoteNameRequestRetryDelay": _SECONDS,
    },
    (MAIN, "BR"): {
        **dict.fromkeys(("PageScanType", "InquiryScanType"), _number(0, 1)),
        **dict.fromkeys(("PageScanInterval", "InquiryScanInterval"), _number(0x12, 0x1000)),
        **dict.fromkeys(("PageScanWindow", "InquiryScanWindow"), _number(0x11, 0x1000)),
        **dict.fromkeys(("LinkSupervisionTimeout", "PageTimeout"), _number(1, 0xFFFF)),
        **dict.fromkeys(("MinSniffInterval", "MaxSniffInterval"), _number(1, 0xFFFE)),
        "IdleTimeout": _number(500, 3_600_000),
    },
    (MAIN, "LE"): {
        **dict.fromkeys(("CentralAddressResolution", "EnableAdvMonInterleaveScan"), _number(0, 1)),
        **{f"{end}AdvertisementInterval": _number(0x20, 0x4000) for end in ("Min", "Max")},
        "MultiAdvertisementRotationInterval": _number(1, 0xFFFF),
        **{
            f"Scan{what}{use}": _SCAN
            for what in ("Interval", "Window")
            for use in ("AutoConnect", "Suspend", "Discovery", "AdvMonitor", "Connect")
        },
        **{f"{end}ConnectionInterval": _number(6, 3200) for end in ("Min", "Max")},
        "ConnectionLatency": _number(0, 499),
        "ConnectionSupervisionTimeout": _number(10, 3200),
        "Autoconnecttimeout": _number(1, 0x4000),
        **{f"AdvMon{scan}ScanDuration": _number(1, 10_000) for scan in ("Allowlist", "NoFilter")},
    },
    (MAIN, "Policy"): {
        "ReconnectUUIDs": _like(_UUIDS, "UUIDs with commas between them"),
        "ReconnectIntervals": _like("([0-9]{1,9}(,|$))+", "numbers with commas between them"),
        **dict.fromkeys(("ReconnectAttempts", "ResumeDelay"), _SECONDS),
        "AutoEnable": _text,
    },
    (MAIN, "GATT"): {
        "Cache": _words("always", "yes", "no", false="no"),
        "KeySize": _number(7, 16),
        # bluetoothd accepts 23, but the kernel then refuses its socket, and no radio appears.
        "ExchangeMTU": _number(48, 517),
        "Channels": _number(1, 6),
        "Client": _BOOLEAN,
        "ExportClaimedServices": _words("off", "read-only", "read-write", no="off", false="off"),
        "Security": _words("auto", "low", "medium", "high", "fips", *"1234"),
    },
    (MAIN, "CSIS"): {
        "SIRK": _text,
        "Encryption": _BOOLEAN,
        **dict.fromkeys(("Size", "Rank"), _number(0, 255)),
    },
    (MAIN, "AVDTP"): {
        "SessionMode": _words("basic", "ertm"),
        "StreamMode": _words("basic", "streaming"),
    },
    (MAIN, "AVRCP"): dict.fromkeys(("VolumeWithoutTarget", "VolumeCategory"), _BOOLEAN),
    (MAIN, "ChannelSounding"): {
        "Role": _words("initiator", "reflector", "both", *"123"),
        "CsSyncAntennaSel": _number(1, 255),
        "MaxTxPower": _number(-128, 127),
    },
    (MAIN, "AdvMon"): {"RSSISamplingPeriod": _number(0, 255)},
    (INPUT, "General"): {
        "IdleTimeout": _SECONDS,
        "UserspaceHID": _words("persist", "true", "false", **_YES, **_NO),
        **dict.fromkeys(("ClassicBondedOnly", "LEAutoSecurity"), _BOOLEAN),
    },
}
KEYS = {
    Key(*place, name): spell
    for place, spellings in _GROUPS.items()
    for name, spell in spellings.items()
}
