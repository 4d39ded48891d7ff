"""The ResourceSlices that the operator publishes for the Peripherals of a test."""

from draplugin.kube import DEVICECLASSES, NODES, RESOURCESLICES
from kubectl_bluetooth.model.claims.single_claim import device_class
from kubectl_bluetooth.model.kinds.peripherals import Peripheral
from kubectl_bluetooth.model.names import GROUP

NODE = "den"


def _device(known):
    values = {
        **dict.fromkeys(known.inputs, True),
        "address": known.address,
        "name": known.alias or known.own_name,
        "connected": known.connected.status == "True",
        "input": True,
        "inputKind": known.input_kind,
        "reservedFor": known.reserved_for,
        "unavailable": "unpairing" * known.is_deleted
        or "blocked" * known.is_blocked
        or "sharedWithNode" * known.belongs_to_node,
    }
    attributes = {
        key: {"bool" if isinstance(value, bool) else "string": value}
        for key, value in values.items()
        if value != ""
    }
    return {"name": known.name, "attributes": attributes}


def put_node(api, heartbeat=0, labels=(), **spec):
    metadata = {"name": NODE, "labels": {"kubernetes.io/hostname": NODE, **dict(labels)}}
    status = {"conditions": [{"type": "Ready", "lastHeartbeatTime": str(heartbeat)}]}
    api.put(NODES, {"metadata": metadata, "spec": spec, "status": status})


def follow_peripherals(api):
    """Add a Node and the DeviceClass, and publish the slice after each change of a Peripheral."""

    def publish():
        paired = (Peripheral.parse(it) for key, it in api.objects.items() if key[0] == "Peripheral")
        on_first = sorted(paired, key=lambda known: known.connected.status != "True")
        devices = [_device(known) for known in on_first if known.inputs]
        spec = {"driver": GROUP, "nodeName": NODE, "pool": {"name": NODE}, "devices": devices}
        api.put(RESOURCESLICES, {"metadata": {"name": NODE}, "spec": spec})

    put_node(api)
    api.put(DEVICECLASSES, device_class())
    api.operator = publish
