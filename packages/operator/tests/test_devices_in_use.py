"""What one person does with one device ends nobody else's game, on simulated nodes."""

import asyncio

import pytest
from bluetooth_operator.kinds.resources import ADAPTERS, PERIPHERALS
from draplugin import ClaimRef
from draplugin.kube import RESOURCECLAIMS

from .simulation.fleet import until
from .simulation.pods import allocated_claim

pytestmark = [pytest.mark.looptime(noop_cycles=0), pytest.mark.asyncio]

GAME = ClaimRef("games", "game", "uid-game")


async def with_a_player(story):
    """Beside the story's pad, which sleeps, a second one is in a game."""
    room = await story()
    room.player = room.fleet.pads[1]
    await room.fleet.pair(room.radio, room.player)
    room.server.create(RESOURCECLAIMS, allocated_claim(GAME, room.player.address, room.home.name))
    await room.home.kubelet.prepare(GAME)
    room.fleet.sleep(room.pad)
    return room


async def unblock_a_remote(room):
    room.sleep_as_a_remote()
    room.server.update(PERIPHERALS, room.name, spec={"trusted": False})
    assert await until(lambda: not room.fleet.is_usable(room.pad), 1), "blocking does not wait"
    room.server.update(PERIPHERALS, room.name, spec={"trusted": True})


async def pair_again_in_vain(room):
    request = room.fleet.request(room.radio, room.pad)
    room.home.bluetoothd.peers[0].outcomes = ["AuthenticationFailed"] * 99
    room.fleet.hold_buttons(room.pad, room.home)
    assert await until(lambda: room.phase(request) in ("Failed", "Expired"), 120)
    room.fleet.hold_buttons(room.pad, None)


async def change_the_privacy(room):
    room.server.update(ADAPTERS, room.radio.dashes, spec={"privacy": "device"})


async def plug_in_a_radio_with_a_bond(room):
    await room.fleet.pair(room.other_radio, room.pad)
    room.fleet.move(room.other_radio, room.home)


async def switch_off(room):
    room.fleet.sleep(room.player)


async def end_the_game(room):
    await room.home.kubelet.unprepare(GAME)


async def force(room):
    await room.home.delete_pod()
    room.home.start()


def combinations():
    """Yield each cause with each end. `./dev test` has each cause and each end at least once."""
    ends = {
        unblock_a_remote: switch_off,
        pair_again_in_vain: switch_off,
        change_the_privacy: end_the_game,
        plug_in_a_radio_with_a_bond: force,
    }
    for cause, quick_end in ends.items():
        for end in (switch_off, end_the_game, force):
            yield pytest.param(cause, end, marks=[] if end is quick_end else [pytest.mark.ci])


@pytest.mark.parametrize(("cause", "end"), list(combinations()))
async def test_a_restart_waits_for_the_player_and_says_so(story, cause, end):
    room = await with_a_player(story)

    def pending():
        return room.fleet.condition("Adapter", room.radio.dashes, "RestartPending")

    restarts = room.home.bluetoothd.restarts
    await cause(room)
    await asyncio.sleep(120)
    assert room.fleet.taints(room.home, room.player.address.dashes) == set()
    assert room.home.bluetoothd.restarts == restarts
    assert f"no longer claimed: {room.player.address.dashes}." in pending()["message"]
    assert room.reason() == ("Ready" if cause is change_the_privacy else "DevicesInUse")

    await end(room)
    assert await until(lambda: not pending() and room.reason() == "Ready", 30)
    assert room.fleet.is_usable(room.pad)


@pytest.mark.ci
async def test_devices_are_paired_and_unpaired_while_a_restart_waits(story):
    room = await with_a_player(story)
    await pair_again_in_vain(room)
    room.home.bluetoothd.peers[0].outcomes = []
    for pad in (room.fleet.pads[2], room.pad):
        await room.fleet.pair(room.radio, pad)
        assert room.fleet.is_usable(pad)
    room.server.delete(PERIPHERALS, room.name)
    await asyncio.sleep(10)
    assert not room.fleet.has_peripheral(room.pad)
    assert not room.fleet.condition("Adapter", room.radio.dashes, "RestartPending")
    assert room.fleet.taints(room.home, room.player.address.dashes) == set()


async def test_a_pairing_waits_for_a_change_of_the_privacy_and_says_so(story):
    room = await with_a_player(story)
    await change_the_privacy(room)
    request = room.fleet.request(room.radio, room.fleet.pads[2])
    await asyncio.sleep(10)
    assert room.fleet.condition("PairingRequest", request, "Complete")["reason"] == "DevicesInUse"
