"""Force feedback on a mirror moves the motors of a DualSense, through the kernel's driver."""

from __future__ import annotations

import asyncio
import errno
import os
import signal
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path

import pytest
from evdev import ff
from inputid import codes
from uinputrelay import Client, DesiredPeripheral, DesiredState, ReservedNumber
from uinputrelay._feedback.motors import PACE
from uinputrelay._inputs.ownership import select_by_address

from harness.waiting import wait_until

from .devices import ADDRESS, BTN_SOUTH, OTHER, TIMEOUT, desired, key
from .game import FULL, HALF, Game, Pad
from .relayprocess import all_connected, has_applied, process_status, until

SELECT = select_by_address
pytestmark = pytest.mark.lab


@pytest.fixture
def connect(emulate):
    def connected(address=ADDRESS):
        pad = Pad(address)
        emulate(pad.hid)
        return pad

    return connected


@pytest.fixture
def start_game():
    games = []
    yield lambda path: games.append(Game(path)) or games[-1]
    for game in games:
        game.close()


def _rumbling(nodes, address=ADDRESS):
    """The gamepad's own node comes first, in whichever order udev has announced the three."""
    snapshots = sorted((node.snapshot for node in nodes), key=lambda snapshot: snapshot.name)
    listed = desired(*snapshots, address=address)
    return replace(listed, exclusive=True, rumble=True)


def _learn(bench, *addresses):
    """Return the desired peripherals of connected gamepads, with rumble."""
    bench.apply(*map(DesiredPeripheral, addresses))
    bench.until(all_connected(3 * len(addresses)), "three nodes of each DualSense")
    return [_rumbling(bench.nodes(address), address) for address in addresses]


def _reserved(bench):
    return [ReservedNumber(13, n.minor, ADDRESS, n.snapshot.fingerprint) for n in bench.nodes()]


@pytest.fixture
def pad(request, connect):
    """It connects when the relay runs, which learns the address of a DualSense only then."""
    if "bench" in request.fixturenames:
        request.getfixturevalue("bench")
    if "relay" in request.fixturenames:
        asyncio.run(_first_state(request.getfixturevalue("relay")))
    return connect()


async def _first_state(relay):
    async with Client(str(relay.path)) as client:
        await until(client, lambda _: True)


@pytest.fixture
def game(bench, pad, start_game):
    bench.apply(*_learn(bench, ADDRESS))
    return start_game(bench.nodes()[0].path)


@pytest.mark.ci
def test_upload_play_update_gain_stop_and_erase_reach_the_motors(pad, game):
    number = game.upload(FULL, HALF)
    steps = [
        (lambda: game.play(number), (100, 50)),
        (lambda: game.upload(0, FULL, number=number), (0, 100)),
        (lambda: game.play(codes.FF_GAIN, HALF), (0, 50)),
        (lambda: game.play(number, 0), (0, 0)),
        (lambda: game.play(number), (0, 50)),
        (lambda: game.erase(number), (0, 0)),
    ]
    for step, motors in steps:
        step()
        pad.wait_for_motors(*motors)
    assert pad.history == [motors for _, motors in steps]


def test_a_mirror_has_force_feedback_only_if_that_is_desired_before_it_is_reserved(
    bench, pad, read
):
    def declared():
        return [bool(read(n.path).snapshot().codes(codes.EV_FF)) for n in bench.nodes()]

    (rumbling,) = _learn(bench, ADDRESS)
    assert declared() == [False] * 3
    bench.apply(rumbling, reserved=_reserved(bench))
    assert declared() == [False] * 3
    bench.apply(rumbling)
    assert declared() == [node.rumble for node in bench.nodes()] == [True, False, False]
    bench.apply(replace(rumbling, rumble=False))
    assert declared() == [False] * 3


