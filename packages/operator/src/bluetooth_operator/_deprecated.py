"""The flags of earlier releases, which `--help` does not show."""

from __future__ import annotations

import argparse
from pathlib import Path

# `restore` never used its own. The sockets have a new name for each process, not that of the pod.
_IGNORED = {
    "run": ("--pod-uid",),
    "restore": ("--pod-uid", "--bus", "--cdi", "--plugins", "--registry", "--relay"),
}


def add_flags(running: argparse.ArgumentParser, restoring: argparse.ArgumentParser) -> None:
    """Add the flags to the parsers of `run` and `restore`."""
    for flag in ("--plugins", "--registry"):
        running.add_argument(flag, type=Path, help=argparse.SUPPRESS)
    for parser, flags in ((running, _IGNORED["run"]), (restoring, _IGNORED["restore"])):
        for flag in flags:
            parser.add_argument(flag, dest="ignored", help=argparse.SUPPRESS)
