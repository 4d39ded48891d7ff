"""Parses the user's ConfigMap. Each line becomes a setting, or a message about what is wrong.

An invalid line is ignored and never keeps bluetoothd from starting, because that would disconnect
all controllers of a node.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field

from bluezclient import readable
from bluezclient.storage import parse_key_file

from .known_keys import INPUT, KEYS, MAIN, Key

SHORTEST, LONGEST = (Key(MAIN, "LE", f"{end}ConnectionInterval") for end in ("Min", "Max"))
# The only entry of the ConfigMap that configures the operator instead of bluetoothd. It accepts the
# same range as spec.idleTimeoutSeconds.
IDLE_TIMEOUT = "gamepadIdleTimeoutSeconds"
_IDLE_TIMEOUTS = range(10, 86_401)
_MAX_QUOTED = 80  # characters of a line
# The keys whose values the operator restricts. Each has a pattern for the allowed values, or None
# if the key must not be set, and the message that explains why other values are refused.
_RESTRICTED = {
    "ClassicBondedOnly": ("true", "Other devices in range could send input without being paired."),
    "LEAutoSecurity": ("true", "LE devices could send input without encryption."),
    "UserspaceHID": ("persist|true", "The operator would not find the input devices."),
    "AlwaysPairable": ("false", "Only a PairingRequest may let a device pair."),
    "JustWorksRepairing": ("never", "Any device in range could replace a key."),
    "Client": ("true", "bluetoothd reads the input of LE devices as a client."),
    "TemporaryTimeout": ("[1-9].*", "No new device could be found."),
    "AutoEnable": (None, "The operator switches each radio on when its keys are loaded."),
    "Privacy": (None, "Set spec.privacy of the Adapter, so that the identity key is stored."),
}


@dataclass(frozen=True, slots=True)
class Settings:
    """The valid settings in the user's ConfigMap, and the problems with its other lines."""

    # The value of each key, in the spelling that bluetoothd accepts.
    values: Mapping[Key, str] = field(default_factory=dict)
    # One message for each line or entry that is ignored.
    problems: tuple[str, ...] = ()
    # The idle timeout of all gamepads in seconds, 0 for never, or None if the user has set none.
    gamepad_idle_timeout: int | None = None


def check(entries: Mapping[str, bytes]) -> Settings:
    """Parse and validate the entries of the ConfigMap, and return the settings and the problems.

    If several valid lines set the same key, the last of them counts.
    """
    values: dict[Key, str] = {}
    places: dict[Key, str] = {}
    problems = [
        f'The entry "{readable(name)}" is left out. Name it {MAIN}, {INPUT} or {IDLE_TIMEOUT}.'
        for name in sorted(entries.keys() - {MAIN, INPUT, IDLE_TIMEOUT})
    ]
    for file in (MAIN, INPUT):
        if b"\0" in entries.get(file, b""):  # as in UTF-16
            problems.append(f'The entry "{file}" is left out. Save it as text in UTF-8.')
            continue
        for number, group, line in _lines(entries.get(file, b"")):
            place = f'Line {number} of {file}, "{readable(line)[:_MAX_QUOTED]}", is left out.'
            try:
                key, value = _setting(file, group, line)
                values[key] = value
                places[key] = place
            except ValueError as error:
                problems.append(f"{place} {error}")
    if int(values.get(SHORTEST, 0)) > int(values.get(LONGEST, 1 << 16)):
        for key in (SHORTEST, LONGEST):
            del values[key]
            problems.append(f"{places[key]} The minimum is above the maximum.")
    text = " ".join(line for _, _, line in _lines(entries.get(IDLE_TIMEOUT, b"")))
    timeout = _idle_timeout(text)
    if text and timeout is None:
        problems.append(
            f'The entry "{IDLE_TIMEOUT}" is left out. It must be 0, or a number of seconds from'
            f" {_IDLE_TIMEOUTS[0]} to {_IDLE_TIMEOUTS[-1]}, as text in UTF-8."
        )
    return Settings(values, tuple(problems), timeout)


def _idle_timeout(text: str) -> int | None:
    """Parse the idle timeout in seconds. Return None if it is empty or invalid."""
    number = int(text) if re.fullmatch("[0-9]{1,9}", text) else None
    return number if number == 0 or number in _IDLE_TIMEOUTS else None


def _lines(content: bytes) -> Iterator[tuple[int, str, str]]:
    """Yield the line number, the group and the text of each line of a configuration file.

    Empty lines, comments and the headers of groups are skipped.
    """
    text = content.decode("utf-8-sig", "replace")
    group = ""
    for number, line in enumerate(map(str.strip, re.split("\r\n?|\n", text)), 1):
        if header := re.fullmatch(r"\[\s*(\w+)\s*\]\s*([#;].*)?", line):
            group = header[1]
        elif line and not line.startswith(("#", ";")):
            yield number, group, line


def _setting(file: str, group: str, line: str) -> tuple[Key, str]:
    """Parse a line KEY=VALUE, and return its key and its value in bluetoothd's spelling.

    Raises ValueError with a message for the user if the line is invalid or not allowed.
    """
    try:
        ((name, written),) = parse_key_file(b"[_]\n" + line.encode())["_"].items()
    except ValueError:
        raise ValueError("Write KEY=VALUE or [GROUP].") from None
    key = _key(file, group, name)
    try:
        value = KEYS[key](written)
    except ValueError as accepted:
        raise ValueError(f"{key.name} must be {accepted}.") from None
    allowed, why = _RESTRICTED.get(key.name, (".*", ""))
    if allowed is None or not re.fullmatch(allowed, value):
        raise ValueError(why)
    return key, value


def _key(file: str, group: str, name: str) -> Key:
    """Return bluetoothd's key with this name, ignoring case. Raises ValueError for the user.

    The file and the group of the line matter only if bluetoothd has keys of this name in several
    groups.
    """
    named = [key for key in KEYS if key.name.lower() == name.lower()]
    here = [key for key in named if (key.file, key.group.lower()) == (file, group.lower())]
    if not named:
        raise ValueError("bluetoothd has no such key.")
    if len(named) > 1 and not here:
        places = " or ".join(f"[{key.group}] of {key.file}" for key in named)
        raise ValueError(f"Put it into {places}.")
    return (here or named)[0]
