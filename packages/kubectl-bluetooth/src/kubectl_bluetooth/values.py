"""Reads the values of options as people type them. Each type has one reader for all commands."""

from __future__ import annotations

import argparse
import math
import re

from .shared.objects import parse_address

_UNITS = {"h": 3600, "m": 60, "s": 1, "ms": 0.001}
_PART = r"([0-9]{1,6}(?:\.[0-9]{1,6})?)(ms|h|m|s)"


def duration(text: str) -> int:
    """Return the seconds of a number such as 90, or of one of kubectl's durations such as 1m30s."""
    written = text.strip().lower().replace("min", "m").replace(" ", "")
    if re.fullmatch("[0-9]{1,6}", written):
        return int(written)
    if not re.fullmatch(f"({_PART})+", written):
        raise argparse.ArgumentTypeError(
            f'"{text}" is not a valid duration. Use seconds or a unit, such as 90, 5m or 1m30s.'
        )
    parts = re.findall(_PART, written)
    return math.ceil(round(sum(float(number) * _UNITS[unit] for number, unit in parts), 6))


def address(text: str) -> str:
    """Return a Bluetooth address in upper case with colons. An empty text stays empty."""
    if text and not parse_address(text):
        raise argparse.ArgumentTypeError(
            f'"{text}" is not a Bluetooth address such as A0:AB:51:33:B7:12.'
        )
    return parse_address(text)
