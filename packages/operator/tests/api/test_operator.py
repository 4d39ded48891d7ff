"""The whole operator against a real API server: composed, woken, restarted and ended."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Mapping, Sequence
from typing import Any

import pytest
from bluetooth_operator import names
from bluetooth_operator.act.api import node_events
from bluetooth_operator.kinds.reasons import Reason
from bluetooth_operator.kinds.resources import ADAPTERS, PAIRINGREQUESTS, PERIPHERALS
from bluetooth_operator.plan.claims import readers
from draplugin import ClaimRef
from draplugin.kube import PODS, RESOURCECLAIMS, RESOURCESLICES, SECRETS, Object
from draplugin.testing._kubelet import PrepareFailed

from harness.cluster.kubectl import Kubectl
from harness.waiting import until

from . import conftest
from .conftest import KEYS_NODE, NODE, PAD, RADIO, System

pytestmark = [pytest.mark.api, pytest.mark.quick]

HCI0 = "/org/bluez/hci0"
DEVICE = f"{HCI0}/{PAD.path_segment}"


def reason(found: Object, type_: str) -> str:
    """The reason of a condition."""
    conditions = found.get("status", {}).get("conditions", [])
    return next((item["reason"] for item in conditions if item["type"] == type_), "")


async def pair(system: System) -> None:
    """From a PairingRequest to a Peripheral that can be claimed."""
    await system.create_request()
    system.turn_on()
    where = (PAIRINGREQUESTS, "pad")
    await system.wait_for(*where, lambda it: it.get("status", {}).get("seen"), system.namespace)
    patch = {"spec": {"device": PAD.colons}}
    await system.api.patch(*where, patch, system.namespace)
    await system.bluez_property(DEVICE, "Bonded", True)
    system.write_bond()
    await system.wait_for(*where, lambda it: it["status"]["phase"] == "Paired", system.namespace)
    await system.wait_for(PERIPHERALS, PAD.dashes, lambda it: reason(it, "Ready") == "Ready")


def taints_of(resource_slice: Object, name: str) -> list[str] | None:
    """The keys of the taints of a device; None if the slice does not list it."""
    devices = {device["name"]: device for device in resource_slice["spec"].get("devices", [])}
    device = devices.get(name)
    return None if device is None else [taint["key"] for taint in device.get("taints", [])]


async def taints(system: System, *expected: str) -> None:
    """Wait until the controller's device has these taints and no others."""

    def matches(found: Object) -> bool:
        return taints_of(found, PAD.dashes) == [f"{names.DRIVER}/{name}" for name in expected]

    await system.wait_for(RESOURCESLICES, f"{NODE}-{names.DRIVER}", matches)


# A claim on the joystick events of a controller.
JOYSTICK: Mapping[str, Any] = {
    "requests": [{"name": "controller", "exactly": {"deviceClassName": "bluetooth-input"}}],
    "config": [
        {
            "requests": ["controller"],
            "opaque": {"driver": names.DRIVER, "parameters": {"inputs": ["joystick"]}},
        }
    ],
}


async def create_claim(system: System, devices: Mapping[str, Any]) -> tuple[Object, Object]:
    """Create a claim with this `spec.devices`, and a pod that uses it."""
    metadata = {"name": "pad", "namespace": system.namespace}
    claim = {
        "apiVersion": RESOURCECLAIMS.api_version,
        "kind": RESOURCECLAIMS.kind,
        "metadata": metadata,
        "spec": {"devices": devices},
    }
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": metadata,
        "spec": {
            # The test allocates the device, not the scheduler.
            "schedulerName": "none",
            "containers": [{"name": "player", "image": "player"}],
            "resourceClaims": [{"name": "controller", "resourceClaimName": "pad"}],
        },
    }
    return await system.api.create(RESOURCECLAIMS, claim), await system.api.create(PODS, pod)


async def prepare(
    system: System,
    name: str = PAD.dashes,
    devices: Mapping[str, Any] = JOYSTICK,
    of_classes: Sequence[Object] = (),
    annotations: Mapping[str, str] | None = None,
) -> ClaimRef:
    """Allocate a device to a new claim, as the scheduler does, and let the kubelet prepare it.

    `of_classes` are the parameters that the scheduler has copied from the classes.
    """
    claim, pod = await create_claim(system, devices)
    if annotations:
        patch = {"metadata": {"annotations": annotations}}
        await system.api.patch(RESOURCECLAIMS, "pad", patch, system.namespace)
    device = {"driver": names.DRIVER, "pool": NODE, "device": name, "request": "controller"}
    config = [{"source": "FromClass", **item} for item in of_classes]
    config += [{"source": "FromClaim", **item} for item in devices.get("config", ())]
    consumer = {"resource": "pods", "name": "pad", "uid": pod["metadata"]["uid"]}
    status = {
        "allocation": {"devices": {"results": [device], "config": config}},
        "reservedFor": [consumer],
    }
    metadata = {"name": "pad", "namespace": system.namespace}
    await system.api.apply_status(RESOURCECLAIMS, {"metadata": metadata, "status": status})
    reference = ClaimRef(system.namespace, "pad", claim["metadata"]["uid"])
    await system.kubelet.registered(names.DRIVER)
    await system.kubelet.prepare(names.DRIVER, reference)
    return reference


