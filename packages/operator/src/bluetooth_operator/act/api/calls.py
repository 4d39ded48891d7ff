"""Executes the actions that write to the API server.

A plan is made from cached copies of objects, which can be outdated at any time. So a write normally
has the object's version as a precondition, and a write that depends on a second object reads that
object first. Both raise Conflict if the cached copy was outdated.
"""

from __future__ import annotations

import time
from collections.abc import Mapping
from contextlib import suppress
from typing import Any, assert_never, cast

from bluezclient import Address
from draplugin.kube import (
    LEASES,
    RESOURCECLAIMS,
    SECRETS,
    AlreadyExists,
    Api,
    Conflict,
    NotFound,
    Object,
    Resource,
)

from ... import names
from ...bonds.encryption import Keyring
from ...kinds.adapter import Adapter
from ...kinds.bond_secret import StoredBond, parse_secret, secret_manifest, secret_name
from ...kinds.json_conversion import MalformedObject, RawObject, render
from ...kinds.lease import parse_lease
from ...kinds.liken_status import with_liken_members
from ...kinds.metadata import Metadata, Version, parse_metadata, version_precondition
from ...kinds.resource_claim import marks_manifest
from ...kinds.resources import ADAPTERS, PERIPHERALS
from ...plan.actions import (
    Adopt,
    Annotate,
    ApiCall,
    Delete,
    FinishUnpairing,
    IfAbandoned,
    MarkClaim,
    ObservedVersions,
    Precondition,
    RemoveFinalizer,
    RepairStatus,
    SaveBond,
    WriteStatus,
)
from .event_recorder import EventRecorder, regarding
from .object_creation import adopt

_OPTIONAL_LABELS = (names.KEY_LABEL, names.NAMESPACE_LABEL)
_OPTIONAL_ANNOTATIONS = (
    names.REQUEST_ANNOTATION,
    names.PAIRING_ANNOTATION,
    names.SHARED_ANNOTATION,
    names.RESERVED_ANNOTATION,
)


