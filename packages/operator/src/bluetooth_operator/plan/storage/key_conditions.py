"""Builds the conditions of an Adapter that ask a user to decide about keys.

They report devices that were paired without a PairingRequest, keys of unknown validity that wait in
separate Secrets, and changes that a restore of the datastore has undone. The module also builds the
text that lists the host computer's own devices, which the operator leaves alone.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence

from bluezclient import Address, Device, DeviceDescription

from ...kinds.conditions import Condition, condition, rfc3339
from ...kinds.reasons import Reason
from ...world import World
from ..keys.bond_states import BondState, bond_states
from ..keys.host_bonds import host_bonds
from ..keys.ownership import foreign_bonds

MAX_LISTED = 8  # devices in one message


def key_conditions(world: World, radio: Address) -> Iterator[Condition]:
    """Yield the Adapter conditions about keys that currently apply to a radio.

    ForeignBonds lists devices that were paired without a PairingRequest. HeldKeys lists keys that
    wait for a user's decision. DatastoreRestored says what a restore of the datastore has undone.
    """
    states = bond_states(world)
    unowned = foreign_bonds(world, radio)
    if foreign := [device for device in unowned if states.get(device.key) is BondState.FOREIGN]:
        message = (
            "The radio has bonds that were not made by a PairingRequest. These devices are blocked:"
            f" {_listed([_label(device) for device in foreign])}. To use one, pair it"
            " with a PairingRequest."
        )
        yield condition("ForeignBonds", True, Reason.DEVICES_BLOCKED, message)
    if message := " ".join(_held_keys(world, radio)):
        yield condition("HeldKeys", True, Reason.KEYS_IN_DOUBT, message)
    if world.restore is not None:
        revived = sorted(
            device.dashes for adapter, device in world.restore.revived if adapter == radio
        )
        message = f"At {rfc3339(world.restore.at)} the API server was back at an earlier state."
        if revived:
            message += (
                " These devices were unpaired, blocked or moved after that state, and may connect"
                f" again: {_listed(revived)}. Unpair or block each device that must not connect."
            )
        if mode := world.restore.lost_privacy.get(radio):
            patch = json.dumps({"spec": {"privacy": mode}})
            message += (
                f' That has undone spec.privacy, which was "{mode}". LE devices that were paired'
                " with that setting do not connect until you set it again: kubectl patch adapter"
                f" {radio.dashes} --type=merge --patch='{patch}'"
            )
        yield condition("DatastoreRestored", True, Reason.SERVER_WENT_BACK, message)


def _held_keys(world: World, radio: Address) -> Iterator[str]:
    """Yield the texts that tell a user which keys of a radio await a decision, and what to run.

    These "held" keys may or may not be valid, and stay in separate Secrets until the user adopts or
    discards them. One text covers the keys of the radio's devices, and another covers its identity
    key.
    """
    held = [bond for bond in world.objects.held if bond.adapter == radio]
    if devices := sorted({bond.device.dashes for bond in held if not bond.is_identity}):
        yield (
            f"A node had keys of these devices that the cluster lacks: {_listed(devices)}. They may"
            " be valid, so they are kept, but not used. To use the first, run"
            f' "kubectl bluetooth adopt {devices[0]}"; to remove it, add --discard.'
        )
    if any(bond.is_identity for bond in held):
        yield (
            "A node had an identity key of this radio that differs from the key in the cluster."
            " The node's key is kept, but not used. If LE devices no longer connect, run"
            f' "kubectl bluetooth adopt {radio.dashes}"; to remove the key, add --discard.'
        )


def preexisting_bonds_note(world: World, radio: Address) -> str:
    """Return a text that lists the devices which were paired with a radio before the operator ran.

    The text begins with a space, to be appended to a message. It is empty without such devices.
    """
    found = [_label(device) for key, device in host_bonds(world).items() if key[0] == radio]
    if not found:
        return ""
    return (
        f" These devices were paired before the operator, and are left alone: {_listed(found)}."
        ' To give one to pods, run "kubectl bluetooth import".'
    )


def _label(device: Device) -> str:
    name = DeviceDescription.from_device(device).name
    return f"{device.address} ({name})" if name else str(device.address)


def _listed(devices: Sequence[str]) -> str:
    more = f" and {len(devices) - MAX_LISTED} more" if len(devices) > MAX_LISTED else ""
    return ", ".join(devices[:MAX_LISTED]) + more
