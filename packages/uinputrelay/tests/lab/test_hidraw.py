"""The filtered hidraw device, with the kernel's drivers for the DualSense and the DualShock 4."""

import asyncio
import errno
import fcntl
import os
import select
import struct
import threading
import time
import zlib
from contextlib import ExitStack, closing, suppress
from dataclasses import replace
from pathlib import Path

import pytest
from kubectl_bluetooth.commands.test.probe import is_measured
from uinputrelay import Client, DesiredNode, DesiredPeripheral, DesiredState, ReservedNumber
from uinputrelay._hidraw import device as device_module
from uinputrelay._hidraw import kernellog, mirror
from uinputrelay._inputs.ownership import select_by_address

from harness.bluetooth.cable import RADIO, on_cable, on_radio
from harness.bluetooth.controllers.models import MODELS
from harness.bluetooth.controllers.outputs import shown_by
from harness.bluetooth.controllers.reports import turning_and_touched
from harness.waiting import wait_until

from .devices import ADDRESS, OTHER, TIMEOUT
from .relayprocess import until
from .uhid import keyboard

SELECT = select_by_address
pytestmark = pytest.mark.lab
BOTH = pytest.mark.parametrize("model", ["dualsense", "dualshock"], indirect=True)
# include/uapi/linux/hidraw.h, without the size
_GET_FEATURE = 0xC0004807
_SET_FEATURE = 0xC0004806
_SET_INPUT = 0xC0004809
_GET_INPUT = 0xC000480A
_GET_OUTPUT = 0xC000480C
WEAPON = 0x25


class Program:
    """A program that has opened the device. Its reports are those that SDL 3 writes."""

    def __init__(self, path, model):
        self.fd = os.open(path, os.O_RDWR | os.O_NONBLOCK)
        self.is_dualsense = model.ids[1] == 0x0CE6

    def wait_for(self, report):
        """Read until a report arrives that begins with this one, as far as USB has room for it."""
        end = time.monotonic() + TIMEOUT
        while select.select([self.fd], [], [], max(end - time.monotonic(), 0))[0]:
            received = os.read(self.fd, 128)
            assert received[-4:] == struct.pack("<I", zlib.crc32(b"\xa1" + received[:-4]))
            if (received[0], received[3:42]) == (report[0], report[3:42]):
                return
        raise AssertionError(f"no report {report.hex()}")

    def write(self, body):
        body = bytes(body).ljust(74, b"\0")
        os.write(self.fd, body + struct.pack("<I", zlib.crc32(b"\xa2" + body)))

    def set_everything(self):
        """Run the strong motor, make the light bar green, and set a trigger effect."""
        if not self.is_dualsense:
            self.write(b"\x11\xc4\x00\x03\x00\x00\x00\xff\x00\xff\x00")
            return
        report = bytearray(b"\x31\x00\x10\x07\x04\x00\xff".ljust(50, b"\0"))
        report[13] = WEAPON
        report[48] = 0xFF
        self.write(report)

    def ask(self, request, number):
        """Return the answer to an ioctl about a report, or None if the device refuses."""
        report = bytearray([number]).ljust(128, b"\0")
        try:
            size = fcntl.ioctl(self.fd, request | len(report) << 16, report)
        except OSError as error:
            if error.errno != errno.EIO:
                raise
            return None
        return bytes(report[:size])

    def close(self):
        with suppress(OSError):
            os.close(self.fd)
        self.fd = -1


@pytest.fixture
def model(request):
    return MODELS[getattr(request, "param", "dualsense")]


@pytest.fixture
def stack():
    with ExitStack() as entered:
        yield entered


@pytest.fixture
def link(stack):
    """The radio link. `link.close()` lets the gamepad sleep."""
    return stack.enter_context(ExitStack())


