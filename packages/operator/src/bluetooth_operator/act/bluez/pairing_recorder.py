"""Records each attempt to pair a device in the ledger, this node's file about its keys.

A record names the PairingRequest and lists hashes of the keys that existed before, so that the
operator can later recognise the new key. `plan.keys.pairing_records` explains that in detail.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import cast

from bluezclient import Address
from draplugin.kube import SECRETS, Api, Conflict

from ... import names
from ...bonds.ledger_file import LedgerFile
from ...kinds.bond_secret import secret_name
from ...kinds.json_conversion import RawObject
from ...kinds.ledger import PairingRecord
from ...kinds.metadata import parse_metadata
from ...plan.keys.pairing_records import local_keys
from ...plan.pairing.window import DesiredWindow
from ...world import World


class PairingRecorder:
    """Records each attempt to pair in a local file, so that the new key is recognised as new.

    `ledger` is that file. `observe` returns everything that the operator has observed. `relist`
    makes the watches list all objects again, and is called if the cached copy of the device's
    Secret is outdated.
    """

    def __init__(
        self,
        api: Api,
        ledger: LedgerFile,
        observe: Callable[[], World],
        relist: Callable[[], None],
    ) -> None:
        self._api = api
        self._ledger = ledger
        self._observe = observe
        self._relist = relist

    async def begin(self, request: DesiredWindow, device: Address) -> None:
        """Record on disk that a device is about to be paired, and for which PairingRequest.

        The record also lists hashes of the radio's present keys, so that the new key can be told
        from them later.

        Raises ApiError or OSError. The caller must not pair the device then, because the new keys
        would be lost. One such error is Conflict, if the device's Secret differs from the cached
        copy in its UID or its namespace label.
        """
        query = [("fieldSelector", f"metadata.name={secret_name(device)}")]
        namespace = self._observe().namespace
        # Unlike a single object, a list carries the present resource version of the whole server.
        found, version = await self._api.list_with_version(SECRETS, namespace, query)
        world = self._observe()
        known = world.objects.bonds.get(device)
        secrets = [parse_metadata(cast("RawObject", raw)) for raw in found]
        owners = [(secret.uid, secret.label(names.NAMESPACE_LABEL)) for secret in secrets]
        if owners != ([(known.version.uid, known.namespace)] if known else []):
            self._relist()
            raise Conflict(f"Secret {secret_name(device)} has just changed, or is not a bond")
        before = {
            bonded: keys
            for (adapter, bonded), keys in local_keys(world).items()
            if adapter == request.adapter
        }
        over = known.pairing if known else 0
        pairing_record = PairingRecord(
            request.uid, request.namespace, int(version), bool(found), before, over
        )
        self._ledger.write(
            self._ledger.value.with_pairing_record((request.adapter, device), pairing_record)
        )

    def paired(self, request: DesiredWindow, identity: Address) -> None:
        """Update the record that `begin` wrote, so that the bond just made counts as new.

        The bond counts as new even if its key is the same as before. The record is stored under
        `identity`, which differs from the approved address if the device advertised a private
        address. Raises OSError.
        """
        ledger = self._ledger.value
        pairing_record = ledger.pairing_records.get((request.adapter, request.device or identity))
        if pairing_record is not None:
            before = {
                device: keys for device, keys in pairing_record.before.items() if device != identity
            }
            pairing_record = replace(pairing_record, before=before)
            self._ledger.write(
                ledger.with_pairing_record((request.adapter, identity), pairing_record)
            )
