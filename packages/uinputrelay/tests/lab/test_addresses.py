"""A device is mirrored as the address with which it is connected, whatever it claims about itself."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest
from uinputrelay import DesiredPeripheral
from uinputrelay._inputs.ownership import select_by_address

from harness.waiting import wait_until

from .devices import ADDRESS, OTHER, Bench
from .uhid import ADAPTER, Emulate, dualsense, keyboard

SELECT = select_by_address
pytestmark = pytest.mark.lab


@pytest.mark.ci
def test_a_gamepad_that_claims_the_address_of_another_device_is_mirrored_as_itself(
    bench: Bench, emulate: Emulate
) -> None:
    bench.apply(DesiredPeripheral(ADDRESS, ADAPTER), DesiredPeripheral(OTHER, ADAPTER))
    rogue = emulate(dualsense(OTHER, claims=ADDRESS))
    bench.until(lambda _: len(bench.nodes()) == 3, "three nodes")
    found = {node.input_path for node in bench.wait_connected(OTHER)}
    assert found == set(rogue.nodes.values())
    assert bench.nodes(ADDRESS) == []
    emulate(keyboard(ADDRESS))
    bench.until(lambda _: len(bench.nodes(ADDRESS)) == 1, "the keyboard")
    assert [node.snapshot.name for node in bench.wait_connected(ADDRESS)] == ["Remote"]


def test_a_second_hid_device_of_an_address_waits_until_the_first_one_is_removed(
    bench: Bench, emulate: Emulate
) -> None:
    bench.apply(DesiredPeripheral(ADDRESS, ADAPTER))
    first = emulate(keyboard(ADDRESS))
    bench.until(lambda _: len(bench.nodes()) == 1, "the first keyboard")
    before = bench.wait_connected()
    second = emulate(dualsense(ADDRESS))
    bench.until(lambda observed: observed.peripherals[0].error != "", "an error")
    assert bench.nodes() == before
    first.unplug()
    bench.until(lambda _: len(bench.nodes()) == 4, "the nodes of the second device")
    bench.until(lambda observed: observed.peripherals[0].error == "", "no error")
    connected = {node.input_path for node in bench.nodes() if node.connected}
    assert connected == set(second.nodes.values())


def test_all_hid_services_of_an_le_device_are_mirrored(bench: Bench, emulate: Emulate) -> None:
    """bluetoothd creates a HID device for each of them."""
    bench.apply(DesiredPeripheral(ADDRESS, ADAPTER))
    for _ in range(2):
        emulate(keyboard(ADDRESS))
    observed = bench.until(lambda _: len(bench.nodes()) == 2, "both keyboards")
    assert len({node.input_path for node in bench.wait_connected()}) == 2
    assert observed.peripherals[0].error == ""


def test_a_gamepad_that_connected_before_the_relay_started_waits_until_it_reconnects(
    bench: Bench, emulate: Emulate
) -> None:
    """Its driver has replaced its address, and udevadm trigger only repeats the new one."""
    pad = emulate(dualsense(OTHER, claims=ADDRESS))
    wait_until(lambda: len(pad.nodes) == 3, "the nodes of the gamepad")
    bench.restart()
    trigger = ["udevadm", "trigger", "--settle", "--action=add", "--subsystem-match=hid"]
    subprocess.run(trigger, check=True)
    both = (DesiredPeripheral(ADDRESS, ADAPTER), DesiredPeripheral(OTHER, ADAPTER))
    observed = bench.apply(*both)
    assert "Turn the device off and on again" in observed.peripherals[0].error
    pad.unplug()
    emulate(dualsense(OTHER, claims=ADDRESS))
    bench.until(lambda _: len(bench.nodes(OTHER)) == 3, "the nodes of the gamepad")
    assert bench.nodes(ADDRESS) == []
    bench.until(lambda observed: observed.peripherals[0].error == "", "no error")


def test_a_restarted_relay_knows_the_address_of_a_connected_gamepad(
    emulate: Emulate, tmp_path: Path
) -> None:
    bench = Bench(select_by_address, hid_record=tmp_path / "record")
    emulate(dualsense(OTHER, claims=ADDRESS))
    both = (DesiredPeripheral(ADDRESS, ADAPTER), DesiredPeripheral(OTHER, ADAPTER))
    bench.apply(*both)
    for _ in range(2):
        bench.until(lambda _: len(bench.nodes(OTHER)) == 3, "the nodes of the gamepad")
        bench.wait_connected(OTHER)
        assert bench.nodes(ADDRESS) == []
        bench.restart()
        bench.apply(*both)
    bench.close()
