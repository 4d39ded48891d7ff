"""Optionally encrypts the Secrets that store bonds, with a key that is not stored in the cluster.

Each Secret is encrypted with its own random data key. The data key is stored in the Secret,
encrypted with a key from the key file. AES-256-GCM authenticates each value together with the name
of that key, the addresses of the radio and of the device, and the name of the value. So a value
that was copied to another entry, or to the Secret of another device, is rejected.

Each line of the key file contains one key: a name, a space, and 32 bytes in base64. The first key
encrypts, and all keys decrypt. If the first line is the word `plain`, Secrets are written without
encryption. Lines that start with `#` are comments, and `# format 2` is the format marker.
"""

from __future__ import annotations

import base64
import binascii
import logging
import os
import re
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any, Self, cast

from .. import names
from ..kinds.bond_secret import StoredBond, parse_secret
from ..kinds.formats import format_problem
from ..kinds.json_conversion import RawObject

DATA_KEY = "data-key"
PLAIN = "plain"
_NONCE = 12  # bytes
_LARGEST_FILE = 64 * 2**20  # bytes
_KEY = 32  # bytes
# The name of a key is also the value of a label.
_NAME = re.compile(r"[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?")
_MARKER = re.compile(r"# *format +(\d{1,9}) *")
_REMEDY = "Add the key to the key file of the node. If it is lost, see docs/how-to/encryption.md."
_NAME_TWICE = (
    "%s:%d: an earlier key also has the name %s. Both are tried; keep both until a key with a new "
    "name has encrypted all Secrets"
)
_log = logging.getLogger(__name__)


class KeyFileError(ValueError):
    """The key file is invalid. The message names the line but does not contain a key."""


@dataclass(frozen=True, slots=True)
class Keyring:
    """The keys from a key file, with which the Secrets of bonds are encrypted and decrypted."""

    # The name of the key that encrypts; empty if Secrets are written without encryption.
    current: str = ""
    # The keys by their names. Each of them can decrypt.
    keys: Mapping[str, bytes] = field(default_factory=dict, repr=False)
    # Further keys whose name an earlier key of the file already uses. They only decrypt.
    namesakes: tuple[tuple[str, bytes], ...] = field(default=(), repr=False)

    @classmethod
    def read(cls, path: Path | None) -> Self:
        """Read the keyring from a key file. If `path` is None, the keyring encrypts nothing.

        Raises KeyFileError or OSError.
        """
        lines = _lines(path) if path else []
        for marker in filter(None, map(_MARKER.fullmatch, lines)):
            if problem := format_problem(marker[1]):
                raise KeyFileError(f"{path} cannot be read: {problem}")
        entries = [
            (line_number, line)
            for line_number, line in enumerate(lines, 1)
            if line and line[0] != "#"
        ]
        if path and not entries:
            raise KeyFileError(f"{path} has no key")
        is_plain = bool(entries) and entries[0][1] == PLAIN
        keys: dict[str, bytes] = {}
        namesakes = []
        for count, (number, line) in enumerate(entries[is_plain:], 1):
            name, key = _parse(f"{path}:{number}: key {count} of the key file", line.split())
            if keys.setdefault(name, key) != key:
                namesakes.append((name, key))
                _log.warning(_NAME_TWICE, path, number, name)
        return cls("" if is_plain else next(iter(keys), ""), keys, tuple(namesakes))

    def encrypt(self, bond: StoredBond, manifest: dict[str, Any]) -> dict[str, Any]:
        """Return the manifest of a bond's Secret with its data encrypted.

        A label names the key that was used. Without a current key, the manifest is returned
        unchanged.
        """
        if not self.current:
            return manifest
        metadata = manifest["metadata"]
        data_key = os.urandom(_KEY)
        place = _place(self.current, bond)
        data = {
            name: _encode(_encrypt(data_key, base64.b64decode(value), place + name))
            for name, value in manifest["data"].items()
        }
        data[DATA_KEY] = _encode(_encrypt(self.keys[self.current], data_key, place + DATA_KEY))
        labels = {**metadata["labels"], names.KEY_LABEL: self.current}
        return {**manifest, "metadata": {**metadata, "labels": labels}, "data": data}

    def parse(self, raw: RawObject) -> StoredBond:
        """Return the bond in a Secret, and decrypt it if it is encrypted.

        If the Secret cannot be decrypted, the bond contains no files, and its `problem` says why.
        Raises MalformedObject in the same cases as `parse_secret`.
        """
        encrypted = parse_secret(raw)
        if not encrypted.key:
            return encrypted
        try:
            data = self.decrypt(encrypted, cast("Mapping[str, Any]", raw)["data"])
        except ValueError as error:
            problem = str(error)
            unread = replace(encrypted, files={}, snapshots=(), remedy=_REMEDY)
            return replace(unread, problem=problem, refusal=problem)
        return parse_secret(RawObject({**cast("Mapping[str, Any]", raw), "data": data}))

    def decrypt(self, bond: StoredBond, data: Mapping[str, str]) -> Mapping[str, str]:
        """Return the decrypted entries of a bond's Secret. Values are in base64, before and after.

        Raises ValueError if the keyring lacks the key, or if the data was changed or was not
        encrypted for this bond.
        """
        keys = [key for name, key in (*self.keys.items(), *self.namesakes) if name == bond.key]
        if not keys:
            raise ValueError(f"it is encrypted with the key {bond.key}, which this node lacks")
        place = _place(bond.key, bond)
        data_key = _decrypt_with_any(keys, data.get(DATA_KEY, ""), place + DATA_KEY)
        return {
            name: _encode(_decrypt(data_key, value, place + name))
            for name, value in data.items()
            if name != DATA_KEY
        }


