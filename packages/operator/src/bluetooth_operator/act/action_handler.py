"""Executes a plan's actions on the API server, bluetoothd, the kernel and the node's files.

The files are the stored Bluetooth keys and the CDI files of prepared claims.
"""

from __future__ import annotations

import logging
from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import cast

from bluezclient import Address, Client
from draplugin import Prepared
from draplugin.kube import CRDS, NAMESPACES, Api, Conflict, NotFound

from ..bonds.encryption import Keyring
from ..bonds.identity import encrypt_identity, stored_identity
from ..claims.entry import entry
from ..claims.prepared import ADDRESS
from ..kinds.bond_secret import identity_key
from ..kinds.json_conversion import RawObject
from ..kinds.metadata import parse_metadata
from ..kinds.resources import ADAPTERS, PERIPHERALS
from ..plan.actions import (
    Action,
    ApiCall,
    CheckUninstall,
    HoldBond,
    IfAbandoned,
    LoadBonds,
    OpenInput,
    Precondition,
    RemoveFiles,
    SetPowered,
    SetPrivacy,
    SwitchOff,
    TakeDown,
    Unpair,
    UpdateClaimNodes,
    log_keys,
)
from ..plan.events import NEW_IDENTITY_KEY
from ..world import Uninstall
from .api.calls import ApiCalls
from .api.event_recorder import EventRecorder, regarding
from .api.leadership import Leadership
from .api.write_limiter import WriteLimiter
from .bluez.calls import call_bluez
from .bluez.disconnect_calls import SwitchOffs
from .bluez.finished_pairings import FinishedPairings
from .bluez.le_commands import LeCommands
from .bluez.storage import BondStorage
from .kubelet.udev_file_mounts import deliver

_log = logging.getLogger(__name__)

UpdateClaim = Callable[[str, Callable[[Prepared], Prepared]], Awaitable[bool]]


