"""The flags of earlier releases, which `--help` does not show."""

from __future__ import annotations

import argparse
from pathlib import Path

# The flags that each command accepts and ignores. `restore` never used these flags. --pod-uid is
# ignored because each process gives its sockets a new name, instead of the UID of the pod.
_IGNORED = {
    "run": ("--pod-uid",),
    "restore": ("--pod-uid", "--bus", "--cdi", "--plugins", "--registry", "--relay"),
}


def add_flags(running: argparse.ArgumentParser, restoring: argparse.ArgumentParser) -> None:
    """Add the hidden, deprecated flags to the parsers of the commands `run` and `restore`."""
    for flag in ("--plugins", "--registry"):
        running.add_argument(flag, type=Path, help=argparse.SUPPRESS)
    for parser, flags in ((running, _IGNORED["run"]), (restoring, _IGNORED["restore"])):
        for flag in flags:
            parser.add_argument(flag, dest="ignored", help=argparse.SUPPRESS)
