"""Checks the host for settings that break controllers or let unpaired devices inject keystrokes.

bluetoothd reports neither a missing /dev/uhid, without which no controller gets an event node, nor
an insecure configuration. Sources: BlueZ `profiles/input/input.conf` and `manager.c` (5.87),
CVE-2023-45866.
"""

from __future__ import annotations

import stat
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from bluezclient.storage._keyfile import KeyFileError, parse_key_file

UHID = Path("/dev/uhid")
INPUT_CONF = Path("/etc/bluetooth/input.conf")
# The boolean values of GLib; bluetoothd treats any other value as an error.
_TRUE = ("true", "1")
_FALSE = ("false", "0")
_BONDED_ONLY_BY_DEFAULT = (5, 71)


@dataclass(frozen=True, slots=True)
class HostProblem:
    """A problem with the host: a CamelCase `reason`, and a `text` that says what to do."""

    reason: str
    text: str


def host_problems(
    bluez_version: tuple[int, int] | None, *, uhid: Path = UHID, input_conf: Path = INPUT_CONF
) -> tuple[HostProblem, ...]:
    """Return the problems found on this host; for `bluez_version`, see `Adapter.bluez_version`.

    `NoUserspaceHID`: there is no /dev/uhid, so controllers connect but get no event node (bluez
    #606).
    `UnbondedDevicesAccepted`: ClassicBondedOnly is off, so any device in range can inject
    keystrokes (CVE-2023-45866). It is on by default since 5.71. If `bluez_version` is None, an
    older version is assumed.
    `InputConfUnreadable`: bluetoothd cannot read its configuration and uses the defaults. A missing
    file is not a problem.
    """
    return (*_uhid(uhid), *_input_conf(input_conf, bluez_version or (0, 0)))


def _uhid(path: Path) -> Iterator[HostProblem]:
    try:
        exists = stat.S_ISCHR(path.stat().st_mode)
    except OSError:
        exists = False
    if not exists:
        advice = f"load the kernel module uhid, and make {path} available to bluetoothd"
        yield HostProblem("NoUserspaceHID", f"{path} is missing: {advice}")


def _input_conf(path: Path, bluez_version: tuple[int, int]) -> Iterator[HostProblem]:
    try:
        general = parse_key_file(path.read_bytes()).get("General", {})
    except FileNotFoundError:
        general = {}
    except (OSError, KeyFileError) as error:
        yield HostProblem("InputConfUnreadable", f"{path}: {error}")
        general = {}
    value = general.get("ClassicBondedOnly")
    if value in _TRUE or (value is None and bluez_version >= _BONDED_ONLY_BY_DEFAULT):
        return
    state = "is off" if value in (None, *_FALSE) else "is neither true nor false"
    text = f"ClassicBondedOnly {state} in {path}, so unpaired devices can inject keystrokes"
    yield HostProblem("UnbondedDevicesAccepted", f"{text}: set it to true and restart bluetoothd")
