"""The API server accepts valid objects of the three kinds, and refuses others with clear messages."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator
from typing import Any

import pytest
from bluetooth_operator.plan.controllers.cable import usb_cable_message
from bluetooth_operator.plan.controllers.controller import controllers

from harness.cluster.client import DRY_RUN, ApiClient, check_error
from harness.cluster.controlplane import ControlPlane
from tools.compatibility import samples

pytestmark = pytest.mark.api

API = "/apis/bluetooth.liken.sh/v1alpha1"
ADAPTERS, PERIPHERALS = f"{API}/adapters", f"{API}/peripherals"
REQUESTS = f"{API}/namespaces/default/pairingrequests"

RADIO, PAD = "04-4a-69-66-92-27", "a0-ab-51-33-b7-12"
PAD_ADDRESS = "A0:AB:51:33:B7:12"
NOW = "2026-01-02T03:04:05Z"

Object = dict[str, Any]


def custom_resource(kind: str, name: str, spec: Object | None = None) -> Object:
    obj: Object = {
        "apiVersion": "bluetooth.liken.sh/v1alpha1",
        "kind": kind,
        "metadata": {"name": name},
    }
    return obj if spec is None else obj | {"spec": spec}


def request(**spec: object) -> Object:
    return custom_resource("PairingRequest", "pad", {"adapter": RADIO, **spec})


def condition(**fields: object) -> Object:
    return {
        "type": "Ready",
        "status": "True",
        "reason": "Powered",
        "message": "",
        "lastTransitionTime": NOW,
        **fields,
    }


ADAPTER_NAME = "the name of an Adapter must be the address of its radio in lower case with dashes"
PERIPHERAL_NAME = (
    "the name of a Peripheral must be the address of its device in lower case with dashes"
)


@pytest.mark.parametrize(
    ("name", "spec", "error"),
    [
        pytest.param(RADIO, None, None, id="no spec at all"),
        pytest.param(RADIO, {}, None, id="an empty spec"),
        pytest.param(RADIO, {"alias": "Living room"}, None, id="an alias"),
        pytest.param(RADIO, {"alias": ""}, None, id="an empty alias"),
        pytest.param(RADIO, {"alias": "a" * 248}, None, id="the longest alias"),
        pytest.param(RADIO, {"alias": "ä" * 124}, None, id="the longest alias of two-byte letters"),
        pytest.param(RADIO, {"alias": "a" * 249}, "may not be more than 248", id="one too many"),
        pytest.param(
            RADIO,
            {"alias": "ä" * 125},
            "alias must have at most 248 bytes of UTF-8",
            id="bytes count",
        ),
        pytest.param(
            RADIO, {"alias": "a\nb"}, "must not contain control characters", id="a line break"
        ),
        pytest.param(RADIO, {"alias": 7}, "must be of type string", id="a number"),
        pytest.param(RADIO, {"power": True}, 'unknown field "spec.power"', id="an unknown field"),
        pytest.param("hci0", None, ADAPTER_NAME, id="a name that is not an address"),
        pytest.param("04:4a:69:66:92:27", None, ADAPTER_NAME, id="colons"),
        pytest.param("04-4a-69-66-92", None, ADAPTER_NAME, id="five pairs"),
        pytest.param("04-4a-69-66-92-2g", None, ADAPTER_NAME, id="no hexadecimal digit"),
        pytest.param("04-4A-69-66-92-27", None, "Invalid value", id="upper case"),
        pytest.param("04-4a-69-66-92-27-media", None, ADAPTER_NAME, id="more than the address"),
    ],
)
def test_only_valid_adapters_are_accepted(
    client: ApiClient, name: str, spec: Object | None, error: str | None
) -> None:
    check_error(
        client.call("POST", ADAPTERS + DRY_RUN, custom_resource("Adapter", name, spec)).error, error
    )


@pytest.mark.parametrize(
    ("name", "spec", "error"),
    [
        pytest.param(PAD, None, None, id="no spec at all"),
        pytest.param(PAD, {"alias": "Player 1", "trusted": False}, None, id="all fields"),
        pytest.param(PAD, {"trusted": "yes"}, "must be of type boolean", id="a word for a boolean"),
        pytest.param(PAD, {"alias": "b" * 249}, "may not be more than 248", id="a long alias"),
        pytest.param(
            PAD,
            {"alias": "\x1b[0m"},
            "must not contain control characters",
            id="an escape sequence",
        ),
        pytest.param("dualsense", None, PERIPHERAL_NAME, id="a name that is not an address"),
        pytest.param(PAD, {"adapter": RADIO}, 'unknown field "spec.adapter"', id="unknown field"),
    ],
)
def test_only_valid_peripherals_are_accepted(
    client: ApiClient, name: str, spec: Object | None, error: str | None
) -> None:
    check_error(
        client.call("POST", PERIPHERALS + DRY_RUN, custom_resource("Peripheral", name, spec)).error,
        error,
    )


SPEC_ADAPTER = "adapter must be the name of an Adapter, such as 04-4a-69-66-92-27"
SPEC_DEVICE = "device must be empty or one address with colons or dashes"


@pytest.mark.parametrize(
    ("body", "error"),
    [
        pytest.param(request(), None, id="an adapter is enough"),
        pytest.param(
            custom_resource("PairingRequest", "pad"), "spec: Required value", id="no spec"
        ),
        pytest.param(
            custom_resource("PairingRequest", "pad", {}),
            "spec.adapter: Required value",
            id="no adapter",
        ),
        pytest.param(request(adapter=""), SPEC_ADAPTER, id="an empty adapter"),
        pytest.param(request(adapter="hci0"), SPEC_ADAPTER, id="a kernel name"),
        pytest.param(request(adapter="04:4A:69:66:92:27"), SPEC_ADAPTER, id="the address itself"),
        pytest.param(request(windowSeconds=15), None, id="the shortest window"),
        pytest.param(request(windowSeconds=900), None, id="the longest window"),
        pytest.param(
            request(windowSeconds=14), "should be greater than or equal to 15", id="too short"
        ),
        pytest.param(
            request(windowSeconds=901), "should be less than or equal to 900", id="too long"
        ),
        pytest.param(request(windowSeconds=60.5), "must be of type integer", id="half seconds"),
        pytest.param(request(windowSeconds="60"), "must be of type integer", id="a word"),
        pytest.param(request(device=""), None, id="no approval"),
        pytest.param(request(device=PAD_ADDRESS), None, id="approved from the start"),
        pytest.param(request(device=PAD_ADDRESS.lower()), None, id="lower case with colons"),
        pytest.param(request(device=PAD), None, id="lower case with dashes"),
        pytest.param(request(device=PAD.upper()), None, id="upper case with dashes"),
        pytest.param(request(device="A0:AB-51:33-B7:12"), SPEC_DEVICE, id="colons and dashes"),
        pytest.param(request(device="A0AB5133B712"), SPEC_DEVICE, id="digits alone"),
        pytest.param(request(device="DualSense"), SPEC_DEVICE, id="a name"),
        pytest.param(request(device=f" {PAD_ADDRESS}"), SPEC_DEVICE, id="a blank before"),
        pytest.param(request(device=f"{PAD_ADDRESS}\n"), SPEC_DEVICE, id="a line break after"),
        pytest.param(request(device=f"{PAD_ADDRESS},{PAD_ADDRESS}"), SPEC_DEVICE, id="two"),
        pytest.param(request(device="x" * 65), "may not be more than 64", id="far too long"),
        pytest.param(request(confirm="012345"), None, id="a number as text"),
        pytest.param(request(confirm="yes"), "confirm must be a number", id="a word as a number"),
        pytest.param(request(ttlSecondsAfterFinished=0), None, id="deleted at once"),
        pytest.param(
            request(ttlSecondsAfterFinished=-1),
            "should be greater than or equal to 0",
            id="a negative time to live",
        ),
        pytest.param(
            request(ttlSecondsAfterFinished=2**31), "spec.ttlSecondsAfterFinished", id="68 years"
        ),
        pytest.param(request(force=True), 'unknown field "spec.force"', id="an unknown field"),
    ],
)
def test_only_valid_pairing_requests_are_accepted(
    client: ApiClient, body: Object, error: str | None
) -> None:
    check_error(client.call("POST", REQUESTS + DRY_RUN, body).error, error)


def test_missing_fields_get_their_defaults(client: ApiClient) -> None:
    def created_spec(path: str, obj: Object) -> object:
        response = client.call("POST", path + DRY_RUN, obj)
        assert response.error is None
        return response.body["spec"]

    assert created_spec(ADAPTERS, custom_resource("Adapter", RADIO)) == {}
    assert created_spec(PERIPHERALS, custom_resource("Peripheral", PAD)) == {
        "sharedWithNode": False,
        "trusted": True,
        "useCable": False,
    }
    assert created_spec(REQUESTS, request()) == {
        "adapter": RADIO,
        "windowSeconds": 180,
        "device": "",
        "ttlSecondsAfterFinished": 86400,
    }


def test_the_command_in_the_message_about_a_cable_allows_the_cable(
    client: ApiClient, deployed: ControlPlane
) -> None:
    world = samples.world()
    (controller,) = controllers(world)
    command = usb_cable_message(world, controller).partition("run: kubectl ")[2]
    path = f"{PERIPHERALS}/{controller.address.dashes}"
    client.create(PERIPHERALS, custom_resource("Peripheral", controller.address.dashes))
    try:
        deployed.kubectl(*shlex.split(command))
        assert client.call("GET", path).body["spec"]["useCable"] is True
    finally:
        client.delete(path)


@pytest.fixture
def pending(client: ApiClient) -> Iterator[str]:
    """The path of a request without an approved device."""
    client.create(REQUESTS, request())
    yield f"{REQUESTS}/pad"
    client.delete(f"{REQUESTS}/pad")


DEVICE_IS_SET = "device cannot be changed after it has been set"


@pytest.mark.parametrize(
    ("approved", "change", "error"),
    [
        pytest.param("", {"device": PAD_ADDRESS}, None, id="the approval"),
        pytest.param("", {"device": PAD}, None, id="the approval by name"),
        pytest.param("", {"device": "pad"}, SPEC_DEVICE, id="an approval of no address"),
        pytest.param("", {"windowSeconds": 600}, None, id="a longer window"),
        pytest.param(
            "", {"adapter": "00-11-22-33-44-55"}, "adapter cannot be changed", id="another adapter"
        ),
        pytest.param(PAD_ADDRESS, {"device": PAD_ADDRESS}, None, id="approved again"),
        pytest.param(
            PAD_ADDRESS, {"device": "00:11:22:33:44:55"}, DEVICE_IS_SET, id="another device"
        ),
        pytest.param(PAD_ADDRESS, {"device": ""}, DEVICE_IS_SET, id="taken back"),
        pytest.param(PAD_ADDRESS, {"device": None}, DEVICE_IS_SET, id="taken back by removal"),
        pytest.param(PAD_ADDRESS, {"ttlSecondsAfterFinished": 0}, None, id="gone sooner"),
    ],
)
def test_only_valid_changes_of_a_pairing_request_are_accepted(
    client: ApiClient, pending: str, approved: str, change: Object, error: str | None
) -> None:
    if approved:
        assert client.patch(pending, {"spec": {"device": approved}}).error is None
    check_error(client.patch(pending + DRY_RUN, {"spec": change}).error, error)


@pytest.fixture
def status_paths(client: ApiClient) -> Iterator[dict[str, str]]:
    """Kind -> path of the status of one existing object."""
    objects = {
        "Adapter": (ADAPTERS, custom_resource("Adapter", RADIO)),
        "Peripheral": (PERIPHERALS, custom_resource("Peripheral", PAD)),
        "PairingRequest": (REQUESTS, request()),
    }
    for path, obj in objects.values():
        client.create(path, obj)
    paths = {kind: f"{path}/{obj['metadata']['name']}" for kind, (path, obj) in objects.items()}
    yield {kind: f"{path}/status" for kind, path in paths.items()}
    for path in paths.values():
        client.delete(path)


COMPLETE_STATUS: dict[str, Object] = {
    "Adapter": {
        "observedGeneration": 1,
        "address": "04:4A:69:66:92:27",
        "node": "liken-1",
        "powered": True,
        "conditions": [condition(observedGeneration=1)],
    },
    "Peripheral": {
        "observedGeneration": 1,
        "address": PAD_ADDRESS,
        "deviceName": "DualSense Wireless Controller",
        "adapter": RADIO,
        "node": "liken-1",
        "connected": True,
        "bonded": True,
        "battery": 85,
        "inputs": ["accelerometer", "joystick", "touchpad"],
        "claims": ["games/living-room-pad"],
        "secret": f"bluetooth-bond-{PAD}",
        "operatorNamespace": "bluetooth-system",
        "pairedAt": NOW,
        "request": "default/pad",
        "conditions": [
            condition(type=name)
            for name in ("Ready", "Connected", "Bonded", "BondStored", "InputReady")
        ],
    },
    "PairingRequest": {
        "observedGeneration": 1,
        "phase": "Open",
        "windowClosesAt": NOW,
        "seen": [
            {"address": PAD_ADDRESS, "name": "DualSense", "firstSeen": NOW, "kind": "gamepad"},
            {"address": "00:11:22:33:44:55"},
        ],
        "peripheral": PAD,
        "passkey": {"digits": "000042", "entered": 3},
        "finishedAt": NOW,
        "message": "approve an address",
        "conditions": [condition()],
    },
}


@pytest.mark.parametrize("kind", list(COMPLETE_STATUS))
def test_a_status_keeps_all_fields(
    client: ApiClient, status_paths: dict[str, str], kind: str
) -> None:
    response = client.patch(status_paths[kind], {"status": COMPLETE_STATUS[kind]})
    assert response.error is None
    assert response.body["status"] == COMPLETE_STATUS[kind]


def seen_devices(count: int) -> list[Object]:
    return [{"address": f"00:00:00:00:00:{number:02X}"} for number in range(count)]


@pytest.mark.parametrize(
    ("kind", "status", "error"),
    [
        ("Adapter", {"address": "04:4a:69:66:92:27"}, "status.address"),
        ("Adapter", {"address": "00:11:22:33:44:55"}, "must be the address in the name"),
        ("Adapter", {"conditions": [condition(), condition()]}, "Duplicate value"),
        ("Adapter", {"conditions": [condition(status="yes")]}, 'supported values: "True"'),
        ("Adapter", {"conditions": [condition(reason="")]}, "conditions[0].reason"),
        ("Adapter", {"conditions": [condition(reason="two words")]}, "conditions[0].reason"),
        ("Adapter", {"conditions": [condition(lastTransitionTime="now")]}, "lastTransitionTime"),
        ("Adapter", {"conditions": [{"type": "Ready"}]}, "conditions[0].status: Required value"),
        ("Peripheral", {"address": "00:11:22:33:44:55"}, "must be the address in the name"),
        ("Peripheral", {"battery": 101}, "should be less than or equal to 100"),
        ("Peripheral", {"battery": -1}, "should be greater than or equal to 0"),
        ("Peripheral", {"inputs": ["key", "key"]}, "Duplicate value"),
        ("Peripheral", {"claims": ["a/b", "a/b"]}, "Duplicate value"),
        ("Peripheral", {"pairedAt": "yesterday"}, "status.pairedAt"),
        ("PairingRequest", {"phase": "Done"}, 'supported values: "Pending"'),
        ("PairingRequest", {"seen": seen_devices(16)}, None),
        ("PairingRequest", {"seen": seen_devices(17)}, "must have at most 16 items"),
        ("PairingRequest", {"seen": seen_devices(2) + seen_devices(1)}, "Duplicate value"),
        ("PairingRequest", {"seen": [{"name": "pad"}]}, "seen[0].address: Required value"),
        ("PairingRequest", {"seen": [{"address": PAD}]}, "seen[0].address"),
        ("PairingRequest", {"passkey": {"digits": "1" * 17}}, "may not be more than 16"),
    ],
)
def test_only_a_valid_status_is_accepted(
    client: ApiClient, status_paths: dict[str, str], kind: str, status: Object, error: str | None
) -> None:
    check_error(client.patch(status_paths[kind] + DRY_RUN, {"status": status}).error, error)


def test_a_write_of_the_status_does_not_change_the_spec(
    client: ApiClient, status_paths: dict[str, str]
) -> None:
    response = client.patch(status_paths["PairingRequest"], {"spec": {"device": PAD_ADDRESS}})
    assert response.error is None
    assert response.body["spec"]["device"] == ""
    assert response.body["metadata"]["generation"] == 1


def rows(text: str) -> list[list[str]]:
    """Split kubectl's table into rows of cells, which at least three blanks separate."""
    return [re.split(r" {3,}", line.rstrip()) for line in text.splitlines()]


