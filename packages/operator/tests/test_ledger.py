"""The ledger on disk, and the number of a pairing in its Secret."""

from __future__ import annotations

import pytest
from bluetooth_operator import names
from bluetooth_operator.bonds.ledger_file import LedgerFile
from bluetooth_operator.kinds.bond_secret import parse_secret
from bluetooth_operator.kinds.ledger import Ledger, PairingRecord, StoredPairing, digests

from .conftest import PAD, RADIO

KEY = "7" * 32
KEYS = digests({"info": f"[LinkKey]\nKey={KEY}".encode()})
LEDGER = Ledger(
    {(RADIO, PAD): StoredPairing(KEYS, 4)},
    {(RADIO, PAD): PairingRecord("uid", "games", 9, True, {PAD: KEYS})},
)


def test_the_next_process_reads_the_same_ledger_and_no_key(tmp_path) -> None:
    LedgerFile(tmp_path).write(LEDGER)
    assert KEYS
    assert LedgerFile(tmp_path).value == LEDGER
    assert KEY not in (tmp_path / "ledger.json").read_text()


@pytest.mark.parametrize(
    "text",
    [
        *("", "[]", '{"format": "3"}', '{"format": "2", "stored": {"a": 1}}'),
        '{"format": "2", "stored": {"000000000001/000000000002": {"keys": {}, "number": 1e999}}}',
    ],
)
def test_a_ledger_that_cannot_be_read_is_reported_and_kept(tmp_path, caplog, text: str) -> None:
    (tmp_path / "ledger.json").write_text(text)
    LedgerFile(tmp_path).write(LEDGER)
    assert (tmp_path / "ledger.unreadable").read_text() == text
    assert "the ledger cannot be read" in caplog.text


@pytest.mark.parametrize(
    ("text", "number"), [("4", 4), ("900", 0), ("", 0), ("-1", 0), ("\u0663", 0), ("9" * 5000, 0)]
)
def test_a_pairing_from_another_cluster_is_older_than_any_of_this_one(build, text, number) -> None:
    """The Secret has the version 5."""
    secret = build.secret()
    secret["metadata"]["annotations"] = {names.PAIRING_ANNOTATION: text}
    assert parse_secret(secret).pairing == number
