"""Bonds on disk: reading, restoring and watching them."""

from __future__ import annotations

import asyncio
import struct
import tempfile
from pathlib import Path

import pytest
from bluezclient import Address
from bluezclient._hci import indexes_in
from bluezclient.kernel._radios import parse_radio
from bluezclient.storage import (
    AdapterFiles,
    Bond,
    read_adapter_files,
    read_bond,
    read_bonds,
    restore,
)
from bluezclient.storage._watch import BondSnapshot, BondWatcher, watch_bonds
from hypothesis import given
from hypothesis import strategies as st

from .conftest import ADAPTER, PAD

KEY = "0123456789ABCDEF0123456789ABCDEF"
HIDP, HOG = "00001124-0000-1000-8000-00805f9b34fb", "00001812-0000-1000-8000-00805f9b34fb"
REMOTE = Address("C4:11:22:33:44:55")

PAD_INFO = f"""[General]
Name=DualSense Wireless Controller
Class=0x002508
SupportedTechnologies=BR/EDR;
Trusted=true
Services={HIDP};

[LinkKey]
Key={KEY}
Type=4
PINLength=0
"""
PAD_CACHE = "[General]\nName=DualSense\n\n[ServiceRecords]\n0x00010001=35120A\n"
REMOTE_INFO = f"""[General]
Name=Remote
Appearance=0x0180
AddressType=static
SupportedTechnologies=LE;
Services={HOG};

[PeripheralLongTermKey]
Key={KEY}
Authenticated=0
EncSize=16
EDiv=0
Rand=0
"""


def bond(
    info: str, cache: str = "", device: Address = PAD, other_files: dict[str, str] | None = None
) -> Bond:
    contents = {"info": info, "cache": cache, **(other_files or {})}
    return Bond(ADAPTER, device, {n: text.encode() for n, text in contents.items() if text})


def place(root: Path, stored: Bond, folder: str = ADAPTER.colons) -> Path:
    """Write the files of a bond like bluetoothd, and return the directory of the device."""
    home = root / folder / stored.device.colons
    home.mkdir(parents=True)
    (root / folder / "cache").mkdir(exist_ok=True)
    for name, data in stored.files.items():
        path = root / folder / "cache" / stored.device.colons if name == "cache" else home / name
        path.write_bytes(data)
    return home


# -- complete and incomplete bonds -------------------------------------------------------------


@pytest.mark.parametrize(
    ("found", "missing"),
    [
        pytest.param(bond(PAD_INFO, PAD_CACHE), (), id="a gamepad with its service records"),
        pytest.param(
            bond(PAD_INFO), ("ServiceRecords",), id="without service records (bluez PR#1195)"
        ),
        pytest.param(
            bond(PAD_INFO.replace(f"Services={HIDP};\n", ""), PAD_CACHE),
            ("Services",),
            id="a gamepad whose services are not known yet",
        ),
        pytest.param(
            bond(PAD_INFO.replace("SupportedTechnologies=BR/EDR;\n", ""), PAD_CACHE),
            ("SupportedTechnologies",),
            id="keys before the general part",
        ),
        pytest.param(
            bond(PAD_INFO.partition("[LinkKey]")[0], PAD_CACHE),
            ("key",),
            id="a gamepad without a key",
        ),
        pytest.param(
            bond(PAD_INFO.replace(KEY, KEY[:31]), PAD_CACHE), ("key",), id="a truncated key"
        ),
        pytest.param(bond(REMOTE_INFO, device=REMOTE), (), id="an LE remote"),
        pytest.param(
            bond(REMOTE_INFO.replace("AddressType=static\n", ""), device=REMOTE),
            ("AddressType",),
            id="an LE remote without its address type",
        ),
        pytest.param(
            bond(REMOTE_INFO.replace("Rand=0\n", ""), device=REMOTE),
            ("key",),
            id="an LE key without its Rand",
        ),
        pytest.param(
            bond(PAD_INFO.replace("[LinkKey]", "[LongTermKey]") + "Rand=0\n", PAD_CACHE),
            ("key",),
            id="no key for the transport of HID (bluez #2034)",
        ),
        pytest.param(
            bond(f"[General]\nSupportedTechnologies=BR/EDR;\n[LinkKey]\nKey={KEY}\n"),
            (),
            id="not an input device",
        ),
        pytest.param(bond("\x00\xff[", PAD_CACHE), ("info",), id="not a key file"),
        pytest.param(bond("", PAD_CACHE), ("info",), id="empty"),
    ],
)
def test_missing_parts(found: Bond, missing: tuple[str, ...]) -> None:
    assert found.missing == missing
    assert found.complete == (not missing)


