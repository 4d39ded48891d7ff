"""A BR/EDR device wakes although its request for HID overtakes the events of the host's radio.

Every kernel refuses a request before Encryption Change. Debian 13's also refuses one before the
size of the key. These tests need the patches 20 to 35 of the image's bluetoothd.
"""

from __future__ import annotations

import asyncio
import configparser
import hashlib
import os
import re
import signal
from contextlib import AsyncExitStack

import pytest
from dbus_fast import Variant
from evdev import ecodes

from harness import waiting
from harness.bluetooth import inputs, line
from harness.bluetooth.controllers import ControllerError, Modelled
from harness.bluetooth.tests.test_controllers import REMOVE, reading, tap

pytestmark = [pytest.mark.lab, pytest.mark.timeout(300)]

DEVICE = "org.bluez.Device1"
LATE = pytest.mark.parametrize("late", [line.KEY_SIZE, line.ENCRYPTION], ids=["size", "event"])
HOST_OPENS = "has not opened HID, so the host does"


@pytest.fixture
def radio(virtual_radios):
    """The line of the radio. A late event waits long enough for a device on a busy machine."""
    radio = virtual_radios.dongles[0].line
    radio.lateness = 1.0
    return radio


@pytest.fixture
async def asleep(bluetoothctl, logs):
    """A function that returns a bonded model that has switched itself off."""
    async with AsyncExitStack() as stack:

        async def bonded(name, **settings):
            pad = await stack.enter_async_context(Modelled(logs, name))
            await pad.advertise()
            await bluetoothctl.pair(pad.address)
            await pad.wait_usable()
            await assert_that_it_works(pad)
            await switch_off(bluetoothctl, pad)
            await pad.configure(**settings)
            return pad

        yield bonded


async def switch_off(bluetoothctl, pad):
    await pad.sleep()
    await bluetoothctl.until(pad.address, lambda device: not device["Connected"], "sleep")
    if not pad.model.announces_keyboard:
        await asyncio.to_thread(inputs.wait_for, pad.address, 0)


async def assert_that_it_works(pad):
    nodes = await asyncio.to_thread(inputs.wait_for, pad.address, pad.model.input_nodes, 30)
    with reading(nodes[0]) as events:
        await pad.tap("BTN_SOUTH")
        assert await events.next(ecodes.EV_KEY, 2) == tap(ecodes.BTN_SOUTH)


async def wakes(bluetoothctl, pad, count):
    """Switch the device on and off `count` times, and return whether each wake gave input."""
    results = []
    for _ in range(count):
        try:
            await pad.wake()
        except ControllerError:
            results.append(False)
        else:
            await assert_that_it_works(pad)
            results.append(True)
        await switch_off(bluetoothctl, pad)
    return results


@pytest.mark.parametrize("name", ["dualsense", "dualshock"])
@LATE
async def test_a_gamepad_of_sony_is_never_refused(asleep, bluetoothctl, radio, name, late):
    """No trace shows how long a real one stays after a refusal, so this one leaves at once."""
    pad = await asleep(name, hangs_up=True)
    radio.late_event = late
    assert await wakes(bluetoothctl, pad, 2) == [True, True]
    assert pad.refusals == 0


@pytest.mark.ci
async def test_the_host_opens_hid_for_a_gamepad_that_was_refused(asleep, bluetoothctl, radio):
    pad = await asleep("xbox-one-s")
    radio.late_event = line.ENCRYPTION
    assert await wakes(bluetoothctl, pad, 1) == [True]
    assert pad.refusals == 1


async def test_a_gamepad_returns_although_it_authenticates_at_once(asleep, bluetoothctl, radio):
    pad = await asleep("xbox-one-s", features_pause=0)
    radio.late_event = line.ENCRYPTION
    assert await wakes(bluetoothctl, pad, 6) == [True] * 6


