"""Mirrors on a real kernel have the capabilities of their devices, and ignore what readers write."""

from __future__ import annotations

import ctypes
import errno
import os
import struct
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st
from inputid import codes
from uinputrelay import AbsInfo, DesiredNode, DesiredPeripheral, Snapshot
from uinputrelay._kernel import ioctls
from uinputrelay._mirrors.keyboard import create_mirror
from uinputrelay._mirrors.spec import mirror_spec
from uinputrelay._mirrors.uinput import Mirror

from harness.bluetooth.radio import VirtualRadios
from harness.waiting import wait_until

from .devices import (
    ADDRESS,
    KEY_A,
    OTHER,
    SYN,
    Bench,
    Plug,
    Read,
    Reader,
    Source,
    desired,
    gamepad,
    key,
    keyboard_and_mouse,
)

pytestmark = pytest.mark.lab
MSC_SCAN = 4
EVIOCSFF = 1 << 30 | 48 << 16 | ord("E") << 8 | 0x80


def _without(snapshot: Snapshot, *event_types: int) -> Snapshot:
    """Return the expected snapshot of a mirror: without these event types, fuzz and values."""
    types = {key: listed for key, listed in snapshot.types.items() if key not in event_types}
    axes = {code: axis._replace(value=0, fuzz=0) for code, axis in snapshot.absinfo.items()}
    return replace(snapshot, types=types, absinfo=axes)


RUMBLING = replace(gamepad(), types={**gamepad().types, codes.EV_FF: (80, 81, 96)}, props=(6,))


@pytest.mark.parametrize(
    "snapshot", [gamepad(), RUMBLING, keyboard_and_mouse("Fernbedienung ü", repeats=True)]
)
@pytest.mark.ci
def test_a_mirror_has_the_same_snapshot(bench: Bench, read: Read, snapshot: Snapshot) -> None:
    bench.apply(desired(snapshot))
    mirrored = read(bench.nodes()[0].path or "").snapshot()
    if snapshot.has_keyboard_key:
        keys = tuple(code for code in mirrored.types[1] if code != codes.KEY_UNKNOWN)
        mirrored = replace(mirrored, types={**mirrored.types, 1: keys}, bus=snapshot.bus)
    assert _without(mirrored) == _without(snapshot, codes.EV_FF, codes.EV_REP)


def test_a_mirror_is_identified_by_its_phys_and_not_mirrored_itself(
    bench: Bench, plug: Plug
) -> None:
    plug(gamepad())
    bench.apply(DesiredPeripheral(ADDRESS))
    (node,) = bench.wait_connected()
    phys = Path("/sys/class/input", Path(node.path or "").name, "device/phys").read_text().strip()
    assert phys == f"lab.test/{ADDRESS}/0"
    bench.step_until_idle()
    assert len(bench.nodes()) == 1


def test_uploading_a_force_feedback_effect_fails_immediately(bench: Bench, read: Read) -> None:
    bench.apply(desired(RUMBLING))
    path = bench.nodes()[0].path or ""
    fd = os.open(path, os.O_RDWR | os.O_NONBLOCK)
    with pytest.raises(OSError, match="EVIOCSFF") as failed:
        ioctls.ioctl(fd, EVIOCSFF, struct.pack("@Hhh", 80, -1, 0) + bytes(42), "EVIOCSFF")
    os.close(fd)
    assert failed.value.errno in (errno.ENOSYS, errno.EINVAL)


def test_events_that_readers_write_are_discarded(bench: Bench, plug: Plug, read: Read) -> None:
    with_leds = replace(
        keyboard_and_mouse(), types={**keyboard_and_mouse().types, codes.EV_LED: (0, 1, 2)}
    )
    bench.apply(desired(with_leds))
    source = plug(with_leds)
    (node,) = bench.wait_connected()
    device = read(source.path)
    reader = os.open(node.path or "", os.O_WRONLY | os.O_NONBLOCK)
    for n in range(200):
        os.write(reader, ioctls.encode([(codes.EV_LED, 1, n % 2), SYN]))
        bench.engine.step(0)
    os.close(reader)
    bench.step_until_idle()
    assert device.events() == []
    assert bench.nodes()[0].events == 0
    source.frame(key(KEY_A, 1))
    bench.step_until_idle()
    assert device.events() == [key(KEY_A, 1), SYN]