def listed(bench, address=ADDRESS):
    """Wait for the three nodes of a Sony gamepad, and return a peripheral that lists them."""
    bench.until(lambda _: len(bench.nodes(address)) == 3, "the input nodes")
    nodes = tuple(DesiredNode(node.snapshot, None) for node in bench.nodes(address))
    return DesiredPeripheral(address, RADIO, nodes, exclusive=True)


@pytest.fixture
def pad(bench, model, link):
    bench.apply(DesiredPeripheral(ADDRESS))
    return link.enter_context(on_radio(model, ADDRESS))


@pytest.fixture
def peripheral(bench, pad):
    return replace(listed(bench), hidraw=True)


def reservation(state, address=ADDRESS):
    return [ReservedNumber(state.major, state.minor, address, "hidraw")]


@pytest.fixture
def state(bench, peripheral):
    """The device, which is reserved as for a claim."""
    created = bench.apply(peripheral).peripherals[0].hidraw
    assert not created.error
    return bench.apply(peripheral, reserved=reservation(created)).peripherals[0].hidraw


@pytest.fixture
def program(state, model):
    opened = Program(state.path, model)
    yield opened
    opened.close()


def shows(pad, motors, color, trigger):
    """Return a condition for `Bench.until`. Only a DualSense has a trigger effect."""
    expected = (motors, color, trigger if pad.model.ids[1] == 0x0CE6 else 5)
    return lambda *_: (pad.shown.motors, pad.shown.color, pad.shown.trigger) == expected


def kernel_log():
    """Return a function that reads the lines which the kernel logs from now on."""
    fd = os.open("/dev/kmsg", os.O_RDONLY | os.O_NONBLOCK)
    os.lseek(fd, 0, os.SEEK_END)

    def lines():
        found = []
        with suppress(BlockingIOError), open(fd, "rb", 0):  # noqa: PTH123
            while True:
                with suppress(BrokenPipeError):
                    found.append(os.read(fd, 8192))
        return found

    return lines


@BOTH
def test_a_program_keeps_its_device_and_its_effects_over_a_sleep(bench, model, pad, link, program):
    moving = turning_and_touched(model.reports[0])
    pad.send(moving)
    program.wait_for(moving)
    program.set_everything()
    bench.until(shows(pad, (100, 0), "#00ff00", WEAPON), "the effects")
    pad.press()
    link.close()
    bench.wait_disconnected()
    for _ in range(2):  # the report is repeated while the gamepad sleeps
        wait_for_rest(program, model)
    pad = link.enter_context(on_radio(model, ADDRESS))
    bench.until(shows(pad, (0, 0), "#00ff00", WEAPON), "the effects after the sleep")
    pad.send(moving)
    program.wait_for(moving)
    assert not any(any(shown_by([report]).motors) for report in pad.outputs)


@pytest.mark.ci
def test_a_program_that_opens_the_device_does_not_wait_for_the_next_repetition(
    model, pad, state, monkeypatch
):
    """SDL drops a gamepad whose first report takes longer than 16 ms."""
    monkeypatch.setattr(mirror, "REPEAT_INTERVAL", 3600.0)
    moving = turning_and_touched(model.reports[0])
    with closing(Program(state.path, model)) as first:
        pad.send(moving)
        first.wait_for(moving)
        # Let the repetitions for the first program end.
        wait_until(lambda: is_silent(first), "the last repetition")
    with closing(Program(state.path, model)) as second:
        second.wait_for(moving)


def is_silent(program):
    """Read all waiting reports, and return whether no further one arrives for half a second."""
    with suppress(BlockingIOError):
        while True:
            os.read(program.fd, 128)
    return not select.select([program.fd], [], [], 0.5)[0]


def wait_for_rest(program, model):
    """The position of a finger stays in the report, so only the sticks and buttons are compared."""
    rest = model.reports[0].at_rest()
    wait_until(
        lambda: (
            select.select([program.fd], [], [], 1)[0]
            and os.read(program.fd, 128)[3:13] == rest[3:13]
        ),
        "a report in which nothing is pressed",
    )


