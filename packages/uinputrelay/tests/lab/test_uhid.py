"""Devices of real HID drivers (uhid) are found by address and adapter, and mirrored."""

from __future__ import annotations

import os
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

import inputid
import pytest
from uinputrelay import DesiredPeripheral, Observed, Snapshot
from uinputrelay._inputs.ownership import select_by_address

from .devices import ADDRESS, OTHER, SYN, Bench, Read, desired, key
from .uhid import ADAPTER, Emulate, Hid, dualsense, keyboard

SELECT = select_by_address
pytestmark = pytest.mark.lab
# By the last word of the name that hid-playstation gives to each of the three nodes.
CLASSES = {"Controller": {"joystick"}, "Sensors": {"accelerometer"}, "Touchpad": {"touchpad"}}


def _three(bench: Bench) -> dict[str, Snapshot]:
    bench.until(lambda _: len(bench.nodes()) == 3, "three nodes of a DualSense")
    bench.wait_connected()
    return {node.path or "": node.snapshot for node in bench.nodes()}


def _udev_classes(path: str) -> set[str]:
    """Return the classes that udev assigns to a node, with the names of inputid."""
    subprocess.run(["udevadm", "settle"], check=True)
    query = ["udevadm", "info", "--query=property", path]
    output = subprocess.run(query, check=True, capture_output=True, text=True).stdout
    return set(inputid.classes_in(dict(line.split("=", 1) for line in output.splitlines())))


def _guid(path: str) -> str:
    """Return SDL's joystick GUID of a node: bus, CRC-16 of the name, vendor, product, version."""
    folder = Path("/sys/class/input", Path(path).name, "device")
    numbers = [
        int((folder / "id" / name).read_text(), 16)
        for name in ("bustype", "vendor", "product", "version")
    ]
    name = (folder / "name").read_bytes().rstrip(b"\n")
    words = [numbers[0], _crc16(name), numbers[1], 0, numbers[2], 0, numbers[3], 0]
    return b"".join(word.to_bytes(2, "little") for word in words).hex()


def _crc16(data: bytes) -> int:
    """CRC-16/ARC, as SDL_crc16."""
    crc = 0
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0xA001 if crc & 1 else 0)
    return crc


def test_crc16() -> None:
    assert _crc16(b"123456789") == 0xBB3D


def test_the_mirrors_of_a_dualsense_have_the_same_classes_and_guids(
    bench: Bench, emulate: Emulate
) -> None:
    pad = emulate(dualsense(ADDRESS))
    bench.apply(DesiredPeripheral(ADDRESS, ADAPTER))
    mirrors = _three(bench)
    input_nodes = pad.nodes
    for path, snapshot in mirrors.items():
        source = input_nodes[snapshot.name]
        classes = CLASSES[snapshot.name.rsplit(" ", 1)[-1]]
        assert set(inputid.classes(snapshot.capabilities)) == classes
        assert _udev_classes(source) == classes
        assert _udev_classes(path) == classes
        assert _guid(path) == _guid(source)


def test_buttons_of_a_dualsense_are_forwarded_while_its_sensors_are_not_read(
    bench: Bench, emulate: Emulate, read: Read
) -> None:
    pad = emulate(dualsense(ADDRESS))
    bench.apply(DesiredPeripheral(ADDRESS, ADAPTER))
    snapshots = list(_three(bench).values())
    unread = desired(*snapshots, types=frozenset())
    nodes = tuple(
        node if "Motion" in node.snapshot.name else type(node)(node.snapshot, None)
        for node in unread.nodes
    )
    pad.report(accel=(0.0, 0.0, 0.0))
    bench.apply(DesiredPeripheral(ADDRESS, ADAPTER, nodes))
    buttons = next(
        n for n in bench.nodes() if "joystick" in inputid.classes(n.snapshot.capabilities)
    )
    reader = read(buttons.path or "")
    bench.step_until_idle()
    reader.events()
    seen = []
    for value in (1, 0):
        pad.report(buttons={2: bool(value)}, accel=(1.0, 2.0, 3.0))
        seen += bench.collect(reader, lambda events: bool(_keys(events)))
    assert _keys(seen) == [key(304, 1), key(304, 0)]
    sensors = next(n for n in bench.nodes() if "Motion" in n.snapshot.name)
    assert (sensors.connected, sensors.reads, sensors.events) == (True, 0, 0)


def _keys(events: list[tuple[int, int, int]]) -> list[tuple[int, int, int]]:
    return [event for event in events if event[0] == 1]


def test_a_dualsense_keeps_its_mirrors_over_reconnects(bench: Bench, emulate: Emulate) -> None:
    pad = emulate(dualsense(ADDRESS))
    bench.apply(DesiredPeripheral(ADDRESS, ADAPTER))
    before = _three(bench)
    bench.apply(desired(*before.values()))
    for _ in range(3):
        pad.unplug()
        bench.wait_disconnected()
        pad = emulate(dualsense(ADDRESS))
        assert _three(bench) == before


def test_nodes_of_another_address_or_adapter_are_ignored(bench: Bench, emulate: Emulate) -> None:
    emulate(keyboard(OTHER))
    emulate(keyboard(ADDRESS, "00:11:22:33:44:55"))
    bench.apply(DesiredPeripheral(ADDRESS, ADAPTER))
    bench.step_until_idle()
    assert bench.nodes() == []
    matching = emulate(keyboard(ADDRESS))
    bench.until(lambda observed: _count(observed) > 0, "the keyboard of this adapter")
    (node,) = bench.wait_connected()
    assert [node.input_path] == list(matching.nodes.values())


def _count(observed: Observed) -> int:
    return sum(len(peripheral.nodes) for peripheral in observed.peripherals)


def test_keys_of_a_keyboard_are_forwarded(bench: Bench, emulate: Emulate, read: Read) -> None:
    device = emulate(keyboard(ADDRESS))
    bench.apply(DesiredPeripheral(ADDRESS))
    bench.until(lambda observed: _count(observed) == 1)
    bench.wait_connected()
    bench.apply(desired(bench.nodes()[0].snapshot))
    reader = read(bench.nodes()[0].path or "")
    device.raw(bytes([0, 0, 4]))
    device.raw(bytes(3))
    bench.until(lambda _: bench.nodes()[0].events >= 6, "two frames of three events")
    seen = [event for event in reader.events() if event[0] != 4]
    assert seen == [key(30, 1), SYN, key(30, 0), SYN]


@pytest.fixture
def ahead_of_the_kernel() -> Iterator[None]:
    """Let the test interrupt the probe of a driver, which runs on the processor of the test."""
    processors = os.sched_getaffinity(0)
    os.sched_setaffinity(0, {min(processors)})
    os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
    yield
    os.sched_setscheduler(0, os.SCHED_OTHER, os.sched_param(0))
    os.sched_setaffinity(0, processors)


def test_an_emulated_gamepad_loses_no_report_while_its_driver_starts(
    ahead_of_the_kernel: None, emulate: Emulate, read: Read
) -> None:
    pad = emulate(dualsense(ADDRESS))
    while not (paths := _button_nodes(pad)):
        time.sleep(0.001)
    reader = read(paths[0])
    pad.report(buttons={2: True})
    assert _keys(reader.events()) == [key(304, 1)]


def _button_nodes(pad: Hid) -> list[str]:
    # A node is in sysfs before it is in /dev. The first one is complete when a second one exists.
    nodes = pad.nodes
    return [path for name, path in nodes.items() if len(nodes) > 1 and name.endswith("Controller")]
