"""Plans when keys are loaded into bluetoothd, removed from this node, or held for a user.

A key of unknown validity is "held": it is saved in a separate Secret until a user adopts or
discards it. The action for each key follows from its `BondState`. The module also plans the restart
of bluetoothd for a new privacy setting, and the saving of the radios' identity keys. The module
`saving_to_secrets` plans the writes of the ordinary bond Secrets.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from typing import assert_never

from bluezclient import Address
from draplugin.kube import SECRETS

from ...kinds.bond_secret import StoredBond
from ...kinds.ledger import BondKey, StoredPairing, receipt
from ...world import World
from ..actions import (
    Action,
    Delete,
    HoldBond,
    LoadBonds,
    ObservedVersions,
    RemoveFiles,
    SaveBond,
    SetPrivacy,
    Unpair,
)
from ..keys.bond_states import BondState, bond_states
from ..keys.identity_keys import identity_steps
from ..keys.pairing_records import is_pairing, loaded_keys, local_keys, pairing_record_of
from ..keys.privacy import awaits_privacy, desired, replaced_keys
from ..radio_ownership import local_radios, owned_adapters
from ..usage.devices_delaying_restart import devices_in_use
from .radio_readiness import to_load


def key_actions(world: World) -> Iterator[Action]:
    """Yield the actions that load, remove or hold keys, so that bluetoothd has the right bonds.

    To "hold" a key of unknown validity is to save it in a separate Secret until a user decides. The
    actions also save identity keys, apply the privacy setting, and delete or re-encrypt the Secrets
    of held keys. Actions that restart bluetoothd wait until no pod uses a connected device. During
    a pairing, only identity keys are handled.
    """
    yield from identity_steps(world)
    if is_pairing(world):
        # A restart would abort the pairing, and the bond of its device is not final yet.
        return
    if to_load(world) and not (world.storage_problem or devices_in_use(world)):
        replaced = (
            bond.device
            for bond in to_load(world)
            if local_keys(world).get((bond.adapter, bond.device))
        )
        yield LoadBonds(
            to_load(world), tuple(ObservedVersions.of(world, device) for device in replaced)
        )
    if awaits_privacy(world) and not (world.privacy.problem or devices_in_use(world)):
        yield SetPrivacy(
            desired(world), replaced_keys(world), ObservedVersions.of(world, Address.ZERO)
        )
    for key, state in bond_states(world).items():
        yield from _step(world, key, state)
    for held in world.objects.held:
        if held.adapter in owned_adapters(world):
            yield from _keep(world, held)


def _step(world: World, key: BondKey, state: BondState) -> Iterator[Action]:
    """Yield the action, if any, that removes one key from this node or sets it aside for a user.

    A key is removed if it is obsolete, or if a Secret contains it and its radio has left this node.
    A key of unknown validity is saved in a separate Secret until a user decides.
    """
    has_left = key[0] not in owned_adapters(world)
    stored = world.objects.bonds.get(key[1])
    match state:
        case BondState.UNREAD | BondState.NEWER | BondState.FOREIGN:
            return
        case BondState.STORED | BondState.HELD:
            if has_left:
                yield from _remove(world, key)
        case BondState.SUPERSEDED | BondState.REVOKED:
            # If the Secret is for this radio and the radio is still here, `to_load` replaces the
            # key instead.
            if has_left or stored is None or stored.adapter != key[0]:
                yield from _remove(world, key)
        case BondState.DOUBTFUL:
            yield HoldBond(
                _held(world, key), ObservedVersions.of(world, key[1]), is_removed=has_left
            )
        case _:
            assert_never(state)


def _remove(world: World, key: BondKey) -> Iterator[Unpair | RemoveFiles]:
    """Yield the action that removes a bond: through bluetoothd if it is loaded, else from disk.

    Nothing is yielded for a loaded bond while its radio is off.
    """
    radio = local_radios(world).get(key[0])
    observed_versions = ObservedVersions.of(world, key[1])
    if key not in loaded_keys(world):
        yield RemoveFiles(*key, observed_versions)
    # bluetoothd refuses to remove a device while the radio is off.
    elif radio is not None and radio.powered:
        yield Unpair(*key, observed_versions)


def _held(world: World, key: BondKey) -> StoredBond:
    """Return the content of the separate Secret for a key of this node whose validity is unknown.

    The key waits in that Secret until a user adopts or discards it.
    """
    last = world.ledger.stored.get(key, StoredPairing({}))
    origin = pairing_record_of(world, key) or last
    name = receipt(key, local_keys(world)[key], is_held=True)
    files = dict(world.files_of(key))
    return StoredBond(
        *key, files, namespace=origin.namespace, restrictions=last.restrictions, held=name
    )


def _keep(world: World, held: StoredBond) -> Iterator[Delete | SaveBond]:
    """Yield the action that deletes a held Secret if it is obsolete, or else re-encrypts it.

    A held Secret stores a key of unknown validity until a user decides. It is re-encrypted only if
    it does not use the current encryption key. It is obsolete if a PairingRequest has paired the
    device since. The pairing number alone does not prove that, because a Secret from a backup can
    carry a number from another history of the datastore. So the request must also still exist.
    """
    stored = world.objects.bonds.get(held.device)
    version = held.version
    known = {request.metadata.uid for request in world.objects.requests}
    if stored and stored.request in known and stored.pairing > int(version.resource_version):
        yield Delete(SECRETS, held.name, world.namespace, version.uid)
    elif held.key != world.bond_key and not held.problem:
        yield SaveBond(replace(held, key=world.bond_key), version)