@pytest.mark.ci
@BOTH
def test_no_report_number_reaches_the_gamepad_or_shows_the_radio(bench, model, pad, program):
    bench.until(lambda _: any(node.snapshot.features for node in bench.nodes()), "the copies")
    (copies,) = [node.snapshot.features for node in bench.nodes() if node.snapshot.features]
    asked = len(pad.requests)
    before = len(pad.outputs)
    answers = {number: program.ask(_GET_FEATURE, number) for number in range(256)}
    readable = {number: answer for number, answer in answers.items() if answer}
    assert readable.keys() == ({5, 9, 0x20} if program.is_dualsense else {2, 5, 0xA3})
    assert all(readable[number] == copy for number, copy in copies.items())
    radio = bytes.fromhex(RADIO.replace(":", ""))
    assert not [data for data in readable.values() if radio in data or radio[::-1] in data]
    for number in range(256):
        for request in (_SET_FEATURE, _SET_INPUT, _GET_INPUT, _GET_OUTPUT):
            assert program.ask(request, number) is None
        # The requests above wait for the relay, so the kernel's queue cannot overflow.
        program.write(bytes([number]) + b"\xff" * 73)
    bench.until(lambda _: pad.shown.color == "#ffffff", "the one report that may pass")
    assert (pad.requests[asked:], pad.writes) == ([], [])
    own = [report for report in pad.outputs[before:] if b"\xff\xff\xff" in report]
    assert {report[0] for report in own} == {model.reports[0].number}
    assert max(report.count(0xFF) for report in own) <= 11


@BOTH
def test_a_program_that_starts_during_a_sleep_gets_the_stored_copies(
    bench, model, link, peripheral, program
):
    bench.until(lambda _: any(node.snapshot.features for node in bench.nodes()), "the copies")
    calibration = program.ask(_GET_FEATURE, 5)
    stored = replace(listed(bench), hidraw=True)
    link.close()
    bench.restart()
    later = Program(bench.apply(stored).peripherals[0].hidraw.path, model)
    wait_for_rest(later, model)
    assert later.ask(_GET_FEATURE, 5) == calibration
    later.close()


@pytest.mark.ci
@BOTH
def test_the_end_of_a_reservation_resets_the_gamepad_and_replaces_the_device(
    bench, pad, peripheral, state, program
):
    bench.until(lambda _: pad.shown.color, "the lights of the driver")
    of_the_driver = pad.shown.color
    program.set_everything()
    bench.until(shows(pad, (100, 0), "#00ff00", WEAPON), "the effects")
    next_state = bench.apply(peripheral).peripherals[0].hidraw
    bench.until(shows(pad, (0, 0), of_the_driver, 5), "the reset")
    assert next_state.path
    assert next_state.device != state.device
    with pytest.raises(OSError, match="No such device"):
        program.set_everything()
    assert bench.apply(replace(peripheral, hidraw=False)).peripherals[0].hidraw is None
    assert not Path(next_state.path).exists()


def test_the_motors_and_triggers_stop_when_the_program_ends(bench, pad, program):
    program.set_everything()
    bench.until(shows(pad, (100, 0), "#00ff00", WEAPON), "the effects")
    program.close()
    bench.until(shows(pad, (0, 0), "#00ff00", 5), "the end of the effects")


@BOTH
def test_the_colour_of_a_program_that_ends_at_once_arrives_and_stays(
    bench, model, pad, link, state
):
    bench.until(lambda _: pad.shown.color, "the lights of the driver")
    with closing(Program(state.path, model)) as script:
        script.set_everything()
    bench.until(shows(pad, (0, 0), "#00ff00", 5), "the colour")
    link.close()
    bench.wait_disconnected()
    pad = link.enter_context(on_radio(model, ADDRESS))
    bench.until(shows(pad, (0, 0), "#00ff00", 5), "the colour after a sleep")


