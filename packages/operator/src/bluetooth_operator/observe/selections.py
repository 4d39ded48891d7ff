"""Which objects an operator watches: those of its own radios, so that other nodes cost it nothing.

The fields in the selectors are `selectableFields` of the CustomResourceDefinitions.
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


@dataclass(frozen=True, slots=True)
class Selection:
    """The objects of one kind that match a label selector and a field selector."""

    resource: Resource
    labels: str | None = None
    fields: str | None = None


_ALL_PERIPHERALS = Selection(PERIPHERALS, names.ADAPTER_LABEL)
# For the leader. It needs no key.
WHOLE_CLUSTER = (Selection(ADAPTERS), _ALL_PERIPHERALS, Selection(PAIRINGREQUESTS))


def for_choosing(own: Iterable[Value]) -> tuple[Selection, ...]:
    """All Peripherals while a user chooses a device, which may be in use on another node.

    Not by name, because anyone in range could then start watches.
    """
    requests = (value for value in own if isinstance(value, PairingRequest))
    is_choosing = any(it.status.phase == "Open" and it.device is None for it in requests)
    return (_ALL_PERIPHERALS,) if is_choosing else ()


def on_node(resource: Resource, node: str) -> Selection:
    """The Adapters or the Peripherals that were last seen on a node."""
    return Selection(resource, fields=f"status.node={node}")


def of_radio(radio: Address) -> tuple[Selection, ...]:
    """All objects of a radio."""
    label = f"{names.ADAPTER_LABEL}={radio.dashes}"
    return (
        Selection(ADAPTERS, fields=f"metadata.name={radio.dashes}"),
        Selection(PERIPHERALS, label),
        Selection(PAIRINGREQUESTS, fields=f"spec.adapter={radio.dashes}"),
        Selection(SECRETS, label),
        Selection(SECRETS, f"{names.HELD_LABEL}={radio.dashes}"),
    )


def of_identity(radio: Address) -> tuple[Selection, ...]:
    """Return the selections for the Secret with a radio's identity key, and for a held copy."""
    return (
        Selection(SECRETS, fields=f"metadata.name={identity_name(radio)}"),
        Selection(SECRETS, f"{names.HELD_LABEL}={radio.dashes}"),
    )


def last_seen_on(node: str, values: Iterable[Value]) -> set[Address]:
    """The radios that were last seen on a node. If the Adapter was deleted, its Peripherals say."""
    values = list(values)
    adapters = [value for value in values if isinstance(value, Adapter)]
    of_peripherals = {
        value.adapter
        for value in values
        if isinstance(value, Peripheral) and value.adapter and value.status.node == node
    }
    here = {adapter.address for adapter in adapters if adapter.status.node == node}
    return here | (of_peripherals - {adapter.address for adapter in adapters})


def by_name(own: Iterable[Value], paired: Iterable[Address]) -> Iterator[tuple[Address, Selection]]:
    """The Secrets and Peripherals that the objects of the node's radios name, but do not include.

    They can belong to another radio, or be on their way to one. So they do not count as absent
    until they were read by name. `paired` are the devices that are being paired here, or whose keys
    the node has: no two watches are in step, so one alone never shows that an object is gone.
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
