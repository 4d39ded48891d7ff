"""Defines which Kubernetes objects an operator watches.

It normally watches only the objects of its own radios, so that other nodes cause it no load. The
fields in the selectors are `selectableFields` of the CustomResourceDefinitions.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from bluezclient import Address
from draplugin.kube import SECRETS, Resource

from .. import names
from ..kinds.adapter import Adapter
from ..kinds.bond_secret import StoredBond, identity_name, secret_name
from ..kinds.metadata import parse_address
from ..kinds.pairing_request import PairingRequest
from ..kinds.peripheral import Peripheral
from ..kinds.resources import ADAPTERS, PAIRINGREQUESTS, PERIPHERALS

Value = Adapter | Peripheral | PairingRequest | StoredBond

# Tenants write PairingRequests and ResourceClaims, and each can be larger than a megabyte. The text
# of a whole page is in memory while it is parsed, so these kinds are listed in small pages.
TENANT_PAGE_SIZE = 10


@dataclass(frozen=True, slots=True)
class Selection:
    """The subject of one watch: the objects of a kind that match a label and a field selector."""

    resource: Resource
    labels: str | None = None
    fields: str | None = None


_ALL_PERIPHERALS = Selection(PERIPHERALS, names.ADAPTER_LABEL)
# The additional watches of the leader. They include no Secrets, because the leader needs no keys.
WHOLE_CLUSTER = (Selection(ADAPTERS), _ALL_PERIPHERALS, Selection(PAIRINGREQUESTS))


def for_choosing(own: Iterable[Value]) -> tuple[Selection, ...]:
    """Return a watch of all Peripherals if a PairingRequest waits for a user to choose a device.

    The user may choose a device that is in use on another node. The Peripherals of the seen devices
    are not watched by name, because anyone in radio range could then make the operator start
    watches. `own` are the objects of this node's radios.
    """
    requests = (value for value in own if isinstance(value, PairingRequest))
    is_choosing = any(
        request.status.phase == "Open" and request.device is None for request in requests
    )
    return (_ALL_PERIPHERALS,) if is_choosing else ()


def on_node(resource: Resource, node: str) -> Selection:
    """Return the selection of the Adapters or the Peripherals that were last seen on a node."""
    return Selection(resource, fields=f"status.node={node}")


def of_radio(radio: Address) -> tuple[Selection, ...]:
    """Return the selections of a radio's Adapter, Peripherals, PairingRequests and bond Secrets."""
    label = f"{names.ADAPTER_LABEL}={radio.dashes}"
    return (
        Selection(ADAPTERS, fields=f"metadata.name={radio.dashes}"),
        Selection(PERIPHERALS, label),
        Selection(PAIRINGREQUESTS, fields=f"spec.adapter={radio.dashes}"),
        Selection(SECRETS, label),
        Selection(SECRETS, f"{names.HELD_LABEL}={radio.dashes}"),
    )


def of_identity(radio: Address) -> tuple[Selection, ...]:
    """Return what to watch for a radio's identity key: its Secret, and the radio's held Secrets.

    A held Secret stores a key until a user adopts or discards it, and can store an identity key.
    """
    return (
        Selection(SECRETS, fields=f"metadata.name={identity_name(radio)}"),
        Selection(SECRETS, f"{names.HELD_LABEL}={radio.dashes}"),
    )


def last_seen_on(node: str, values: Iterable[Value]) -> set[Address]:
    """Return the radios that these objects show as last seen on a node.

    The status of a radio's Adapter decides. If the Adapter was deleted, its Peripherals decide.
    """
    values = list(values)
    adapters = [value for value in values if isinstance(value, Adapter)]
    of_peripherals = {
        value.adapter
        for value in values
        if isinstance(value, Peripheral) and value.adapter and value.last_node == node
    }
    here = {adapter.address for adapter in adapters if adapter.status.node == node}
    return here | (of_peripherals - {adapter.address for adapter in adapters})


def by_name(own: Iterable[Value], paired: Iterable[Address]) -> Iterator[tuple[Address, Selection]]:
    """Yield a single-object watch for each Secret and Peripheral of a device that `own` lacks.

    `own` are the objects of this node's radios. A device that they mention can have a Secret or a
    Peripheral that belongs to another radio, or is being moved to one. So that object does not
    count as absent until it was read by name. Each watch is yielded together with its device.

    `paired` adds the devices that are being paired here, or whose keys are on this node. Watches
    are not synchronised with each other, so one watch alone never proves that an object is gone.
    """
    own = list(own)
    secrets = {value.device for value in own if isinstance(value, StoredBond) and not value.held}
    peripherals = {value.address for value in own if isinstance(value, Peripheral)}
    approved = (
        device
        for value in own
        if isinstance(value, PairingRequest) and value.status.phase == "Open"
        for device in (value.device, parse_address(value.status.peripheral))
        if device is not None
    )
    for device in sorted({*secrets, *peripherals, *approved, *paired}):
        if device not in secrets:
            yield device, Selection(SECRETS, fields=f"metadata.name={secret_name(device)}")
        if device not in peripherals:
            yield device, Selection(PERIPHERALS, fields=f"metadata.name={device.dashes}")
