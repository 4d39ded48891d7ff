"""The operator and the plugin agree on whether a device is blocked, shared or reserved.

Each has its own copy of that rule, because the plugin installs alone.
"""

import base64

import pytest
from bluetooth_operator.kinds.bond_secret import parse_secret, secret_manifest
from bluetooth_operator.kinds.json_conversion import RawObject
from bluetooth_operator.kinds.peripheral import Peripheral
from bluetooth_operator.kinds.restrictions import Restrictions
from bluetooth_operator.plan.controllers.trust import restrictions_of
from bluetooth_operator.world import Cluster, World
from kubectl_bluetooth.cluster import stored_keys

from tools.compatibility.samples import BOND

BLOCKED, SHARED, RESERVED = {"trusted": False}, {"sharedWithNode": True}, {"reservedFor": "work"}
MARKS = {"blocked": "true", "shared-with-node": "true", "reserved-for": "work"}


def peripheral(spec, **status):
    return {"metadata": {"name": BOND.device.dashes}, "spec": spec, "status": status}


def secret(marks, *, file_says_blocked=False):
    made = secret_manifest(BOND, "bluetooth-system")
    made["metadata"]["annotations"] = {f"bluetooth.liken.sh/{name}": marks[name] for name in marks}
    if file_says_blocked:
        info = b"[General]\nBlocked=true\n" + BOND.files["info"]
        made["data"]["info"] = base64.b64encode(info).decode()
    return made


# The Peripheral and the Secret -> the fields of the spec that keep the device from pods.
RULES = {
    "neither object": (None, None, {}),
    "no restriction": (peripheral({"trusted": True, "sharedWithNode": False}), secret({}), {}),
    "a Peripheral alone": (peripheral(BLOCKED | SHARED | RESERVED), None, BLOCKED | SHARED | RESERVED),
    "a Secret alone": (None, secret(MARKS), BLOCKED | SHARED | RESERVED),
    "only shared": (None, secret({"shared-with-node": "true"}), SHARED),
    "only reserved": (None, secret({"reserved-for": "work"}), RESERVED),
    "other values": (None, secret({"blocked": "false", "shared-with-node": "yes", "reserved-for": ""}), {}),
    "a user has ended all three": (peripheral({}), secret(MARKS), {}),
    "a handover": (peripheral({"reservedFor": "games"}), secret(MARKS), {"reservedFor": "games"}),
    "the operator's reservation is not kept": (peripheral({}, reservation={"namespace": "desk"}), secret({}), {}),
    "nor does it replace the spec": (peripheral(RESERVED, reservation={"namespace": "desk"}), None, RESERVED),
    "only bluetoothd's file has the block": (None, secret({}, file_says_blocked=True), BLOCKED),
    "the annotation overrides that file": (None, secret({"blocked": "false"}, file_says_blocked=True), {}),
    "so does the Peripheral": (peripheral({}), secret({}, file_says_blocked=True), {}),
}  # fmt: skip
pytestmark = pytest.mark.parametrize(("device", "key", "expected"), RULES.values(), ids=RULES)


def test_the_operator(device, key, expected):
    address = BOND.device
    cluster = Cluster(
        peripherals={address: Peripheral.parse(RawObject(device))} if device else {},
        bonds={address: parse_secret(key)} if key else {},
    )
    world = World(now=0, node="den", namespace="bluetooth-system", cluster=cluster)
    restrictions = restrictions_of(world, address)
    assert restrictions.spec() == expected
    written = {"metadata": {"annotations": restrictions.annotations()}}
    assert stored_keys.restrictions(None, written) == expected, "the plugin reads what it writes"


def test_the_plugin(device, key, expected):
    assert stored_keys.restrictions(device, key) == expected
    patch = stored_keys.restriction_patch(secret({}), expected)["metadata"]["annotations"]
    written = {name: text for name, text in patch.items() if text is not None}
    assert Restrictions.parse(written).spec() == expected, "the operator reads what it writes"