NO_KEYS = Keyring()


def _lines(path: Path) -> list[str]:
    with path.open("rb") as file:
        data = file.read(_LARGEST_FILE + 1)
    if len(data) > _LARGEST_FILE:
        raise KeyFileError(f"{path} has more than {_LARGEST_FILE >> 20} MiB")
    # A comment may contain any bytes, but only a binary file or one in UTF-16 contains a zero.
    if b"\0" in data:
        raise KeyFileError(f"{path} is not text in UTF-8; save it as UTF-8")
    return [line.strip() for line in data.decode("utf-8-sig", "replace").splitlines()]


def _parse(place: str, entry: list[str]) -> tuple[str, bytes]:
    """Return the name and the key from the words of one line of the key file.

    Raises KeyFileError, with a message that begins with `place`.
    """
    try:
        name, text = entry
        key = base64.b64decode(text, validate=True)
    except (ValueError, binascii.Error):
        name = ""
        key = b""
    if len(key) != _KEY or not _NAME.fullmatch(name):
        raise KeyFileError(f"{place} is not a name and 32 bytes in base64")
    return name, key


def _place(key: str, bond: StoredBond) -> str:
    """Return the start of the AES-GCM associated data that ties a value to one key and one bond."""
    return f"{key} {bond.adapter} {bond.device} "


def _encode(data: bytes) -> str:
    return base64.b64encode(data).decode()


# cryptography is imported only if it is needed: it would delay each start of the operator.
def _encrypt(key: bytes, data: bytes, place: str) -> bytes:
    from cryptography.hazmat.primitives.ciphers.aead import AESGCM

    nonce = os.urandom(_NONCE)
    return nonce + AESGCM(key).encrypt(nonce, data, place.encode())


def _decrypt_with_any(keys: list[bytes], text: str, place: str) -> bytes:
    for key in keys[:-1]:
        with suppress(ValueError):
            return _decrypt(key, text, place)
    return _decrypt(keys[-1], text, place)


def _decrypt(key: bytes, text: str, place: str) -> bytes:
    from cryptography.exceptions import InvalidTag
    from cryptography.hazmat.primitives.ciphers.aead import AESGCM

    try:
        data = base64.b64decode(text, validate=True)
        return AESGCM(key).decrypt(data[:_NONCE], data[_NONCE:], place.encode())
    except (InvalidTag, ValueError) as error:
        raise ValueError(
            "it was changed, or encrypted with another key of the same name"
        ) from error