class ActionHandler:
    """Executes single actions of a plan on the API server, bluetoothd, the kernel or the disk.

    `update_claim` is `draplugin.Plugin.update_claim`, which rewrites the CDI file of a claim. The
    attribute `uninstall` says whether the last `CheckUninstall` action found that the operator is
    being uninstalled.
    """

    def __init__(
        self,
        api: Api,
        bluez: Client,
        update_claim: UpdateClaim,
        storage: BondStorage,
        leadership: Leadership,
        namespace: str,
        keyring: Keyring,
        cdi: Path,
        le_commands: LeCommands,
    ) -> None:
        self._api = api
        self._bluez = bluez
        self._namespace = namespace
        self._update_claim = update_claim
        self._storage = storage
        self._leadership = leadership
        self._keyring = keyring
        self._cdi = cdi
        self._le_commands = le_commands
        self._events = EventRecorder(api)
        self._calls = ApiCalls(api, namespace, keyring, self._events)
        self._write_limiter = WriteLimiter()
        self.uninstall = Uninstall()
        self.switch_offs = SwitchOffs(api, bluez)
        self.finished_pairings = FinishedPairings(bluez)

    async def execute(self, action: Action) -> None:
        """Execute one action of a plan, and pass on any error that it raises.

        Most writes to the API server first wait for a free connection. An `IfAbandoned` action,
        which the leader executes for a radio whose node is gone, is skipped unless that radio is
        still without an operator.
        """
        # This check comes before the write limiter, so that all actions of a plan share one request
        # for the list of Leases.
        if isinstance(action, IfAbandoned) and not await self._leadership.is_abandoned(
            action.node, action.adapter
        ):
            return
        async with self._write_limiter.of(action):
            await self._execute(action)

    async def _execute(self, action: Action) -> None:
        match action:
            case IfAbandoned(inner):
                await self._calls.check_node(action)
                await self._execute(inner)
                return
            case LoadBonds() | HoldBond() | RemoveFiles() | Unpair():
                await self._change_keys(action)
            case SetPrivacy():
                await self._set_privacy(action)
            case CheckUninstall(deleted):
                self.uninstall = Uninstall(deleted, await self._is_being_uninstalled())
            case UpdateClaimNodes():
                await self._update_claim_nodes(action)
            case SwitchOff():
                await self.switch_offs.execute(action)
            case OpenInput():
                await self.finished_pairings.execute(action)
            case SetPowered() | TakeDown():
                await self._change_power(action)
            case _ if isinstance(action, ApiCall):
                await self._calls.execute(action)
            case _:
                await call_bluez(self._bluez, self._storage, action)
        _log.info("done: %s", action.target, extra=log_keys(action))

    async def _set_privacy(self, action: SetPrivacy) -> None:
        """Restart bluetoothd with a privacy setting and the identity keys from the radios' Secrets.

        Raises Conflict if that would overwrite a different identity key on this node, unless the
        plan has allowed it for that radio and the node's Lease still lists the same hashes of keys
        (receipts), which shows that no restore of the datastore has removed these keys.
        """
        identities = {}
        for radio in sorted(action.privacy.radios):
            own = self._storage.identities.get(radio, b"")
            stored = await stored_identity(
                self._api, self._namespace, self._keyring, radio, own, self._report_new_identity
            )
            if own and identity_key(own) != identity_key(stored):
                if radio not in action.replaced:
                    raise Conflict(f"the identity key of radio {radio} differs from its Secret")
                await self._calls.confirm(action.observed_versions)
            identities[radio] = stored
        await self._storage.set_privacy(action.privacy, identities)

    async def _report_new_identity(self, radio: Address) -> None:
        _log.warning("radio %s: %s", radio, NEW_IDENTITY_KEY.note, extra={"adapter": str(radio)})
        with suppress(NotFound):
            uid = (await self._api.get(ADAPTERS, radio.dashes))["metadata"]["uid"]
            about = regarding(ADAPTERS, radio.dashes, "", uid)
            await self._events.record(about, [NEW_IDENTITY_KEY])

    async def _change_power(self, action: SetPowered | TakeDown) -> None:
        if isinstance(action, TakeDown):
            message = "radio %s does not answer, and is reset"
            _log.warning(message, action.adapter, extra=log_keys(action))
            await self._le_commands.take_down(action.name)
            return
        if action.powered:
            await self._le_commands.wait_for_blocks()
        await call_bluez(self._bluez, self._storage, action)

    async def _change_keys(self, action: LoadBonds | HoldBond | RemoveFiles | Unpair) -> None:
        """Load bonds into bluetoothd, remove a bond, or set a bond aside in a separate Secret.

        Each of these actions can destroy a key. So the objects on which the plan was based are
        first read again from the API server, and Conflict is raised if they have changed.
        """
        if isinstance(action, LoadBonds):
            for bond in action.bonds:
                await self._calls.check(Precondition.secret(bond))
            for observed_versions in action.observed_versions_of_replaced:
                await self._calls.confirm(observed_versions)
            await self._storage.load(action.bonds)
            for radio in {bond.adapter for bond in action.bonds}:
                await encrypt_identity(self._api, self._namespace, self._keyring, radio)
            return
        await self._calls.confirm(action.observed_versions)
        match action:
            case HoldBond(bond, _, is_removed):
                await self._calls.hold(bond)
                if is_removed:
                    self._remove_files(bond.adapter, bond.device)
            case RemoveFiles(adapter, device):
                self._remove_files(adapter, device)
            case Unpair():
                await call_bluez(self._bluez, self._storage, action)

    def _remove_files(self, adapter: Address, device: Address) -> None:
        """Delete the files of a bond, unless bluetoothd has loaded that bond.

        A loaded bond would go on working without its files, and be lost at bluetoothd's next start.
        """
        known = self._bluez.state.device(device, adapter)
        if known is None or not known.bonded:
            self._storage.remove((adapter, device))

    async def _is_being_uninstalled(self) -> bool:
        """Return whether the operator's namespace or one of its CRDs is being deleted.

        The CRDs of Adapter and Peripheral count, because their objects have finalizers. A CRD that
        is already gone counts too.
        """
        crds = [f"{kind.plural}.{kind.group}" for kind in (ADAPTERS, PERIPHERALS)]
        try:
            found = [await self._api.get(CRDS, name) for name in crds]
        except NotFound:
            # A CRD without objects is gone at once, while the other CRD still waits for finalizers.
            return True
        found.append(await self._api.get(NAMESPACES, self._namespace))
        return any(parse_metadata(cast("RawObject", raw)).deleting for raw in found)

    async def _update_claim_nodes(self, action: UpdateClaimNodes) -> None:
        claimed = action.claimed
        given, annotations = entry(
            claimed, action.input_kind, action.mirrors, dict(action.vacant_mirrors), action.hidraw
        )

        def change(device: Prepared) -> Prepared:
            if device.annotations.get(ADDRESS) != claimed.address.colons:
                return device
            return deliver(replace(device, annotations=annotations), given, self._cdi)

        if not await self._update_claim(claimed.claim.uid, change):
            return
        end = " and is evicted" if action.is_evicted else ". Delete it"
        note = f"{action.why} The pod has the old device files{end}."
        await self._events.warn(claimed.claim, "NodeMoved", note)
