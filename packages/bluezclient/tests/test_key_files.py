"""No key is lost, mixed with another, or left where others can read it."""

import os
from pathlib import Path

import pytest
from bluezclient.storage import _bond as reading
from bluezclient.storage import read_bond, read_bonds, restore, richer_bond, same_digests
from bluezclient.storage._watch import BondWatcher

from .conftest import ADAPTER, PAD
from .test_storage import HIDP, HOG, KEY, PAD_CACHE, PAD_INFO, REMOTE_INFO, bond, modes, place

OLD, NEW = bond(PAD_INFO, PAD_CACHE), bond(PAD_INFO.replace(KEY, KEY[::-1]), PAD_CACHE + "1=2\n")
KEYLESS = bond(PAD_INFO.partition("[LinkKey]")[0], PAD_CACHE)


@pytest.mark.parametrize(
    ("first", "second", "is_same"),
    [
        ({"link": "1", "le": "2"}, {"link": "1"}, True),
        ({}, {}, True),
        ({"link": "1", "le": "2"}, {"link": "1", "le": "3"}, False),
        ({"link": "1"}, {"le": "1"}, False),
        ({"link": "1"}, {}, False),
    ],
)
def test_one_pairing_has_a_key_in_common_and_no_different_one(first, second, is_same):
    assert same_digests(first, second) is same_digests(second, first) is is_same


def test_a_damaged_second_key_does_not_replace_a_whole_one():
    second = "[LongTermKey]\nKey={}\nEncSize=16\nEDiv=1\nRand=2\n"
    whole, damaged = (bond(f"{PAD_INFO}\n{second.format(it)}", PAD_CACHE) for it in (KEY, KEY[:9]))
    assert richer_bond(damaged, whole) == whole


def test_a_device_with_both_kinds_of_input_needs_the_key_of_only_one():
    assert "key" not in bond(REMOTE_INFO.replace(HOG, f"{HOG};{HIDP}")).missing


def test_a_folder_that_others_could_read_is_closed_before_it_gets_a_key(tmp_path):
    for folder in (home := place(tmp_path, OLD), home.parent, home.parent / "cache"):
        folder.chmod(0o755)
    restore(tmp_path, ADAPTER, [NEW], prefer="bond")
    assert set(modes(tmp_path).values()) == {"700", "600"}


def test_a_restored_key_is_on_the_disk_before_it_has_its_name(tmp_path, monkeypatch):
    synced, sync = [], os.fsync

    def record(fd):
        path = Path(f"/proc/self/fd/{fd}")
        synced.append(path.read_bytes() if path.is_file() else path.readlink())
        sync(fd)

    monkeypatch.setattr(os, "fsync", record)
    restore(tmp_path, ADAPTER, [bond(PAD_INFO)])
    content, draft, folder = synced
    assert (content, draft.parent, folder) == (PAD_INFO.encode(), folder, tmp_path / ADAPTER.colons)


@pytest.mark.parametrize("before", [None, OLD])
def test_a_failed_write_leaves_no_part_of_the_new_key(tmp_path, monkeypatch, before):
    def full(_fd):
        raise OSError("No space left on device")

    if before:
        place(tmp_path, before)
    monkeypatch.setattr(os, "fsync", full)
    with pytest.raises(OSError, match="No space"):
        restore(tmp_path, ADAPTER, [bond(NEW.files["info"].decode())], prefer="bond")
    assert read_bond(tmp_path, ADAPTER, PAD) == before
    assert len(modes(tmp_path)) == (5 if before else 1)


def test_keys_go_into_the_folder_that_bluetoothd_already_uses(tmp_path):
    place(tmp_path, OLD, f"static-{ADAPTER}")
    restore(tmp_path, ADAPTER, [NEW], prefer="bond")
    assert [it.name for it in tmp_path.iterdir()] == [f"static-{ADAPTER}"]
    assert read_bond(tmp_path, ADAPTER, PAD) == NEW


def test_files_of_two_pairings_are_never_read_as_one_bond(tmp_path, monkeypatch):
    place(tmp_path, OLD)
    read = reading._read

    def pair_again_meanwhile(path):
        content = read(path)
        monkeypatch.setattr(reading, "_read", read)
        restore(tmp_path, ADAPTER, [NEW], prefer="bond")
        return content

    monkeypatch.setattr(reading, "_read", pair_again_meanwhile)
    assert read_bond(tmp_path, ADAPTER, PAD) == NEW


def test_a_link_to_a_folder_elsewhere_and_a_folder_without_a_key_are_no_bonds(tmp_path):
    place(tmp_path, KEYLESS)
    elsewhere = place(tmp_path / "elsewhere", OLD)
    (tmp_path / ADAPTER.colons / "C4:11:22:33:44:55").symlink_to(elsewhere)
    assert read_bonds(tmp_path, ADAPTER) == ()


def test_files_without_a_key_are_never_reported_for_saving():
    watcher = BondWatcher()
    watcher.changed(PAD, 0)
    assert watcher.check(PAD, KEYLESS, True, watcher.max_wait) is None
