"""Secrets that are encrypted with a key of the node's key file."""

from __future__ import annotations

import base64
from collections.abc import Callable, Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from bluetooth_operator.bonds.encryption import KeyFileError, Keyring
from bluetooth_operator.kinds.bond_secret import StoredBond, secret_manifest
from bluetooth_operator.kinds.json_conversion import RawObject
from bluetooth_operator.plan.actions import SaveBond
from bluetooth_operator.plan.storage.saving_to_secrets import secrets
from hypothesis import given
from hypothesis import strategies as st

OLD, NEW = (
    f"{name} {base64.b64encode(bytes([byte]) * 32).decode()}"
    for name, byte in (("old", 1), ("new", 2))
)
KeyFile = Callable[..., Keyring]


@pytest.fixture
def keyring(tmp_path: Path) -> KeyFile:
    """Read a key file with these lines."""

    def read(*lines: str) -> Keyring:
        (tmp_path / "keys").write_text("# the keys\n\n" + "\n".join(lines))
        return Keyring.read(tmp_path / "keys")

    return read


def encrypted(keyring: Keyring, bond: StoredBond) -> Mapping[str, Any]:
    return keyring.encrypt(bond, secret_manifest(bond, "bluetooth-system"))


def test_an_encrypted_secret_has_no_readable_part_and_gives_the_same_bond(
    build: Any, keyring: KeyFile
) -> None:
    bond = build.stored(build.pad_node)
    secret = encrypted(keyring(OLD), bond)
    assert secret["metadata"]["labels"]["bluetooth.liken.sh/key"] == "old"
    values = {name: base64.b64decode(value) for name, value in secret["data"].items()}
    assert values.keys() == {"info", "nodes.json", "data-key"}
    readable = (b"DualSense", b"[General]", b"LinkKey")
    assert not [value for value in values.values() if any(text in value for text in readable)]
    assert keyring(OLD).parse(RawObject(secret)) == replace(bond, key="old")
    assert encrypted(keyring(OLD), bond)["data"] != secret["data"]


def test_without_a_key_file_nothing_is_encrypted(build: Any) -> None:
    bond = build.stored()
    manifest = secret_manifest(bond, "bluetooth-system")
    assert Keyring.read(None).encrypt(bond, manifest) == manifest
    assert Keyring.read(None).parse(RawObject(manifest)) == bond


ROTATION = {
    "the new key is known": ((OLD, NEW), "old"),
    "the new key is used": ((NEW, OLD), "new"),
    "the encryption ends": (("plain", OLD), ""),
}


@pytest.mark.parametrize(("lines", "key"), ROTATION.values(), ids=ROTATION)
def test_a_secret_is_written_again_when_another_key_is_first(
    build: Any, keyring: KeyFile, lines: tuple[str, ...], key: str
) -> None:
    """Each operator can read what the others write while the file changes from node to node."""
    keys, bond = keyring(*lines), build.stored(build.pad_node)
    stored = keys.parse(RawObject(encrypted(keyring(OLD), bond)))
    world = build.world(cluster=build.cluster(bonds=[stored]), bond_key=keys.current)
    written = [action.bond for action in secrets(world)]
    assert written == ([] if key == "old" else [replace(bond, key=key)])


def move(secret: Any) -> None:
    secret["metadata"]["name"] = "bluetooth-bond-11-22-33-44-55-66"


def relabel(secret: Any) -> None:
    secret["metadata"]["labels"]["bluetooth.liken.sh/adapter"] = "11-22-33-44-55-66"


def swap(secret: Any) -> None:
    data = secret["data"]
    data["info"], data["nodes.json"] = data["nodes.json"], data["info"]


def damage(secret: Any) -> None:
    secret["data"]["info"] = "AAAA"


def lose(secret: Any) -> None:
    del secret["data"]["data-key"]


@pytest.mark.parametrize("change", [move, relabel, swap, damage, lose])
def test_a_changed_secret_is_refused(
    build: Any, keyring: KeyFile, change: Callable[[Any], None]
) -> None:
    secret = encrypted(keyring(OLD), build.stored(build.pad_node))
    change(secret)
    bond = keyring(OLD).parse(RawObject(secret))
    assert bond.problem == "it was changed, or encrypted with another key of the same name"
    assert (bond.files, bond.snapshots, bond.refusal) == ({}, (), bond.problem)


def test_a_node_without_the_key_does_not_replace_the_secret(build: Any, keyring: KeyFile) -> None:
    """It would store the keys without encryption."""
    stored = keyring(NEW).parse(RawObject(encrypted(keyring(OLD), build.stored())))
    assert stored.problem == "it is encrypted with the key old, which this node lacks"
    files = {(build.radio_address, build.pad_address): {"info": build.info}}
    facts = {"device": build.pad(), "bond_files": files}
    world = build.world(cluster=build.cluster(bonds=[stored]), **facts)
    assert list(secrets(world)) == []
    plain = build.world(cluster=build.cluster(bonds=[replace(stored, key="", problem="")]), **facts)
    assert [type(action) for action in secrets(plain)] == [SaveBond]


@pytest.mark.parametrize("line", ["old", "old AAAA", "old ???", "-old " + OLD[4:], OLD + " more"])
def test_an_invalid_key_file_is_refused_without_showing_a_key(keyring: KeyFile, line: str) -> None:
    with pytest.raises(ValueError, match="key 2 of the key file") as error:
        keyring(NEW, line)
    assert OLD[4:] not in str(error.value)


def test_an_empty_key_file_does_not_switch_the_encryption_off(keyring: KeyFile) -> None:
    with pytest.raises(ValueError, match="has no key"):
        keyring()


def test_each_key_of_a_name_is_tried_and_the_second_is_reported(build, keyring, caplog):
    bond, namesake = build.stored(), NEW.replace("new", "old", 1)
    sealed = [encrypted(keyring(line), bond) for line in (OLD, namesake)]
    both = keyring(OLD, OLD, namesake)
    assert [both.parse(RawObject(secret)).files for secret in sealed] == [bond.files] * 2
    (warning,) = caplog.messages
    assert "keys:5: an earlier key also has the name old" in warning
    assert keyring(OLD).parse(RawObject(encrypted(both, bond))).files == bond.files


@pytest.mark.parametrize("encoding", ["utf-8-sig", "cp1252"])
def test_a_key_file_from_windows_has_the_same_keys(encoding, keyring, tmp_path):
    (tmp_path / "saved").write_bytes(f"    {OLD} \r\n  # früher\r\n".encode(encoding))
    assert Keyring.read(tmp_path / "saved") == keyring(OLD)


@pytest.mark.parametrize("encoding", ["utf-16", "utf-16-le"])
def test_a_key_file_in_utf_16_is_refused_with_that_cause(encoding, tmp_path):
    (tmp_path / "saved").write_text(OLD, encoding)
    with pytest.raises(KeyFileError, match="is not text in UTF-8"):
        Keyring.read(tmp_path / "saved")


@given(st.lists(st.sampled_from([OLD, NEW, "plain", "# format ", "9", " ", "\n"]) | st.text()))
def test_any_key_file_gives_keys_or_an_error_without_a_key(tmp_path_factory, pieces):
    file = tmp_path_factory.getbasetemp() / "keys"
    file.write_text("".join(pieces))
    try:
        found, message = Keyring.read(file), ""
    except KeyFileError as error:
        found, message = Keyring(), str(error)
    assert {len(key) for key in found.keys.values()} <= {32}
    assert OLD[4:] not in message
