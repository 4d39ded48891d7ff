"""A classic device that connects and drops without input is told the likely cause."""

from dataclasses import replace

import pytest
from bluetooth_operator.names import HID_OVER_GATT
from bluetooth_operator.observe.empty_connections import EmptyConnections
from bluetooth_operator.plan.claims.resource_slice import devices
from bluetooth_operator.world import EmptyConnection
from bluezclient import Link, Reason

from .conftest import NOW, PAD, RADIO, REMOTE_NODE
from .test_peripherals import status_of
from .test_stability import XBOX, fault_in, world_of

ON = Reason.CONNECTED
BY_HOST = Reason.DISCONNECTED_BY_HOST
BY_DEVICE = Reason.DISCONNECTED_BY_DEVICE
OFF = (0, Reason.ASLEEP, False)
KEYBOARD_OFF = (0, Reason.ASLEEP, True)
REFUSED = [OFF, (1, ON, False), (5, BY_HOST, False)]
# What is observed: the second, the reason of the link, and whether the device has an input node
# -> whether its latest connection was empty, or None if none was.
STORIES = {
    "the kernel ends the link": (REFUSED, True),
    "the pad hangs up": ([OFF, (1, ON, False), (1.2, BY_DEVICE, False)], True),
    "only the end is observed": ([OFF, (1, BY_DEVICE, False)], True),
    "a short use": ([OFF, (1, ON, False), (2, ON, True), (3, ON, False), (3, BY_DEVICE, False)], None),
    "a failed driver": ([OFF, (1, ON, False), (16, BY_HOST, False)], None),
    "a refused key": ([OFF, (1, ON, False), (2, Reason.AUTHENTICATION_FAILED, False)], None),
    "a request": ([OFF, (1, ON, False), (2, Reason.DISCONNECTED_BY_REQUEST, False)], None),
    "the connection of the pairing": ([(1, ON, False), (3, BY_HOST, False)], None),
    "the next connection has begun": ([*REFUSED, (9, ON, False)], True),
    "the next connection works": ([*REFUSED, (9, ON, False), (10, ON, True)], False),
    "a keyboard hangs up": ([KEYBOARD_OFF, (1, ON, True), (1.2, BY_DEVICE, True)], True),
    "a keyboard stays": ([KEYBOARD_OFF, (1, ON, True), (5, BY_HOST, True)], True),
    "a keyboard types briefly": ([KEYBOARD_OFF, (1, ON, True), (6, BY_DEVICE, True)], None),
}  # fmt: skip


def observe(build, story, device=None, **relayed):
    connections = EmptyConnections()
    ended = None
    for second, reason, has_node in story:
        is_on = reason is ON
        ended = ended if is_on else NOW + second
        link = Link(connected=is_on, reason=reason, since=NOW + second, ended=ended)
        bluez = build.world(device=build.pad(connected=is_on, **device or {})).bluez
        relay = build.observed(build.mirror(connected=has_node))
        relay = replace(relay, peripherals=(replace(relay.peripherals[0], **relayed),))
        found = connections.observe(replace(bluez, links={(RADIO, PAD): link}), relay, second)
    return found[PAD].is_latest if found else None


@pytest.mark.parametrize(("story", "is_latest"), STORIES.values(), ids=STORIES)
def test_which_connections_count_as_empty(build, story, is_latest):
    assert observe(build, story) is is_latest


@pytest.mark.parametrize(
    ("device", "relayed"),
    [
        ({"uuids": frozenset({HID_OVER_GATT})}, {}),
        ({"trusted": False}, {}),
        ({"blocked": True}, {}),
        ({"bonded": False}, {}),
        ({}, {"on_usb": True}),
        ({}, {"error": "busy"}),
    ],
    ids=str,
)
def test_a_device_with_another_reason_to_give_no_input_is_left_out(build, device, relayed):
    assert observe(build, REFUSED, device, **relayed) is None


@pytest.mark.parametrize("flapping", [False, True], ids=["once", "three times"])
@pytest.mark.parametrize("kind", ["gamepad", "keyboard"])
def test_the_status_names_the_kernel_and_no_charger(build, kind, flapping):
    device = {}
    more = {"empty_connections": {PAD: EmptyConnection(NOW)}}
    if kind == "keyboard":
        device = {"class_of_device": 0x2540, "icon": ""}
        more["relay"] = build.observed(build.mirror(REMOTE_NODE))
    world = world_of(build, device, flapping=flapping, **more)
    status = status_of(world)
    messages = {found.type: found.message for found in status.conditions}
    assert fault_in(status).reason == "DropsWithoutInput"
    assert "Linux 6.15" in messages["Stable"]
    assert messages["Connected"] == messages["Stable"]
    assert "charge" not in " ".join(messages.values()).lower()
    assert devices(world)[0].taints == devices(replace(world, empty_connections={}))[0].taints


def test_the_advice_for_the_model_stays(build):
    world = world_of(build, XBOX, empty_connections={PAD: EmptyConnection(NOW)})
    assert "Update its firmware" in fault_in(status_of(world)).message


@pytest.mark.parametrize(("ago", "reason"), [(5, None), (90, "KeepsDisconnecting")])
def test_a_connection_that_works_ends_the_fault_and_the_empty_ones_are_no_flapping(
    build, ago, reason
):
    before = status_of(world_of(build, {}, empty_connections={PAD: EmptyConnection(NOW)}))
    earlier = {PAD: EmptyConnection(NOW - ago, is_latest=False)}
    world = world_of(build, {}, on_for=1, flapping=True, status=before, empty_connections=earlier)
    status = status_of(world)
    assert getattr(fault_in(status), "reason", None) == reason
    assert any("Charge" in found.message for found in status.conditions) is bool(reason)
