"""No invented key lands in typed data."""

import pytest
from bluetooth_operator.claims.parameters import Parameters
from bluetooth_operator.plan.claims.relay_state import desired_state

DEVICES = {
    "a remote": (None, 0x0180, True),
    "a keyboard": (None, 0x03C1, True),
    "a keyboard over BR/EDR": (0x0540, None, True),
    "a remote over BR/EDR": (0x050C, None, True),
    "a device that says nothing": (None, None, True),
    "a barcode scanner": (None, 0x03C8, False),
    "a barcode scanner by its category": (None, 0x02C0, False),
    "a card reader": (None, 0x03C6, False),
    "scales": (None, 0x0C80, False),
    "a keyboard that is a card reader": (0x0558, None, False),
    "a handheld scanner": (0x0560, None, False),
    "a measuring tool": (0x0510, None, False),
    "an imaging scanner": (0x0640, None, False),
    "a keyboard for BR/EDR and a scanner for LE": (0x0540, 0x03C8, False),
}


@pytest.mark.parametrize(("class_of_device", "appearance", "gets"), DEVICES.values(), ids=DEVICES)
def test_a_reader_of_data_gets_no_wake_press(build, class_of_device, appearance, gets):
    device = build.pad(class_of_device=class_of_device, appearance=appearance)
    world = build.world(device=device, cluster=build.cluster(bonds=[build.stored()]))
    assert desired_state(world).peripherals[0].wake_press is gets


def test_a_claim_switches_it_off_even_beside_an_observer(build):
    prepared = build.claim("c1"), build.claim("c2", Parameters(wake_press=False))
    cluster = build.cluster(bonds=[build.stored()])
    world = build.world(device=build.pad(), cluster=cluster, prepared=prepared)
    assert desired_state(world).peripherals[0].wake_press is False
