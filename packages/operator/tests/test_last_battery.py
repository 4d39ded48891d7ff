"""What is known of a battery outlasts the link."""

from dataclasses import replace

import pytest
from bluetooth_operator.kinds.peripheral import LastBattery, PeripheralStatus
from bluetooth_operator.plan.controllers.battery import IGNORE_ZERO_FOR
from bluetooth_operator.plan.controllers.connected_condition import connected_condition
from bluetooth_operator.plan.controllers.controller import controllers
from bluetooth_operator.plan.events import peripheral_events
from bluetooth_operator.plan.plan import plan
from bluezclient import Battery, Reason

from .conftest import NOW, PAD
from .test_peripherals import status_of

EARLIER, AT_NOW = "2027-01-15T07:00:00Z", "2027-01-15T08:00:00Z"
OFF, CHARGING = "off", Battery(percentage=5, charging=True)
LOW, KEPT = LastBattery(4, True), LastBattery(4, True, EARLIER)
# The last charge, the reading, the age of the connection -> battery, lastBattery, a warning.
STEPS = {
    "the first reading": (None, 80, 60, 80, LastBattery(80), False),
    "15 is not low": (LastBattery(16), 15, 60, 15, LastBattery(15), False),
    "14 is low": (LastBattery(15), 14, 60, 14, LastBattery(14, True), True),
    "it falls asleep": (LOW, OFF, 60, None, replace(LOW, time=AT_NOW), False),
    "it stays asleep": (KEPT, OFF, 60, None, KEPT, False),
    "it wakes, and has not reported yet": (KEPT, None, 1, None, KEPT, False),
    "it wakes as low as it was": (KEPT, 4, 1, 4, LOW, False),
    "it has recovered a little": (KEPT, 19, 1, 19, LastBattery(19, True), False),
    "it has a new battery": (KEPT, 20, 1, 20, LastBattery(20), False),
    "it is being charged": (KEPT, CHARGING, 1, 5, LastBattery(5), False),
    "0 as it wakes": (LastBattery(80, False, EARLIER), 0, 1, None, LastBattery(80, False, EARLIER), False),
    "0 that lasts": (LastBattery(80, False, EARLIER), 0, IGNORE_ZERO_FOR, 0, LastBattery(0, True), True),
}  # fmt: skip


def world_of(build, before, reading, age):
    read = Battery(percentage=reading) if isinstance(reading, int) else reading
    return build.world(
        device=build.pad(connected=False) if reading == OFF else build.pad(battery=read),
        reason=Reason.ASLEEP if reading == OFF else Reason.CONNECTED,
        since=NOW - age,
        cluster=build.with_status(build.cluster(bonds=[build.stored()]), before),
    )


@pytest.mark.parametrize(
    ("last", "reading", "age", "present", "expected", "warns"), STEPS.values(), ids=STEPS
)
def test_the_last_charge_stays_and_a_low_one_warns_once(
    build, last, reading, age, present, expected, warns
):
    before = PeripheralStatus(address=PAD.colons, last_battery=last)
    status = status_of(world_of(build, before, reading, age))
    assert (status.battery, status.last_battery) == (present, expected)
    assert ("BatteryLow" in {event.reason for event in peripheral_events(before, status)}) is warns


def test_a_reading_of_0_is_looked_at_again(build):
    world = world_of(build, PeripheralStatus(address=PAD.colons), 0, 5)
    assert plan(world).next_deadline == NOW + IGNORE_ZERO_FOR - 5


def test_the_charge_in_a_status_without_last_battery_is_kept(build):
    before = PeripheralStatus(address=PAD.colons, battery=4)
    assert status_of(world_of(build, before, OFF, 60)).last_battery == replace(LOW, time=AT_NOW)


@pytest.mark.parametrize(
    ("reason", "last", "is_named"),
    [
        (Reason.ASLEEP, LastBattery(1, True), True),
        (Reason.DISCONNECTED_BY_DEVICE, LastBattery(5, True), True),
        (Reason.ASLEEP, LastBattery(6, True), False),
        (Reason.ASLEEP, LastBattery(1, False), False),  # it was charging
        (Reason.ASLEEP, None, False),
        (Reason.AUTHENTICATION_FAILED, LastBattery(1, True), False),
    ],
)
def test_an_empty_battery_is_named_as_the_likely_cause_of_a_disconnection(
    build, reason, last, is_named
):
    status = PeripheralStatus(address=build.pad_address.colons, last_battery=last)
    cluster = build.with_status(build.cluster(bonds=[build.stored()]), status)
    world = build.world(device=build.pad(connected=False), reason=reason, cluster=cluster)
    connected = connected_condition(world, controllers(world)[0])
    assert connected.reason == reason
    assert ("The battery is probably empty" in connected.message) is is_named
