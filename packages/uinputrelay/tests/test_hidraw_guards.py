"""The guards around the filtered hidraw device, without a kernel. lab/test_hidraw.py has one."""

import os
import socket
import struct
from contextlib import closing
from dataclasses import replace
from types import SimpleNamespace
from unittest.mock import MagicMock, Mock

import pytest
from uinputrelay import DesiredPeripheral, DesiredState, HidrawState, ReservedNumber, Snapshot
from uinputrelay._engine import hidraw
from uinputrelay._hidraw import device as device_module
from uinputrelay._hidraw import gamepad as gamepad_module
from uinputrelay._hidraw import kernellog
from uinputrelay._hidraw import mirror as mirror_module
from uinputrelay._hidraw.report_filter import DUALSENSE, DUALSHOCK
from uinputrelay._hidraw.requests import Requests

from .test_hidraw_filter import GREEN, RUMBLE, WEAPON, signed

ADDRESS, OTHER = "A0:AB:51:33:B7:01", "A0:AB:51:33:B7:02"
PAD = Snapshot("Pad", 5, 0x054C, 0x0CE6, 1)
# include/uapi/linux/uhid.h
CLOSE, OUTPUT, GET_REPORT, SET_REPORT = 5, 6, 9, 13
EIO = 5
MOTORS = slice(2, 4)


@pytest.fixture
def requests_of(tmp_path):
    """Return a function that makes a stopped `Requests`, and the kernel's end of its device."""
    kernel, device = socket.socketpair(type=socket.SOCK_SEQPACKET)
    with kernel, device, (tmp_path / "memory").open("w+b") as memory:

        def make(model):
            requests = Requests(device.fileno(), memory.fileno(), model, ADDRESS, lambda: None)
            requests.stop()
            return requests, kernel

        yield make


def output(report):
    return struct.pack("<I4096sH", OUTPUT, report, len(report))


@pytest.mark.parametrize(
    ("model", "reports", "expected"),
    [
        (DUALSENSE, [WEAPON, GREEN, RUMBLE], {0: 0x0F, 1: 0x04, 10: 5, 21: 5, 45: 255}),
        (DUALSENSE, [RUMBLE], {0: 0x0F, 10: 5, 21: 5}),
        (DUALSHOCK, [signed(bytes.fromhex("11c400 030000 ffff 00ff00"))], {0: 0x07, 6: 255}),
    ],
    ids=["a DualSense", "it has no colour", "a DualShock 4"],
)
def test_closing_stops_motors_and_triggers_and_keeps_the_colour(
    requests_of, model, reports, expected
):
    requests, _ = requests_of(model)
    for event in (*map(output, reports), struct.pack("<I8x", CLOSE)):
        requests._handle(event)
    assert {offset: byte for offset, byte in enumerate(requests.effects) if byte} == expected


@pytest.mark.parametrize(
    ("kind", "report_type", "error"),
    [(GET_REPORT, 0, 0), (GET_REPORT, 1, EIO), (GET_REPORT, 2, EIO), (SET_REPORT, 0, EIO)],
    ids=["read a feature", "read an output", "read an input", "write a feature"],
)
def test_a_program_can_only_read_a_feature_report(requests_of, kind, report_type, error):
    requests, kernel = requests_of(DUALSENSE)
    requests._handle(struct.pack("<IIBB", kind, 1, 5, report_type))
    assert struct.unpack_from("<8xH", kernel.recv(4096)) == (error,)


def test_the_next_relay_does_not_continue_with_running_motors(requests_of):
    before, _ = requests_of(DUALSENSE)
    before._handle(output(RUMBLE))
    after, _ = requests_of(DUALSENSE)
    assert (before.effects[MOTORS], after.effects[MOTORS]) == (b"\x07\x09", bytes(2))


@pytest.fixture
def mirror(requests_of, monkeypatch, tmp_path):
    """A mirror without its thread. A program has started the motors of its gamepad."""
    requests, _ = requests_of(DUALSENSE)
    requests._handle(output(RUMBLE))
    requests.stop = Mock()
    for name in ("threading", "select", "Gamepad", "in_background"):
        monkeypatch.setattr(mirror_module, name, MagicMock())
    monkeypatch.setattr(mirror_module.sys, "setswitchinterval", Mock())
    monkeypatch.setattr(mirror_module, "Requests", lambda *_: requests)
    made = mirror_module.HidrawMirror(
        requests._fd, -1, DUALSENSE, ADDRESS, on_features=Mock(), on_gamepad=Mock()
    )
    made._connect(SimpleNamespace(sysfs_path=tmp_path))
    yield made
    made.stop()


def motors_sent(gamepad):
    return [call.args[0][MOTORS] for call in gamepad.set_effects.call_args_list]


def test_the_motors_stop_when_the_relay_ends(mirror):
    gamepad = mirror._gamepad
    mirror._is_stopped = True
    mirror._run()
    assert motors_sent(gamepad) == [bytes(2)]


def test_the_motors_stop_on_a_gamepad_that_is_given_up_and_stay_off_at_its_return(mirror, tmp_path):
    gamepad = mirror._gamepad
    mirror._connect(None)
    assert motors_sent(gamepad) == [bytes(2)]
    mirror._connect(SimpleNamespace(sysfs_path=tmp_path))
    assert mirror._requests.effects[MOTORS] == bytes(2)


def test_the_gamepad_gets_at_most_one_report_in_each_interval(mirror, monkeypatch):
    sent = []
    for now in (1.0, 1.0 + mirror_module.WRITE_INTERVAL / 2, 1.0 + mirror_module.WRITE_INTERVAL):
        monkeypatch.setattr(mirror_module, "time", Mock(monotonic=lambda now=now: now))
        mirror._write_at = [0.0]
        mirror._step()
        sent.append(len(motors_sent(mirror._gamepad)))
    assert sent == [1, 1, 2]


