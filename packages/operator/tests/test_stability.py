"""A gamepad's fault stays in its status until the gamepad has worked for a minute."""

from dataclasses import replace

import pytest
from bluetooth_operator.plan.claims.resource_slice import devices
from bluetooth_operator.world import HidDriver, MissingInputNode
from bluezclient import Link, Reason

from .conftest import INFO, NOW, REMOTE_NODE
from .test_peripherals import status_of

XBOX = {"name": "Xbox Wireless Controller", "modalias": "usb:v045Ep0B13d0501"}
CLONE = {"name": "Pro Controller", "modalias": "usb:v057Ep2009d0001", "class_of_device": 0x2508}


def world_of(
    build, device, *, on_for=None, flapping=False, has_nodes=True, status=None, bond=None, **more
):
    """`on_for` is the number of seconds for which the pad has been connected."""
    is_on = on_for is not None
    cluster = build.cluster(bonds=[bond or build.stored()], peripherals=[build.peripheral_object()])
    mirrors = [build.mirror(connected=is_on)] * has_nodes
    world = build.world(
        device=build.pad(connected=is_on, **device),
        cluster=build.with_status(cluster, status) if status else cluster,
        **{"relay": build.observed(*mirrors), **more},
    )
    reason = Reason.CONNECTED if is_on else Reason.DISCONNECTED_BY_DEVICE
    link = Link(connected=is_on, reason=reason, since=NOW - (on_for or 0), flapping=flapping)
    links = {(build.radio_address, build.pad_address): link}
    return replace(world, bluez=replace(world.bluez, links=links))


def fault_in(status):
    return next((found for found in status.conditions if found.type == "Stable"), None)


def without_nodes(build, device, driver, status=None):
    missing = {build.pad_address: MissingInputNode(NOW - 11, driver=driver)}
    return world_of(build, device, on_for=11, has_nodes=False, missing_nodes=missing, status=status)


@pytest.mark.parametrize("driver", [HidDriver.STARTING, HidDriver.UNKNOWN])
@pytest.mark.parametrize("has_failed_before", [False, True])
def test_a_late_input_node_is_not_blamed_on_the_driver(build, driver, has_failed_before):
    before = status_of(without_nodes(build, {}, HidDriver.FAILED)) if has_failed_before else None
    status = status_of(without_nodes(build, {}, driver, before))
    assert fault_in(status) is None
    assert "has no device file yet" in status.conditions[0].message
    assert "failed" not in status.conditions[0].message


@pytest.mark.parametrize(
    ("device", "advice"),
    [(XBOX, "Update its firmware"), (CLONE, "another mode"), ({}, "Charge the device")],
)
def test_a_pad_that_keeps_disconnecting_gets_the_cure_for_its_model_and_no_taint(
    build, device, advice
):
    world = world_of(build, device, on_for=2, flapping=True)
    fault = fault_in(status_of(world))
    assert (fault.reason, advice in fault.message) == ("KeepsDisconnecting", True)
    assert devices(world)[0].taints == ()


@pytest.mark.parametrize("alias", ["", "Den"])
def test_the_name_of_the_radio_is_blamed_only_if_the_administrator_has_set_it(build, alias):
    world = world_of(build, CLONE, on_for=2, flapping=True)
    named = build.cluster(adapters=[build.adapter_object() | {"spec": {"alias": alias}}])
    world = replace(world, cluster=replace(world.cluster, adapters=named.adapters))
    assert ("Nintendo" in fault_in(status_of(world)).message) is bool(alias)


@pytest.mark.parametrize(("device", "advice"), [(CLONE, "Switch mode"), ({}, "dmesg")])
def test_a_failed_driver_is_still_named_after_the_connection_has_ended(build, device, advice):
    failed = status_of(without_nodes(build, device, HidDriver.FAILED))
    later = status_of(world_of(build, device, has_nodes=False, status=failed))
    ready, *_ = later.conditions
    assert fault_in(later).reason == "DriverFailed"
    assert advice in ready.message
    assert "Switch the device on" not in ready.message


@pytest.mark.parametrize(
    ("on_for", "has_nodes", "stays"),
    [(None, True, True), (59, True, True), (60, True, False), (600, False, True)],
)
def test_only_a_minute_with_input_nodes_ends_the_fault(build, on_for, has_nodes, stays):
    before = status_of(world_of(build, XBOX, flapping=True))
    world = world_of(build, XBOX, on_for=on_for, has_nodes=has_nodes, status=before)
    assert (fault_in(status_of(world)) is not None) is stays


def test_short_connections_after_an_interrupted_pairing_are_no_fault_of_the_pad(build):
    info = INFO + b"\nSupportedTechnologies=BR/EDR;\n[LinkKey]\nKey=" + b"A" * 32
    unread = build.stored(files={"info": info})
    status = status_of(world_of(build, {}, flapping=True, has_nodes=False, bond=unread))
    assert fault_in(status) is None
    assert "were read. Pair it again" in status.conditions[0].message


def test_a_remote_may_make_short_connections(build):
    relay = build.observed(build.mirror(REMOTE_NODE))
    remote = {"class_of_device": 0x250C, "icon": ""}
    assert fault_in(status_of(world_of(build, remote, flapping=True, relay=relay))) is None
