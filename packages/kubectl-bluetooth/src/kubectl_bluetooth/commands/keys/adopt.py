"""`kubectl bluetooth adopt`: put a held key into use, or discard it.

A node can find a key that the cluster's Secrets lack, for example after the datastore was restored
from a snapshot that is older than the pairing. If the node cannot tell whether that key is still
valid, it saves the key in a separate Secret that is never loaded into bluetoothd. Such a held key
waits for this command. See docs/how-to/backup.md#held-keys.
"""

from __future__ import annotations

import hashlib
import json

from ...cluster import stored_keys
from ...cluster.kubectl import Kubectl, Object
from ...cluster.stored_keys import HELD, IDENTITY, RADIO, REQUEST
from ...model.kinds.adapters import ADAPTERS
from ...model.kinds.peripherals import PERIPHERALS
from ...model.names import name_of, parse_address
from ...problem import OK, UNFINISHED, USAGE, Problem
from ...terminal import Terminal
from .key_comparison import has_same_key
from .namespace import operator_namespace
from .replacement import Replacement, has_radio, radio_of


def adopt(kubectl: Kubectl, terminal: Terminal, device: str, *, discard: bool, yes: bool) -> int:
    """Put a Bluetooth key that a node has set aside into use, or delete it if `discard` is set.

    A node that cannot tell whether a key is still valid saves it in a separate Secret, which
    bluetoothd never loads. This function copies such a held key into the ordinary Secret of its
    device or radio. The held Secret is deleted in both cases. A key that is replaced is held in
    turn, because it may be the one that works.

    `device` is the address of a device or a radio, or the name of a held Secret. Unless `yes` is
    set, the user has to confirm before a key is discarded or replaced. A device that was blocked,
    shared with the node or reserved stays so. Returns the exit status.
    """
    terminal.wait()
    kubectl = kubectl.without_namespace().with_namespace(operator_namespace(kubectl))
    cluster = stored_keys.read(kubectl, stored_keys.served_kinds(kubectl) & {ADAPTERS, PERIPHERALS})
    secrets = cluster.secrets
    chosen = _chosen(secrets, device, discard)
    address = stored_keys.address(chosen[0])
    if not discard:
        _refuse_during_unpairing(address, cluster.peripherals.get(address))
    bond = _as_used(secrets[chosen[0]])
    present = secrets.get(bond["metadata"]["name"])
    is_identity = stored_keys.role(bond["metadata"]["name"]) == "identity"
    key = f"identity key of radio {address}" if is_identity else f"key of {address}"
    is_replaced = present is not None and not has_same_key(bond, present)
    question = f"Delete the held {key}?" if discard else f"Replace the {key}?"
    if present is not None and is_replaced and not discard:
        replacement = Replacement(present, bond, cluster.adapters)
        _refuse_stranding(replacement, chosen[0])
        question = f"{replacement.radios('the held key')} {question}".lstrip()
    if (discard or is_replaced) and not (
        yes or terminal.confirm(question, f"{question} Add --yes.")
    ):
        terminal.say("Nothing was changed.")
        return UNFINISHED
    if not (discard or is_identity):
        bond = _keep_restrictions(kubectl, bond, present, cluster.peripherals.get(address))
    if discard:
        done = "is deleted."
    elif not is_identity and stored_keys.is_blocked(None, bond):
        done = (
            "is adopted, and the device stays blocked."
            f" {stored_keys.advice_to_unblock(address, cluster.peripherals)}"
        )
    elif is_identity:
        done = (
            "is adopted. The operator restarts bluetoothd to use it, when no controller is in use."
        )
    elif not has_radio(bond, cluster.adapters):
        done = f"is adopted, but no node has its radio {radio_of(bond)}. Plug that radio in."
    else:
        done = "is in use now. Press a button on the device."
    if present is not None and is_replaced and not discard:
        aside = _hold(kubectl, present, secrets)
        done += (
            "\nThe replaced key is held in turn. If the device works now, discard that key:"
            f"\n    kubectl bluetooth adopt {aside} --discard"
            f"\nIf it does not work, go back to that key:\n    kubectl bluetooth adopt {aside}"
        )
    if not discard and (present is None or is_replaced):
        stored_keys.put(kubectl, bond, present)
    for name in chosen:
        kubectl.delete("secrets", name)
    terminal.say(f"The held {key} {done}")
    return OK


