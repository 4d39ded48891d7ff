"""Messages name the likely cause: of a pairing that fails, and of a device without input."""

from dataclasses import replace

import pytest
from bluetooth_operator.kinds.reasons import Reason
from bluetooth_operator.plan.claims.resource_slice import devices
from bluetooth_operator.plan.plan import plan
from bluetooth_operator.plan.radio_ownership import local_radios
from bluetooth_operator.plan.radios.adapters import _conditions
from bluetooth_operator.plan.usage.connecting import connections
from bluetooth_operator.world import MissingInputNode, PairingFailure
from bluezclient import Address, SeenDevice
from draplugin import Refused
from uinputrelay import Observed, PeripheralState, Snapshot

from . import test_peripherals as peripherals
from .conftest import HID, NOW, PAD, RADIO
from .test_kubelet import claim
from .test_pairing_requests import EARLIER, LATER, open_request, status_of, world_with
from .wiring import controller_handler

MOUSE = "D4:00:00:10:00:FF"


def seen(*addresses, kind="mouse"):
    return tuple(SeenDevice(Address(address), "", kind, -50, NOW) for address in addresses)


def failed(reason, *addresses):
    return {"failure": PairingFailure(reason, "no"), "seen": seen(MOUSE, *addresses)}


def cause_of(build, approved, closes, window, **facts):
    request = open_request(build, approved, closes)
    status = status_of(world_with(build, request, window=window, **facts))
    assert status.message.endswith(status.likely_cause)
    return status.likely_cause


# The approved device, the end of the window, its state -> whether a busy radio is named.
BUSY = {
    "nothing is seen": ("", LATER, {}, True),
    "the window has just opened": ("", "2027-01-15T08:02:50Z", {}, False),
    "only a beacon is seen": ("", LATER, {"seen": seen(MOUSE, kind="")}, True),
    "a device waits for its approval": ("", LATER, {"seen": seen(MOUSE)}, False),
    "the search fails": ("", LATER, {"problem": "Busy"}, True),
    "the approved device is not seen": (MOUSE, LATER, {"seen": seen("11:22:33:44:55:66")}, True),
    "it is being paired": (MOUSE, LATER, {"approved": Address(MOUSE)}, False),
    "it did not answer": (MOUSE, LATER, failed(Reason.DEVICE_UNREACHABLE), True),
    "it has refused": (MOUSE, LATER, failed(Reason.PAIRING_REJECTED), False),
    "expired without a device": ("", EARLIER, {}, True),
    "expired without the approved device": (MOUSE, EARLIER, {}, True),
    "failed for good": (MOUSE, EARLIER, failed(Reason.PAIRING_TIMED_OUT), True),
}


@pytest.mark.parametrize(("device", "closes", "window", "is_named"), BUSY.values(), ids=BUSY)
def test_a_busy_radio_is_named_at_every_stage_that_it_can_explain(
    build, device, closes, window, is_named
):
    busy = cause_of(build, device, closes, window, device=build.pad())
    assert ("1 device is connected" in busy) is is_named
    assert cause_of(build, device, closes, window) == ""


def test_the_hint_about_a_busy_radio_needs_no_other_event(build):
    request = open_request(build, closes="2027-01-15T08:02:50Z")
    assert plan(world_with(build, request, window={}, device=build.pad())).next_deadline == NOW + 20


NEXT, WRAPPED, AFTER_NEXT = "D4:00:00:10:01:00", "D4:00:00:10:00:00", "D4:00:00:10:01:01"
REFUSED = Reason.AUTHENTICATION_FAILED
ADDRESSES = {
    "before the pairing": (LATER, {"seen": seen(NEXT)}, NEXT),
    "after a failed pairing": (LATER, failed(REFUSED, NEXT), NEXT),
    "after two": (LATER, failed(REFUSED, NEXT, AFTER_NEXT), AFTER_NEXT),
    "the last byte wraps": (LATER, failed(REFUSED, WRAPPED), WRAPPED),
    "another byte counts": (LATER, failed(REFUSED, "D4:00:00:11:00:FF"), "D4:00:00:11:00:FF"),
    "the request has failed": (EARLIER, failed(REFUSED, NEXT), NEXT),
    "the request has expired": (EARLIER, {"seen": seen(MOUSE, NEXT)}, NEXT),
    "the other was there first": (LATER, {"seen": seen(NEXT, MOUSE)}, ""),
    "the other is far away": (LATER, failed(REFUSED, AFTER_NEXT), ""),
}


@pytest.mark.parametrize(("closes", "window", "named"), ADDRESSES.values(), ids=ADDRESSES)
def test_the_next_address_of_a_device_is_named_at_every_stage(build, closes, window, named):
    assert cause_of(build, MOUSE, closes, window).rpartition(" ")[2].rstrip(".") == named


def test_a_paired_device_is_not_taken_for_the_next_address_of_its_twin(build):
    assert cause_of(build, "A0:AB:51:33:B7:11", LATER, {"seen": seen(PAD.colons)}) == ""


