"""The keys of a device that has just returned, and those that were held when it left."""

from __future__ import annotations

import statistics
import subprocess
import time
from contextlib import closing
from dataclasses import replace
from pathlib import Path

import pytest
from uinputrelay._inputs import snapshots
from uinputrelay._inputs.discovery import Discovery
from uinputrelay._kernel.ioctls import set_absinfo

from harness.waiting import wait_until

from .devices import BTN_SOUTH, KEY_A, KEY_B, SYN, desired, gamepad, key, keyboard_and_mouse

pytestmark = pytest.mark.lab

REMOTE = replace(desired(keyboard_and_mouse(), awake=True), exclusive=True)


def is_announced(source):
    return Path(f"/run/udev/data/c13:{source.minor}").exists()


@pytest.fixture
def stop_udev():
    def control(option):
        subprocess.run(["udevadm", "control", option], check=True)

    def stop():
        subprocess.run(["udevadm", "settle"], check=True)
        control("--stop-exec-queue")

    yield stop
    control("--start-exec-queue")


def test_a_known_node_is_grabbed_before_udev_even_while_a_key_is_down(bench, plug, read, stop_udev):
    mirror = read(bench.apply(REMOTE).peripherals[0].nodes[0].path)
    stop_udev()
    source = plug(keyboard_and_mouse())
    source.frame(key(KEY_A, 1))
    host = read(source.path)
    bench.engine.step(1)
    source.frame(key(KEY_B, 1))
    events = bench.collect(mirror, lambda events: key(KEY_B, 1) in events)
    assert (events, host.events()) == ([key(KEY_A, 1), SYN, key(KEY_B, 1), SYN], [])
    assert not is_announced(source)


@pytest.mark.ci
def test_a_device_waits_for_udev_while_one_of_its_nodes_has_no_mirror_yet(bench, plug, stop_udev):
    def has(mirrors, *, waiting):
        def condition(observed):
            (state,) = observed.peripherals
            return (len(state.nodes), state.waits_for_udev) == (mirrors, waiting)

        return condition

    bench.apply(desired())
    plug(gamepad())
    bench.until(has(1, waiting=False), "the first mirror")
    stop_udev()
    plug(keyboard_and_mouse())
    bench.until(has(1, waiting=True), "the wait for udev")
    subprocess.run(["udevadm", "control", "--start-exec-queue"], check=True)
    bench.until(has(2, waiting=False), "both mirrors")


def test_udevs_entry_of_a_removed_node_does_not_count_for_the_next_with_its_number(plug, stop_udev):
    with closing(Discovery("")) as discovery:

        def is_settled():
            (node,) = (it for it in discovery.scan() if it.minor == first.minor)
            return node.settled

        first = plug(gamepad())
        stop_udev()
        assert is_settled()
        first.unplug()
        assert is_announced(plug(gamepad()))
        assert not is_settled()
        subprocess.run(["udevadm", "control", "--start-exec-queue"], check=True)
        wait_until(is_settled, "udev")


def test_a_held_button_arrives_once_if_its_node_is_known_only_at_the_second_reading(
    bench, plug, read, monkeypatch
):
    monkeypatch.setattr(snapshots, "SETTLE", 0)
    pad = gamepad()
    mirror = read(bench.apply(desired(pad)).peripherals[0].nodes[0].path)
    source = plug(replace(pad, absinfo={**pad.absinfo, 0: pad.absinfo[0]._replace(maximum=200)}))
    source.frame(key(BTN_SOUTH, 1))
    subprocess.run(["udevadm", "settle"], check=True)
    bench.apply(desired(pad))
    set_absinfo(read(source.path).fd, 0, pad.absinfo[0])
    subprocess.run(["udevadm", "trigger", "--settle", source.path], check=True)
    bench.until(lambda observed: observed.peripherals[0].nodes[0].connected)
    bench.step_until_idle()
    assert [it for it in mirror.events() if it[1] == BTN_SOUTH] == [key(BTN_SOUTH, 1)]


def test_the_time_until_a_known_node_is_grabbed_is_printed_beside_that_of_udev(bench, plug):
    """docs/how-it-works/performance.md has the figures."""
    bench.apply(REMOTE)
    grabbed, announced = [], []
    for times in [grabbed, announced] * 9:
        subprocess.run(["udevadm", "settle"], check=True)
        bench.step_until_idle()
        source, start = plug(keyboard_and_mouse()), time.monotonic()
        if times is grabbed:
            bench.wait_connected()
        else:
            wait_until(lambda source=source: is_announced(source), "udev")
        times.append(time.monotonic() - start)
        source.unplug()
        bench.wait_disconnected()
    relay, udev = (1000 * statistics.median(times) for times in (grabbed, announced))
    print(f"median: grabbed after {relay:.0f} ms, announced by udev after {udev:.0f} ms")
    assert not bench.nodes()[0].error


@pytest.mark.parametrize("exclusive", [True, False])
def test_each_disconnection_releases_the_keys_of_a_node_that_stays(bench, plug, read, exclusive):
    remote, source = replace(REMOTE, exclusive=exclusive), plug(keyboard_and_mouse())
    bench.apply(remote)
    mirror, host = read(bench.wait_connected()[0].path), read(source.path)
    for disconnection in ("1", "2"):
        source.frame(key(KEY_A, 1))
        bench.apply(replace(remote, last_disconnection=disconnection))
        bench.step_until_idle()
        press = [key(KEY_A, 1), SYN, key(KEY_A, 0), SYN]
        assert (mirror.events(), host.events()) == (press, [] if exclusive else press)
