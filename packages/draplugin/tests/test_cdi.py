"""The CDI files of prepared claims: their format, updates, deletion, and corrupt files."""

from __future__ import annotations

import json
import os
from dataclasses import fields, replace
from pathlib import Path

import pytest
from draplugin import ClaimRef, DeviceNode, Hook, Mount, NetDevice, Prepared, PreparedClaim, cdi

from .builders import ref

KIND = "pads.example.com/controller"
NODE = DeviceNode("/dev/input/event7", type="c", major=13, minor=71, file_mode=0o666)
PAD = Prepared(
    "pad-1",
    "node-1",
    ("pad",),
    device_nodes=(NODE,),
    env={"PAD": "1"},
    mounts=(Mount("/host", "/inside"),),
    annotations={"inputs": '["key"]', "example.com/axes": "{}"},
    share_id="s",
)


@pytest.fixture
def store(tmp_path: Path) -> cdi.Store:
    return cdi.Store(tmp_path / "cdi", KIND)


def files(store: cdi.Store) -> list[str]:
    return sorted(path.name for path in store.directory.iterdir())


def test_the_file_has_the_format_of_the_specification(store: cdi.Store) -> None:
    claim = ref()
    store.write(claim, [replace(PAD, share_id=None)])

    assert files(store) == [f"pads.example.com-{claim.uid}.json"]
    assert json.loads(store.path(claim.uid).read_text()) == {
        "cdiVersion": "0.6.0",
        "kind": KIND,
        "annotations": {
            "pads.example.com/claim-name": "claim-1",
            "pads.example.com/claim-namespace": "default",
            "pads.example.com/claim-uid": claim.uid,
            "pads.example.com/format": "2",
        },
        "devices": [
            {
                "name": f"{claim.uid}-pad-1",
                "annotations": {
                    "pads.example.com/device": '{"device": "pad-1", "pool": "node-1", "requests": ["pad"]}',
                    "pads.example.com/state": '{"example.com/axes": "{}", "inputs": "[\\"key\\"]"}',
                },
                "containerEdits": {
                    "deviceNodes": [
                        {
                            "path": "/dev/input/event7",
                            "type": "c",
                            "major": 13,
                            "minor": 71,
                            "permissions": "rw",
                            "fileMode": 0o666,
                        }
                    ],
                    "env": ["PAD=1"],
                    "mounts": [
                        {
                            "hostPath": "/host",
                            "containerPath": "/inside",
                            "options": ["ro", "nosuid", "nodev", "bind"],
                        }
                    ],
                },
            }
        ],
    }


@pytest.mark.parametrize(
    "device",
    [
        PAD,
        Prepared("bare", "node-1"),
        Prepared("admin", "node-1", admin_access=True, env={"A": "b=c"}),
        Prepared("moved", "p/q", device_nodes=(DeviceNode("/dev/a", "/dev/b", uid=1, gid=2),)),
    ],
    ids=lambda device: device.device,
)
def test_a_claim_is_read_as_it_was_written(store: cdi.Store, device: Prepared) -> None:
    store.write(ref(), [device])
    assert list(store.claims()) == [PreparedClaim(ref(), (device,))]
    assert store.read(ref().uid) == PreparedClaim(ref(), (device,))


def test_every_field_but_the_status_is_stored(store: cdi.Store) -> None:
    device = replace(
        PAD,
        admin_access=True,
        hooks=(Hook("createContainer", "/bin/true", ("true",), {"A": "b"}),),
        additional_gids=(44,),
        net_devices=(NetDevice("eth1", "net1"),),
    )
    assert [field.name for field in fields(device) if not getattr(device, field.name)] == ["status"]
    store.write(ref(), [device])
    assert store.read(ref().uid) == PreparedClaim(ref(), (device,))


def test_a_device_without_edits_is_stored_but_has_no_id(store: cdi.Store) -> None:
    bare = Prepared("bare", "node-1")
    store.write(ref(), [bare, PAD])
    assert store.ids(ref().uid, bare) == ()
    spec = json.loads(store.path(ref().uid).read_text())
    assert all(device["containerEdits"] for device in spec["devices"])


def test_two_shares_of_one_device_are_two_cdi_devices(store: cdi.Store) -> None:
    other = replace(PAD, share_id="t")
    store.write(ref(), [PAD, other])
    assert store.ids(ref().uid, PAD) != store.ids(ref().uid, other)