TABLES = {
    "adapters": (
        ["NAME", "NODE", "POWERED", "READY", "REASON", "AGE"],
        [RADIO, "liken-1", "true", "True", "Powered"],
    ),
    "peripherals": (
        ["NAME", "DEVICE", "NODE", "CONNECTED", "IN USE BY", "READY", "REASON", "AGE"],
        [
            PAD,
            "DualSense Wireless Controller",
            "liken-1",
            "true",
            "games/living-room-pad",
            "True",
            "Powered",
        ],
    ),
    "pairingrequests": (
        ["NAME", "PHASE", "DEVICE", "PASSKEY", "MESSAGE", "AGE"],
        ["pad", "Open", PAD_ADDRESS, "000042", "approve an address"],
    ),
}
WIDE = {
    "adapters": ["ALIAS", "MESSAGE"],
    "peripherals": ["ALIAS", "ADAPTER", "LINK", "BATTERY", "INPUTS", "MESSAGE"],
    "pairingrequests": ["ADAPTER", "CLOSES AT", "SEEN", "PERIPHERAL"],
}


@pytest.fixture
def complete_status(client: ApiClient, status_paths: dict[str, str]) -> None:
    for kind, path in status_paths.items():
        assert client.patch(path, {"status": COMPLETE_STATUS[kind]}).error is None
    request_path = status_paths["PairingRequest"].removesuffix("/status")
    assert client.patch(request_path, {"spec": {"device": PAD_ADDRESS}}).error is None