@pytest.mark.parametrize(
    ("found", "groups"),
    [
        (bond(PAD_INFO), {"LinkKey"}),
        (bond(REMOTE_INFO), {"PeripheralLongTermKey"}),
        (bond(PAD_INFO.replace("Key=", "NoKey=")), set()),
    ],
)
def test_key_groups(found: Bond, groups: set[str]) -> None:
    assert found.key_groups == groups


def test_keys_are_not_in_repr() -> None:
    assert KEY not in repr(bond(PAD_INFO, PAD_CACHE))
    assert KEY not in str(bond(PAD_INFO, PAD_CACHE))


@given(st.binary(max_size=400))
def test_arbitrary_files_do_not_raise_an_error(content: bytes) -> None:
    found = Bond(ADAPTER, PAD, {"info": content, "cache": content})
    assert found.complete == (not found.missing)


@given(st.lists(st.tuples(st.sampled_from(PAD_INFO.splitlines()), st.booleans())))
def test_a_shuffled_or_cut_info_is_never_complete_without_a_key(
    lines: list[tuple[str, bool]],
) -> None:
    text = "\n".join(line for line, kept in lines if kept)
    found = bond(text, PAD_CACHE)
    assert not found.complete or found.key_groups


# -- reading -----------------------------------------------------------------------------------


@pytest.mark.parametrize("folder", [ADAPTER.colons, f"static-{ADAPTER.colons}"])
def test_a_bond_is_read_byte_for_byte(tmp_path: Path, folder: str) -> None:
    found = bond(PAD_INFO, PAD_CACHE, other_files={"attributes": "[0001]\n"})
    place(tmp_path, found, folder)
    assert read_bond(tmp_path, ADAPTER, PAD) == found
    assert read_bonds(tmp_path, ADAPTER) == (found,)


def test_temporary_empty_and_linked_files_are_not_part_of_a_bond(tmp_path: Path) -> None:
    home = place(tmp_path, bond(PAD_INFO))
    (home / "info.AB12CD").write_text("half")
    (home / "attributes").touch()
    (home / "ccc").symlink_to("/etc/passwd")
    (home / "folder").mkdir()
    found = read_bond(tmp_path, ADAPTER, PAD)
    assert found is not None
    assert list(found.files) == ["info"]


@pytest.mark.parametrize("content", [None, ""])
def test_a_missing_or_empty_info_is_not_a_bond(tmp_path: Path, content: str | None) -> None:
    home = place(tmp_path, bond("", PAD_CACHE))
    if content is not None:
        (home / "info").write_text(content)
    assert read_bond(tmp_path, ADAPTER, PAD) is None


def test_devices_that_are_only_in_the_cache_are_not_bonds(tmp_path: Path) -> None:
    place(tmp_path, bond(PAD_INFO, PAD_CACHE))
    (tmp_path / ADAPTER.colons / "cache" / "11:22:33:44:55:66").write_text("[General]\nName=TV\n")
    (tmp_path / ADAPTER.colons / "11:22:33:44:55:67").mkdir()
    assert [found.device for found in read_bonds(tmp_path, ADAPTER)] == [PAD]