ALL = None
NONE: frozenset[int] = frozenset()


async def delivered(system: System, expected: frozenset[int] | None) -> None:
    """Wait until the relay delivers these event types of the controller's one input node."""

    async def types() -> Any:
        peripherals = system.relay.desired.peripherals
        return peripherals[0].nodes[0].types if peripherals and peripherals[0].nodes else "?"

    await until(types, f"event types {expected}", accept=lambda it: it == expected)


@pytest.mark.newer_kubernetes("device taints")
async def test_a_controller_from_its_pairing_to_a_claim_to_its_end(system: System) -> None:
    system.start()
    await system.ready()
    await system.wait_for(ADAPTERS, RADIO.dashes, lambda it: reason(it, "Ready") == "Powered")
    await system.bluez_property(HCI0, "Pairable", False)
    registered = "bluez.RegisterAgent(/liken/bluezclient/agent, KeyboardDisplay)"
    assert registered in map(str, system.bluez.calls)

    await pair(system)
    secret = await system.api.get(SECRETS, f"bluetooth-bond-{PAD.dashes}", system.config.namespace)
    assert {"info", "cache", "nodes.json"} <= secret["data"].keys()
    await system.bluez_property(HCI0, "Discovering", False)
    await taints(system)

    await delivered(system, NONE)
    claim = await prepare(system)
    await delivered(system, ALL)
    system.bluez.disconnect_device(DEVICE)
    await taints(system, "disconnected")
    await system.kubelet.unprepare(names.DRIVER, claim)
    await delivered(system, NONE)

    await system.api.delete(PERIPHERALS, PAD.dashes)
    await system.gone(PERIPHERALS, PAD.dashes)
    await system.gone(SECRETS, f"bluetooth-bond-{PAD.dashes}", system.config.namespace)
    assert DEVICE not in system.bluez.objects


async def test_a_peripheral_that_was_written_by_hand_gets_its_device(system: System) -> None:
    """The operator does not watch it before the pairing: it has no label yet."""
    system.start()
    written = {
        "apiVersion": PERIPHERALS.api_version,
        "kind": PERIPHERALS.kind,
        "metadata": {"name": PAD.dashes},
        "spec": {"alias": "Sofa"},
    }
    await system.api.create(PERIPHERALS, written)
    await pair(system)
    found = await system.api.get(PERIPHERALS, PAD.dashes)
    assert found["metadata"]["labels"] == {names.ADAPTER_LABEL: RADIO.dashes}
    assert found["spec"]["alias"] == "Sofa"
    await system.bluez_property(DEVICE, "Alias", "Sofa")


@pytest.mark.newer_kubernetes("device taints")
async def test_a_controller_that_is_being_unpaired_is_refused(system: System) -> None:
    """bluetoothd does not answer the request to remove it."""
    system.start()
    await pair(system)
    system.bluez.hang_next("RemoveDevice")
    await system.api.delete(PERIPHERALS, PAD.dashes)
    await taints(system, "disconnected", "no-input-node", "node-moved")
    with pytest.raises(PrepareFailed, match="is being unpaired"):
        await prepare(system)


# The events of the request below, in the order in which they happen. SavingBond is not among them,
# because the bond is often stored before the next pass.
STORY = ("WindowOpen", "DeviceFound", "Pairing", "ConfirmationRequired", "Paired")