def test_effects_are_uploaded_while_the_gamepad_sleeps_and_play_when_it_returns(
    bench, pad, game, connect
):
    pad.hid.unplug()
    bench.wait_disconnected()
    game.play(codes.FF_GAIN, HALF)
    game.play(game.upload(FULL))
    later = game.upload(0, FULL)
    returned = connect()
    bench.wait_connected()
    returned.wait_for_motors(50)
    game.play(later)
    returned.wait_for_motors(50, 50)


def test_a_play_does_not_return_from_the_input_node_to_the_mirror(bench, pad, game, read):
    reader = read(bench.nodes()[0].path)
    number = game.upload(FULL, length=300)
    game.play(number)
    wait_until(lambda: len(pad.history) == 2, "the end of the effect")
    pad.hid.device.buttons = tuple(pad.hid.device.buttons_map)
    south = next(n for n, name in pad.hid.device.buttons_map.items() if name == "BTN_SOUTH")
    pad.hid.report(buttons={south: True})
    events = bench.collect(reader, lambda seen: key(BTN_SOUTH, 1) in seen)
    assert [event for event in events if event[0] == codes.EV_FF] == [(codes.EV_FF, number, 1)]


def test_the_motors_stop_when_the_game_ends(pad, game):
    game.play(game.upload(FULL))
    pad.wait_for_motors(100)
    game.close()
    pad.wait_for_motors(0)


def test_the_motors_stop_when_the_claim_ends_and_the_next_game_has_the_whole_gain(
    bench, pad, game, start_game
):
    rumbling = _rumbling(bench.nodes())
    bench.apply(rumbling, reserved=_reserved(bench))
    game.play(codes.FF_GAIN, HALF)
    game.play(game.upload(FULL))
    pad.wait_for_motors(50)
    bench.apply(rumbling)
    pad.wait_for_motors(0)
    next_game = start_game(bench.nodes()[0].path)
    next_game.play(next_game.upload(FULL))
    pad.wait_for_motors(100)


def test_a_mirror_that_an_observer_keeps_answers_and_moves_nothing(bench, pad, game):
    game.play(game.upload(FULL))
    pad.wait_for_motors(100)
    bench.apply(replace(_rumbling(bench.nodes()), rumble=False), reserved=_reserved(bench))
    pad.wait_for_motors(0)
    game.play(game.upload(0, FULL))
    game.erase(game.upload(HALF))
    assert pad.history == [(100, 0), (0, 0)]


def test_a_game_moves_only_the_motors_of_its_own_gamepad(bench, pad, connect, start_game):
    other = connect(OTHER)
    bench.apply(*_learn(bench, ADDRESS, OTHER))
    first, second = (start_game(bench.nodes(address)[0].path) for address in (ADDRESS, OTHER))
    second.upload(0, FULL)
    first.play(first.upload(FULL))
    pad.wait_for_motors(100)
    second.play(second.upload(HALF))
    other.wait_for_motors(50)
    assert (pad.history, other.history) == ([(100, 0)], [(50, 0)])


def test_a_flood_of_updates_and_short_effects_changes_the_motors_50_times_a_second_at_most(
    pad, game
):
    start = time.monotonic()
    game.play(game.upload(0, HALF, length=1), 1_000_000)
    number = game.upload(0)
    game.play(number)
    for step in range(500):
        game.upload(step % 50 * 1000, number=number)
    game.upload(FULL, number=number)
    pad.wait_for_motors(100, 50)
    assert len(pad.history) <= 1 + (time.monotonic() - start) / PACE


def test_invalid_codes_values_and_effects_change_nothing(pad, game):
    number = game.upload(HALF)
    game.play(number)
    pad.wait_for_motors(50)
    for code, value in ((5, 1), (5000, 1), (codes.FF_GAIN, 70000), (number, -1)):
        game.play(code, value)
    custom = ff.Effect(codes.FF_PERIODIC, -1)
    custom.u.ff_periodic_effect.waveform = codes.FF_CUSTOM
    with pytest.raises(OSError, match=os.strerror(errno.EINVAL)):
        game.send(custom)
    assert [game.upload(FULL) for _ in range(15)] == list(range(1, 16))
    with pytest.raises(OSError, match=os.strerror(errno.ENOSPC)):
        game.upload(FULL)
    game.play(number, 0)
    pad.wait_for_motors(0)
    assert pad.history == [(50, 0), (0, 0)]


