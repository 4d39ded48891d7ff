"""The `bluezclient` command, which prints tables for people or JSON for programs."""

from __future__ import annotations

import argparse
import asyncio
import io
import math
import os
import sys
from collections.abc import Sequence
from pathlib import Path

import bluezclient
from bluezclient._address import Address, AddressError
from bluezclient._cli import commands
from bluezclient._cli.output import Output
from bluezclient._errors import BluezError
from bluezclient._pairing.agent import Capability

_HELP = """\
Show the state of bluetoothd, pair and unpair devices, and check the bonds on disk.

  bluezclient devices                      list bonded devices and why they are disconnected
  bluezclient devices --scan 15            search for devices in range for 15 seconds
  bluezclient pair a0:ab:51:33:b7:12       pair with a device that is in pairing mode
  bluezclient watch                        follow connections and disconnections
  sudo bluezclient bonds                   list the bonds on disk, and what each one lacks
"""
_EPILOG = """\
An address can be written with colons, dashes, underscores or no separators. With --json, each
result is one line of JSON on stdout, and an error is one line of JSON on stderr.

Exit status: 0 success, 1 failure, 2 invalid arguments, 130 interrupted.
"""
_PAIR = """\
Pair with one device. All other devices are rejected.

Put the device in pairing mode first: on most controllers, hold two buttons until the light blinks
fast. An existing bond with the device is removed. If the command fails or is interrupted, it leaves
no half-paired device behind.

  bluezclient pair a0:ab:51:33:b7:12
  bluezclient pair f0:f1:f2:f3:f4:f5 --capability KeyboardDisplay     a keyboard with a passkey
"""


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the command and return its exit status; an error is one line on stderr."""
    if isinstance(sys.stdout, io.TextIOWrapper):
        # The locale's encoding may lack some characters of a device's name.
        sys.stdout.reconfigure(errors="replace")
    options = _parser().parse_args(arguments)
    output = Output(json=options.json)
    try:
        return asyncio.run(commands.COMMANDS[options.command](options, output))
    except BluezError as error:
        output.error(error.reason, error)
    except BrokenPipeError:
        # The reader has closed the pipe. Without this, the interpreter reports the error at exit.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
    except OSError as error:
        output.error(type(error).__name__, error)
    except KeyboardInterrupt:
        return 130
    return 1


def _address(text: str) -> Address:
    try:
        return Address(text)
    except AddressError as error:
        raise argparse.ArgumentTypeError(str(error)) from None


def _seconds(text: str) -> float:
    try:
        seconds = float(text)
    except ValueError:
        seconds = math.nan
    if not (math.isfinite(seconds) and seconds > 0):
        raise argparse.ArgumentTypeError(f"{text!r} is not a positive number of seconds")
    return seconds


def _common(parser: argparse.ArgumentParser, *, first: bool) -> None:
    """Add the options that can be given before or after the command.

    Only the options before the command have defaults. A default after the command would override a
    value given before it.
    """
    absent = argparse.SUPPRESS
    parser.add_argument(
        "--json",
        action="store_true",
        default=False if first else absent,
        help="print each result as one line of JSON",
    )
    parser.add_argument(
        "--bus", default=None if first else absent, help="D-Bus address (default: the system bus)"
    )
    parser.add_argument(
        "--storage",
        type=Path,
        default=Path("/var/lib/bluetooth") if first else absent,
        help="bluetoothd's storage directory (default: /var/lib/bluetooth)",
    )


def _parser() -> argparse.ArgumentParser:
    plain = argparse.RawDescriptionHelpFormatter
    parser = argparse.ArgumentParser(
        prog="bluezclient", description=_HELP, epilog=_EPILOG, formatter_class=plain
    )
    parser.add_argument(
        "--version", action="version", version=f"bluezclient {bluezclient.__version__}"
    )
    _common(parser, first=True)
    subparsers = parser.add_subparsers(dest="command", required=True, metavar="COMMAND")

    def command(name: str, about: str, description: str = "") -> argparse.ArgumentParser:
        subparser = subparsers.add_parser(
            name, help=about, description=description or _sentence(about), formatter_class=plain
        )
        _common(subparser, first=False)
        return subparser

    command("adapters", "list the adapters and the version of bluetoothd")
    devices = command("devices", "list bonded and connected devices")
    devices.add_argument("--all", action="store_true", help="also list devices without a bond")
    devices.add_argument(
        "--scan", type=_seconds, metavar="SECONDS", help="search for devices first; implies --all"
    )
    command("watch", "show connections and disconnections until interrupted")
    pair = command("pair", "pair with one device", _PAIR)
    pair.add_argument(
        "address", type=_address, help="address of the device; to find it, use devices --scan"
    )
    pair.add_argument(
        "--adapter", type=_address, help="address of the adapter; required if there are several"
    )
    pair.add_argument(
        "--timeout",
        type=_seconds,
        default=90.0,
        metavar="SECONDS",
        help="time limit for finding and pairing the device (default: %(default)g)",
    )
    pair.add_argument(
        "--capability",
        type=Capability,
        choices=list(Capability),
        default=Capability.NO_INPUT_NO_OUTPUT,
        metavar="CAPABILITY",
        help="which pairing codes this terminal can display and read: "
        f"{', '.join(Capability)} (default: %(default)s)",
    )
    unpair = command("unpair", "remove a device and its bond")
    unpair.add_argument("address", type=_address, help="address of the device")
    unpair.add_argument(
        "--adapter",
        type=_address,
        help="address of the adapter; required if several adapters know the device",
    )
    bonds = command("bonds", "list the bonds on disk, without their keys")
    bonds.add_argument("--adapter", type=_address, help="list only the bonds of this adapter")
    return parser


def _sentence(about: str) -> str:
    return f"{about[0].upper()}{about[1:]}."