def test_a_device_with_a_number_that_real_devices_get_is_not_used(monkeypatch, tmp_path):
    minors = iter([3, 32])
    monkeypatch.setattr(device_module, "_HIDRAW", tmp_path)
    monkeypatch.setattr(device_module, "_occupy_low_numbers", lambda *_: None)
    monkeypatch.setattr(device_module, "_create", lambda *_: os.open(os.devnull, os.O_RDONLY))
    monkeypatch.setattr(device_module, "_wait_for_node", lambda _: HidrawState(minor=next(minors)))
    fd, state = device_module.create("test", ADDRESS, PAD)
    os.close(fd)
    assert state.minor == 32


def test_a_device_that_took_the_number_of_the_gamepad_is_not_kept(monkeypatch, tmp_path):
    node = tmp_path / "hidraw/hidraw3"
    node.mkdir(parents=True)

    def open_after_the_gamepad_has_left(*_):
        node.rmdir()
        return 77

    fake_os = Mock(open=open_after_the_gamepad_has_left, O_RDWR=0, O_NONBLOCK=0, O_CLOEXEC=0)
    monkeypatch.setattr(gamepad_module, "os", fake_os)
    with pytest.raises(FileNotFoundError, match="has disconnected"):
        gamepad_module.Gamepad(DUALSENSE, SimpleNamespace(name="0005:1", sysfs_path=str(tmp_path)))
    fake_os.close.assert_called_once_with(77)


@pytest.fixture
def devices(monkeypatch):
    """The hidraw devices of two gamepads. Each new device has a new name, and the number 32."""
    names = iter(range(100))

    def create(*_):
        state = HidrawState("/dev/hidraw32", 240, 32, f"device {next(names)}")
        return os.open(os.devnull, os.O_RDWR), state

    monkeypatch.setattr(device_module, "create", create)
    monkeypatch.setattr(hidraw, "HidrawMirror", Mock())
    monkeypatch.setattr(hidraw, "has_hidraw", lambda _: True)
    monkeypatch.setattr(hidraw, "KernelLog", lambda *_: Mock(fd=os.open(os.devnull, os.O_RDONLY)))
    nodes = {
        address: SimpleNamespace(address=address, snapshot=PAD, input_node=None)
        for address in (ADDRESS, OTHER)
    }
    store = MagicMock(take=lambda _: None)
    with closing(hidraw.HidrawDevices("test", nodes, store, Mock(), Mock())) as made:
        made._reset = Mock()
        yield made


WANTED = DesiredState((DesiredPeripheral(ADDRESS, hidraw=True),))
CLAIMED = replace(WANTED, reserved=(ReservedNumber(240, 32, ADDRESS, "hidraw"),))


def test_a_device_does_not_survive_into_the_next_claim_and_the_gamepad_is_reset(devices):
    seen = []
    for desired in (WANTED, CLAIMED, CLAIMED, WANTED):
        devices.update(desired)
        seen.append((devices.state(ADDRESS).device, devices._reset.call_count))
    assert seen == [("device 0", 0)] * 3 + [("device 1", 1)]


def test_a_device_that_is_only_reserved_keeps_its_number_and_gets_no_reports(devices):
    devices._nodes[ADDRESS].input_node = SimpleNamespace(hid="gamepad")
    withheld = replace(CLAIMED, peripherals=(DesiredPeripheral(ADDRESS),))
    seen = []
    for desired in (WANTED, CLAIMED, withheld, CLAIMED):
        devices.update(desired)
        followed, _ = devices._served[ADDRESS].mirror.follow.call_args.args
        seen.append((devices.state(ADDRESS).device, followed))
    assert seen == [("device 0", hid) for hid in ("gamepad", "gamepad", None, "gamepad")]


def test_no_device_is_created_while_a_container_has_a_free_number(devices):
    devices.update(replace(CLAIMED, peripherals=(DesiredPeripheral(OTHER, hidraw=True),)))
    assert f"/dev/hidraw32 of {ADDRESS} is lost" in devices.state(OTHER).error


def test_no_device_is_created_if_a_flood_could_not_be_noticed(devices):
    os.close(devices._kernel_log.fd)
    devices._kernel_log.fd = None
    devices.update(WANTED)
    assert "cannot read /dev/kmsg" in devices.state(ADDRESS).error


def test_a_device_that_floods_the_log_is_removed_and_not_created_again(devices):
    for desired in (WANTED, CLAIMED):
        devices.update(desired)
    served = devices._served[ADDRESS]
    served.state = replace(served.state, path=os.devnull)
    devices._kernel_log.flooding.return_value = "device 0"
    devices._check_log()
    devices.update(CLAIMED)
    assert (devices.state(ADDRESS).path, "flooded" in devices.state(ADDRESS).error) == ("", True)


@pytest.mark.parametrize(
    ("device", "lines", "expected"),
    [
        ("ours", kernellog.BURST, None),
        ("ours", kernellog.BURST + 1, "ours"),
        ("other", 500, None),
    ],
)
def test_only_too_many_lines_about_our_device_are_a_flood(monkeypatch, device, lines, expected):
    records = [f"4,1,1,-;too short\n DEVICE=+hid:{device}\n".encode()] * lines
    monkeypatch.setattr(kernellog, "os", Mock(read=Mock(side_effect=[*records, BlockingIOError])))
    assert kernellog.KernelLog(MagicMock(), lambda: 0.0).flooding({"ours"}) == expected
