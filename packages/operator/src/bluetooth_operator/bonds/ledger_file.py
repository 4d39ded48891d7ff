"""Reads and writes the file with the ledger, this node's record of where its keys came from."""

from __future__ import annotations

import json
import logging
from pathlib import Path
from typing import Any

from bluezclient import Address
from draplugin import write_atomically

from ..kinds.formats import FORMAT, format_problem
from ..kinds.ledger import BondKey, Ledger, PairingRecord, StoredPairing
from ..kinds.restrictions import Restrictions

_log = logging.getLogger(__name__)

FILE = "ledger.json"
_DAMAGED = (ValueError, KeyError, TypeError, AttributeError, OverflowError, RecursionError)


class LedgerFile:
    """The JSON file that stores the ledger, this node's record of where its keys came from.

    The attribute `value` is the current ledger. The file is in bluetoothd's storage directory
    `root`; bluetoothd ignores files that it does not know. A missing file gives an empty ledger. So
    does a damaged file, which is renamed.
    """

    def __init__(self, root: Path) -> None:
        self._path = root / FILE
        self.value = self._written = self._read()

    def write(self, ledger: Ledger) -> None:
        """Make `ledger` the current value, and replace the file atomically if its content differs.

        Raises OSError. `value` is set even then.
        """
        self.value = ledger
        if ledger != self._written:
            write_atomically(self._path, json.dumps(_to_json(ledger)).encode())
            self._written = ledger

    def _read(self) -> Ledger:
        try:
            return _from_json(json.loads(self._path.read_bytes()))
        except FileNotFoundError:
            return Ledger()
        except _DAMAGED as error:
            # An empty ledger is safe: no Secret is overwritten, and a key on disk that differs from
            # its Secret is held.
            aside = self._path.replace(self._path.with_suffix(".unreadable"))
            _log.error("the ledger cannot be read, and is now in %s: %r", aside, error)
            return Ledger()


def _to_json(ledger: Ledger) -> dict[str, Any]:
    return {
        "format": FORMAT,
        "stored": {
            "/".join(map(str, key)): _pairing_to_json(pairing)
            for key, pairing in ledger.stored.items()
        },
        "identities": {
            str(radio): _pairing_to_json(entry) for radio, entry in ledger.identities.items()
        },
        # The stored name of the pairing records.
        "tickets": {
            "/".join(map(str, key)): {
                "request": pairing_record.request,
                "namespace": pairing_record.namespace,
                "number": pairing_record.number,
                "hadSecret": pairing_record.had_secret,
                "before": {str(device): keys for device, keys in pairing_record.before.items()},
                "over": pairing_record.over,
            }
            for key, pairing_record in ledger.pairing_records.items()
        },
    }


def _from_json(form: Any) -> Ledger:
    if problem := format_problem(form["format"]):
        raise ValueError(problem)
    return Ledger(
        {_key(text): _pairing(entry) for text, entry in form["stored"].items()},
        {
            _key(text): PairingRecord(
                str(pairing_record["request"]),
                str(pairing_record["namespace"]),
                int(pairing_record["number"]),
                bool(pairing_record["hadSecret"]),
                {Address(device): dict(keys) for device, keys in pairing_record["before"].items()},
                int(pairing_record.get("over", 0)),
            )
            for text, pairing_record in form["tickets"].items()
        },
        {Address(radio): _pairing(entry) for radio, entry in form.get("identities", {}).items()},
    )


def _pairing_to_json(pairing: StoredPairing) -> dict[str, Any]:
    return {
        "keys": pairing.keys,
        "number": pairing.number,
        "namespace": pairing.namespace,
        "blocked": pairing.restrictions.is_blocked,
        "sharedWithNode": pairing.restrictions.is_shared,
        "reservedFor": pairing.restrictions.reserved_for,
    }


def _pairing(form: Any) -> StoredPairing:
    namespace = str(form.get("namespace", ""))
    restrictions = Restrictions(
        bool(form.get("blocked")), bool(form.get("sharedWithNode")), form.get("reservedFor", "")
    )
    return StoredPairing(dict(form["keys"]), int(form["number"]), namespace, restrictions)


def _key(text: str) -> BondKey:
    adapter, device = text.split("/")
    return Address(adapter), Address(device)
