"""The options of `pair`, `player` and `test`, and of the commands that move the keys of devices."""

from __future__ import annotations

import argparse
from pathlib import Path
from typing import Any

from . import values
from .common import add_class_option

# The shortest time for which `pair --for` lets a radio listen, in seconds.
SHORTEST = 15
# The longest time for which `pair --for` lets a radio listen, in seconds.
LONGEST = 900


def add_test_options(command: argparse.ArgumentParser) -> None:
    """Add the arguments of `test`."""
    add = command.add_argument
    add("device", metavar="DEVICE", help="the address or the name of the device")
    add(
        "--image",
        default="",
        help=(
            "the operator's image, which the test pod runs; needed only if you may not list the"
            " operator's pods"
        ),
    )
    add_class_option(command)
    text = "also try the motion sensors and the touchpad of a DualSense or DualShock 4"
    add("--hidraw", action="store_true", help=text)
    text = "how long to wait for the pod; the default is 120"
    add(
        "--timeout",
        type=values.duration,
        default=120,
        metavar="SECONDS",
        help=text,
    )


def add_player_options(command: argparse.ArgumentParser) -> None:
    """Add the arguments of `player`."""
    command.add_argument("device", metavar="DEVICE", help="the address or the name of the gamepad")
    command.add_argument(
        "number",
        metavar="NUMBER",
        type=values.player,
        help="its new number, such as 1; the gamepad with that number gets the old one",
    )


def add_key_options(*commands: argparse.ArgumentParser) -> None:
    """Add the arguments of `backup`, `restore` and `adopt`, whose parsers come in this order."""
    backup, restore, adopt = commands
    backup.add_argument(
        "file",
        metavar="FILE",
        nargs="?",
        default="",
        help="the file to write, or - for stdout; the default is bluetooth-backup-DATE-TIME.json",
    )
    backup.add_argument(
        "--force", action="store_true", help="replace the file if it exists, and keep its keys"
    )
    restore.add_argument(
        "file", metavar="FILE", nargs="+", help="a backup in JSON or YAML, or - for stdin"
    )
    restore.add_argument(
        "--dry-run", action="store_true", help="print what would be done, and change nothing"
    )
    restore.add_argument(
        "--replace",
        type=values.address,
        action="append",
        default=[],
        metavar="ADDRESS",
        help="restore the key of this device or radio even if the cluster has a different key",
    )
    text = "the address of the device or radio, or the name of the Secret with the held key"
    adopt.add_argument("held", metavar="DEVICE", help=text)
    adopt.add_argument(
        "--discard", action="store_true", help="delete the held key instead of using it"
    )
    for command in (restore, adopt):
        command.add_argument("--yes", action="store_true", help="do not ask for confirmation")


def add_migrate_options(command: argparse.ArgumentParser) -> None:
    """Add the arguments of `migrate`."""
    command.add_argument(
        "--dry-run", action="store_true", help="print what would be done, and change nothing"
    )
    command.add_argument("--yes", action="store_true", help="do not ask for confirmation")
    command.add_argument(
        "--backup",
        type=Path,
        default=".",
        metavar="FOLDER",
        help=(
            "the folder for the backup of the Go operator's objects; the default is the current"
            " folder"
        ),
    )


def add_import_options(command: argparse.ArgumentParser) -> None:
    """Add the arguments of `import`."""
    add = command.add_argument
    addresses: dict[str, Any] = {"action": "append", "default": [], "metavar": "ADDRESS"}
    add(
        "folder",
        type=Path,
        nargs="?",
        default="/var/lib/bluetooth",
        metavar="FOLDER",
        help="the storage folder of bluetoothd, or a copy of it; the default is %(default)s",
    )
    add(
        "--device",
        dest="chosen",
        type=values.address,
        help="import only this device; can be repeated",
        **addresses,
    )
    add(
        "--adapter",
        type=values.address,
        default="",
        metavar="ADDRESS",
        help="import only the devices of this radio",
    )
    add(
        "--share",
        type=lambda text: text if text == "none" else values.address(text),
        help=(
            "a device that keeps working on the node itself, or the word none; can be repeated;"
            " by default keyboards, mice and input devices of an unknown kind keep working there"
        ),
        **addresses,
    )
    add(
        "--config",
        type=Path,
        metavar="FILE",
        help=(
            "if FOLDER is a copy, BlueZ's main.conf from the same computer, from which the"
            " setting Privacy is read"
        ),
    )
    add("--dry-run", action="store_true", help="print what would be done, and change nothing")
    add("--yes", action="store_true", help="do not ask for confirmation")


def _window(text: str) -> int:
    """Parse the duration of `pair --for` into seconds, and reject it if it is out of range."""
    if not SHORTEST <= (seconds := values.duration(text)) <= LONGEST:
        message = f"A radio can listen for {SHORTEST} to {LONGEST} seconds, not for {seconds}."
        raise argparse.ArgumentTypeError(message)
    return seconds


def add_pair_options(command: argparse.ArgumentParser) -> None:
    """Add the arguments of `pair`."""
    address: dict[str, Any] = {
        "type": values.address,
        "default": "",
        "metavar": "ADDRESS",
    }
    command.add_argument(
        "--adapter", help="the address of the radio to pair with, if there are several", **address
    )
    device = command.add_mutually_exclusive_group()
    device.add_argument("chosen", nargs="?", help="the same as --device", **address)
    device.add_argument("--device", help="the address of the device to pair", **address)
    device.add_argument(
        "--name",
        dest="pattern",
        default="",
        metavar="PATTERN",
        help="pair the first device whose name matches this pattern, for example '*pad*'",
    )
    command.add_argument(
        "--for",
        dest="seconds",
        type=_window,
        default=180,
        metavar="SECONDS",
        help=f"how long the radio listens, from {SHORTEST}s to {LONGEST // 60}m; the default is 3m",
    )
