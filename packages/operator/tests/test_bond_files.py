"""What the operator writes to and reads from bluetoothd's folder, so that no key is lost."""

import asyncio
import json
import os
from dataclasses import replace
from types import SimpleNamespace

import pytest
from bluetooth_operator.bonds import bluetoothd, disk
from bluetooth_operator.bonds.disk import BondFiles
from bluetooth_operator.bonds.ledger_file import LedgerFile
from bluetooth_operator.bonds.restore_at_start import write_bonds
from bluetooth_operator.kinds.ledger import Ledger, StoredPairing, digests
from bluezclient.storage import read_bond

from .bond_worlds import files
from .conftest import PAD, RADIO
from .shared.waiting import until

KEY = (RADIO, PAD)


OLD, NEW = files("1"), files("2")


@pytest.mark.parametrize(("options", "kept", "number"), [({}, OLD, 5), ({"keep": False}, NEW, 6)])
def test_the_ledger_has_the_pairing_that_is_on_disk(build, tmp_path, options, kept, number):
    write_bonds(tmp_path, [build.stored(files=OLD, pairing=5)], LedgerFile(tmp_path))
    write_bonds(tmp_path, [build.stored(files=NEW, pairing=6)], LedgerFile(tmp_path), **options)
    assert read_bond(tmp_path, *KEY).files == kept
    assert LedgerFile(tmp_path).value == Ledger(
        {KEY: StoredPairing(digests(kept), number, "games")}
    )
    assert b"1" * 32 not in (tmp_path / "ledger.json").read_bytes()


def test_a_secret_with_one_unreadable_part_still_gives_its_key(build, tmp_path):
    write_bonds(tmp_path, [build.stored(files=OLD, problem="its snapshots are damaged")], None)
    assert read_bond(tmp_path, *KEY).files == OLD


def test_a_secret_that_cannot_be_decrypted_leaves_the_disk_alone(build, tmp_path, caplog):
    write_bonds(tmp_path, [build.stored(files=OLD)], None)
    unread = replace(build.stored(), files={}, problem="this node lacks the key")
    write_bonds(tmp_path, [unread], None, keep=False)
    assert read_bond(tmp_path, *KEY).files == OLD
    assert "is not restored: this node lacks the key" in caplog.text


def test_a_ledger_of_a_later_format_decides_nothing(build, tmp_path):
    write_bonds(tmp_path, [build.stored(files=OLD)], LedgerFile(tmp_path))
    file = tmp_path / "ledger.json"
    file.write_text(json.dumps(json.loads(file.read_text()) | {"format": "99"}))
    assert LedgerFile(tmp_path).value == Ledger()


async def test_the_complete_files_of_an_earlier_pairing_are_not_taken_for_a_new_one(
    build, tmp_path
):
    state, changed = build.world(device=build.pad()).bluez, asyncio.Event()
    bonds = BondFiles(tmp_path, lambda: state, changed.set)
    assert bonds.read() == ({}, {KEY: {}})
    write_bonds(tmp_path, [build.stored(files=OLD)], None)
    assert bonds.read() == ({}, {KEY: OLD})
    bonds.follow([RADIO])
    await changed.wait()
    await bonds.stop()
    assert bonds.read() == bonds.read(recheck=True) == ({KEY: OLD}, {})

    write_bonds(tmp_path, [build.stored(files=NEW)], None, keep=False)
    assert bonds.read(recheck=True) == ({}, {KEY: NEW})
    state = build.world(device=build.pad(bonded=False)).bluez
    assert bonds.read() == ({}, {})


@pytest.mark.parametrize(
    ("volume", "problem"),
    [
        ({}, ""),
        ({"f_bfree": disk.LEAST_BLOCKS - 1}, "is full"),
        ({"f_blocks": 0, "f_bfree": 0}, ""),  # a tmpfs without a limit
        ({"f_flag": os.ST_RDONLY}, "is read-only"),
    ],
)
def test_a_folder_that_would_lose_a_new_key_is_a_problem(tmp_path, monkeypatch, volume, problem):
    facts = {"f_flag": 0, "f_blocks": 1000, "f_bfree": disk.LEAST_BLOCKS} | volume
    monkeypatch.setattr(os, "statvfs", lambda _: SimpleNamespace(**facts))
    assert BondFiles(tmp_path, None, None).problem().removeprefix(f"{tmp_path} ") == problem


async def test_bluetoothd_has_ended_and_stays_stopped_while_its_keys_are_written(tmp_path):
    pipe, hold = tmp_path / bluetoothd.PIPE, tmp_path / bluetoothd.HOLD
    assert (await bluetoothd.stop(tmp_path), hold.exists()) == (False, False)
    os.mkfifo(pipe)
    assert await bluetoothd.stop(tmp_path) is False

    with os.fdopen(os.open(pipe, os.O_RDWR | os.O_NONBLOCK), "rb", buffering=0) as script:
        stopping = asyncio.create_task(bluetoothd.stop(tmp_path))
        assert await until(lambda: script.read(9)) == b"\n"
        assert not stopping.done()
    assert (await stopping, hold.exists()) == (True, True)
    bluetoothd.release(tmp_path)
    assert not hold.exists()