@pytest.mark.usefixtures("complete_status")
@pytest.mark.parametrize("kind", list(TABLES))
def test_kubectl_get_prints_the_state(deployed: ControlPlane, kind: str) -> None:
    header, row = TABLES[kind]
    printed_header, printed_row = rows(deployed.kubectl("get", kind))
    assert printed_header == header
    assert printed_row[:-1] == row  # without the age
    wide, _ = rows(deployed.kubectl("get", kind, "-o", "wide"))
    assert wide == header + WIDE[kind]


@pytest.mark.usefixtures("complete_status")
def test_kubectl_get_bluetooth_lists_all_three_kinds(deployed: ControlPlane) -> None:
    names = deployed.kubectl("get", "bluetooth", "--all-namespaces", "-o", "name").split()
    assert sorted(names) == [
        f"adapter.bluetooth.liken.sh/{RADIO}",
        "pairingrequest.bluetooth.liken.sh/pad",
        f"peripheral.bluetooth.liken.sh/{PAD}",
    ]


@pytest.mark.parametrize(
    ("field", "text"),
    [
        ("adapter", "one Bluetooth radio of one node"),
        ("adapter.status.conditions", "Ready is True if the radio can pair"),
        ("bta.spec.alias", "The name that the radio shows to other devices"),
        ("peripheral", "If you delete the Peripheral, the device is unpaired"),
        ("btp.spec.trusted", "Whether the device may connect to the radio"),
        ("pairingrequest", "The operator never pairs a device without this approval"),
        ("btr.spec.device", "To approve a device, copy its address from status.seen"),
        ("pairingrequest.spec.windowSeconds", "The number of seconds for which the radio listens"),
    ],
)
def test_kubectl_explain_describes_the_fields(
    deployed: ControlPlane, field: str, text: str
) -> None:
    assert text in " ".join(deployed.kubectl("explain", field).split())
