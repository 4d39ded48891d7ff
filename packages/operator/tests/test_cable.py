"""A paired gamepad on a USB cable of its node."""

from dataclasses import replace

import pytest
from bluetooth_operator.kinds.conditions import rfc3339
from bluetooth_operator.kinds.peripheral import LastBattery
from bluetooth_operator.observe.batteries import Batteries
from bluetooth_operator.plan.claims.relay_state import desired_state
from bluetooth_operator.plan.claims.resource_slice import devices
from bluetooth_operator.plan.controllers.battery import last_battery
from bluetooth_operator.plan.controllers.connected_condition import connected_condition
from bluetooth_operator.plan.controllers.controller import controllers
from bluezclient import Battery, kernel_battery
from uinputrelay import Observed, PeripheralState

from .conftest import PAD, PAD_NODE, REMOTE_NODE

ALLOWED = {"useCable": True}
COMMAND = (
    """kubectl patch peripheral a0-ab-51-33-b7-12 --type=merge -p '{"spec":{"useCable":true}}'"""
)


def plugged_in(build, spec, *, on_cable=False, connected=False, node=PAD_NODE):
    state = PeripheralState(PAD.colons, (build.mirror(node),), on_usb=True, on_cable=on_cable)
    peripherals = [] if spec is None else [build.peripheral_object(**spec)]
    return build.world(
        device=build.pad(connected=connected),
        cluster=build.cluster(peripherals=peripherals, bonds=[build.stored()]),
        relay=Observed((state,)),
    )


@pytest.mark.parametrize(
    ("spec", "is_used"),
    [
        (ALLOWED, True),
        ({}, False),
        (None, False),
        ({"useCable": "yes"}, False),
        ({**ALLOWED, "trusted": False}, False),
        ({**ALLOWED, "deleting": True}, False),
    ],
    ids=["allowed", "by default", "no Peripheral", "invalid", "blocked", "being unpaired"],
)
def test_the_relay_uses_the_cable_only_of_a_trusted_gamepad_that_allows_it(build, spec, is_used):
    assert desired_state(plugged_in(build, spec)).peripherals[0].cable == is_used


def test_a_gamepad_that_plays_on_its_cable_is_connected_and_has_no_taint(build):
    world = plugged_in(build, ALLOWED, on_cable=True)
    condition = connected_condition(world, controllers(world)[0])
    assert (condition.holds, condition.reason) == (True, "ConnectedByCable")
    assert (devices(world)[0].attributes["connected"], devices(world)[0].taints) == (True, ())


@pytest.mark.parametrize(("on_cable", "timeout"), [(True, 0), (False, 60)])
def test_a_gamepad_on_its_cable_is_not_disconnected_for_being_idle(build, on_cable, timeout):
    spec = {**ALLOWED, "idleTimeoutSeconds": 60}
    world = plugged_in(build, spec, on_cable=on_cable, connected=True)
    assert desired_state(world).peripherals[0].idle_timeout == timeout


@pytest.mark.parametrize(
    ("spec", "node", "end"),
    [
        ({}, PAD_NODE, f"To play over the cable, run: {COMMAND}"),
        ({}, REMOTE_NODE, "Then press a button."),
        ({"trusted": False}, PAD_NODE, "Then press a button."),
        (ALLOWED, PAD_NODE, "Unplug it, or plug it into a charger instead."),
    ],
    ids=["a gamepad", "a device that types", "blocked", "allowed but without input nodes"],
)
def test_a_cable_that_delivers_nothing_is_explained_and_does_not_count(build, spec, node, end):
    world = plugged_in(build, spec, node=node)
    condition = connected_condition(world, controllers(world)[0])
    assert (condition.holds, condition.reason) == (False, "OnUsbCable")
    assert condition.message.endswith(end)
    assert devices(world)[0].taints[0].key == "bluetooth.liken.sh/disconnected"


@pytest.mark.parametrize("relay", [None, Observed()], ids=["it does not answer", "it has no state"])
@pytest.mark.parametrize(("reason", "is_tainted"), [("ConnectedByCable", False), ("Asleep", True)])
def test_a_restart_of_the_relay_does_not_evict_a_pod_that_plays_on_the_cable(
    build, relay, reason, is_tainted
):
    peripheral = build.peripheral_object(**ALLOWED)
    peripheral["status"] = {
        "conditions": [{"type": "Connected", "status": "True", "reason": reason}]
    }
    cluster = build.cluster(peripherals=[peripheral], bonds=[build.stored(PAD_NODE)])
    world = replace(build.world(device=build.pad(connected=False), cluster=cluster), relay=relay)
    keys = [taint.key for taint in devices(world)[0].taints]
    assert ("bluetooth.liken.sh/disconnected" in keys) == is_tainted


def with_charge(build, spec, charge, *, on_usb=True, reason="Asleep"):
    """The gamepad was empty when its radio link ended, and the kernel shows `charge` now."""
    peripheral = build.peripheral_object(**spec)
    peripheral["status"] = {
        "lastBattery": {"percentage": 5, "low": True},
        "conditions": [{"type": "Connected", "status": "False", "reason": reason}],
    }
    state = PeripheralState(PAD.colons, on_usb=on_usb, on_cable=on_usb and bool(spec))
    return build.world(
        device=build.pad(connected=False),
        cluster=build.cluster(peripherals=[peripheral], bonds=[build.stored(PAD_NODE)]),
        relay=Observed((state,)),
        batteries={PAD: charge},
    )


@pytest.mark.parametrize("spec", [ALLOWED, {}], ids=["it plays", "it only charges"])
@pytest.mark.parametrize("percentage", [5, 85])
def test_a_gamepad_that_charges_on_the_node_shows_its_charge_and_is_not_low(
    build, spec, percentage
):
    world = with_charge(build, spec, Battery(percentage=percentage, charging=True))
    assert last_battery(world, controllers(world)[0]) == LastBattery(percentage, low=False)


def test_the_charge_gets_the_time_at_which_the_cable_was_pulled(build):
    world = with_charge(build, {}, Battery(percentage=85), on_usb=False, reason="OnUsbCable")
    assert last_battery(world, controllers(world)[0]).time == rfc3339(world.now)


def test_the_kernel_is_asked_for_the_charge_of_a_gamepad_on_usb(build):
    world = plugged_in(build, {})
    batteries = Batteries(lambda: world.bluez, lambda: None, kernel_battery, lambda: world.relay)
    assert batteries._unknown() == [PAD]