async def test_the_host_opens_hid_even_if_the_kernel_has_not_reported_the_link(
    asleep, bluetoothctl, bluetoothd
):
    """The kernel reports no link if the encryption ends before it has read the features.

    Without `features_pause`, that happens at about every third wake.
    """
    pad = await asleep("xbox-one-s", features_pause=0, pause=3)
    assert await wakes(bluetoothctl, pad, 8) == [True] * 8
    assert bluetoothd.daemon.output().count(HOST_OPENS) == 8


@LATE
async def test_a_keyboard_returns(asleep, bluetoothctl, radio, late):
    """The ipega announces itself as a keyboard, so it keeps its input node while it sleeps."""
    keyboard = await asleep("ipega")
    radio.late_event = late
    assert await wakes(bluetoothctl, keyboard, 2) == [True, True]


async def test_a_clone_that_asks_before_it_encrypts_returns(asleep, bluetoothctl):
    pad = await asleep("dualshock", asks_for_services=False, hasty=True)
    assert await wakes(bluetoothctl, pad, 1) == [True]
    assert pad.refusals == 1


async def test_the_host_leaves_a_slow_gamepad_of_sony_alone(asleep, bluetoothctl, bluetoothd):
    pad = await asleep("dualsense", pause=2.5)
    assert await wakes(bluetoothctl, pad, 1) == [True]
    assert HOST_OPENS not in bluetoothd.daemon.output()


@pytest.mark.parametrize(
    ("name", "settings"),
    [("xbox-one-s", {}), ("dualsense", {"asks_for_services": False}), ("ipega", {})],
)
async def test_a_slow_device_keeps_its_own_channels_although_the_host_opens_hid_too(
    asleep, bluetoothctl, bluetoothd, radio, name, settings
):
    """On the slow line, the device's request meets each step of the host's attempt."""
    pad = await asleep(name, insists=True, features_pause=0, **settings)
    radio.delay = 0.1
    for pause in (0.8, 1.1, 1.4, 1.7, 2.0, 3.0):
        await pad.configure(pause=pause)
        assert await wakes(bluetoothctl, pad, 1) == [True], pause
    assert "opens HID itself after all" in bluetoothd.daemon.output()


@pytest.mark.ci
async def test_after_a_wake_without_input_bluetoothd_keeps_to_the_other_way(
    asleep, bluetoothctl, radio
):
    pad = await asleep("dualsense", rejects_early_encryption=True)
    assert await wakes(bluetoothctl, pad, 3) == [False, True, True]

    await pad.configure(rejects_early_encryption=False, hangs_up=True)
    radio.late_event = line.ENCRYPTION
    assert await wakes(bluetoothctl, pad, 3) == [False, True, True]


async def test_a_keyboard_that_connects_without_typing_keeps_its_way(
    asleep, bluetoothctl, bluetoothd
):
    def connections():
        log = bluetoothd.daemon.output()
        return len(re.findall(r"input-hid state changed: \w+ -> connected", log))

    keyboard = await asleep("ipega", asks_for_services=True, rejects_early_encryption=True)
    before = connections()
    await keyboard.wake()
    # The keyboard's channels are open a moment before bluetoothd has accepted the second one.
    await waiting.until(lambda: connections() > before, "both channels in bluetoothd")
    await switch_off(bluetoothctl, keyboard)
    assert await wakes(bluetoothctl, keyboard, 1) == [True]


async def test_each_device_has_its_own_way(asleep, bluetoothctl, radio):
    """Only Sony's devices begin with the early encryption."""
    other = await asleep("8bitdo", asks_for_services=True, hangs_up=True)
    rejecting = await asleep("dualshock", rejects_early_encryption=True)
    sony = await asleep("dualsense", hangs_up=True)
    radio.late_event = line.ENCRYPTION
    assert await wakes(bluetoothctl, rejecting, 2) == [False, True]
    assert await wakes(bluetoothctl, sony, 1) == [True]
    assert await wakes(bluetoothctl, other, 3) == [False, True, True]