@BOTH
def test_a_gamepad_that_is_first_used_on_its_cable_gives_its_calibration(
    bench, model, link, peripheral
):
    link.close()
    bench.wait_disconnected()
    state = bench.apply(replace(peripheral, cable=True)).peripherals[0].hidraw
    with closing(Program(state.path, model)) as program:
        assert not is_measured(program.ask(_GET_FEATURE, 5))
        with on_cable(model, ADDRESS):
            bench.until(lambda _: is_measured(program.ask(_GET_FEATURE, 5)), "the calibration")


def test_the_gamepad_gets_at_most_a_hundred_reports_a_second(bench, pad, program):
    before = len(pad.outputs)
    start = time.monotonic()
    for _ in range(500):
        program.set_everything()
        program.ask(_GET_FEATURE, 5)  # waits for the relay
    bench.until(shows(pad, (100, 0), "#00ff00", WEAPON), "the effects")
    from_the_driver = 4
    assert len(pad.outputs) - before <= 100 * (time.monotonic() - start) + 1 + from_the_driver


@pytest.mark.ci
def test_a_program_that_floods_the_kernels_log_loses_its_device_and_harms_no_other(
    bench, model, stack, pad, peripheral, state, program
):
    program.set_everything()
    bench.until(shows(pad, (100, 0), "#00ff00", WEAPON), "the effects")
    read_log = kernel_log()
    written = 0
    while not bench.engine.observe().peripherals[0].hidraw.error:
        assert written < 10 * kernellog.BURST
        for _ in range(50):
            with pytest.raises(OSError, match="Invalid argument"):
                os.write(program.fd, b"x")
        written += 50
        bench.engine.step(0)
    assert "flooded" in bench.until(lambda _: True).peripherals[0].hidraw.error
    with pytest.raises(OSError, match="No such device"):
        os.write(program.fd, b"x")
    assert len([line for line in read_log() if b"too short" in line]) == written > kernellog.BURST
    bench.until(shows(pad, (0, 0), "#000080", 5), "the reset")
    program.close()
    bench.apply(peripheral, DesiredPeripheral(OTHER), reserved=reservation(state))
    stack.enter_context(on_radio(model, OTHER))
    other = replace(listed(bench, OTHER), hidraw=True)
    first, second = bench.apply(peripheral, other, reserved=reservation(state)).peripherals
    assert (first.hidraw.path, second.hidraw.path) == ("", "/dev/hidraw33")


def test_a_program_that_keeps_asking_does_not_hold_up_a_sleep_or_the_end(
    bench, model, link, peripheral, program
):
    """A request that the relay leaves unanswered fails after five seconds."""
    answers = []

    def keep_asking():
        with suppress(OSError):  # ENODEV at the end
            while True:
                answers.append(program.ask(_GET_FEATURE, 5))

    threads = [threading.Thread(target=keep_asking, daemon=True) for _ in range(3)]
    for thread in threads:
        thread.start()
    for _ in range(3):
        link.close()
        bench.wait_disconnected()
        link.enter_context(on_radio(model, ADDRESS))
        bench.wait_connected()
    assert answers
    assert None not in list(answers)
    bench.apply(replace(peripheral, hidraw=False))
    for thread in threads:
        thread.join()


def hidraw_numbers():
    return {int(path.name.removeprefix("hidraw")) for path in Path("/sys/class/hidraw").iterdir()}


@pytest.mark.ci
def test_a_real_device_that_appears_during_the_creation_is_not_taken_for_the_mirror(
    bench, peripheral, emulate, monkeypatch
):
    occupy = device_module._occupy_low_numbers

    def occupy_and_connect(*arguments):
        occupy(*arguments)
        assert hidraw_numbers() == set(range(32))
        emulate(keyboard(OTHER))
        wait_until(lambda: 32 in hidraw_numbers(), "the keyboard")

    before = hidraw_numbers()
    monkeypatch.setattr(device_module, "_occupy_low_numbers", occupy_and_connect)
    state = bench.apply(peripheral).peripherals[0].hidraw
    assert (state.path, state.minor) == ("/dev/hidraw33", 33)
    assert Path("/sys/class/hidraw/hidraw33/device").resolve().name == state.device
    assert hidraw_numbers() == before | {32, 33}