async def test_a_number_is_compared_and_kubectl_describe_tells_the_whole_story(
    system: System, kubectl: Kubectl
) -> None:
    system.start()
    await system.create_request()
    keyboard = system.turn_on()
    keyboard.class_of_device = 0x002540
    keyboard.agent_calls.append(("RequestConfirmation", "u", (12345,)))
    where = (PAIRINGREQUESTS, "pad")
    await system.wait_for(*where, lambda it: it.get("status", {}).get("seen"), system.namespace)
    await system.api.patch(*where, {"spec": {"device": PAD.colons}}, system.namespace)
    asked = await system.wait_for(*where, lambda it: it["status"].get("passkey"), system.namespace)
    assert asked["status"]["passkey"] == {"digits": "012345"}
    assert reason(asked, "Pairing") == "ConfirmationRequired"
    await system.api.patch(*where, {"spec": {"confirm": "012345"}}, system.namespace)
    await system.bluez_property(DEVICE, "Bonded", True)
    system.write_bond()
    paired = await system.wait_for(
        *where, lambda it: it["status"]["phase"] == "Paired", system.namespace
    )
    assert "passkey" not in paired["status"]

    async def described() -> str:
        command = ("describe", "pairingrequest", "pad", "-n", system.namespace)
        return (await asyncio.to_thread(kubectl, *command)).partition("Events:")[2]

    text = await until(described, "the event Paired", accept=lambda text: "Paired" in text)
    assert [name for name in STORY if re.search(rf"Normal +{name} ", text)] == list(STORY), text
    assert "Warning" not in text


async def test_a_restarted_operator_finds_everything_as_it_was(system: System) -> None:
    system.start()
    await pair(system)
    await prepare(system)
    await delivered(system, ALL)
    # The operator writes these two last.
    before = await system.wait_for(
        PERIPHERALS, PAD.dashes, lambda it: {"pairedAt", "claims"} <= it["status"].keys()
    )
    await system.stop()
    assert system.bluez.default_agent is None
    system.relay.desired = system.relay.desired.__class__()
    system.start()
    await delivered(system, ALL)
    await taints(system)
    assert await system.api.get(PERIPHERALS, PAD.dashes) == before


async def test_a_keyboard_stays_reserved_over_restarts_until_its_time_is_up(
    system: System, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def reservation(*members: str) -> Object:
        def has_members(found: Object) -> bool:
            return found["status"].get("reservation", {}).keys() == set(members)

        def is_published(found: Object) -> bool:
            attribute = found["spec"]["devices"][0]["attributes"].get("reservedFor")
            return bool(attribute == ({"string": system.namespace} if members else None))

        await system.wait_for(RESOURCESLICES, f"{NODE}-{names.DRIVER}", is_published)
        return await system.wait_for(PERIPHERALS, PAD.dashes, has_members)

    monkeypatch.setattr(conftest, "PAD_NODE", KEYS_NODE)
    system.start()
    await pair(system)
    asks = {names.RESERVE_ANNOTATION: "controller"}
    claim = await prepare(system, devices={"requests": JOYSTICK["requests"]}, annotations=asks)
    await reservation("namespace")
    await system.kubelet.unprepare(names.DRIVER, claim)
    await system.stop()
    system.start()
    assert "reservedFor" not in (await reservation("namespace", "until"))["spec"]
    secret = await system.api.get(SECRETS, f"bluetooth-bond-{PAD.dashes}", system.config.namespace)
    assert names.RESERVED_ANNOTATION not in secret["metadata"]["annotations"]

    await system.stop()
    monkeypatch.setattr(readers, "RESERVATION_SECONDS", 0)
    system.start()
    await reservation()


async def test_a_window_that_is_open_at_the_end_of_the_operator_is_opened_again(
    system: System,
) -> None:
    system.start()
    await system.create_request()
    await system.bluez_property(HCI0, "Discovering", True)
    await system.stop()
    await system.bluez_property(HCI0, "Discovering", False)
    system.start()
    await system.bluez_property(HCI0, "Discovering", True)


async def test_the_adapter_says_why_bluetoothd_was_not_started(system: System) -> None:
    system.start()
    await system.wait_for(ADAPTERS, RADIO.dashes, lambda it: reason(it, "Ready") == "Powered")
    system.config.refused.write_text('bluetoothd was not started: Run "modprobe uhid".\n')
    await system.crash_bluetoothd()
    unavailable = "BluetoothUnavailable"
    found = await system.wait_for(
        ADAPTERS, RADIO.dashes, lambda it: reason(it, "Ready") == unavailable
    )
    ready, unplugged = found["status"]["conditions"]
    assert unplugged["type"] == "Unplugged"  # no kernel has the radio of the fake
    assert ready["message"] == f'Node {NODE}: bluetoothd was not started: Run "modprobe uhid".'


async def test_kubectl_describe_node_shows_why_there_is_no_adapter(
    system: System, kubectl: Kubectl, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(node_events, "REPORT_AFTER", 0)
    events = node_events.NodeEvents(system.api, NODE)
    events.set_problem((Reason.NO_ADAPTER, "Plug in a radio."))

    async def look() -> str:
        return await asyncio.to_thread(kubectl, "describe", "node", NODE)

    await until(
        look, "an event", accept=lambda text: re.search("NoAdapter .* Plug in a radio.", text)
    )
    events.stop()