def test_writing_a_claim_again_does_not_change_the_file(store: cdi.Store) -> None:
    store.write(ref(), [PAD])
    first = store.path(ref().uid).read_bytes()
    store.write(ref(), [PAD])
    assert store.path(ref().uid).read_bytes() == first
    assert files(store) == [store.path(ref().uid).name]


def test_rewrite_changes_the_file_only_if_a_device_differs(store: cdi.Store) -> None:
    store.write(ref(), [PAD])
    moved = replace(NODE, minor=80)

    def renumber(device: Prepared) -> Prepared:
        return replace(device, device_nodes=(moved,))

    assert store.rewrite(ref().uid, renumber)
    before = store.path(ref().uid).stat().st_ino
    assert not store.rewrite(ref().uid, renumber)
    assert store.path(ref().uid).stat().st_ino == before
    assert [d.device_nodes for c in store.claims() for d in c.devices] == [(moved,)]


def test_rewrite_detects_changed_annotations(store: cdi.Store) -> None:
    store.write(ref(), [PAD])
    assert store.rewrite(ref().uid, lambda d: replace(d, annotations={"inputs": "[]"}))


def test_rewrite_ignores_an_unknown_claim(store: cdi.Store) -> None:
    assert not store.rewrite(ref().uid, lambda device: device)
    assert store.read(ref().uid) is None
    assert list(store.claims()) == []


def test_a_claim_being_unprepared_is_hidden_from_the_runtime_but_still_prepared(
    store: cdi.Store,
) -> None:
    store.write(ref(), [PAD])
    store.begin_unprepare(ref().uid)
    assert [name for name in files(store) if name.endswith((".json", ".yaml"))] == []
    assert list(store.claims()) == []
    assert [claim.ref for claim in store.prepared()] == [ref()]
    store.finish_unprepare(ref().uid)
    assert files(store) == []


def test_unpreparing_an_unknown_claim_does_nothing(store: cdi.Store) -> None:
    store.directory.mkdir()
    store.begin_unprepare(ref().uid)
    store.finish_unprepare(ref().uid)
    assert files(store) == []


def test_a_claim_prepared_again_while_it_is_unprepared_is_listed_once(
    store: cdi.Store,
) -> None:
    store.write(ref(), [PAD])
    store.begin_unprepare(ref().uid)
    store.write(ref(), [PAD])
    assert [claim.ref for claim in store.prepared()] == [ref()]
    assert files(store) == [store.path(ref().uid).name]


@pytest.mark.parametrize(
    "damage", [b"", b"{", b"[]", b"null", b'{"devices": []}', b"\xff\xfe", b"[" * 9999]
)
def test_a_corrupt_file_is_kept_and_logged_once(
    store: cdi.Store, caplog: pytest.LogCaptureFixture, damage: bytes
) -> None:
    store.write(ref(1), [PAD])
    store.write(ref(2), [PAD])
    store.path(ref(1).uid).write_bytes(damage)

    for _ in range(2):
        assert [claim.ref for claim in store.claims()] == [ref(2)]
    path = store.path(ref(1).uid)
    assert store.corrupt_files() == {ref(1).uid: path}
    assert path.read_bytes() == damage
    assert caplog.text.count(str(path)) == 1


def test_reading_does_not_hide_a_file_that_is_written_meanwhile(
    store: cdi.Store, monkeypatch: pytest.MonkeyPatch
) -> None:
    store.write(ref(), [PAD])
    store.path(ref().uid).write_text("{")
    decode = store._decode

    def write_after_reading(path: Path) -> PreparedClaim:
        try:
            return decode(path)
        finally:
            store.write(ref(), [PAD])

    monkeypatch.setattr(store, "_decode", write_after_reading)
    assert list(store.claims()) == []
    assert [claim.ref for claim in store.claims()] == [ref()]


def test_a_file_that_cannot_be_read_affects_only_its_claim(
    store: cdi.Store, caplog: pytest.LogCaptureFixture
) -> None:
    store.write(ref(2), [PAD])
    store.path(ref(1).uid).mkdir()
    for _ in range(2):
        assert [claim.ref for claim in store.claims()] == [ref(2)]
    assert caplog.text.count("cannot read a CDI file") == 1
    assert store.path(ref(1).uid).exists()


def test_reading_a_corrupt_file_raises_an_error(store: cdi.Store) -> None:
    store.write(ref(), [PAD])
    store.path(ref().uid).write_text("{")
    with pytest.raises(cdi.CorruptFile, match=r"claim|json"):
        store.read(ref().uid)


