"""Whole operators with a game that takes guests: restarts, real claims, and changing clusters."""

import asyncio
from contextlib import asynccontextmanager
from dataclasses import replace

import pytest
from bluetooth_operator.kinds.resources import PERIPHERALS
from bluetooth_operator.names import PLAYER_ANNOTATION

from .simulation.fleet import Fleet, until
from .simulation.guests import Household
from .simulation.server import now
from .test_player_requests import with_request

pytestmark = [pytest.mark.looptime, pytest.mark.asyncio]


@asynccontextmanager
async def household(folder, *, has_taint_rules=True):
    fleet = await Fleet.start(folder, 1)
    fleet.server.has_taint_rules = has_taint_rules
    home = Household(fleet)
    try:
        await home.begin()
        yield home
        assert home.faults == []
    finally:
        await fleet.stop()


async def play(home, **options):
    """Start a game with the first pad, and return it when both other pads are its guests."""
    game = home.start(home.fleet.pads[0], **options)
    assert await until(lambda: reasons(home) == [None, "Ready", "Ready"], 10), reasons(home)
    return game


def reasons(home):
    names = (pad.address.dashes for pad in home.fleet.pads)
    return [home.fleet.condition("Peripheral", name, "Guest").get("reason") for name in names]


def watched(home):
    return {watch.kind for watch in home.node.network.watches} & {"DeviceClass", "DeviceTaintRule"}


async def test_a_repeated_prepare_keeps_the_numbers_that_a_running_container_has(models, tmp_path):
    """After its restart, the kubelet prepares a shared claim again for the second pod."""
    async with household(tmp_path) as home:
        game = await play(home)
        node, pad = home.node, game.pad.address

        def reserved():
            return {it.minor for it in node.relay.desired.reserved if it.address == pad.colons}

        of_container = reserved()
        node.relay.restart()
        assert await until(lambda: of_container < reserved(), 10)
        await node.kubelet.prepare(game.claim)
        await asyncio.sleep(10)  # of the simulated clock
        assert of_container < reserved()
        assert "node-moved" in home.fleet.taints(node, pad.dashes)


@pytest.mark.parametrize("ending", ["kill", "delete_pod"])
async def test_a_new_operator_never_tells_the_relay_less_and_repeats_no_event(
    models, tmp_path, ending
):
    async with household(tmp_path) as home:
        await play(home, keeps_room=True)
        before, told = home.loans(), []
        home.node.relay.applied = lambda: told.append(home.loans())
        await getattr(home.node, ending)()
        # The first state of the new operator has to count as a change.
        home.node.relay.desired = replace(home.node.relay.desired, reserved=())
        home.node.start()
        await asyncio.sleep(30)
        assert told
        assert all(loans == before for loans in told)
        assert [home.lent_events(pad) for pad in home.fleet.pads] == [0, 1, 1]


async def test_a_claim_takes_a_guest_away_and_the_minute_after_it_outlasts_a_restart(
    models, tmp_path
):
    async with household(tmp_path) as home:
        await play(home)
        friend = home.fleet.pads[1]
        own = home.start(friend, takes_guests=False)
        await asyncio.wait_for(own.task, 2)
        assert friend.address not in home.loans()
        await asyncio.sleep(10)
        await home.end(own)
        await asyncio.sleep(10)
        await home.node.kill()
        home.node.start()
        await asyncio.sleep(45)
        assert reasons(home) == [None, "RecentlyClaimed", "Ready"]
        assert await until(lambda: friend.address in home.loans(), 10)


async def test_a_user_gives_a_guest_a_vacant_player(models, tmp_path):
    async with household(tmp_path) as home:
        await play(home, keeps_room=True)
        name = home.fleet.pads[1].address.dashes
        metadata = with_request(home.server.get("Peripheral", name)["metadata"], "2", now())
        home.server.update(PERIPHERALS, name, metadata=metadata)

        def is_answered():
            annotations = home.server.get("Peripheral", name)["metadata"]["annotations"]
            return PLAYER_ANNOTATION not in annotations

        assert await until(is_answered, 20)
        assert home.fleet.status("Peripheral", name)["player"] == 2
        assert reasons(home) == [None, "Playing", "Ready"]


async def test_classes_and_rules_are_watched_only_while_a_claim_takes_guests(models, tmp_path):
    async with household(tmp_path) as home:
        assert watched(home) == set()
        game = await play(home)
        home.exclude(home.fleet.pads[1])
        home.toggle_taint(home.fleet.pads[2])
        assert await until(lambda: reasons(home) == [None, "NotSelected", "Tainted"], 10)
        assert home.loans() == {}
        await home.end(game)
        assert await until(lambda: (watched(home), reasons(home)) == (set(), [None] * 3), 10)


async def test_a_cluster_without_taint_rules_lends_until_an_upgrade_brings_a_rule(models, tmp_path):
    async with household(tmp_path, has_taint_rules=False) as home:
        await play(home)
        assert watched(home) == {"DeviceClass"}
        home.server.has_taint_rules = True
        home.toggle_taint(home.fleet.pads[2])
        assert await until(lambda: reasons(home) == [None, "Ready", "Tainted"], 70)