# -- restoring ---------------------------------------------------------------------------------


def modes(root: Path) -> dict[str, str]:
    return {
        str(path.relative_to(root)): f"{path.stat().st_mode & 0o777:o}"
        for path in sorted(root.rglob("*"))
    }


def test_bonds_are_restored_byte_for_byte_and_only_readable_by_root(tmp_path: Path) -> None:
    saved = [
        bond(PAD_INFO, PAD_CACHE, other_files={"attributes": "[0001]\n"}),
        bond(REMOTE_INFO, device=REMOTE),
    ]
    report = restore(tmp_path, ADAPTER, saved)
    assert report.written == {PAD, REMOTE}
    assert not report.refused
    assert not report.incomplete
    assert sorted(read_bonds(tmp_path, ADAPTER), key=lambda b: b.device) == saved
    assert modes(tmp_path) == {
        ADAPTER.colons: "700",
        f"{ADAPTER}/cache": "700",
        f"{ADAPTER}/cache/{PAD}": "600",
        f"{ADAPTER}/{PAD}": "700",
        f"{ADAPTER}/{PAD}/attributes": "600",
        f"{ADAPTER}/{PAD}/info": "600",
        f"{ADAPTER}/{REMOTE}": "700",
        f"{ADAPTER}/{REMOTE}/info": "600",
    }


def pad(old: str = "", new: str = "", device: Address = PAD) -> Bond:
    """The bond of a BR/EDR gamepad, with `old` in its info replaced by `new`."""
    return bond(PAD_INFO.replace(old, new), device=device)


def remote(old: str = "", new: str = "", device: Address = REMOTE) -> Bond:
    """The bond of an LE remote control, with `old` in its info replaced by `new`."""
    return bond(REMOTE_INFO.replace(old, new), device=device)


PUBLIC = Address("5A:11:22:33:44:55")
REFUSED = {
    "the key in [LinkKey] is not 32 hexadecimal digits": [pad(KEY, "xyz"), pad(KEY, KEY * 2)],
    "Type in [LinkKey] is not a number from 0 to 8": [
        pad("Type=4", "Type=9"),
        pad("Type=4", "Type=-1"),
        pad("Type=4", "Type=unauthenticated"),
    ],
    "the key in [LinkKey] is a debug key, which the kernel ignores": [pad("Type=4", "Type=3")],
    "PINLength in [LinkKey] is not a number from 0 to 16": [pad("PINLength=0", "PINLength=17")],
    "EncSize in [PeripheralLongTermKey] is not a number from 7 to 16": [
        remote("EncSize=16", "EncSize=0"),
        remote("EncSize=16", "EncSize=6"),
        remote("EncSize=16", "EncSize=17"),
        remote("EncSize=16", "EncSize="),
        remote("EncSize=16\n"),
    ],
    "Authenticated in [PeripheralLongTermKey] is not a number from 0 to 3": [
        remote("Authenticated=0", "Authenticated=4"),
        remote("Authenticated=0", "Authenticated=true"),
    ],
    "EDiv in [PeripheralLongTermKey] is not a number from 0 to 65535": [
        remote("EDiv=0", "EDiv=65536"),
        remote("EDiv=0", "EDiv=x"),
    ],
    "Rand in [PeripheralLongTermKey] is not a number from 0 to 18446744073709551615": [
        remote("Rand=0", "Rand=18446744073709551616"),
        remote("Rand=0", "Rand=0x12"),
        remote("Rand=0", "Rand=" + "9" * 5000),
    ],
    "[PeripheralLongTermKey] has no Rand": [remote("Rand=0\n")],
    "info has no key": [bond(PAD_INFO.partition("[LinkKey]")[0]), bond("")],
    "info is not a key file (line 1)": [bond("no section")],
    "AddressType is neither public nor static": [
        remote("AddressType=static", "AddressType=random"),
        remote("AddressType=static", "AddressType=random", device=PUBLIC),
    ],
    "5A:11:22:33:44:55 is not a static random address, although AddressType is static": [
        remote(device=PUBLIC)
    ],
    "the address of the device is zero": [pad(device=Address.ZERO)],
}