@LATE
async def test_gamepads_that_are_switched_on_together_return(asleep, bluetoothctl, radio, late):
    pads = [
        await asleep("dualsense", hangs_up=True),
        await asleep("dualshock", hangs_up=True),
        await asleep("xbox-one-s"),
        await asleep("8bitdo"),
    ]
    radio.late_event = late
    radio.lateness = 0.1
    for _ in range(5):
        await asyncio.gather(*(pad.wake() for pad in pads))
        for pad in pads:
            await assert_that_it_works(pad)
        for pad in pads:
            await switch_off(bluetoothctl, pad)


@pytest.mark.ci
async def test_bluetoothd_accepts_two_requests_that_it_reads_together(asleep, bluetoothd, radio):
    """Each gamepad asks late enough for the kernel, which queues its two channels."""
    pads = [await asleep("xbox-one-s", pause=1), await asleep("8bitdo", pause=1)]
    os.kill(bluetoothd.daemon.pid, signal.SIGSTOP)
    try:
        waking = asyncio.gather(*(pad.wake() for pad in pads))
        await waiting.until(lambda: radio.interrupt_requests == 2, "two requests")
    finally:
        os.kill(bluetoothd.daemon.pid, signal.SIGCONT)
    await waking
    for pad in pads:
        assert pad.refusals == 0
        await assert_that_it_works(pad)


async def send_away(bluetoothctl, pad, action):
    path = bluetoothctl.path(pad.address)
    match action:
        case "block":
            await bluetoothctl.set(path, DEVICE, "Blocked", Variant("b", True))
        case "distrust":
            await bluetoothctl.set(path, DEVICE, "Trusted", Variant("b", False))
        case "remove":
            await bluetoothctl.call(bluetoothctl.adapter, REMOVE, "o", path)
        case "disconnect":
            await bluetoothctl.call(path, f"{DEVICE}.Disconnect")


@pytest.mark.parametrize(
    "action",
    ["block", pytest.param("distrust", marks=pytest.mark.ci), "remove", "disconnect"],
)
async def test_the_host_opens_nothing_for_a_device_that_it_has_just_sent_away(
    asleep, bluetoothctl, bluetoothd, action
):
    pad = await asleep("xbox-one-s", hasty=True)
    waking = asyncio.create_task(pad.wake())
    await waiting.until(lambda: pad.refusals, "the refusal", interval=0.01)
    await send_away(bluetoothctl, pad, action)
    with pytest.raises(ControllerError):
        await waking
    assert not pad.connected
    assert not inputs.of(pad.address)
    assert HOST_OPENS not in bluetoothd.daemon.output()


@pytest.mark.parametrize("action", ["block", "remove"])
async def test_a_gamepad_that_is_sent_away_during_the_early_encryption_gets_no_input_node(
    asleep, bluetoothctl, radio, action
):
    pad = await asleep("dualsense")
    radio.late_event = line.ENCRYPTION
    waking = asyncio.create_task(pad.wake())
    await waiting.until(lambda: radio.is_holding, "the late event", interval=0.01)
    await send_away(bluetoothctl, pad, action)
    await asyncio.wait([waking])
    waking.exception()  # The gamepad may have opened a channel that bluetoothd then closed.
    await pad.wait_connected(False, seconds=30)
    assert not inputs.of(pad.address)
    assert await bluetoothctl.adapters()


async def test_the_early_encryption_does_not_pair_a_gamepad_that_has_lost_its_key(
    asleep, bluetoothctl, bluetoothd
):
    pad = await asleep("dualsense")
    await bluetoothctl.set(
        bluetoothctl.adapter, "org.bluez.Adapter1", "Pairable", Variant("b", False)
    )
    (info,) = bluetoothd.bonds.glob(f"*/{pad.address}/info")
    key = link_key(info)
    await pad.forget_host()
    with pytest.raises(ControllerError):
        await pad.wake()
    await pad.wait_connected(False, seconds=30)
    assert not inputs.of(pad.address)
    assert link_key(info) == key


def link_key(info):
    """Return a digest of the link key in a device's file, so that no log shows the key."""
    settings = configparser.ConfigParser()
    settings.read(info)
    return hashlib.sha256(settings["LinkKey"]["Key"].encode()).hexdigest()
