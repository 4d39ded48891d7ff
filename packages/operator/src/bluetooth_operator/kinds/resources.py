"""The API group, version and names of the operator's three custom resources, for the client."""

from __future__ import annotations

from draplugin.kube import Resource

from .. import names

ADAPTERS = Resource(names.GROUP, names.VERSION, "adapters", "Adapter", namespaced=False)
PERIPHERALS = Resource(
    names.GROUP,
    names.VERSION,
    "peripherals",
    "Peripheral",
    namespaced=False,
    managed_fields_with=names.PLAYER_ANNOTATION,
)
PAIRINGREQUESTS = Resource(names.GROUP, names.VERSION, "pairingrequests", "PairingRequest")