@pytest.mark.parametrize(
    ("invalid", "reason"),
    [
        *(
            pytest.param(invalid, f"{defect}; pair the device again", id=f"{defect} ({number})")
            for defect, bonds in REFUSED.items()
            for number, invalid in enumerate(bonds, 1)
        ),
        *(
            pytest.param(
                bond(PAD_INFO, other_files={name: "x"}),
                f"'{name}' is not a valid file name; remove this file from the bond",
                id=f"a file {name}",
            )
            for name in ("../x", "a/b", "..", "info.AB12CD")
        ),
        pytest.param(
            Bond(REMOTE, PAD, {"info": PAD_INFO.encode()}),
            f"it belongs to adapter {REMOTE}; pair the device with {ADAPTER}",
            id="of another adapter",
        ),
    ],
)
def test_an_invalid_bond_is_refused_and_the_others_are_restored(
    tmp_path: Path, invalid: Bond, reason: str
) -> None:
    good = bond(REMOTE_INFO, device=Address("C4:00:00:00:00:01"))
    report = restore(tmp_path, ADAPTER, [invalid, good])
    assert report.refused == {invalid.device: reason}
    assert report.written == {good.device}
    assert [path.name for path in (tmp_path / ADAPTER.colons).iterdir()] == [good.device.colons]
    assert [path.name for path in tmp_path.iterdir()] == [ADAPTER.colons]


@pytest.mark.parametrize(
    "valid",
    [
        pytest.param(pad("Type=4\nPINLength=0\n"), id="a link key without a type"),
        pytest.param(pad("PINLength=0", "PINLength=16"), id="a PIN of 16 digits"),
        pytest.param(remote("EncSize=16", "EncSize=7"), id="the shortest long-term key"),
        pytest.param(remote("Rand=0", "Rand=18446744073709551615"), id="the highest Rand"),
        pytest.param(remote("Rand=0", "Rand=0x0123456789ABCDEF"), id="Rand of an old BlueZ"),
        pytest.param(
            remote("AddressType=static", "AddressType=public", device=PUBLIC), id="a public address"
        ),
    ],
)
def test_an_unusual_but_valid_bond_is_restored(tmp_path: Path, valid: Bond) -> None:
    assert restore(tmp_path, ADAPTER, [valid]).written == {valid.device}


@pytest.mark.parametrize(
    ("on_disk", "prefer", "kept"),
    [
        pytest.param(PAD_INFO + "#disk\n", "disk", "disk", id="the disk is preferred"),
        pytest.param(PAD_INFO + "#disk\n", "bond", "bond", id="the bond is preferred"),
        pytest.param("[General]\nName=x\n", "disk", "bond", id="no keys on disk"),
        pytest.param("", "disk", "bond", id="an empty info on disk"),
    ],
)
def test_prefer_decides_which_bond_is_kept(
    tmp_path: Path, on_disk: str, prefer: str, kept: str
) -> None:
    place(tmp_path, bond("x", PAD_CACHE))
    (tmp_path / ADAPTER.colons / PAD.colons / "info").write_text(on_disk)
    report = restore(tmp_path, ADAPTER, [bond(PAD_INFO, PAD_CACHE)], prefer=prefer)  # type: ignore[arg-type]
    found = read_bond(tmp_path, ADAPTER, PAD)
    assert found is not None
    assert found.files["info"].decode() == (on_disk if kept == "disk" else PAD_INFO)
    assert (report.kept if kept == "disk" else report.written) == {PAD}