@pytest.mark.ci
def test_no_device_gets_the_number_of_a_container_after_the_relay_was_lost(
    bench, model, stack, pad, peripheral, state, program, emulate
):
    program.set_everything()
    bench.until(shows(pad, (100, 0), "#00ff00", WEAPON), "the effects")
    # The next relay has to know the gamepad's address, as it does from its record.
    known = bench.engine._discovery._hid_devices._added
    bench.restart()
    bench.engine._discovery._hid_devices._added = known
    program.close()
    stack.enter_context(on_radio(model, OTHER))
    bench.apply(peripheral, DesiredPeripheral(OTHER), reserved=reservation(state))
    other = replace(listed(bench, OTHER), hidraw=True)
    emulate(keyboard("A0:AB:51:33:B7:14"))
    observed = bench.apply(peripheral, other, reserved=reservation(state))
    for device in observed.peripherals:
        assert f"{state.path} of {ADDRESS} is lost" in device.hidraw.error
    assert max(hidraw_numbers()) < 32
    bench.until(shows(pad, (0, 0), "#000080", 5), "the reset")
    observed = bench.apply(replace(peripheral, hidraw=False), other)
    assert observed.peripherals[1].hidraw.path == state.path


@BOTH
def test_the_device_follows_its_gamepad_to_the_cable(
    bench, model, link, peripheral, state, program
):
    bench.apply(replace(peripheral, cable=True), reserved=reservation(state))
    program.set_everything()
    link.close()
    bench.wait_disconnected()
    with on_cable(model, ADDRESS) as wired:
        bench.until(shows(wired, (0, 0), "#00ff00", WEAPON), "the effects on the cable")
        moving = turning_and_touched(model.reports[0])
        wired.send(moving)
        program.wait_for(moving)
        program.set_everything()
        bench.until(shows(wired, (100, 0), "#00ff00", WEAPON), "the motors on the cable")
        bench.apply(peripheral, reserved=reservation(state))
        bench.until(shows(wired, (0, 0), "#00ff00", 5), "no effects on a forbidden cable")


@pytest.mark.parametrize("end", ["is killed", "is replaced"])
async def test_the_next_relay_continues_with_the_device_and_its_effects(
    start_relay, relay, model, link, end
):
    async def wait(condition, what):
        await asyncio.to_thread(wait_until, condition, what)

    def has_device(observed):
        return bool(observed.peripherals and observed.peripherals[0].hidraw)

    peripheral = DesiredPeripheral(ADDRESS, hidraw=True)
    async with Client(str(relay.path)) as client:
        client.apply(DesiredState((peripheral,)))
        await until(client, lambda observed: bool(observed.peripherals))
        pad = link.enter_context(on_radio(model, ADDRESS))
        before = await until(client, has_device)
        program = Program(before.peripherals[0].hidraw.path, model)
        program.set_everything()
        await wait(shows(pad, (100, 0), "#00ff00", WEAPON), "the effects")
        pressed = model.reports[0].having(*model.button[1:])
        pad.send(pressed)
        program.wait_for(pressed)
        if end == "is killed":
            relay.kill()
        else:
            start_relay()
        after = await until(client, lambda now: now.instance != before.instance and has_device(now))
        assert after.peripherals[0].hidraw == before.peripherals[0].hidraw
        await wait(shows(pad, (0, 0), "#00ff00", WEAPON), "the motors stop")
        with suppress(BlockingIOError):
            while True:
                assert os.read(program.fd, 128)[3:13] == pressed[3:13], "the button was released"
        link.close()
        await asyncio.to_thread(wait_for_rest, program, model)
        pad = link.enter_context(on_radio(model, ADDRESS))
        await wait(shows(pad, (0, 0), "#00ff00", WEAPON), "the effects after a sleep")
        program.close()
