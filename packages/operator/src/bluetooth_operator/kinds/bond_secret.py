"""The Secret that keeps one bond: bluetoothd's files, and snapshots of the device's input nodes.

The relay creates the mirrors from the snapshots (`nodes.json`), before the device connects again.
`files` contains keys, so `repr` does not show it.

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
from uinputrelay import InvalidValueError, Snapshot
from uinputrelay.model import MAX_NODES

from .. import names
from .form import MalformedObject, RawObject
from .formats import FORMAT, format_problem
from .metadata import Metadata, Version, parse_address, parse_metadata

IDENTITY_FILE = "identity"
_IDENTITY_LINE = re.compile(rb"^IdentityResolvingKey=([0-9A-Fa-f]{32})$", re.MULTILINE)


@dataclass(frozen=True, slots=True)
class StoredBond:
    """One bond Secret.

    `namespace` and `request` are those of the PairingRequest for which the bond was made, empty if
    they are not known. `key` is the name of the key with which the Secret is encrypted, empty if it
    is not. `problem` names a part that cannot be read; the other parts are used, and the Secret is
    not written. `remedy` says what a user can do about it. `refusal` says why the keys cannot be
    restored. `pairing` is the number of the pairing's ticket, 0 if it is not known. `is_blocked`
    repeats `spec.trusted`. `held` is the receipt of a key in doubt, and empty for one that is used.
    """

    adapter: Address
    device: Address
    files: Mapping[str, bytes] = field(repr=False, hash=False)
    snapshots: tuple[Snapshot, ...] = ()
    namespace: str = ""
    request: str = ""
    key: str = ""
    problem: str = ""
    refusal: str = field(default="", compare=False)
    remedy: str = field(default="", compare=False)
    pairing: int = 0
    version: Version = field(default=Version(), compare=False)
    is_blocked: bool = False
    held: str = ""

    @property
    def is_identity(self) -> bool:
        """Whether this is the identity key of the radio, and not the bond of a device."""
        return self.device == Address.ZERO

    @property
    def name(self) -> str:
        """The name of the Secret."""
        name = identity_name(self.adapter) if self.is_identity else secret_name(self.device)
        return name + (self.held and names.HELD_INFIX + self.held)


def identity_name(radio: Address) -> str:
    """Return the name of the Secret that keeps the identity key of a radio."""
    return f"{names.IDENTITY_PREFIX}{radio.dashes}"


def identity_key(content: bytes) -> bytes:
    """Return the key in bluetoothd's file `identity` as hexadecimal digits; empty without one."""
    found = _IDENTITY_LINE.search(content)
    return found[1].upper() if found else b""


def secret_name(device: Address) -> str:
    """The name of the Secret that keeps a device's bond."""
    return f"{names.SECRET_PREFIX}{device.dashes}"


def parse_secret(raw: RawObject) -> StoredBond:
    """The bond in a Secret.

    Raises MalformedObject if the Secret has another type or is deleted, the name has no device
    address, or the label has no adapter address.
    """
    if not isinstance(raw, Mapping):
        raise MalformedObject("it is not an object")
    metadata = parse_metadata(raw)
    if raw.get("type") != names.SECRET_TYPE:
        raise MalformedObject(
            f"Secret {metadata.key}: its type is {raw.get('type')!r}, not {names.SECRET_TYPE!r}."
            " It may have the only copy of a key of the Go operator; see docs/start/migrating.md"
        )
    if metadata.deleting:  # its key may be that of an unpaired device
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
    marker = annotations.get(names.BLOCKED_ANNOTATION)
    bond = replace(bond, is_blocked=marker == "true")
    if problem := format_problem(annotations.get(names.FORMAT_ANNOTATION)):
        return replace(bond, problem=problem, refusal=problem, remedy="Update the operator.")
    bond = _with_data(replace(bond, key=metadata.label(names.KEY_LABEL)), raw.get("data"))
    # Up to 0.2.0 only bluetoothd's own file says it.
    is_blocked = marker is None and b"\nBlocked=true" in bond.files.get("info", b"")
    return replace(bond, is_blocked=True) if is_blocked else bond


def _pairing(metadata: Metadata) -> int:
    """A number above the Secret's own version is from a backup of another cluster, and older."""
    texts = (
        (metadata.annotations or {}).get(names.PAIRING_ANNOTATION, ""),
        metadata.resource_version,
    )
    number, version = (int(text) if re.fullmatch("[0-9]{1,20}", text) else 0 for text in texts)
    return number if number <= version else 0


def _with_data(bond: StoredBond, data: object) -> StoredBond:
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
    for key, text in data.items() if isinstance(data, Mapping) else ():
        try:
            files[str(key)] = base64.b64decode(text, validate=True)
        except (binascii.Error, ValueError, TypeError):
            problem = f"{key}: not base64"
    return files, problem


def read_snapshots(text: bytes) -> tuple[Snapshot, ...]:
    """The snapshots of `nodes.json`. Raises InvalidValueError, naming what is wrong."""
    try:
        forms = json.loads(text)
    except (ValueError, RecursionError) as error:
        raise InvalidValueError(f"not JSON: {error}") from None
    if not isinstance(forms, list):
        raise InvalidValueError("not a list of snapshots")
    if len(forms) > MAX_NODES:
        raise InvalidValueError(f"{len(forms)} snapshots, the relay mirrors at most {MAX_NODES}")
    return tuple(
        Snapshot.from_mapping(form, f"snapshot[{index}]") for index, form in enumerate(forms)
    )


def write_snapshots(snapshots: Sequence[Snapshot]) -> bytes:
    """The bytes of `nodes.json`: the same snapshots always give the same bytes."""
    forms = [json.loads(snapshot.to_json()) for snapshot in snapshots]
    return json.dumps(forms, separators=(",", ":"), sort_keys=True).encode()


def secret_manifest(bond: StoredBond, namespace: str) -> dict[str, Any]:
    """The Secret to apply for a bond."""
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
        names.BLOCKED_ANNOTATION: "" if bond.is_identity else str(bond.is_blocked).lower(),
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