# With the relay in a process of its own


@pytest.fixture
def remote_game(relay, pad, start_game):
    async def mirror():
        async with Client(str(relay.path)) as client:
            client.apply(DesiredState((DesiredPeripheral(ADDRESS),)))
            observed = await until(client, all_connected(3))
            state = DesiredState((_rumbling(observed.peripherals[0].nodes),))
            client.apply(state)
            return (await until(client, has_applied(state))).peripherals[0].nodes[0].path

    return start_game(asyncio.run(mirror()))


def _state(task):
    return Path(f"/proc/{task}/stat").read_text().rpartition(") ")[2][0]


def _stop(relay):
    os.kill(relay.pid, signal.SIGSTOP)
    tasks = [task.name for task in Path(f"/proc/{relay.pid}/task").iterdir()]
    wait_until(lambda: {_state(task) for task in tasks} == {"T"}, "a relay that hangs")


def _unannounced_upload(pool, game):
    """Start an upload whose announcement is the 16th event in uinput's ring, which empties it."""
    for _ in range(15):
        game.play(15, 0)
    thread = pool.submit(threading.get_native_id).result()
    upload = pool.submit(game.upload, 0, FULL)
    stack = Path(f"/proc/{thread}/stack")
    wait_until(lambda: "uinput_request_submit" in stack.read_text(), "an upload that waits")
    return upload


@pytest.mark.parametrize("end", ["continues", "is killed", "is replaced"])
@pytest.mark.qemu("the stack of a thread in /proc")
def test_an_upload_whose_announcement_was_lost_succeeds_and_all_effects_play_afterwards(
    relay, start_relay, pad, remote_game, end
):
    older = remote_game.upload(FULL)
    _stop(relay)
    with ThreadPoolExecutor(1) as pool:
        upload = _unannounced_upload(pool, remote_game)
        if end == "is replaced":
            start_relay()
        else:
            os.kill(relay.pid, signal.SIGCONT if end == "continues" else signal.SIGKILL)
        newer = upload.result(TIMEOUT)  # the kernel would fail it after 30 s
    remote_game.play(older)
    remote_game.play(newer)
    pad.wait_for_motors(100, 100)


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGSTOP], ids=["killed", "hanging"])
def test_the_motors_stop_without_the_relay(relay, pad, remote_game, number):
    remote_game.play(remote_game.upload(FULL))
    pad.wait_for_motors(100)
    pid = relay.pid
    os.kill(pid, number)
    pad.wait_for_motors(0)
    if number == signal.SIGSTOP:
        os.kill(pid, signal.SIGKILL)
    remote_game.play(remote_game.upload(0, FULL))
    pad.wait_for_motors(0, 100)


def test_no_thread_of_a_relay_that_takes_a_rumbling_mirror_over_has_capabilities(
    start_relay, relay, pad, remote_game
):
    successor = start_relay()
    wait_until(lambda: not relay.has_child, "the handover")
    remote_game.play(remote_game.upload(FULL))
    pad.wait_for_motors(100)
    threads = Path(f"/proc/{successor.pid}/task").iterdir()
    assert {process_status(int(thread.name))["CapPrm"] for thread in threads} == {16 * "0"}


def test_the_command_mirrors_a_gamepad_with_rumble(pad, start_game):
    wait_until(lambda: len(pad.hid.nodes) == 3, "the input nodes")
    command = [sys.executable, "-m", "uinputrelay", "mirror", "--rumble"]
    node = min(pad.hid.nodes.items())[1]
    with subprocess.Popen([*command, node], stdout=subprocess.PIPE, text=True) as process:
        try:
            game = start_game(process.stdout.readline().strip())
            game.play(game.upload(FULL))
            pad.wait_for_motors(100)
        finally:
            process.terminate()
    pad.wait_for_motors(0)