def test_the_echo_of_a_scan_code_does_not_wake_the_relay(bench: Bench) -> None:
    """uinput returns each mirrored EV_MSC; waking up for it doubled the cost of a frame."""
    snapshot = replace(gamepad(), types={**gamepad().types, codes.EV_MSC: (MSC_SCAN,)})
    bench.apply(desired(snapshot))
    (node,) = bench.engine._nodes.values()
    assert node.mirror is not None
    scanned = (codes.EV_MSC, MSC_SCAN, 7)
    os.write(node.mirror.fd, ioctls.encode([scanned, SYN]))
    # Messages of udev about the new mirror may be ready, too.
    ready = [fd for fd, _ in bench.engine._loop._epoll.poll(0)]
    assert node.mirror.fd not in ready
    assert scanned in ioctls.decode(os.read(node.mirror.fd, 64 * ioctls.EVENT_SIZE))


def test_a_gamepad_that_declares_every_axis_is_mirrored_with_fewer_slots(bench: Bench) -> None:
    """The old Sony PLAYSTATION(R)3 driver: 64 axes, ABS_MT_SLOT up to 255."""
    axes = {code: AbsInfo(0, 0, 255) for code in range(0x40)}
    snapshot = replace(gamepad(), types={0: (), 1: (304,), 3: tuple(axes)}, absinfo=axes)
    bench.apply(desired(snapshot))
    (node,) = bench.nodes()
    assert node.error == ""
    assert node.differences == ("ABS_MT_SLOT: maximum 99 instead of 255",)


ODD = {
    "an empty name": replace(gamepad(), name=""),
    "a name of 128 bytes": replace(gamepad(), name="x" * 128),
    "an inverted range": replace(gamepad(), absinfo={**gamepad().absinfo, 0: AbsInfo(0, 255, 0)}),
    "a flat wider than the range": replace(
        gamepad(), absinfo={**gamepad().absinfo, 0: AbsInfo(0, 0, 10, 0, 20)}
    ),
}


@pytest.mark.parametrize("snapshot", ODD.values(), ids=ODD)
def test_values_that_uinput_does_not_accept_are_changed_and_reported(
    bench: Bench, snapshot: Snapshot
) -> None:
    bench.apply(desired(snapshot))
    (node,) = bench.nodes()
    assert (node.error, len(node.differences)) == ("", 1)
    assert node.path


def test_codes_that_this_kernel_does_not_know_are_omitted_and_reported(bench: Bench) -> None:
    snapshot = replace(gamepad(), types={**gamepad().types, codes.EV_SW: (0, 31)})
    bench.apply(desired(snapshot))
    (node,) = bench.nodes()
    assert node.error == ""
    assert node.differences == ("SW_0x1f: unknown to this kernel",)


class Radio:
    """The rfkill state of the first radio."""

    def __init__(self) -> None:
        (self._soft,) = Path("/sys/class/rfkill").glob("rfkill*/soft")

    def wait_for(self, state: str) -> None:
        """Wait until the radio is "on" or "off"."""
        soft_blocked = {"on": "0", "off": "1"}[state]
        wait_until(
            lambda: self._soft.read_text().strip() == soft_blocked,
            f"radio that is {state}",
            seconds=10,
        )


def _tap(source: Source, code: int) -> None:
    source.frame(key(code, 1))
    source.frame(key(code, 0))


def test_a_mirror_turns_no_radio_off_but_an_exact_copy_would(
    virtual_radios: VirtualRadios, bench: Bench, plug: Plug
) -> None:
    radio = Radio()
    types = {codes.EV_KEY: (KEY_A, codes.KEY_BLUETOOTH), codes.EV_SW: (codes.SW_RFKILL_ALL,)}
    snapshot = replace(gamepad(), types=types, absinfo={})
    bench.apply(desired(snapshot))
    assert len(bench.nodes()[0].differences) == 2
    # The kernel handles the keys in order, and ignores them while everything is off.
    keyboard = plug(replace(snapshot, types={codes.EV_KEY: (codes.KEY_BLUETOOTH,)}), OTHER)
    for state in ("off", "on"):
        _tap(keyboard, codes.KEY_BLUETOOTH)
        radio.wait_for(state)
    exact = Mirror(replace(mirror_spec(snapshot), types=types), "lab.test/exact")
    radio.wait_for("off")
    os.write(exact.fd, ioctls.encode([(codes.EV_SW, codes.SW_RFKILL_ALL, 1), SYN]))
    radio.wait_for("on")
    exact.close()