def test_files_of_other_programs_are_ignored(store: cdi.Store) -> None:
    store.directory.mkdir()
    for name in ("nvidia.yaml", "pads.example.com-not a uid!.json", "pads.example.com.json"):
        (store.directory / name).write_text("{")
    assert list(store.prepared()) == []
    assert len(files(store)) == 3


@pytest.mark.parametrize(
    "uid", ["", "..", "../../etc/passwd", "a/b", "a\0b", "-a", "a" * 64, "ä", ".hidden"]
)
def test_an_invalid_uid_is_not_used_as_a_file_name(store: cdi.Store, uid: str) -> None:
    with pytest.raises(ValueError, match="file name"):
        store.write(ClaimRef("ns", "c", uid), [PAD])
    assert not store.directory.exists()


@pytest.mark.parametrize("name", ["", "pad 1", "pad/1", "pad=1", "pad-"])
def test_an_invalid_device_name_is_rejected(store: cdi.Store, name: str) -> None:
    with pytest.raises(cdi.CdiError, match="device name"):
        store.write(ref(), [replace(PAD, device=name, share_id=None)])
    assert list(store.claims()) == []


@pytest.mark.parametrize("kind", ["pads", "/x", "x/", "-x/y", "x/y/z", "1x/y", "x/ y"])
def test_an_invalid_kind_is_rejected(tmp_path: Path, kind: str) -> None:
    with pytest.raises(ValueError, match="vendor"):
        cdi.Store(tmp_path, kind)


def test_a_failed_write_leaves_only_the_old_file(
    store: cdi.Store, monkeypatch: pytest.MonkeyPatch
) -> None:
    store.write(ref(), [PAD])
    before = store.path(ref().uid).read_bytes()

    def full(_: int) -> None:
        raise OSError(28, "No space left on device")

    monkeypatch.setattr(os, "fsync", full)
    with pytest.raises(OSError, match="No space"):
        store.write(ref(), [replace(PAD, env={"PAD": "2"})])
    assert store.path(ref().uid).read_bytes() == before
    assert files(store) == [store.path(ref().uid).name]


def test_only_root_can_read_the_files(store: cdi.Store) -> None:
    store.write(ref(), [PAD])
    assert store.path(ref().uid).stat().st_mode & 0o777 == 0o600


def test_a_file_changed_by_another_process_is_read_again(store: cdi.Store) -> None:
    store.write(ref(), [PAD])
    assert [d.device for c in store.claims() for d in c.devices] == ["pad-1"]
    other = cdi.Store(store.directory, KIND)
    other.write(ref(), [replace(PAD, device="pad-2")])
    assert [d.device for c in store.claims() for d in c.devices] == ["pad-2"]
    other.finish_unprepare(ref().uid)
    assert list(store.claims()) == []


@pytest.mark.parametrize(
    ("runtime", "problem"),
    [
        ("containerd://1.6.8", "does not support CDI"),
        ("containerd://1.7.24", "set enable_cdi = true"),
        ("containerd://2.0.0", ""),
        ("cri-o://1.30.0", ""),
        ("docker://28.3.0", "cri-dockerd"),
        ("None", ""),
    ],
)
def test_a_runtime_that_may_ignore_cdi_is_detected(runtime: str, problem: str) -> None:
    found = cdi.runtime_problem(runtime)
    assert problem in found
    assert bool(found) is bool(problem)


FOREIGN = {
    '{"devices": [{"name": "u-1-pad-1"}, {"name": "u-1-u-1-media"}]}': {"pad-1", "u-1-media"},
    '{"devices": [{"name": "u-1-pad-1"}, {"name": "pad-2"}]}': set(),
    '{"devices": [{"name": "pad-u-1-2"}]}': set(),
    '{"devices": [{"name": "u-1-pad-1"}], "annotations": {}}': set(),
    '{"devices": [{"name": 1}]}': set(),
    "[]": set(),
    "{": set(),
}


@pytest.mark.parametrize(("text", "devices"), FOREIGN.items())
def test_the_devices_of_another_driver_are_known_if_each_entry_names_one(store, text, devices):
    store.directory.mkdir()
    store.path("u-1").write_text(text)
    assert store.foreign_devices("u-1") == devices
    store.begin_unprepare("u-1")
    assert (store.foreign_devices("u-1"), list(store.corrupt_files())) == (devices, ["u-1"])
