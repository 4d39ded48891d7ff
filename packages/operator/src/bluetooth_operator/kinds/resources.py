"""The API group, version and names of the operator's custom resources, and of DeviceTaintRules."""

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
# The client uses whichever version of this kind the API server has.
DEVICETAINTRULES = Resource(
    "resource.k8s.io", "v1", "devicetaintrules", "DeviceTaintRule", namespaced=False
)