CODES = {1: 0x2FF, 2: 0xF, 3: 0x3F, 4: 7, 5: 0xF, 0x11: 0xF, 0x12: 7}  # of every kernel since 5.0
INT32, UINT16 = st.integers(-(1 << 31), (1 << 31) - 1), st.integers(0, 0xFFFF)


@st.composite
def any_snapshot(draw: st.DrawFn) -> Snapshot:
    """Any snapshot that a driver could report, plausible or not."""
    types = draw(st.sets(st.sampled_from(sorted(CODES))))
    listed = {t: tuple(draw(st.sets(st.integers(1, CODES[t]), max_size=4))) for t in types}
    axes = {code: AbsInfo(*draw(st.tuples(*[INT32] * 6))) for code in listed.get(3, ())}
    ids = draw(st.tuples(UINT16, UINT16, UINT16, UINT16))
    name = draw(st.binary(max_size=100)).replace(b"\0", b"0").decode("utf-8", "surrogateescape")
    return Snapshot(name, *ids, types={0: (), **listed}, absinfo=axes)


@settings(max_examples=25, deadline=None, print_blob=True, suppress_health_check=list(HealthCheck))
@given(any_snapshot())
def test_any_snapshot_is_mirrored_as_specified(snapshot: Snapshot) -> None:
    spec = mirror_spec(snapshot)
    mirror = create_mirror(spec, "lab.test/any")
    reader = Reader(mirror.path)
    back = reader.snapshot()
    reader.close()
    mirror.close()
    assert (back.name.encode("utf-8", "surrogateescape"), back.props) == (spec.name, ())
    bus = 6 if spec.is_hid else spec.ids[0]
    assert (back.bus, back.vendor, back.product, back.version) == (bus, *spec.ids[1:])
    # The kernel adds ABS_MT_TRACKING_ID where there are slots.
    declared = {key: {*listed} for key, listed in spec.types.items() if key}
    assert all(declared[key] <= {*back.codes(key)} for key in declared)
    plain = {code: axis for code, axis in spec.absinfo.items() if code < codes.ABS_MT_SLOT}
    assert {code: back.absinfo[code] for code in plain} == plain


@contextmanager
def _as_unprivileged() -> Iterator[None]:
    """Let this thread access files as an unprivileged user (setfsuid(2))."""
    libc = ctypes.CDLL(None)
    libc.setfsuid(65534)
    try:
        yield
    finally:
        libc.setfsuid(0)


def test_opening_an_input_node_is_retried_until_it_is_permitted(
    bench: Bench, plug: Plug, read: Read
) -> None:
    bench.apply(desired(gamepad()))
    reader = read(bench.nodes()[0].path or "")
    source = plug(gamepad())
    subprocess.run(["udevadm", "settle"], check=True)
    Path(reader.path).chmod(0o666)
    Path(source.path).chmod(0o600)
    source.frame(key(304, 1))
    with _as_unprivileged():
        bench.until(
            lambda observed: "Permission denied" in observed.peripherals[0].error, "the error"
        )
        assert reader.events() == []
        with _as_root():
            Path(source.path).chmod(0o666)
        bench.wait_connected()
        bench.step_until_idle()
    assert bench.nodes()[0].error == bench.engine.observe().peripherals[0].error == ""
    assert reader.events() == [key(304, 1), SYN]


@contextmanager
def _as_root() -> Iterator[None]:
    libc = ctypes.CDLL(None)
    libc.setfsuid(0)
    try:
        yield
    finally:
        libc.setfsuid(65534)


def test_a_mirror_is_created_as_soon_as_uinput_is_available(bench: Bench, plug: Plug) -> None:
    source = plug(gamepad())
    Path("/dev/uinput").chmod(0o600)
    with _as_unprivileged():
        (node,) = bench.apply(desired(gamepad())).peripherals[0].nodes
        assert node.path is None
        assert "Permission denied" in node.error
    bench.wait_connected()
    (node,) = bench.nodes()
    assert (node.error, node.input_path) == ("", source.path)
    bench.apply(DesiredPeripheral(ADDRESS, None, (DesiredNode(gamepad(), None),)))
    assert bench.nodes()[0].path == node.path