def _chosen(secrets: dict[str, Object], device: str, discard: bool) -> list[str]:
    """Return the names of the held Secrets that `device` means. Raises Problem if there is none.

    Several keys can be discarded at once, but only one can be adopted.
    """
    held = sorted(name for name in secrets if stored_keys.role(name) == "held")
    meant = name_of(parse_address(device) or device)
    chosen = [name for name in held if meant in (name, stored_keys.address(name))]
    if not chosen:
        listed = ", ".join(sorted(set(map(stored_keys.address, held)))) or "none"
        raise Problem(f"No key of {device} is held. Devices with a held key: {listed}.", USAGE)
    if len(chosen) > 1 and not discard:
        lines = (
            f"  {name}, since {secrets[name]['metadata']['creationTimestamp']}" for name in chosen
        )
        raise Problem("\n".join(["Several keys are held. Give one of these:", *lines]), USAGE)
    return chosen


def _refuse_during_unpairing(address: str, peripheral: Object | None) -> None:
    """Raise Problem if the device is being unpaired, because that would delete the adopted key."""
    if peripheral is not None and "deletionTimestamp" in peripheral["metadata"]:
        raise Problem(
            f"{address} is being unpaired, which would delete an adopted key too. Its key stays"
            ' held. Adopt it when "kubectl bluetooth list" no longer shows the device.',
            UNFINISHED,
        )


def _refuse_stranding(replacement: Replacement, held_name: str) -> None:
    """Raise Problem if the held key is for a radio that is gone, and the present key is not."""
    if replacement.strands_device:
        raise Problem(
            f"The device would stop working with the held key.{replacement.radios('the held key')}"
            " Plug that radio in first, or delete the held key with: kubectl bluetooth adopt"
            f" {held_name} --discard",
            UNFINISHED,
        )


def _keep_restrictions(
    kubectl: Kubectl, bond: Object, present: Object | None, peripheral: Object | None
) -> Object:
    """Keep a device blocked, shared or reserved, and return `bond` annotated accordingly.

    `bond` is the Secret with the key that the user puts into use, and `present` is the device's
    existing Secret. If `bond` adds a restriction, the Peripheral is patched if there is one,
    because it overrules the annotations of a Secret. Otherwise `present` is patched if it stores
    the same key, because the caller does not rewrite that Secret.
    """
    spec = stored_keys.with_arriving_key(bond, peripheral, present)
    is_new = spec != stored_keys.restrictions(peripheral, present)
    if is_new and peripheral is not None:
        kubectl.patch(PERIPHERALS, peripheral["metadata"]["name"], {"trusted": False})
    elif is_new and present is not None and has_same_key(bond, present):
        patch = json.dumps(stored_keys.restriction_patch(present, spec))
        kubectl.run(
            "patch", "secrets", bond["metadata"]["name"], "--type=merge", f"--patch={patch}"
        )
    return stored_keys.restricted(bond, spec)


def _as_used(held: Object) -> Object:
    """Return a copy of a held key's Secret with the name and label that make the nodes use it.

    A held key is a bond or a radio's identity key that a node has set aside until a user decides on
    it. Its data can stay as it is. Encrypted data is bound to the radio and the device, and not to
    the name of its Secret.
    """
    secret = stored_keys.portable(held)
    metadata = secret["metadata"]
    metadata["name"] = metadata["name"].partition("-held-")[0]
    label = IDENTITY if stored_keys.role(metadata["name"]) == "identity" else RADIO
    metadata["labels"][label] = metadata["labels"].pop(HELD, "")
    return secret


def _hold(kubectl: Kubectl, used: Object, secrets: dict[str, Object]) -> str:
    """Copy the Secret of a key in use into a held Secret, and return the name of that Secret.

    The name depends only on the data, so an interrupted command makes no second copy.
    """
    secret = stored_keys.portable(used)
    metadata = secret["metadata"]
    label = IDENTITY if stored_keys.role(metadata["name"]) == "identity" else RADIO
    metadata["labels"][HELD] = metadata["labels"].pop(label, "")
    # The operator deletes the held keys of a device whose key in use names a recent request.
    metadata["annotations"].pop(REQUEST, None)
    digest = hashlib.sha256(json.dumps(secret["data"], sort_keys=True).encode()).hexdigest()
    name = f"{metadata['name']}-held-{digest[:12]}"
    metadata["name"] = name
    if name not in secrets:
        kubectl.create(secret)
    return name
