"""Which bonds of a folder can be imported, and the objects for them. `restore_plan` orders these.

What the cluster has stays, because the folder's copy may be the older one. Only a block is added.
"""

from __future__ import annotations

import base64
from collections.abc import Collection, Mapping, Sequence

from ..kubectl import Object
from ..shared.objects import GROUP
from . import stored
from .bluez_folder import Bond
from .stored import BLOCKED, IDENTITY, RADIO, Objects

# An input device that does not say what it is may be the node's only keyboard.
USED_BY_NODE = ("keyboard", "mouse", "input")


def offered(
    bonds: Sequence[Bond], cluster: Objects, radios: Collection[str] = ()
) -> tuple[list[Bond], list[str]]:
    """The bonds that can be imported, and a sentence for each other one. No `radios` means all."""
    found: dict[str, Bond] = {}
    skipped = []
    for bond in sorted(bonds, key=lambda bond: -bond.written):
        if reason := _obstacle(bond, found.get(bond.device), cluster, radios):
            skipped.append(f"Skipped {bond.label}: {reason}.")
        else:
            found[bond.device] = bond
    return [found[device] for device in sorted(found)], sorted(skipped)


def _obstacle(bond: Bond, newer: Bond | None, cluster: Objects, radios: Collection[str]) -> str:
    known = cluster.peripherals.get(bond.device)
    instead = f"--adapter {bond.radio} imports it"
    if known is not None and "deletionTimestamp" in known["metadata"]:
        return "it is being unpaired"
    if f"bluetooth-bond-{bond.device}" in cluster.secrets:
        return "the cluster has a key of it already"
    if radios and bond.radio not in radios:
        return f"it is paired with another radio; {instead}"
    return f"its bond with radio {newer.radio} is newer than this one; {instead}" if newer else ""


def objects(
    bonds: Sequence[Bond],
    shared: Collection[str],
    identities: Mapping[str, bytes],
    privacy: str | None,
    cluster: Objects,
    plugged_in: Collection[str] = (),
) -> tuple[Objects, list[str]]:
    """What the cluster lacks of these bonds, and sentences about what it keeps.

    `privacy` is that of the folder's bluetoothd: empty if it was off, None if it is not known.
    """
    new = Objects()
    notes = []
    for bond in bonds:
        secret = _secret(f"bluetooth-bond-{bond.device}", {RADIO: bond.radio}, bond.files)
        blocked = {BLOCKED: str(bond.is_blocked).lower()}
        new.secrets[secret["metadata"]["name"]] = stored.annotated(secret, blocked)
        if not _has(cluster, cluster.peripherals, f"bond-{bond.device}"):
            new.peripherals[bond.device] = _peripheral(bond, bond.device in shared)
        elif bond.device in cluster.peripherals:
            notes.append(f"The cluster keeps its own settings of {bond.label}.")
    for radio in sorted(identities.keys() & {bond.radio for bond in bonds}):
        notes += _add_radio(new, radio, identities[radio], privacy, cluster)
    # The radios of a node can only have privacy together.
    for radio in sorted(set(plugged_in) - new.adapters.keys()) if new.adapters else ():
        if not _has(cluster, cluster.adapters, f"identity-{radio}"):
            new.adapters[radio] = _object("Adapter", radio, {}, {"privacy": privacy})
    return new, notes


def _add_radio(
    new: Objects, radio: str, identity: bytes, privacy: str | None, cluster: Objects
) -> list[str]:
    """LE devices that have the identity key may accept only the radio's private addresses."""
    name = f"bluetooth-identity-{radio}"
    secret = _secret(name, {IDENTITY: radio}, {"identity": identity})
    if name not in cluster.secrets:
        new.secrets[name] = secret
    elif not stored.has_same_key(secret, cluster.secrets[name]):
        return [f"The cluster keeps its own identity key of radio {radio}."]
    is_known = _has(cluster, cluster.adapters, f"identity-{radio}")
    if privacy and not is_known:
        new.adapters[radio] = _object("Adapter", radio, {}, {"privacy": privacy})
    elif privacy != "" and not cluster.adapters.get(radio, {}).get("spec", {}).get("privacy"):
        # Not set here: LE devices that were paired without privacy cannot resolve such addresses.
        advice = (
            "If an imported LE device does not connect, set spec.privacy: docs/start/import.md."
        )
        return [f"Radio {radio} has used private addresses. {advice}"]
    return []


def _has(cluster: Objects, of_kind: Mapping[str, Object], name: str) -> bool:
    """Whether an object exists, or waits for the operator in a Secret."""
    return name.partition("-")[2] in of_kind or f"bluetooth-{name}-spec" in cluster.secrets


def _peripheral(bond: Bond, is_shared: bool) -> Object:
    spec: Object = {"alias": bond.alias} if bond.alias else {}
    spec |= {"trusted": False} if bond.is_blocked else {}
    spec |= {"sharedWithNode": True} if is_shared else {}
    return _object("Peripheral", bond.device, {RADIO: bond.radio}, spec)


def _object(kind: str, name: str, labels: Object, spec: Object) -> Object:
    head = {"apiVersion": f"{GROUP}/v1alpha1", "kind": kind}
    return stored.portable({**head, "metadata": {"name": name, "labels": labels}, "spec": spec})


def _secret(name: str, labels: Object, files: Mapping[str, bytes]) -> Object:
    data = {file: base64.b64encode(content).decode() for file, content in files.items()}
    return stored.new_secret(name, labels, data)