@given(
    st.dictionaries(
        st.text(max_size=12) | st.sampled_from(["info", "cache", "../info", "/etc/x", "..", "."]),
        st.binary(max_size=20) | st.just(PAD_INFO.encode()),
    )
)
def test_restore_never_writes_outside_the_device_or_without_a_key(
    files: dict[str, bytes],
) -> None:
    with tempfile.TemporaryDirectory() as folder:
        root = Path(folder, "bluetooth")
        root.mkdir()
        report = restore(root, ADAPTER, [Bond(ADAPTER, PAD, files)])
        assert [path.name for path in Path(folder).iterdir()] == ["bluetooth"]
        homes = [path for path in root.glob("*/*") if path.name != "cache"]
        assert (PAD in report.refused) == (homes == [])
        for home in homes:
            assert home == root / ADAPTER.colons / PAD.colons
            assert read_bonds(root, ADAPTER)[0].files["info"] == files["info"]


def test_an_empty_cache_is_not_written_and_is_reported(tmp_path: Path) -> None:
    report = restore(
        tmp_path, ADAPTER, [Bond(ADAPTER, PAD, {"info": PAD_INFO.encode(), "cache": b""})]
    )
    assert report.incomplete == {PAD: ("ServiceRecords",)}
    assert not (tmp_path / ADAPTER.colons / "cache").exists()


def test_the_bond_of_an_unpaired_device_is_removed(
    tmp_path: Path,
) -> None:
    place(tmp_path, bond(PAD_INFO, PAD_CACHE))
    report = restore(tmp_path, ADAPTER, [], unpaired=[PAD, REMOTE])
    assert report.removed == {PAD}
    assert modes(tmp_path).keys() == {ADAPTER.colons, f"{ADAPTER}/cache"}


def test_the_files_of_an_adapter_are_restored(tmp_path: Path) -> None:
    restore(
        tmp_path,
        ADAPTER,
        [bond(REMOTE_INFO, device=REMOTE)],
        static=True,
        identity=b"[General]\n",
        addresses=b"[Static]\n",
    )
    assert modes(tmp_path) == {
        "addresses": "600",
        f"static-{ADAPTER}": "700",
        f"static-{ADAPTER}/{REMOTE}": "700",
        f"static-{ADAPTER}/{REMOTE}/info": "600",
        f"static-{ADAPTER}/identity": "600",
    }
    files = read_adapter_files(tmp_path, ADAPTER)
    assert files == AdapterFiles(static=True, identity=b"[General]\n", addresses=b"[Static]\n")
    assert "General" not in repr(files)
    assert read_adapter_files(tmp_path, REMOTE) == AdapterFiles(addresses=b"[Static]\n")


# -- watching ------------------------------------------------------------------------------------

COMPLETE = bond(PAD_INFO, PAD_CACHE)
INCOMPLETE = bond(PAD_INFO)
CHANGED = bond(PAD_INFO, PAD_CACHE + "[NameResolving]\nFailedTime=1\n")
NEW_KEY = bond(PAD_INFO.replace(KEY, KEY[::-1]), PAD_CACHE)

# Steps: (time, "change") or (time, bond on disk, `Bonded`, `complete` of the snapshot or None).