@pytest.mark.parametrize(("second", "is_named"), [(RADIO, True), (PAD, False)])
def test_a_second_radio_with_the_same_address_is_named_and_the_first_stays_ready(
    build, second, is_named
):
    world = replace(build.world(), kernel_radios={"hci0": RADIO, "hci1": second})
    found = {
        each.type: each
        for each in _conditions(world, world.objects.adapters[RADIO], local_radios(world)[RADIO])
    }
    assert found["Ready"].status == "True"
    assert ("AddressInUse" in found and "Unplug hci1." in found["AddressInUse"].message) is is_named


# Connected, with input nodes -> the reasons of Ready and Connected.
CABLE = {
    "it is off": (False, False, ("Ready", "OnUsbCable")),
    "it is charged while it plays": (True, True, ("Ready", "Connected")),
    "it has connected while on the cable": (True, False, ("OnUsbCable", "Connected")),
}


@pytest.mark.parametrize(("connected", "has_nodes", "reasons"), CABLE.values(), ids=CABLE)
def test_a_cable_is_named_and_not_repaired_by_connecting(build, connected, has_nodes, reasons):
    world = build.world(
        device=build.pad(connected=connected, reconnect_mode="host"),
        cluster=build.cluster(bonds=[build.stored()]),
        relay=Observed((PeripheralState(PAD.colons, (build.mirror(),), on_usb=True),)),
        missing_nodes={PAD: MissingInputNode(NOW - 60)} if connected and not has_nodes else {},
        prepared=(build.claim(nodes=[build.mirror()]),),
    )
    found = peripherals.conditions(world)
    assert (found["Ready"][1], found["Connected"][1]) == reasons
    assert list(connections(world)) == []


@pytest.mark.parametrize(
    "types", [{}, {1: ()}, {4: (4,), 20: ()}, {17: (0, 1)}], ids=["none", "no key", "scan", "LEDs"]
)
def test_a_device_without_events_is_kept_from_the_scheduler(build, types):
    silent = build.mirror(Snapshot("Silent", 5, 1, 2, 3, types={0: (), **types}))
    facts = {"device": build.pad(), "cluster": build.cluster(bonds=[build.stored()])}
    world = build.world(relay=build.observed(silent), **facts)
    assert peripherals.conditions(world)["Ready"][1] == "NoEvents"
    assert [taint.key for taint in devices(world)[0].taints] == ["bluetooth.liken.sh/no-input-node"]
    assert not devices(build.world(relay=build.observed(silent, build.mirror()), **facts))[0].taints


async def test_a_claim_is_refused_with_the_error_of_the_relay(build):
    failed = build.mirror(path=None, error="/dev/uinput: Operation not permitted")
    world = build.world(device=build.pad(), relay=build.observed(failed))
    with pytest.raises(Refused, match="reports an error: /dev/uinput: Operation not permitted"):
        await controller_handler(lambda: world).prepare(claim())


RECORDS = b"[ServiceRecords]\n0x00010001=35\n"
# The key, the services and the cache of the bond, what the device does -> the advice.
WITHOUT_NODES = {
    "no services": ("LinkKey", "", b"", "off", "Pair it again."),
    "only advertised services": ("LinkKey", HID, b"", "off", "Pair it again."),
    "the discovery may still run": ("LinkKey", "", b"", "pairing", "seconds after the pairing."),
    "it stays connected after its pairing": ("LinkKey", "", b"", "on", "Pair it again."),
    "a complete bond": ("LinkKey", HID, RECORDS, "off", "Press a button to connect it."),
    "LE repeats the discovery": ("LongTermKey", "", b"", "off", "Press a button to connect it."),
}


@pytest.mark.parametrize("row", WITHOUT_NODES.values(), ids=WITHOUT_NODES)
def test_a_pairing_that_ended_during_the_service_discovery_has_to_be_repeated(build, row):
    key, services, cache, state, advice = row
    info = f"[General]\nClass=0x002508\nServices={services}\n[{key}]\nKey={'1' * 32}\nRand=1\n"
    cluster = build.cluster(bonds=[build.stored(files={"info": info.encode(), "cache": cache})])
    windows = build.window(bonding=build.pad_address) if state == "pairing" else {}
    device = build.pad(connected=state != "off")
    world = build.world(device=device, cluster=cluster, relay=Observed(()), windows=windows)
    ready, *_ = peripherals.status_of(world).conditions
    assert ready.message.endswith(advice)


@pytest.mark.parametrize(("gives_input", "reason"), [(False, "PairingIncomplete"), (True, "Ready")])
def test_the_mirrors_of_an_earlier_pairing_do_not_make_such_a_bond_ready(
    build, gives_input, reason
):
    info = f"[General]\nClass=0x002508\n[LinkKey]\nKey={'1' * 32}\n"
    cluster = build.cluster(bonds=[build.stored(build.pad_node, files={"info": info.encode()})])
    relay = build.observed(build.mirror(connected=gives_input))
    world = build.world(device=build.pad(connected=gives_input), cluster=cluster, relay=relay)
    ready, *_ = peripherals.status_of(world).conditions
    assert (ready.holds, ready.reason) == (gives_input, reason)
