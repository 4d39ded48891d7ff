"""The status and the metrics in the shape of liken's Go operator."""

from dataclasses import replace

import pytest
from bluetooth_operator.kinds.json_conversion import render
from bluetooth_operator.kinds.liken_status import with_liken_members
from bluetooth_operator.kinds.peripheral import Peripheral
from bluetooth_operator.kinds.resources import PERIPHERALS
from bluetooth_operator.metrics.liken import METRICS
from bluetooth_operator.plan.liken_status import plan_with_status_format
from bluezclient import Battery, Reason

from .wiring import new_metrics


def writes(world, is_on):
    actions = plan_with_status_format(world, is_on=is_on).actions
    return [
        action for action in actions if action.target.startswith(f"status of {PERIPHERALS.kind}")
    ]


def after(build, world, write):
    raw = build.peripheral_object() | {
        "status": with_liken_members(render(write.status), write.liken)
    }
    stored = Peripheral.parse(raw)
    return replace(
        world, cluster=replace(world.cluster, peripherals={stored.address: stored})
    ), raw["status"]


def paired(build, **changes):
    cluster = build.cluster(peripherals=[build.peripheral_object()], bonds=[build.stored()])
    return build.world(cluster=cluster, **changes)


@pytest.mark.parametrize("reason", Reason)
def test_each_reason_has_one_of_the_go_operator_and_is_written_only_once(build, reason):
    world = paired(build, device=build.pad(connected=False), reason=reason)
    (write,) = writes(world, True)
    world, status = after(build, world, write)
    theirs = (
        "Asleep LinkLost ClosedByDevice ClosedByRadio AuthenticationFailed NotConnected NotBonded"
    )
    assert status["conditions"][-1]["reason"] in theirs.split()
    assert writes(world, True) == []
    (back,) = writes(world, False)
    assert (back.status, back.liken, back.events) == (write.status, None, ())


def test_a_charger_changes_the_status_although_the_plan_does_not_know_of_it(build):
    def with_charger(world, charging):
        return replace(
            world,
            batteries={
                build.pad_address: Battery(percentage=50, source="supply", charging=charging)
            },
        )

    world = with_charger(paired(build, device=build.pad(connected=True)), False)
    world, _ = after(build, world, *writes(world, True))
    _, status = after(build, world, *writes(with_charger(world, True), True))
    assert status["battery"] == {"percentage": 50, "source": "supply", "charging": True}


def test_the_metrics_have_the_go_operators_names_and_labels_only_with_the_setting(build):
    battery = {build.pad_address: Battery(percentage=50)}
    asleep = paired(build, device=build.pad(connected=False), reason=Reason.DISCONNECTED_BY_DEVICE)
    awake = paired(build, device=build.pad(connected=True), batteries=battery)

    def scrape(liken):
        metrics = new_metrics(liken=liken)
        for world in (awake, asleep, awake):
            metrics.observing(lambda world=world: world)()
        samples = (sample for metric in metrics.registry.collect() for sample in metric.samples)
        return {(sample.name, *sample.labels.values()): sample.value for sample in samples}

    name = build.pad_address.dashes
    assert (
        scrape(True).items()
        >= {
            ("bluetooth_peripheral_connected", name): 1,
            ("bluetooth_peripheral_battery_percent", name): 50,
            ("bluetooth_peripheral_battery_ratio", name): 0.5,
            ("bluetooth_peripheral_claimed", name): 0,
            ("bluetooth_disconnects_total", name, "ClosedByDevice"): 1,
            ("bluetooth_adapter_present",): 1,
        }.items()
    )
    assert METRICS.keys().isdisjoint(key[0] for key in scrape(False))
