"""Parses and builds the Secret that stores one bond.

The Secret contains bluetoothd's files for the device, and the capabilities (snapshots) of the
device's evdev nodes in `nodes.json`. From these, the relay creates the virtual input devices for
pods before the device connects again.

The identity key of a radio is read and written in the same way, as a bond with the device address
zero and one file.
"""

from __future__ import annotations

import base64
import binascii
import json
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from bluezclient import Address
from bluezclient.storage import Bond, reason_to_refuse
from uinputrelay import MAX_NODES, InvalidValueError, Snapshot

from .. import names
from .formats import FORMAT, format_problem
from .json_conversion import MalformedObject, RawObject
from .metadata import Metadata, Version, parse_address, parse_metadata
from .restrictions import Restrictions

IDENTITY_FILE = "identity"
_IDENTITY_LINE = re.compile(rb"^IdentityResolvingKey=([0-9A-Fa-f]{32})$", re.MULTILINE)


@dataclass(frozen=True, slots=True)
class StoredBond:
    """The content of a Secret that stores the bond of one device, or a radio's identity key."""

    # The address of the radio.
    adapter: Address
    # The address of the device; zero for the identity key of the radio.
    device: Address
    # bluetoothd's files, by name. They contain keys, so `repr` does not show them.
    files: Mapping[str, bytes] = field(repr=False, hash=False)
    # The capabilities of the device's input nodes.
    snapshots: tuple[Snapshot, ...] = ()
    # The namespace of the PairingRequest for which the bond was made; empty if it is not known.
    namespace: str = ""
    # The UID of that PairingRequest; empty if it is not known.
    request: str = ""
    # The name of the key with which the Secret is encrypted; empty if it is not encrypted.
    key: str = ""
    # Which part of the Secret cannot be read. The operator uses the other parts, and does not
    # overwrite the Secret.
    problem: str = ""
    # Why the keys cannot be restored into bluetoothd; empty if they can.
    refusal: str = field(default="", compare=False)
    # What a user can do about `problem`.
    remedy: str = field(default="", compare=False)
    # The number of the pairing that made the key; 0 if it is not known. A later pairing has a
    # higher number; see `kinds.ledger.PairingRecord`.
    pairing: int = 0
    # The UID and the resource version of the Secret.
    version: Version = field(default=Version(), compare=False)
    # The copy of the settings in the Peripheral that keep the device from pods.
    restrictions: Restrictions = field(default=Restrictions())
    # For a held key, which waits for a user's decision, its receipt. Empty in an ordinary Secret.
    held: str = ""
    # When the device was first paired, as an RFC 3339 time. It is empty for an imported bond, and
    # for a Secret that does not record it.
    first_paired_at: str = ""

    @property
    def is_identity(self) -> bool:
        """Whether this is the identity key of the radio, and not the bond of a device."""
        return self.device == Address.ZERO

    @property
    def name(self) -> str:
        """The name of the Secret that stores this bond or identity key."""
        name = identity_name(self.adapter) if self.is_identity else secret_name(self.device)
        return name + (self.held and names.HELD_INFIX + self.held)


def identity_name(radio: Address) -> str:
    """Return the name of the Secret that keeps the identity key of a radio."""
    return f"{names.IDENTITY_PREFIX}{radio.dashes}"


def identity_key(content: bytes) -> bytes:
    """Return the key in the content of bluetoothd's file `identity`, as upper-case hex digits.

    The result is empty if the content contains no key.
    """
    found = _IDENTITY_LINE.search(content)
    return found[1].upper() if found else b""


def secret_name(device: Address) -> str:
    """Return the name of the Secret that stores a device's bond."""
    return f"{names.SECRET_PREFIX}{device.dashes}"


def parse_secret(raw: RawObject) -> StoredBond:
    """Return the bond or identity key that a Secret stores. Encrypted data is not decrypted.

    Raises MalformedObject if the Secret is of another type or is being deleted, if its name
    contains no device address, or if its label contains no radio address. Unreadable data raises
    nothing; the result's `problem` reports it.
    """
    if not isinstance(raw, Mapping):
        raise MalformedObject("it is not an object")
    metadata = parse_metadata(raw)
    if raw.get("type") != names.SECRET_TYPE:
        raise MalformedObject(
            f"Secret {metadata.key}: its type is {raw.get('type')!r}, not {names.SECRET_TYPE!r}."
            " It may have the only copy of a key of the Go operator; see docs/start/migrating.md"
        )
    # The key in a Secret that is being deleted may belong to a device that a user has unpaired.
    if metadata.deleting:
        raise MalformedObject(f"Secret {metadata.key}: it is deleted, and waits for its finalizers")
    name, _, held = metadata.name.partition(names.HELD_INFIX)
    label = names.HELD_LABEL if held else names.ADAPTER_LABEL
    if name.startswith(names.IDENTITY_PREFIX):
        device: Address | None = Address.ZERO
        adapter = parse_address(name.removeprefix(names.IDENTITY_PREFIX))
    else:
        device = parse_address(name.removeprefix(names.SECRET_PREFIX)) or None
        adapter = parse_address(metadata.label(label))
    if device is None or adapter is None:
        raise MalformedObject(
            f"Secret {metadata.key}: its name or its label {label} has no address"
        )
    namespace = metadata.label(names.NAMESPACE_LABEL)
    annotations = metadata.annotations or {}
    request = annotations.get(names.REQUEST_ANNOTATION, "")
    bond = StoredBond(adapter, device, {}, namespace=namespace, request=request)
    bond = replace(bond, pairing=_pairing(metadata), version=metadata.version, held=held)
    bond = replace(bond, first_paired_at=annotations.get(names.FIRST_PAIRED_ANNOTATION, ""))
    bond = replace(bond, restrictions=Restrictions.parse(annotations))
    if problem := format_problem(annotations.get(names.FORMAT_ANNOTATION)):
        return replace(bond, problem=problem, refusal=problem, remedy="Update the operator.")
    bond = _with_data(replace(bond, key=metadata.label(names.KEY_LABEL)), raw.get("data"))
    # In a Secret without the annotation, only bluetoothd's own file shows the block.
    is_unmarked = names.BLOCKED_ANNOTATION not in annotations
    is_blocked = is_unmarked and b"\nBlocked=true" in bond.files.get("info", b"")
    return replace(bond, restrictions=bond.restrictions | Restrictions(is_blocked))


