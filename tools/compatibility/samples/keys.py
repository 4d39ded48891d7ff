"""Samples of the formats that protect keys when the datastore is restored.

These are the Secrets of a held key and of a reserved keyboard, the receipts in a node's Lease, and the file that `kubectl
bluetooth backup` writes.
"""

from __future__ import annotations

import asyncio
import time
from dataclasses import replace
from pathlib import Path
from typing import Any
from unittest import mock

from bluetooth_operator.act.api.node_lease import NodeLease
from bluetooth_operator.bonds.encryption import Keyring
from bluetooth_operator.bonds.preexisting_bonds import found_bonds
from bluetooth_operator.kinds.bond_secret import StoredBond, secret_manifest
from bluetooth_operator.kinds.lease import lease_manifest
from bluetooth_operator.kinds.ledger import digests, receipt
from bluetooth_operator.kinds.restrictions import Restrictions
from kubectl_bluetooth.cluster import stored_keys
from kubectl_bluetooth.commands.keys import backup
from kubectl_bluetooth.commands.keys.restore_plan import Restore, Write

from ..values import NAMESPACE, NODE, NODE_REFERENCE, NOW, PAD, RADIO, api_objects
from .files import write_json
from .gamepad import BOND


def write(folder: Path) -> None:
    """Write the samples to `folder`, which must already contain the key file `keys`."""
    own_receipt, held_receipt = (
        receipt((RADIO, PAD), digests(BOND.files), is_held=is_held) for is_held in (False, True)
    )
    held = replace(BOND, held=held_receipt)
    write_json(folder, "secret-held", _secret(held))
    encrypted = Keyring.read(folder / "keys").encrypt(held, _secret(held))
    write_json(folder, "secret-held-encrypted", encrypted)
    restrictions = Restrictions(is_shared=True, reserved_for="work")
    write_json(folder, "secret-restricted", _secret(replace(BOND, restrictions=restrictions)))
    write_json(folder, "lease-receipts", _lease(frozenset({own_receipt, held_receipt})))
    adapter = api_objects()["Adapter"]
    peripheral = api_objects()["Peripheral"]
    blocked = {**peripheral, "spec": {"alias": "Sofa Pad", "trusted": False}}
    secrets = {bond.name: _secret(bond) for bond in (BOND, held)}
    cluster = stored_keys.Objects({RADIO.dashes: adapter}, {PAD.dashes: blocked}, secrets)
    with (
        mock.patch.multiple(stored_keys, read=lambda *_: cluster, served_kinds=lambda _: set()),
        mock.patch("time.gmtime", return_value=time.gmtime(NOW)),
    ):
        backup.backup(mock.Mock(), mock.Mock(), str(folder / "backup-keys.json"), force=False)
    (folder / "backup-keys.json").chmod(0o644)
    saved = stored_keys.Objects(peripherals={PAD.dashes: stored_keys.portable(blocked)})
    (step,) = Restore(saved, stored_keys.Objects(), has_crds=False).plan()
    assert isinstance(step, Write)
    write_json(folder, "secret-spec", step.body)
    found_bonds(folder, [(RADIO, PAD)])


def _secret(bond: StoredBond) -> dict[str, Any]:
    return {"apiVersion": "v1", "kind": "Secret", **secret_manifest(bond, NAMESPACE)}


def _lease(receipts: frozenset[str]) -> Any:
    api = mock.AsyncMock()
    api.apply.side_effect = lambda _, body: body

    async def renew() -> None:
        node_lease = NodeLease(api, NAMESPACE, NODE, list, *[mock.Mock()] * 3)
        node_lease.set_receipts(receipts)
        await node_lease._write(lease_manifest(NODE_REFERENCE, [RADIO], NAMESPACE, NOW), None)

    asyncio.run(renew())
    return api.apply.call_args.args[1]
