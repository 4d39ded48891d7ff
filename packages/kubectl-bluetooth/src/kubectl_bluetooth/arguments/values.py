"""Parses the durations, numbers and addresses in command line options, alike for all commands."""

from __future__ import annotations

import argparse
import math
import re

from ..model.names import parse_address

_UNITS = {"h": 3600, "m": 60, "s": 1, "ms": 0.001}
_PART = r"([0-9]{1,6}(?:\.[0-9]{1,6})?)(ms|h|m|s)"


def duration(text: str) -> int:
    """Parse a duration such as 90, 5m or 1m30s, and return it in whole seconds, rounded up."""
    written = text.strip().lower().replace("min", "m").replace(" ", "")
    if re.fullmatch("[0-9]{1,6}", written):
        return int(written)
    if not re.fullmatch(f"({_PART})+", written):
        raise argparse.ArgumentTypeError(
            f'"{text}" is not a valid duration. Use seconds or a unit, such as 90, 5m or 1m30s.'
        )
    parts = re.findall(_PART, written)
    return math.ceil(round(sum(float(number) * _UNITS[unit] for number, unit in parts), 6))


def player(text: str) -> int:
    """Parse a player number."""
    if not re.fullmatch("[1-9][0-9]?", text.strip()):
        raise argparse.ArgumentTypeError(f'"{text}" is not a player number such as 1.')
    return int(text)


def screen(text: str) -> str:
    """Check the name of a screen, which has to be valid as the value of a label."""
    if not re.fullmatch("[A-Za-z0-9]([-._A-Za-z0-9]{0,61}[A-Za-z0-9])?", text):
        raise argparse.ArgumentTypeError(
            f'"{text}" is not a valid name for a screen. Use up to 63 letters and digits, with'
            " dashes, dots or underscores between them, such as living-room."
        )
    return text


def address(text: str) -> str:
    """Parse a typed Bluetooth address, and return it in upper case with colons.

    An empty string stays empty. Raises ArgumentTypeError for any other text that is not an address.
    """
    if text and not parse_address(text):
        raise argparse.ArgumentTypeError(
            f'"{text}" is not a Bluetooth address such as A0:AB:51:33:B7:12.'
        )
    return parse_address(text)
