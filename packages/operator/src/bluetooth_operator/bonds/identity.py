"""Stores each radio's identity key, by which LE devices recognise the radio's private addresses.

The operator makes the key once and keeps it in a Secret, because bluetoothd makes a new key
whenever its file is missing (BlueZ src/adapter.c, load_irk). The module also reads and writes the
key files and the privacy setting in bluetoothd's storage directory. `plan.keys.identity_keys`
decides which copy of a key is valid.
"""

from __future__ import annotations

import base64
import os
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from pathlib import Path

from bluezclient import Address
from draplugin import write_atomically
from draplugin.kube import SECRETS, Api, ApiError, NotFound, Object

from .. import names
from ..kinds.bond_secret import IDENTITY_FILE as FILE
from ..kinds.bond_secret import StoredBond, identity_key, identity_name, secret_manifest
from ..kinds.formats import FORMAT, format_problem
from ..kinds.ledger import Ledger, digests
from ..world import Privacy
from .encryption import Keyring

PRIVACY = "privacy"
# The format marker is a separate file, because each further word in the file PRIVACY is an address.
_MARKER = "privacy.format"


async def stored_identity(
    api: Api,
    namespace: str,
    keyring: Keyring,
    radio: Address,
    own: bytes = b"",
    on_new_key: Callable[[Address], Awaitable[None]] | None = None,
) -> bytes:
    """Return a radio's identity key file from its Secret, and create the Secret if it is missing.

    A missing Secret is created from `own`, the content of the file on this node. Only if `own` is
    empty is a new key made, and then `on_new_key` is called. An existing Secret is rewritten if it
    does not use the current encryption key. Raises ValueError if the Secret cannot be read.
    """
    try:
        secret = await api.get(SECRETS, identity_name(radio), namespace)
    except NotFound:
        content = own or b"[General]\nIdentityResolvingKey=%s\n" % os.urandom(16).hex().encode()
        await api.create(SECRETS, _manifest(namespace, keyring, radio, content))
        if not own and on_new_key is not None:
            await on_new_key(radio)
        return content
    return await _with_current_key(api, namespace, keyring, radio, secret)


async def encrypt_identity(api: Api, namespace: str, keyring: Keyring, radio: Address) -> None:
    """Rewrite the Secret with a radio's identity key if it does not use the current encryption key.

    This also covers the time while privacy is off, such as after an import. Errors are ignored,
    because `stored_identity` reports them when the identity key is needed.
    """
    if keyring.keys:
        with suppress(ApiError, ValueError):
            secret = await api.get(SECRETS, identity_name(radio), namespace)
            await _with_current_key(api, namespace, keyring, radio, secret)


async def _with_current_key(
    api: Api, namespace: str, keyring: Keyring, radio: Address, secret: Object
) -> bytes:
    """Return the identity key file in a Secret, and update the Secret's encryption if necessary.

    The Secret is rewritten if it does not use the keyring's current key. Raises ValueError if the
    Secret cannot be read.
    """
    metadata = secret["metadata"]
    name = metadata["name"]
    key = (metadata.get("labels") or {}).get(names.KEY_LABEL, "")
    try:
        content = _content(secret, keyring, StoredBond(radio, Address.ZERO, {}, key=key))
    except ValueError as error:
        raise ValueError(f"Secret {name} cannot be read: {error}") from None
    if key != keyring.current:
        manifest = _manifest(namespace, keyring, radio, content)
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
    """Return the decrypted identity key file in a Secret. Raises ValueError if it is unusable."""
    annotations = secret["metadata"].get("annotations") or {}
    if problem := format_problem(annotations.get(names.FORMAT_ANNOTATION)):
        raise ValueError(problem)
    data = secret.get("data") or {}
    content = base64.b64decode((keyring.decrypt(place, data) if place.key else data).get(FILE, ""))
    if not identity_key(content):
        raise ValueError(f"its entry {FILE} has no key; restore it from a backup")
    return content


def _manifest(namespace: str, keyring: Keyring, radio: Address, content: bytes) -> Object:
    bond = StoredBond(radio, Address.ZERO, {FILE: content})
    return keyring.encrypt(bond, secret_manifest(bond, namespace))


def read_identities(root: Path, privacy: Privacy, ledger: Ledger) -> dict[Address, bytes]:
    """Return the content of each identity key file that the operator has written in this pod.

    Other identity keys on disk are ignored. While privacy is on, bluetoothd makes a key of its own
    for each radio that appears. No device ever learns such a key, because the radio stays off until
    the operator has replaced the key.
    """
    found = {}
    for radio in privacy.radios | ledger.identities.keys():
        with suppress(OSError):
            content = (root / radio.colons / FILE).read_bytes()
            entry = ledger.identities.get(radio)
            is_recorded = entry is not None and entry.keys == digests({FILE: content})
            if identity_key(content) and (radio in privacy.radios or is_recorded):
                found[radio] = content
    return found


def write_privacy(root: Path, privacy: Privacy, identities: Mapping[Address, bytes]) -> None:
    """Write the radios' identity keys and then the privacy setting into the storage directory.

    bluetoothd must be stopped.
    """
    for radio, content in identities.items():
        (root / radio.colons).mkdir(mode=0o700, exist_ok=True)
        (root / radio.colons / FILE).touch(0o600)
        (root / radio.colons / FILE).write_bytes(content)
    words = (privacy.mode, *(radio.colons for radio in sorted(privacy.radios)))
    for name, line in ((_MARKER, FORMAT), (PRIVACY, " ".join(words))):
        write_atomically(root / name, f"{line}\n".encode())


def read_privacy(root: Path) -> Privacy:
    """Return the privacy setting that `write_privacy` has stored since the pod started.

    Privacy is off if no valid setting is stored. If the file is in the format of a later release,
    the result's `problem` says so.
    """
    with suppress(OSError):  # the marker can be missing
        if problem := format_problem((root / _MARKER).read_text(errors="replace").strip()):
            return Privacy(problem=f"the file {root / PRIVACY} cannot be read: {problem}")
    try:
        mode, *radios = (root / PRIVACY).read_text().split()
        return Privacy(mode, frozenset(map(Address, radios)))
    except (OSError, ValueError):
        return Privacy()
