"""The devices in the ResourceSlice, with their attributes and taints."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from bluetooth_operator.plan.claims.resource_slice import devices
from bluetooth_operator.plan.radios.not_ready_reasons import radio_problem
from bluetooth_operator.world import Uninstall
from bluezclient import Address
from draplugin import Device, Taint
from uinputrelay import Observed

DISCONNECTED = Taint("bluetooth.liken.sh/disconnected", "NoExecute")
NO_NODE = Taint("bluetooth.liken.sh/no-input-node", "NoSchedule")
MOVED = Taint("bluetooth.liken.sh/node-moved", "NoExecute")


def controller(found: tuple[Device, ...]) -> Device:
    return next(device for device in found if not device.name.endswith("-media"))


def test_a_connected_pad_has_attributes_from_bluetoothd_and_its_input_nodes(build: Any) -> None:
    world = build.world(device=build.pad(modalias="usb:v054Cp0CE6d0100"))
    assert devices(world) == (
        Device(
            name="a0-ab-51-33-b7-12",
            attributes={
                "address": "A0:AB:51:33:B7:12",
                "connected": True,
                "name": "DualSense Wireless Controller",
                "classOfDevice": 9480,
                "modalias": "usb:v054Cp0CE6d0100",
                "icon": "input-gaming",
                "addressType": "public",
                "majorClass": "peripheral",
                "minorClass": "gamepad",
                "input": True,
                "joystick": True,
                "lights": True,
                "hidraw": True,
                "inputKind": "gamepad",
            },
        ),
        Device(
            name="04-4a-69-66-92-27-media",
            attributes={
                "address": "04:4A:69:66:92:27",
                "kind": "mediaBus",
                "sound.liken.sh/supportsSound": True,
            },
        ),
    )


TAINTS = {
    "connected, with mirrors": ({}, (), ()),
    "asleep, with mirrors": ({"connected": False}, (), (DISCONNECTED,)),
    "never connected since it was bonded": (
        {"connected": False},
        ("no nodes",),
        (DISCONNECTED, NO_NODE),
    ),
    "connected, without mirrors yet": ({}, ("no nodes",), (NO_NODE,)),
    "claimed, and the mirror has another number now": ({}, ("claimed as event9",), (MOVED,)),
    "claimed, and the mirror is the same": ({}, ("claimed as event7",), ()),
    "claimed while the relay is unavailable": ({}, ("claimed as event7", "no relay"), (NO_NODE,)),
}


@pytest.mark.parametrize(("facts", "also", "expected"), TAINTS.values(), ids=TAINTS)
def test_taints(build: Any, facts: dict[str, Any], also: tuple[str, ...], expected: Any) -> None:
    changes: dict[str, Any] = {}
    if "no nodes" in also:
        changes["relay"] = build.observed()
    if "no relay" in also:
        changes["relay"] = None
    for text in also:
        if text.startswith("claimed as event"):
            given = build.mirror(number=int(text.removeprefix("claimed as event")))
            changes["prepared"] = (build.claim(nodes=[given]),)
    world = build.world(device=build.pad(**facts), **changes)
    assert controller(devices(world)).taints == expected


def test_a_pad_stays_listed_by_its_stored_bond_when_its_radio_is_unplugged(build: Any) -> None:
    world = build.world(
        adapter=None,
        cluster=build.cluster(bonds=[build.stored(build.pad_node)]),
        relay=build.observed(),
    )
    pad, bus = devices(world)
    assert pad.attributes == {
        "address": "A0:AB:51:33:B7:12",
        "connected": False,
        "name": "DualSense Wireless Controller",
        "classOfDevice": 9480,
        "icon": "input-gaming",
        "addressType": "public",
        "majorClass": "peripheral",
        "minorClass": "gamepad",
        "input": True,
        "joystick": True,
        "lights": True,
        "hidraw": True,
        "inputKind": "gamepad",
    }
    assert pad.taints == (DISCONNECTED, NO_NODE)
    assert bus.taints == (Taint("bluetooth.liken.sh/disconnected", "NoSchedule"),)


def test_the_media_bus_is_tainted_in_the_pass_that_no_longer_finds_its_radio(build: Any) -> None:
    """bluetoothd removes the devices of an unplugged radio first, and a pass can see each step."""
    cluster = build.cluster(bonds=[build.stored(build.pad_node)])
    steps = (
        build.world(cluster=cluster, device=build.pad()),
        build.world(cluster=cluster),
        build.world(cluster=cluster, adapter=None),
    )
    assert [[device.taints for device in devices(world)] for world in steps] == [
        [(), ()],
        [(DISCONNECTED,), ()],
        [(DISCONNECTED,), (Taint(DISCONNECTED.key, "NoSchedule"),)],
    ]


def test_without_a_radio_and_without_a_bond_nothing_is_listed(build: Any) -> None:
    assert devices(build.world(adapter=None, cluster=build.cluster(adapters=[]))) == ()


def test_a_bond_of_another_nodes_radio_is_not_listed_here(build: Any) -> None:
    elsewhere = build.adapter_object(node="node-2")
    world = build.world(
        adapter=None, cluster=build.cluster(adapters=[elsewhere], bonds=[build.stored()])
    )
    assert devices(world) == ()


def test_a_mirror_that_was_created_again_has_moved_even_if_its_number_is_the_same(
    build: Any,
) -> None:
    claim = build.claim(nodes=[build.mirror(device="input7")])
    world = build.world(device=build.pad(), prepared=(claim,))
    same = replace(world, relay=build.observed(build.mirror(device="input7")))
    assert controller(devices(same)).taints == ()
    again = replace(world, relay=build.observed(build.mirror(device="input9")))
    assert controller(devices(again)).taints == (MOVED,)


def test_a_pad_whose_radio_moved_away_is_listed_until_its_claim_is_released(build: Any) -> None:
    elsewhere = build.cluster(adapters=[build.adapter_object(node="node-2")])
    (pad,) = devices(build.world(adapter=None, cluster=elsewhere, prepared=(build.claim(),)))
    assert pad == Device(
        name="a0-ab-51-33-b7-12",
        attributes={"address": "A0:AB:51:33:B7:12", "connected": False, "unavailable": "gone"},
        taints=(DISCONNECTED, NO_NODE, MOVED),
    )


def test_a_media_bus_whose_radio_moved_away_is_listed_until_its_claim_is_released(
    build: Any,
) -> None:
    elsewhere = build.cluster(adapters=[build.adapter_object(node="node-2")])
    claimed = frozenset({build.radio_address})
    (bus,) = devices(build.world(adapter=None, cluster=elsewhere, claimed_buses=claimed))
    assert bus.name == "04-4a-69-66-92-27-media"
    assert bus.taints == (Taint("bluetooth.liken.sh/disconnected", "NoSchedule"),)


def test_a_pad_that_is_being_unpaired_has_taints_that_no_pod_tolerates(build: Any) -> None:
    known = build.cluster(peripherals=[build.peripheral_object(deleting=True)])
    world = build.world(device=build.pad(), cluster=known)
    assert controller(devices(world)).taints == (NO_NODE, MOVED)
    # Perhaps the whole operator is being uninstalled, and then nothing is unpaired.
    unchecked = build.world(device=build.pad(), cluster=known, uninstall=Uninstall())
    assert controller(devices(unchecked)).taints == ()


def test_a_device_without_a_bond_is_not_listed(build: Any) -> None:
    world = build.world(device=build.pad(bonded=False, paired=False))
    assert [device.name for device in devices(world)] == ["04-4a-69-66-92-27-media"]


def test_a_pad_bonded_to_two_radios_is_the_device_of_the_radio_that_its_peripheral_names(
    build: Any,
) -> None:
    other = Address("04:4A:69:66:92:28")
    asleep = build.pad(connected=False)
    awake = build.pad(path="/org/bluez/hci1/dev_X", adapter_address=other)
    world = build.world(device=asleep)
    second = build.radio(path="/org/bluez/hci1", address=other)
    state = world.bluez
    world.bluez.adapters["/org/bluez/hci1"] = second
    state.devices[awake.path] = awake
    found = [device for device in devices(world) if not device.name.endswith("-media")]
    assert [(device.name, device.attributes["connected"]) for device in found] == [
        ("a0-ab-51-33-b7-12", False)
    ]


def test_a_radio_that_has_a_new_address_leaves_no_media_bus_and_no_wrong_advice(build):
    new = Address("04:4A:69:66:92:28")
    world = build.world(adapter=build.radio(address=new), cluster=build.cluster(peripherals=[]))
    assert [device.name for device in devices(world)] == [f"{new.dashes}-media"]
    assert "the address of that radio has changed" in radio_problem(world, build.radio_address)[1]


def test_an_unplugged_radio_with_a_bond_keeps_its_tainted_bus_beside_another_radio(build):
    other = build.radio(address=Address("04:4A:69:66:92:28"))
    world = build.world(adapter=other, cluster=build.cluster(bonds=[build.stored()]))
    buses = {device.name: device for device in devices(world)}
    assert buses[f"{build.radio_address.dashes}-media"].taints


STORED = {"published_taints": {"a0-ab-51-33-b7-12": (NO_NODE,)}}
SERVERS = {
    "it has stored a taint": (STORED, False),
    "it drops taints": ({"taints_supported": False}, True),
    "it has not got a taint yet": ({}, True),
}


@pytest.mark.parametrize(("server", "hides"), SERVERS.values(), ids=SERVERS)
@pytest.mark.parametrize(
    ("spec", "reason"), [({"trusted": False}, "blocked"), ({"deleting": True}, "unpairing")]
)
def test_no_class_selects_an_unavailable_device_unless_a_taint_protects_it(
    build, spec, reason, server, hides
):
    def attributes(**spec):
        cluster = build.cluster(peripherals=[build.peripheral_object(**spec)])
        return devices(build.world(device=build.pad(), cluster=cluster, **server))[0].attributes

    expected = {**attributes(), "unavailable": reason}
    assert (expected["input"], expected["joystick"], expected["inputKind"]) == (
        True,
        True,
        "gamepad",
    )
    if hides:
        del expected["input"], expected["joystick"]
        expected["inputKind"] = "unavailable"
    assert attributes(**spec) == expected


def test_no_class_selects_a_blocked_device_that_has_never_connected(build):
    cluster = build.cluster(peripherals=[build.peripheral_object(trusted=False)])
    world = build.world(
        device=build.pad(), cluster=cluster, relay=Observed(()), taints_supported=False
    )
    found = devices(world)[0].attributes
    assert (found["unavailable"], "input" in found) == ("blocked", False)
