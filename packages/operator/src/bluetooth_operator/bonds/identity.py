"""The identity key of a radio, with which LE devices recognise its private addresses.

It is made once and kept in a Secret, because bluetoothd makes a new one whenever its file is
missing (BlueZ src/adapter.c, load_irk).
"""

from __future__ import annotations

import base64
import os
import re
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

from bluezclient import Address
from draplugin.kube import SECRETS, Api, ApiError, NotFound, Object

from .. import names
from ..kinds.bond_secret import StoredBond
from ..kinds.formats import FORMAT, format_problem
from ..world import Privacy
from .encryption import Keyring

FILE = "identity"
PRIVACY = "privacy"
# A file of its own, because 0.2.0 takes each further word of PRIVACY for an address.
_MARKER = "privacy.format"
_KEY_LINE = re.compile(rb"^IdentityResolvingKey=[0-9A-Fa-f]{32}$", re.MULTILINE)


async def stored_identity(api: Api, namespace: str, keyring: Keyring, radio: Address) -> bytes:
    """The file from the radio's Secret, which is made if it is missing. Raises ValueError."""
    name = f"{names.IDENTITY_PREFIX}{radio.dashes}"
    try:
        secret = await api.get(SECRETS, name, namespace)
    except NotFound:
        new = b"[General]\nIdentityResolvingKey=%s\n" % os.urandom(16).hex().encode()
        await api.create(SECRETS, _manifest(name, namespace, keyring, radio, new))
        return new
    return await _with_current_key(api, namespace, keyring, radio, secret)


async def encrypt_identity(api: Api, namespace: str, keyring: Keyring, radio: Address) -> None:
    """Give the radio's Secret the current key even while privacy is off, such as after an import.

    `stored_identity` reports what is wrong with it, when it is needed.
    """
    if keyring.keys:
        with suppress(ApiError, ValueError):
            secret = await api.get(SECRETS, f"{names.IDENTITY_PREFIX}{radio.dashes}", namespace)
            await _with_current_key(api, namespace, keyring, radio, secret)


async def _with_current_key(
    api: Api, namespace: str, keyring: Keyring, radio: Address, secret: Object
) -> bytes:
    metadata = secret["metadata"]
    name = metadata["name"]
    key = (metadata.get("labels") or {}).get(names.KEY_LABEL, "")
    try:
        content = _content(secret, keyring, StoredBond(radio, Address.ZERO, {}, key=key))
    except ValueError as error:
        raise ValueError(f"Secret {name} cannot be read: {error}") from None
    if key != keyring.current:
        manifest = _manifest(name, namespace, keyring, radio, content)
        patch = {
            "metadata": {
                "resourceVersion": metadata["resourceVersion"],
                "labels": {names.KEY_LABEL: keyring.current or None},
            },
            "data": dict.fromkeys(secret["data"]) | manifest["data"],
        }
        await api.patch(SECRETS, name, patch, namespace)
    return content


def _content(secret: Object, keyring: Keyring, place: StoredBond) -> bytes:
    annotations = secret["metadata"].get("annotations") or {}
    if problem := format_problem(annotations.get(names.FORMAT_ANNOTATION)):
        raise ValueError(problem)
    data = secret.get("data") or {}
    content = base64.b64decode((keyring.decrypt(place, data) if place.key else data).get(FILE, ""))
    if not _KEY_LINE.search(content):
        raise ValueError(f"its entry {FILE} has no key; restore it from a backup")
    return content


def _manifest(
    name: str, namespace: str, keyring: Keyring, radio: Address, content: bytes
) -> Object:
    metadata = {
        "name": name,
        "namespace": namespace,
        "labels": {names.IDENTITY_LABEL: radio.dashes},
        "annotations": {names.FORMAT_ANNOTATION: FORMAT},
    }
    data = {FILE: base64.b64encode(content).decode()}
    manifest = {"metadata": metadata, "type": names.SECRET_TYPE, "data": data}
    return keyring.encrypt(StoredBond(radio, Address.ZERO, {}), manifest)


def write_privacy(root: Path, privacy: Privacy, identities: Mapping[Address, bytes]) -> None:
    """Write the keys, and then the setting. bluetoothd must be stopped."""
    for radio, content in identities.items():
        (root / radio.colons).mkdir(mode=0o700, exist_ok=True)
        (root / radio.colons / FILE).touch(0o600)
        (root / radio.colons / FILE).write_bytes(content)
    words = (privacy.mode, *(radio.colons for radio in sorted(privacy.radios)))
    for name, line in ((_MARKER, FORMAT), (PRIVACY, " ".join(words))):
        (root / f"{name}.new").write_text(f"{line}\n")
        (root / f"{name}.new").replace(root / name)


def read_privacy(root: Path) -> Privacy:
    """What `write_privacy` has written since the start of the pod, or why it is not read."""
    with suppress(OSError):  # 0.2.0 writes no marker
        if problem := format_problem((root / _MARKER).read_text(errors="replace").strip()):
            return Privacy(problem=f"the file {root / PRIVACY} cannot be read: {problem}")
    try:
        mode, *radios = (root / PRIVACY).read_text().split()
        return Privacy(mode, frozenset(map(Address, radios)))
    except (OSError, ValueError):
        return Privacy()
