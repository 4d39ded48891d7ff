"""Decides which bonds of bluetoothd's folder can be imported, and builds the objects for them.

An import replaces no key and no setting in the cluster, because the folder's copy may be the older
one. The only exception is that a device which is blocked in the folder becomes blocked in the
cluster. `restore_plan` turns the objects into an ordered list of writes.
"""

from __future__ import annotations

import base64
from collections.abc import Collection, Mapping, Sequence

from ...cluster import stored_keys
from ...cluster.kubectl import Object
from ...cluster.stored_keys import BLOCKED, IDENTITY, RADIO, Objects
from ...model.names import GROUP
from .bluez_folder import Bond
from .key_comparison import has_same_key

# The kinds of device that keep working on the node by default. "input" is included because an input
# device that does not report its kind may be the node's only keyboard.
USED_BY_NODE = ("keyboard", "mouse", "input")


def offered(
    bonds: Sequence[Bond], cluster: Objects, radios: Collection[str] = ()
) -> tuple[list[Bond], list[str]]:
    """Return the bonds that can be imported, and a sentence that explains each skipped bond.

    Only bonds with one of `radios` are imported; if `radios` is empty, every radio counts. If a
    device is paired with several of these radios, its most recently written bond is chosen.
    """
    found: dict[str, Bond] = {}
    skipped = []
    for bond in sorted(bonds, key=lambda bond: -bond.written):
        if reason := _obstacle(bond, found.get(bond.device), cluster, radios):
            skipped.append(f"Skipped {bond.label}: {reason}.")
        else:
            found[bond.device] = bond
    return [found[device] for device in sorted(found)], sorted(skipped)


def _obstacle(bond: Bond, newer: Bond | None, cluster: Objects, radios: Collection[str]) -> str:
    """Return the reason why a bond cannot be imported, or an empty string if it can.

    `newer` is a more recent bond of the same device that has already been chosen.
    """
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
    """Return the Secrets, Peripherals and Adapters to write for these bonds, and notes to print.

    The notes name the settings and identity keys in the cluster that the import leaves unchanged.

    `shared` lists the devices that keep working on the node. `identities` contains the identity
    file of each radio. `privacy` is the setting of the bluetoothd that wrote the folder: empty if
    privacy was off, and None if it is unknown. `plugged_in` lists the radios of this computer.
    """
    new = Objects()
    notes = []
    for bond in bonds:
        secret = _secret(f"bluetooth-bond-{bond.device}", {RADIO: bond.radio}, bond.files)
        blocked = {BLOCKED: str(bond.is_blocked).lower()}
        new.secrets[secret["metadata"]["name"]] = stored_keys.annotated(secret, blocked)
        if not _exists(cluster, cluster.peripherals, f"bond-{bond.device}"):
            new.peripherals[bond.device] = _peripheral(bond, bond.device in shared)
        elif bond.device in cluster.peripherals:
            notes.append(f"The cluster keeps its own settings of {bond.label}.")
    for radio in sorted(identities.keys() & {bond.radio for bond in bonds}):
        notes += _add_radio(new, radio, identities[radio], privacy, cluster)
    # All radios of a node need the same privacy setting, so give it to the other radios too.
    if new.adapters:
        for radio in sorted(set(plugged_in) - new.adapters.keys()):
            if not _exists(cluster, cluster.adapters, f"identity-{radio}"):
                new.adapters[radio] = _object("Adapter", radio, {}, {"privacy": privacy})
    return new, notes


def _add_radio(
    new: Objects, radio: str, identity: bytes, privacy: str | None, cluster: Objects
) -> list[str]:
    """Add a radio's identity key and privacy setting to `new`, and return notes for the user.

    Neither is added if the cluster already stores a different identity key, and an existing Adapter
    is not changed. Both matter because an LE device that knows the identity key may accept only the
    radio's private addresses.
    """
    name = f"bluetooth-identity-{radio}"
    secret = _secret(name, {IDENTITY: radio}, {"identity": identity})
    if name not in cluster.secrets:
        new.secrets[name] = secret
    elif not has_same_key(secret, cluster.secrets[name]):
        return [f"The cluster keeps its own identity key of radio {radio}."]
    is_known = _exists(cluster, cluster.adapters, f"identity-{radio}")
    if privacy and not is_known:
        new.adapters[radio] = _object("Adapter", radio, {}, {"privacy": privacy})
    elif privacy != "" and not cluster.adapters.get(radio, {}).get("spec", {}).get("privacy"):
        # Only advise the user, and do not turn privacy on: LE devices that were paired without
        # privacy cannot resolve private addresses.
        advice = (
            "If an imported LE device does not connect, set spec.privacy: docs/start/import.md."
        )
        return [f"Radio {radio} has used private addresses. {advice}"]
    return []


def _exists(cluster: Objects, of_kind: Mapping[str, Object], name: str) -> bool:
    """Return whether the cluster contains a Peripheral or an Adapter, or a Secret with its spec.

    A restore or an import writes such a Secret while the CRDs are not installed. The operator later
    creates the object from it.

    `name` is `bond-ADDRESS` or `identity-ADDRESS`, and `of_kind` contains the cluster's Peripherals
    or Adapters respectively.
    """
    return name.partition("-")[2] in of_kind or f"bluetooth-{name}-spec" in cluster.secrets


def _peripheral(bond: Bond, is_shared: bool) -> Object:
    """Return the manifest of the Peripheral for a bond that is imported from bluetoothd's folder.

    It keeps the device's alias, and a blocked device stays blocked. With `is_shared`, the node's
    own programs get the device's input too.
    """
    spec: Object = {"alias": bond.alias} if bond.alias else {}
    if bond.is_blocked:
        spec["trusted"] = False
    if is_shared:
        spec["sharedWithNode"] = True
    return _object("Peripheral", bond.device, {RADIO: bond.radio}, spec)


def _object(kind: str, name: str, labels: Object, spec: Object) -> Object:
    """Return the manifest of an Adapter or a Peripheral."""
    head = {"apiVersion": f"{GROUP}/v1alpha1", "kind": kind}
    return stored_keys.portable(
        {**head, "metadata": {"name": name, "labels": labels}, "spec": spec}
    )


def _secret(name: str, labels: Object, files: Mapping[str, bytes]) -> Object:
    """Return the manifest of a Secret that stores bluetoothd's files of a bond or an identity key.

    Each file becomes one entry of the Secret's data, encoded in base64.
    """
    data = {file: base64.b64encode(content).decode() for file, content in files.items()}
    return stored_keys.new_secret(name, labels, data)