@pytest.mark.parametrize(
    "steps",
    [
        pytest.param(
            [(0.0, "change"), (1.0, "change"), (2.5, COMPLETE, True, True)],
            id="a complete bond is reported after 1.5 seconds without a change",
        ),
        pytest.param(
            [(0.0, "change"), (1.5, INCOMPLETE, True, None), (3.0, COMPLETE, True, True)],
            id="an incomplete bond is read again",
        ),
        pytest.param(
            [
                (0.0, "change"),
                *((1.5 * n, INCOMPLETE, True, None) for n in range(1, 7)),
                (10.0, INCOMPLETE, True, False),
            ],
            id="an incomplete bond is reported after 10 seconds",
        ),
        pytest.param(
            [
                (0.0, "change"),
                *((1.5 * n, COMPLETE, False, None) for n in range(1, 7)),
                (10.0, COMPLETE, False, None),
                (20.0, COMPLETE, False, None),
                (30.0, COMPLETE, True, True),
            ],
            id="a bond is not reported until bluetoothd has accepted it",
        ),
        pytest.param(
            [
                (0.0, "change"),
                (1.5, COMPLETE, True, True),
                (20.0, "change"),
                (21.5, COMPLETE, True, None),
            ],
            id="unchanged files are not reported twice",
        ),
        pytest.param(
            [
                (0.0, "change"),
                (1.5, COMPLETE, True, True),
                (5.0, "change"),
                (6.5, CHANGED, True, None),
                (31.5, CHANGED, True, True),
            ],
            id="a change without a new key is reported after 30 seconds",
        ),
        pytest.param(
            [
                (0.0, "change"),
                (1.5, COMPLETE, True, True),
                (5.0, "change"),
                (6.5, NEW_KEY, True, True),
            ],
            id="a new key is reported without this delay",
        ),
        pytest.param(
            [(0.0, "change"), (1.5, None, True, None), (30.0, "change"), (31.5, None, True, None)],
            id="a removed directory is not reported",
        ),
        pytest.param(
            [
                (0.0, "change"),
                (1.5, COMPLETE, True, True),
                (5.0, "change"),
                (6.5, None, False, None),
                (9.0, "change"),
                (10.5, COMPLETE, True, True),
            ],
            id="a new pairing with the same files is reported",
        ),
    ],
)
def test_when_a_bond_is_reported(steps: list[tuple[object, ...]]) -> None:
    watcher = BondWatcher()
    for now, *step in steps:
        assert isinstance(now, float)
        if step == ["change"]:
            watcher.changed(PAD, now)
            continue
        found, bonded, complete = step
        assert watcher.next_read() == now
        assert watcher.due(now) == [PAD]
        reported = watcher.check(PAD, found, bool(bonded), now)  # type: ignore[arg-type]
        assert (reported and reported.complete) == complete
        assert reported is None or reported.bond is found


async def test_a_bond_written_in_steps_like_bluetoothd_does_is_reported_once(
    tmp_path: Path,
) -> None:
    """GLib creates an empty file and replaces it by a rename. The cache is written later."""
    snapshots = watch_bonds(tmp_path, ADAPTER, bonded=lambda _: True, quiet=0.2)
    reported = asyncio.ensure_future(anext(snapshots))
    await asyncio.sleep(0)
    home = tmp_path / ADAPTER.colons / PAD.colons
    home.mkdir(parents=True)
    await asyncio.sleep(0)
    (home / "info").touch()
    (home / "info.AB12CD").write_text(PAD_INFO)
    (home / "info.AB12CD").rename(home / "info")
    (tmp_path / ADAPTER.colons / "cache").mkdir()
    await asyncio.sleep(0)
    cache = tmp_path / ADAPTER.colons / "cache" / PAD.colons
    cache.with_name("new").write_text(PAD_CACHE)
    cache.with_name("new").rename(cache)
    assert await reported == BondSnapshot(bond(PAD_INFO, PAD_CACHE), True)
    await snapshots.aclose()  # type: ignore[attr-defined]


# -- the kernel --------------------------------------------------------------------------------


def test_the_list_of_adapters_from_the_kernel() -> None:
    reply = struct.pack("=H2x", 2) + struct.pack("=H2xI", 0, 1) + struct.pack("=H2xI", 3, 0)
    assert indexes_in(reply + bytes(8 * 14)) == [0, 3]


@pytest.mark.parametrize(
    ("octets", "address"),
    [("2792 6669 4a04", ADAPTER), ("0000 0000 0000", None)],
)
def test_a_zero_address_means_that_it_is_unknown(octets: str, address: Address | None) -> None:
    reply = struct.pack("=H8s", 1, b"hci1") + bytes.fromhex(octets) + bytes(112)
    radio = parse_radio(reply)
    assert (radio.index, radio.address) == (1, address)