class ApiCalls:
    """Executes the actions that write to the API server, and checks their preconditions.

    `namespace` is the operator's namespace, which contains the Secrets and the Leases.
    """

    def __init__(self, api: Api, namespace: str, keyring: Keyring, events: EventRecorder) -> None:
        self._api = api
        self._namespace = namespace
        self._keyring = keyring
        self._events = events

    async def execute(self, action: ApiCall) -> None:
        """Execute one action against the API server, and pass on any error that it raises."""
        api = self._api
        match action:
            case Adopt():
                await self.check(action.precondition)
                await adopt(api, self._namespace, action)
            case WriteStatus():
                await self._write_status(action)
            case MarkClaim(claim, devices):
                await api.apply_status(RESOURCECLAIMS, marks_manifest(claim, devices, time.time()))
            case RepairStatus(resource, known, members):
                await self._patch(resource, known, {"status": members}, "status")
            case Annotate(resource, known, name, value, events):
                await self._patch(resource, known, {"metadata": {"annotations": {name: value}}})
                about = regarding(resource, known.name, known.namespace, known.uid)
                await self._events.record(about, events)
            case SaveBond(bond, over, precondition, observed_versions):
                await self.check(precondition)
                await self.confirm(observed_versions)
                await self._save(bond, over)
            case Delete(resource, name, namespace, uid):
                await api.delete(resource, name, namespace, uid=uid)
            case RemoveFinalizer(resource, known, finalizer):
                await self._remove_finalizer(resource, known, finalizer)
            case FinishUnpairing(known):
                await self._finish_unpairing(known)
            case _:
                assert_never(action)

    async def check(self, precondition: Precondition | None) -> None:
        """Read the object that a precondition names, and raise Conflict if it does not meet it.

        The object must exist with the same UID, and must not be marked for deletion. It must have
        the required resource version, if there is one, and a PairingRequest must be open. None
        checks nothing.
        """
        if precondition is None:
            return
        namespace = (
            self._namespace if precondition.resource is SECRETS else precondition.namespace or None
        )
        found = await self._get(precondition.resource, precondition.name, namespace)
        metadata = _metadata(found)
        if (
            metadata.uid != precondition.uid
            or metadata.deleting
            or precondition.resource_version not in ("", metadata.resource_version)
            or (found.get("status") or {}).get("phase", "Open") != "Open"
        ):
            raise Conflict(f"{precondition.resource.kind} {precondition.name} has changed")

    async def confirm(self, observed_versions: ObservedVersions | None) -> None:
        """Read a device's objects again, and raise Conflict if they differ from what the plan saw.

        The Secret must be unchanged, the Peripheral must have the same UID and deletion state, and
        the node's Lease must still list each key hash (receipt) that it listed then. The Lease is
        read last, so that it reveals a restore of the datastore that has affected one of the other
        two reads. None checks nothing.
        """
        if observed_versions is None:
            return
        raw = await self._get(SECRETS, secret_name(observed_versions.device), self._namespace)
        secret = Version()
        # A malformed Secret counts as missing, as it does in a plan.
        with suppress(MalformedObject):
            secret = parse_secret(cast("RawObject", raw)).version
        peripheral = _metadata(await self._get(PERIPHERALS, observed_versions.device.dashes))
        lease = await self._get(LEASES, observed_versions.node, self._namespace)
        receipts = parse_lease(cast("RawObject", lease)).receipts if lease else frozenset()
        if (
            secret != observed_versions.secret
            or (peripheral.uid, peripheral.deleting) != observed_versions.peripheral
            or not observed_versions.receipts <= receipts
        ):
            raise Conflict(f"the objects of {observed_versions.device} have changed")

    async def _save(self, bond: StoredBond, over: Version | None) -> None:
        """Write the Secret of a bond if it has the version `over`, or create it if `over` is None.

        A server-side apply does not remove what a restore from a backup has written, such as the
        label with the name of an old encryption key. If the Secret contains such leftovers, it is
        written with a merge patch that removes them.
        """
        manifest = self._keyring.encrypt(bond, secret_manifest(bond, self._namespace))
        metadata = manifest["metadata"] = manifest["metadata"] | version_precondition(over)
        found = await self._get(SECRETS, bond.name, self._namespace) if over else {}
        data = dict.fromkeys((found.get("data") or {}).keys() - manifest["data"].keys())
        labels, annotations = (
            {name: None for name in own if name in (present or {}) and name not in metadata[part]}
            for part, present, own in (
                ("labels", _metadata(found).labels, _OPTIONAL_LABELS),
                ("annotations", _metadata(found).annotations, _OPTIONAL_ANNOTATIONS),
            )
        )
        if not (data or labels or annotations):
            await self._api.apply(SECRETS, manifest)
            return
        metadata["labels"] |= labels
        metadata["annotations"] |= annotations
        manifest["data"] |= data
        await self._api.patch(SECRETS, bond.name, manifest, self._namespace)

    async def hold(self, bond: StoredBond) -> None:
        """Save a bond in a separate Secret, where it stays until a user adopts or discards it.

        This is for a key that may or may not be valid. If the Secret already exists, nothing is
        written. Its name contains a hash of the key, so it stores the same key.
        """
        manifest = self._keyring.encrypt(bond, secret_manifest(bond, self._namespace))
        with suppress(AlreadyExists):
            await self._api.create(SECRETS, manifest)

    async def check_node(self, action: IfAbandoned) -> None:
        """Raise Conflict if the Adapter's `status.node` has changed since the plan was made.

        Conflict is also raised if the Adapter has been created or deleted since.
        """
        found = await self._get(ADAPTERS, action.adapter.dashes)
        node = Adapter.parse(cast("RawObject", found)).status.node if found else None
        if node != (action.node if action.has_object else None):
            raise Conflict(f"Adapter {action.adapter.dashes} has changed")

    async def _write_status(self, action: WriteStatus) -> None:
        resource = action.resource
        known = action.metadata
        status = with_liken_members(render(action.status), action.liken)
        if annotations := action.restrictions.annotations():
            mark = {"metadata": {"annotations": annotations}}
            with suppress(NotFound):
                await self._api.patch(
                    SECRETS, secret_name(Address(known.name)), mark, self._namespace
                )
        if action.reshapes_battery:  # an apply cannot turn a number into an object
            known = _metadata(
                await self._patch(resource, known, {"status": {"battery": None}}, "status")
            )
        place = {"name": known.name, **version_precondition(known.version)}
        if known.namespace:
            place["namespace"] = known.namespace
        written = await self._api.apply_status(resource, {"metadata": place, "status": status})
        # An apply does not remove members that another program has written, such as the Go
        # operator. A merge patch does.
        if leftovers := _leftovers(written.get("status") or {}, status):
            await self._patch(resource, _metadata(written), {"status": leftovers}, "status")
        about = regarding(resource, known.name, known.namespace, known.uid)
        await self._events.record(about, action.events)

    async def _finish_unpairing(self, known: Metadata) -> None:
        # The Secret is read first. If the same Peripheral still exists after that, the Secret that
        # was read cannot belong to a new pairing.
        name = secret_name(Address(known.name))
        secret = await self._get(SECRETS, name, self._namespace)
        peripheral = _metadata(await self._get(PERIPHERALS, known.name))
        if peripheral.uid != known.uid:
            raise Conflict(f"Peripheral {known.name} is already gone")
        if secret.get("type") == names.SECRET_TYPE:
            await self._api.delete(SECRETS, name, self._namespace, uid=_metadata(secret).uid)
        await self._remove_finalizer(PERIPHERALS, peripheral, names.PERIPHERAL_FINALIZER)

    async def _remove_finalizer(self, resource: Resource, known: Metadata, finalizer: str) -> None:
        if known.has_finalizer(finalizer):
            remaining = list(known.finalizers_without(finalizer))
            with suppress(NotFound):
                await self._patch(resource, known, {"metadata": {"finalizers": remaining}})

    async def _patch(
        self,
        resource: Resource,
        known: Metadata,
        patch: Mapping[str, Any],
        subresource: str | None = None,
    ) -> Object:
        """Merge-patch an object, provided that it still has the resource version in `known`."""
        metadata = {**patch.get("metadata", {}), "resourceVersion": known.resource_version}
        body = {**patch, "metadata": metadata}
        namespace = known.namespace or None
        return await self._api.patch(resource, known.name, body, namespace, subresource=subresource)

    async def _get(self, resource: Resource, name: str, namespace: str | None = None) -> Object:
        """Fetch an object from the API server. Returns an empty dict if it does not exist."""
        try:
            return await self._api.get(resource, name, namespace)
        except NotFound:
            return {}


def _leftovers(stored: Mapping[str, Any], desired: Mapping[str, Any]) -> dict[str, Any]:
    """Return the merge patch that removes, at any depth, what `stored` has and `desired` lacks."""
    inner = {
        name: _leftovers(value, desired[name])
        for name, value in stored.items()
        if isinstance(value, Mapping) and isinstance(desired.get(name), Mapping)
    }
    return dict.fromkeys(stored.keys() - desired.keys()) | {
        name: patch for name, patch in inner.items() if patch
    }


def _metadata(found: Object) -> Metadata:
    return parse_metadata(cast("RawObject", found)) if found else Metadata()
