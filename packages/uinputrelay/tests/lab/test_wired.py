"""A gamepad on its USB cable feeds the mirrors that it has on the radio."""

import subprocess
from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path

import pytest
from bluezclient import Address, kernel_battery
from inputid import codes
from uinputrelay import DesiredNode, DesiredPeripheral, Engine, Lights
from uinputrelay._inputs.ownership import select_by_address
from uinputrelay._mirrors.udevrule import PROPERTY

from harness.bluetooth import inputs
from harness.bluetooth.cable import RADIO, on_cable, on_radio
from harness.bluetooth.controllers.models import MODELS
from harness.waiting import wait_until

from .devices import ADDRESS, OTHER, PREFIX, key
from .game import FULL, Game

SELECT = select_by_address
pytestmark = pytest.mark.lab
ALL = pytest.mark.parametrize("model", ["dualsense", "dualshock", "switch-pro"], indirect=True)


@pytest.fixture
def model(request):
    return MODELS[getattr(request, "param", "dualsense")]


@pytest.fixture
def link():
    """The radio link. `link.close()` ends it."""
    with ExitStack() as stack:
        yield stack


@pytest.fixture
def peripheral(bench, model, link):
    """A gamepad that is connected by radio and may use its cable."""
    bench.apply(DesiredPeripheral(ADDRESS))
    link.enter_context(on_radio(model, ADDRESS))
    bench.until(lambda _: len(bench.nodes()) == model.input_nodes, "the input nodes")
    nodes = tuple(DesiredNode(node.snapshot, None) for node in bench.nodes())
    desired = DesiredPeripheral(ADDRESS, RADIO, nodes, exclusive=True, cable=True, rumble=True)
    bench.apply(desired)
    return desired


def gamepad_mirror(bench):
    return next(node for node in bench.nodes() if node.snapshot.has_gamepad_controls)


def wait_for_link(bench, *, on_cable):
    def is_fed(observed):
        (state,) = observed.peripherals
        return state.on_cable == on_cable and all(node.connected for node in state.nodes)

    bench.until(is_fed, "the cable" if on_cable else "the radio")
    inputs.wait_for_driver(Path(gamepad_mirror(bench).input_path))


def tap(bench, pad, reader):
    button = getattr(codes, pad.model.button[0])
    pad.press()
    bench.collect(reader, lambda seen: key(button, 1) in seen)
    pad.release()
    bench.collect(reader, lambda seen: key(button, 0) in seen)


@ALL
def test_the_mirrors_stay_from_the_radio_to_the_cable_and_back(
    bench, model, link, peripheral, read
):
    """The cable is plugged in first. The kernel refuses it for a Sony gamepad until the link ends."""
    mirrors = [node.device for node in bench.nodes()]
    reader = read(gamepad_mirror(bench).path)
    game = Game(gamepad_mirror(bench).path)
    with on_cable(model, ADDRESS) as wired:
        bench.until(lambda observed: observed.peripherals[0].on_usb, "the USB device")
        if model.driver == "nintendo":
            wait_for_link(bench, on_cable=True)
        link.close()
        wait_for_link(bench, on_cable=True)
        tap(bench, wired, reader)
        bench.apply(replace(peripheral, lights=Lights(2, "#ff0040")))
        bench.until(
            lambda _: len(wired.shown.leds) == 2 or wired.shown.color == "#ff0040", "lights"
        )
        game.play(game.upload(FULL))
        bench.until(lambda _: wired.shown.motors[0] > 90, "the motor")
        game.close()
    pad = link.enter_context(on_radio(model, ADDRESS))
    wait_for_link(bench, on_cable=False)
    tap(bench, pad, reader)
    assert [node.device for node in bench.nodes()] == mirrors


def test_a_link_that_the_kernel_has_refused_is_used_when_the_cable_is_pulled(
    bench, model, link, peripheral, read
):
    link.close()
    bench.wait_disconnected()
    with on_cable(model, ADDRESS):
        wait_for_link(bench, on_cable=True)
        pad = link.enter_context(on_radio(model, ADDRESS))
        devices = Path("/sys/bus/hid/devices")
        bench.until(lambda _: pad.requests and not any(devices.glob("0005:*/driver")), "a refusal")
    wait_for_link(bench, on_cable=False)
    tap(bench, pad, read(gamepad_mirror(bench).path))


@pytest.mark.ci
def test_a_cable_delivers_nothing_unless_it_is_allowed(bench, model, link, peripheral, read):
    link.close()
    bench.wait_disconnected()
    reader = read(gamepad_mirror(bench).path)
    with on_cable(model, ADDRESS) as wired:
        wait_for_link(bench, on_cable=True)
        wired.press()
        bench.collect(reader, lambda seen: key(codes.BTN_SOUTH, 1) in seen)
        (state,) = bench.apply(replace(peripheral, cable=False)).peripherals
        assert (state.on_usb, state.on_cable) == (True, False)
        assert not any(node.connected for node in state.nodes)
        assert key(codes.BTN_SOUTH, 0) in reader.events()


def hidden_nodes(address):
    """Return for each input and hidraw node of a USB device whether udev has hidden it."""
    subprocess.run(["udevadm", "settle"], check=True)
    (hid,) = {
        file.parents[2]
        for file in Path("/sys/bus/hid/devices").glob("0003:*/input/*/uniq")
        if file.read_text().strip().upper() == address
    }
    numbers = (*hid.glob("hidraw/*/dev"), *hid.glob("input/*/event*/dev"))
    entries = (Path(f"/run/udev/data/c{file.read_text().strip()}") for file in numbers)
    return [f"E:{PROPERTY}=" in entry.read_text() for entry in entries]


@pytest.mark.parametrize("model", ["dualsense", "switch-pro"], indirect=True)
@pytest.mark.parametrize("exclusive", [True, False])
def test_only_the_gamepad_on_its_cable_is_hidden_from_the_host(
    bench, model, link, peripheral, udev_rule, exclusive
):
    link.close()
    udev_rule.install()
    bench.engine.close()
    bench.engine = Engine(phys_prefix=PREFIX, udev_rule=udev_rule)
    bench.apply(replace(peripheral, exclusive=exclusive))
    with on_cable(model, ADDRESS), on_cable(model, OTHER):
        wait_for_link(bench, on_cable=True)
        bench.until(lambda _: any(node.uniq.upper() == OTHER for node in inputs.nodes()), "both")
        bench.until(lambda _: set(hidden_nodes(ADDRESS)) == {exclusive}, "udev's rule")
        assert not any(hidden_nodes(OTHER))


@pytest.mark.parametrize("model", ["dualshock"], indirect=True)
def test_a_clone_with_another_product_id_on_usb_uses_its_cable(
    bench, model, link, peripheral, read
):
    reader = read(gamepad_mirror(bench).path)
    link.close()
    bench.wait_disconnected()
    (other_id,) = {0x05C4, 0x09CC} - {model.ids[1]}
    with on_cable(replace(model, ids=(model.ids[0], other_id, model.ids[2])), ADDRESS) as wired:
        wait_for_link(bench, on_cable=True)
        tap(bench, wired, reader)


@ALL
def test_the_kernel_knows_the_charge_of_a_gamepad_on_its_cable(model):
    """The operator finds that battery by the gamepad's Bluetooth address."""
    with on_cable(model, ADDRESS) as wired:

        def charge():
            wired.release()
            return kernel_battery(Address(ADDRESS))

        assert wait_until(charge, "the charge")
