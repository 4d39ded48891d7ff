"""Keeps cached copies of the Kubernetes objects that the operator reads, as typed values.

An operator watches only the objects of its own radios, so the set of watches changes while it runs.
For example, plugging in a radio starts watches of its Adapter, Peripherals, PairingRequests and
Secrets. Until a watch has listed its objects, a missing object must not be taken for a deleted one.
The resulting `Cluster` therefore also says what has not been read yet.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence, Set
from functools import partial
from typing import cast

from bluezclient import Address
from draplugin.kube import SECRETS, Api, Object, Reflector, Resource

from ..bonds.encryption import Keyring
from ..kinds.adapter import Adapter
from ..kinds.bond_secret import StoredBond
from ..kinds.json_conversion import MalformedObject, RawObject
from ..kinds.ledger import BondKey
from ..kinds.liken_takeover import is_unmigrated
from ..kinds.pairing_request import PairingRequest
from ..kinds.peripheral import Peripheral
from ..kinds.resources import ADAPTERS, PAIRINGREQUESTS, PERIPHERALS
from ..world import Cluster
from .watch_selectors import (
    TENANT_PAGE_SIZE,
    WHOLE_CLUSTER,
    Selection,
    Value,
    by_name,
    for_choosing,
    last_seen_on,
    of_identity,
    of_radio,
    on_node,
)

_log = logging.getLogger(__name__)

_IDENTITY = ("name", "namespace", "uid", "resourceVersion")


class Objects:
    """Watches the Adapters, Peripherals, PairingRequests and Secrets that this node needs.

    The module `watch_selectors` defines the watches. `changed` is called after each change of an
    object and after each list. `listed` becomes true when the node's own objects have been listed
    once.
    """

    def __init__(
        self,
        api: Api,
        node: str,
        namespace: str,
        changed: Callable[[], None],
        keyring: Keyring,
    ) -> None:
        self._api = api
        self._node = node
        self._namespace = namespace
        self._changed = changed
        self._parsers: Mapping[Resource, Callable[[RawObject], Value]] = {
            ADAPTERS: Adapter.parse,
            PERIPHERALS: Peripheral.parse,
            PAIRINGREQUESTS: PairingRequest.parse,
            SECRETS: keyring.parse,
        }
        self._watches: dict[Selection, tuple[Reflector, asyncio.Task[None]]] = {}
        self._radios: Set[Address] = frozenset()
        # Whether the Peripherals of this node have to be listed, to find radios without an Adapter.
        self._seeks_radios = True
        self.listed = False

    def read(
        self,
        present: Set[Address],
        paired: Set[Address],
        whole: bool,
        kept: Set[BondKey] = frozenset(),
        identities: Set[Address] = frozenset(),
    ) -> Cluster | None:
        """Return the cached objects, and start and stop watches to match the arguments.

        The result is None until the objects of this node's radios have been listed once.

        `present` are the radios that are plugged in, and `paired` the devices that are being
        paired. With `whole`, the objects of all nodes are included. `kept` are the bonds on this
        node's disk, and `identities` the radios whose identity keys are on that disk.
        """
        # Peripherals are watched by their node only until their radios are known. Later each change
        # would arrive twice, because they are also watched by their radio.
        kinds = (ADAPTERS, PERIPHERALS) if self._seeks_radios else (ADAPTERS,)
        of_node = [on_node(kind, self._node) for kind in kinds]
        known = self._values([*of_node, *_of_radios(self._radios)])
        radios = {*present, *last_seen_on(self._node, known)}
        # Until then no radio is dropped from the watches, because its Adapter can show that the
        # node in the status of a Peripheral is outdated.
        self._radios = radios | set(self._radios) if self._seeks_radios else radios
        own = _of_radios(self._radios)
        # The devices of a radio that is still being listed get no watches by name yet, because that
        # list will contain most of their objects. They count as unread until then.
        late = {radio for radio in self._radios if not self._are_synced(of_radio(radio))}
        is_early = not (self.listed or self._are_synced(of_node))
        awaited = {device for radio, device in kept if is_early or radio in late}
        named = list(by_name(self._values(own), {*paired, *({key[1] for key in kept} - awaited)}))
        extra = WHOLE_CLUSTER if whole else for_choosing(self._values(own))
        mine = [*of_node, *own, *(selection for _, selection in named), *self._ahead_of(own)]
        mine += (selection for radio in sorted(identities) for selection in of_identity(radio))
        self._watch({*mine, *extra})
        if self._are_synced(mine):
            self.listed = True
            self._seeks_radios = False
        if not self.listed:
            return None
        listed = frozenset(self._radios) - late
        is_current = all(self._watches[selection][0].current for selection in extra)
        others = self._values(extra if is_current else ())
        unread = awaited | {
            device for device, selection in named if not self._are_synced([selection])
        }
        values = _newest(self._entries(mine))
        return _cluster(
            [*(value for value in others if value.adapter not in listed), *values],
            radios=listed,
            unread=frozenset(unread),
            read_identities=frozenset(
                radio for radio in identities if self._are_synced(of_identity(radio))
            ),
            includes_all_nodes=whole and is_current,
            is_stale=any(
                reflector.synced and not reflector.current
                for reflector in (self._watches[selection][0] for selection in mine)
            ),
        )

    def relist(self) -> None:
        """Make every watch list its objects again; until then the cached objects count as stale."""
        for reflector, _ in self._watches.values():
            reflector.relist()

    async def stop(self) -> None:
        """End all watches."""
        tasks = [task for _, task in self._watches.values()]
        self._watch(set())
        await asyncio.gather(*tasks, return_exceptions=True)

    def _ahead_of(self, own: Sequence[Selection]) -> Iterator[Selection]:
        """Yield each single-object watch that has delivered a newer version than `own` has.

        `own` are the watches of the objects of this node's radios. A yielded watch has to be kept
        for now. Otherwise the cached copy would return to an earlier version, and a device that was
        just blocked would be unblocked.
        """
        versions = {
            (selection.resource, entry["metadata"]["name"]): _version(entry)
            for selection in own
            for entry in self._entries([selection])
        }
        for selection in self._watches:
            name = (selection.fields or "").removeprefix("metadata.name=")
            known = versions.get((selection.resource, name))
            if known is not None and any(
                _version(entry) > known for entry in self._entries([selection])
            ):
                yield selection

    def _watch(self, wanted: Set[Selection]) -> None:
        """Run exactly these watches: start the missing watches, and cancel all others."""
        for selection in self._watches.keys() - wanted:
            self._watches.pop(selection)[1].cancel()
        for selection in sorted(wanted - self._watches.keys(), key=repr):
            resource = selection.resource
            namespace = self._namespace if resource is SECRETS else None
            keep = partial(parse_entry, resource.kind, self._parsers[resource])
            reflector = Reflector(
                self._api,
                resource,
                namespace,
                selection.labels,
                selection.fields,
                keep=keep,
                page_size=TENANT_PAGE_SIZE if resource is PAIRINGREQUESTS else None,
            )
            reflector.subscribe(lambda _: self._changed())
            is_of_node = selection == on_node(ADAPTERS, self._node)
            reflector.subscribe_to_lists(self._seek_radios if is_of_node else self._changed)
            task = asyncio.create_task(reflector.run(), name=f"watch of {resource.plural}")
            self._watches[selection] = reflector, task

    def _seek_radios(self) -> None:
        """Look for this node's Peripherals again, because its Adapters had to be listed again.

        A restore of the datastore can bring back a Peripheral of a radio that is no longer watched.
        """
        self._seeks_radios = True
        self._changed()

    def _are_synced(self, selections: Iterable[Selection]) -> bool:
        return all(
            selection in self._watches and self._watches[selection][0].synced
            for selection in selections
        )

    def _entries(self, selections: Iterable[Selection]) -> Iterator[Object]:
        for selection in selections:
            if selection in self._watches:
                entries = self._watches[selection][0].items.values()
                yield from (entry for entry in entries if "value" in entry)

    def _values(self, selections: Iterable[Selection]) -> Iterator[Value]:
        return (entry["value"] for entry in self._entries(selections))


def parse_entry(kind: str, parse: Callable[[RawObject], Value], raw: Object) -> Object:
    """Return the cache entry for a raw object: its identifying metadata and its parsed value.

    If the object cannot be parsed, the error is logged and the entry contains only the metadata.
    """
    metadata = {name: raw["metadata"][name] for name in _IDENTITY if name in raw["metadata"]}
    try:
        return {"metadata": metadata, "value": parse(cast("RawObject", raw))}
    except MalformedObject as error:
        _log.error("%s %s is ignored: %s", kind, metadata["name"], error)
        return {"metadata": metadata}


def _of_radios(radios: Iterable[Address]) -> list[Selection]:
    return [selection for radio in sorted(radios) for selection in of_radio(radio)]


def _version(entry: Object) -> int:
    return int(entry["metadata"].get("resourceVersion") or 0)


def _newest(entries: Iterable[Object]) -> list[Value]:
    """Return the values of the cache entries, sorted by resource version with the newest last.

    Of two copies of one object, the later version thus overwrites the earlier one in a dictionary.
    `Reflector.includes` explains why resource versions can be compared.
    """
    ordered = sorted(entries, key=_version)
    return [entry["value"] for entry in ordered]


def _cluster(
    values: list[Value],
    *,
    radios: frozenset[Address],
    unread: frozenset[Address],
    read_identities: frozenset[Address],
    includes_all_nodes: bool,
    is_stale: bool,
) -> Cluster:
    unmigrated = frozenset(
        value.address for value in values if isinstance(value, Adapter) and is_unmigrated(value)
    )
    values = [value for value in values if value.adapter not in unmigrated]
    requests = {value.metadata.uid: value for value in values if isinstance(value, PairingRequest)}
    secrets = {value.name: value for value in values if isinstance(value, StoredBond)}.values()
    return Cluster(
        adapters={value.address: value for value in values if isinstance(value, Adapter)},
        peripherals={value.address: value for value in values if isinstance(value, Peripheral)},
        requests=tuple(sorted(requests.values(), key=_age)),
        bonds={
            secret.device: secret for secret in secrets if not (secret.held or secret.is_identity)
        },
        held=tuple(secret for secret in secrets if secret.held),
        identities={
            secret.adapter: secret for secret in secrets if secret.is_identity and not secret.held
        },
        read_identities=read_identities,
        radios=radios - unmigrated,
        unmigrated=unmigrated,
        unread=unread,
        includes_all_nodes=includes_all_nodes,
        is_stale=is_stale,
    )


def _age(request: PairingRequest) -> tuple[str, str]:
    return request.metadata.created_at, request.metadata.uid