def _pairing(metadata: Metadata) -> int:
    """Return the pairing number in a Secret's annotation, or 0 if it is missing or invalid.

    A number above the Secret's own resource version comes from a backup of another cluster. It
    gives 0, so that the key counts as older than any pairing in this cluster.
    """
    texts = (
        (metadata.annotations or {}).get(names.PAIRING_ANNOTATION, ""),
        metadata.resource_version,
    )
    number, version = (int(text) if re.fullmatch("[0-9]{1,20}", text) else 0 for text in texts)
    return number if number <= version else 0


def _with_data(bond: StoredBond, data: object) -> StoredBond:
    """Return the bond with the files and snapshots from a Secret's `data` filled in.

    If a part cannot be read, the bond's `problem` and `remedy` are set.
    """
    files, problem = _decode_data(data)
    remedy = "Restore the Secret from a backup."
    if bond.is_identity:
        if not identity_key(files.get(IDENTITY_FILE, b"")):
            problem = problem or f"its entry {IDENTITY_FILE} has no key"
        return replace(bond, files=files, problem=problem, remedy=problem and remedy)
    snapshots: tuple[Snapshot, ...] = ()
    if names.NODES_KEY in files:
        try:
            snapshots = read_snapshots(files.pop(names.NODES_KEY))
        except InvalidValueError as error:
            problem = f"{names.NODES_KEY}: {error}"
            remedy = f"Remove only the entry {names.NODES_KEY}; the operator then writes it again."
    refusal = reason_to_refuse(Bond(bond.adapter, bond.device, files), bond.adapter) or ""
    bond = replace(bond, files=files, snapshots=snapshots, refusal=refusal)
    return replace(bond, problem=problem, remedy=remedy) if problem else bond


def _decode_data(data: object) -> tuple[dict[str, bytes], str]:
    files: dict[str, bytes] = {}
    problem = ""
    if isinstance(data, Mapping):
        for key, text in data.items():
            try:
                files[str(key)] = base64.b64decode(text, validate=True)
            except (binascii.Error, ValueError, TypeError):
                problem = f"{key}: not base64"
    return files, problem


def read_snapshots(text: bytes) -> tuple[Snapshot, ...]:
    """Parse a bond Secret's entry `nodes.json` into the capabilities of a device's evdev nodes.

    The result has one snapshot for each node. Raises InvalidValueError with a message that says
    what is wrong.
    """
    try:
        forms = json.loads(text)
    except (ValueError, RecursionError) as error:
        raise InvalidValueError(f"not JSON: {error}") from None
    if not isinstance(forms, list):
        raise InvalidValueError("not a list of snapshots")
    if len(forms) > MAX_NODES:
        raise InvalidValueError(
            f"{len(forms)} snapshots, but the relay supports at most {MAX_NODES}"
        )
    return tuple(
        Snapshot.from_mapping(form, f"snapshot[{index}]") for index, form in enumerate(forms)
    )


def write_snapshots(snapshots: Sequence[Snapshot]) -> bytes:
    """Serialise the capabilities of a device's evdev nodes for a bond Secret's entry `nodes.json`.

    Equal snapshots give equal bytes.
    """
    forms = [json.loads(snapshot.to_json()) for snapshot in snapshots]
    return json.dumps(forms, separators=(",", ":"), sort_keys=True).encode()


def secret_manifest(bond: StoredBond, namespace: str) -> dict[str, Any]:
    """Return the unencrypted manifest of the Secret that stores a bond or an identity key."""
    data = dict(bond.files)
    if bond.snapshots:
        data[names.NODES_KEY] = write_snapshots(bond.snapshots)
    label = names.IDENTITY_LABEL if bond.is_identity else names.ADAPTER_LABEL
    label = names.HELD_LABEL if bond.held else label
    labels = {label: bond.adapter.dashes, names.NAMESPACE_LABEL: bond.namespace}
    annotations = {
        names.FORMAT_ANNOTATION: FORMAT,
        names.REQUEST_ANNOTATION: bond.request,
        names.PAIRING_ANNOTATION: str(bond.pairing or ""),
        names.FIRST_PAIRED_ANNOTATION: bond.first_paired_at,
        names.BLOCKED_ANNOTATION: "" if bond.is_identity else "false",
        **bond.restrictions.annotations(),
    }
    return {
        "metadata": {
            "name": bond.name,
            "namespace": namespace,
            "labels": {name: value for name, value in labels.items() if value},
            "annotations": {name: value for name, value in annotations.items() if value},
        },
        "type": names.SECRET_TYPE,
        "data": {key: base64.b64encode(value).decode() for key, value in sorted(data.items())},
    }
