"""Records the bonds that were in bluetoothd's storage directory before the operator first started.

In the operator's pod there are none. On a computer with its own bluetoothd, they are that
computer's keyboard and headphones, which the operator must leave alone. A bond that appears later
can belong to a device that nobody has approved.
"""

from __future__ import annotations

import json
import logging
from collections.abc import Iterable
from pathlib import Path

from bluezclient import Address
from draplugin import write_atomically

from ..kinds.formats import FORMAT, format_problem
from ..kinds.ledger import BondKey

_log = logging.getLogger(__name__)

FILE = "found-bonds.json"
_ADDRESS = ":".join(["[0-9A-F][0-9A-F]"] * 6)


def found_bonds(root: Path, loaded: Iterable[BondKey] = ()) -> frozenset[BondKey]:
    """Return the bonds that existed before the operator first started, as recorded in a file.

    If the file does not exist in `root` yet, it is written with the bonds on disk and the bonds in
    `loaded`. If the file cannot be read, these present bonds are returned instead.
    """
    path = root / FILE
    try:
        return _parse(path.read_bytes())
    except FileNotFoundError:
        found = frozenset((*_on_disk(root), *loaded))
        _write(path, found)
        return found
    except (OSError, ValueError, LookupError, TypeError, RecursionError) as error:
        # Blocking the computer's keyboard would be worse than leaving a foreign device unblocked,
        # and no pod gets any of these devices.
        _log.error(
            "%s cannot be read, so all present bonds are treated as older than the operator: %r",
            path,
            error,
        )
        return frozenset((*_on_disk(root), *loaded))


def _on_disk(root: Path) -> Iterable[BondKey]:
    """Yield the radio and device address of every bond in bluetoothd's storage directory.

    This includes the bonds of unplugged radios, and of radios with a static address.
    """
    for info in root.glob(f"*{_ADDRESS}/{_ADDRESS}/info"):
        yield Address(info.parts[-3][-17:]), Address(info.parts[-2])


def _parse(content: bytes) -> frozenset[BondKey]:
    form = json.loads(content)
    if problem := format_problem(form["format"]):
        raise ValueError(problem)
    return frozenset((Address(radio), Address(device)) for radio, device in form["bonds"])


def _write(path: Path, found: frozenset[BondKey]) -> None:
    bonds = [[str(radio), str(device)] for radio, device in sorted(found)]
    try:
        write_atomically(path, json.dumps({"format": FORMAT, "bonds": bonds}).encode())
    except OSError as error:
        _log.warning("%s cannot be written: %s", path, error.strerror)
