"""A user's request for a player number is granted once, or refused with a reason."""

import asyncio
from dataclasses import replace

import pytest
from bluetooth_operator.kinds.conditions import rfc3339
from bluetooth_operator.kinds.resources import PERIPHERALS
from bluetooth_operator.names import PLAYER_ANNOTATION
from bluetooth_operator.plan.claims.player_requests import LIFETIME, answers
from bluetooth_operator.plan.claims.relay_state import desired_state
from bluetooth_operator.plan.plan import plan
from uinputrelay import Observed

from .simulation.fleet import until
from .simulation.server import now
from .test_peripherals import status_of
from .test_players import HIGH, LOW, NAMED, home, prepare

BOTH = (HIGH.colons, LOW.colons)


def with_request(metadata, value, written_at):
    """The metadata as the API server stores it after `kubectl annotate`."""
    fields = {"f:metadata": {"f:annotations": {f"f:{PLAYER_ANNOTATION}": {}}}}
    managed = [
        {"time": rfc3339(written_at + 3600), "fieldsV1": {"f:status": {}}},
        {"time": rfc3339(written_at), "fieldsV1": fields},
    ]
    annotations = metadata["annotations"] | {PLAYER_ANNOTATION: value}
    return metadata | {"annotations": annotations, "managedFields": managed}


async def asked(
    build, value="1", *, age=0, on=LOW, seat=LOW.colons, possible=BOTH, shows=2, granted=""
):
    """HIGH has started as player 1, and LOW as player 2. The request is on LOW."""
    _, records = await prepare(home(build, on=HIGH), NAMED | {"order": "switchedOn"}, LOW, HIGH)
    world = home(build, on=on, prepared=records)
    low, high = world.relay.peripherals
    item = build.peripheral_object()
    item["metadata"] = with_request(item["metadata"], value, build.now - age)
    item["status"] = {"player": shows}
    cluster = replace(build.cluster(peripherals=[item]), bonds=world.objects.bonds)
    relay = Observed((replace(low, seat=seat, possible_seats=possible, granted_seat=granted), high))
    return replace(world, cluster=cluster, relay=relay)


def outcome(world):
    """The seat that the relay is told, and the notes of each removal of the request."""
    (seat,) = (it.wanted_seat for it in desired_state(world).peripherals if it.address == BOTH[1])
    return seat, [" ".join(event.note for event in it.events) for it in answers(world)]


async def test_the_request_stays_until_the_peripheral_shows_the_result(build):
    assert outcome(await asked(build)) == (HIGH.colons, [])
    done = {"seat": HIGH.colons, "granted": HIGH.colons}
    assert outcome(await asked(build, **done)) == (HIGH.colons, [])
    assert outcome(await asked(build, **done, shows=1)) == (HIGH.colons, [""])


async def test_a_granted_request_is_not_repeated_when_the_pad_has_moved_on(build):
    """The relay would grant it again if the seat were left out, and then named once more."""
    world = await asked(build, granted=HIGH.colons, on=HIGH)
    assert outcome(world) == (HIGH.colons, [""])
    assert outcome(replace(world, api_reachable=False))[0] == HIGH.colons


async def test_a_pad_that_cannot_be_exchanged_has_its_own_number_at_once(build):
    assert outcome(await asked(build, "2", seat="", possible=()))[1] == [""]


REFUSALS = {
    "off": ({"on": HIGH}, "is off"),
    "no such number": ({"value": "3"}, "only be player 1 or 2"),
    "another model": ({"seat": "", "possible": ()}, "only be player 2."),
    "expired": ({"age": LIFETIME}, "within 60 seconds"),
    **{
        f"value {it!r}": ({"value": it}, "not a player number") for it in ("", "0", "x", "1\n", "٢")
    },
}


@pytest.mark.parametrize(("more", "note"), REFUSALS.values(), ids=REFUSALS)
async def test_a_refused_request_never_reaches_the_relay_and_is_removed(build, more, note):
    seat, (said,) = outcome(await asked(build, **more))
    assert (seat, note in said) == ("", True), said


async def test_a_request_for_a_pad_without_a_game_is_refused(build):
    seat, (said,) = outcome(replace(await asked(build), prepared=()))
    assert (seat, "no pod uses it" in said) == ("", True)


async def test_a_request_waits_for_the_relay_until_it_expires(build):
    # Without the relay, the status shows the pad's own mirror, which may be wrong.
    world = replace(await asked(build, "2"), relay=None)
    assert outcome(world) == (LOW.colons, [])
    assert plan(world).next_deadline <= build.now + LIFETIME
    assert "within 60 seconds" in outcome(build.at(world, build.now + LIFETIME))[1][0]


async def test_an_outdated_copy_of_a_request_is_not_followed(build):
    assert outcome(replace(await asked(build), api_reachable=False))[0] == ""


@pytest.mark.parametrize(
    ("seat", "possible", "players"), [(LOW.colons, BOTH, (1, 2)), ("", (), (2,))]
)
async def test_the_status_lists_the_numbers_that_the_relay_reports(build, seat, possible, players):
    assert status_of(await asked(build, seat=seat, possible=possible)).possible_players == players


def ask(room):
    """Ask for player 2 for the first pad, and return a function that says whether that waits."""

    def metadata():
        return room.server.get("Peripheral", room.name)["metadata"]

    room.server.update(PERIPHERALS, room.name, metadata=with_request(metadata(), "2", now()))
    return lambda: PLAYER_ANNOTATION in metadata()["annotations"]


@pytest.mark.looptime(noop_cycles=0)
@pytest.mark.parametrize("killed_after", [0, 0.005, 0.02, 0.05, 0.1, 0.3, 5])
async def test_a_request_is_used_once_whenever_the_operator_is_killed(story, killed_after):
    room = await story()
    await room.start_game()
    is_waiting = ask(room)
    await asyncio.sleep(killed_after)
    await room.home.kill()
    room.home.start()
    assert await until(lambda: not is_waiting(), 30)
    assert (room.players(), room.home.relay.grants) == ([2, 1], 1)
    desired = room.home.relay
    assert await until(lambda: not any(it.wanted_seat for it in desired.desired.peripherals), 30)


@pytest.mark.looptime(noop_cycles=0)
@pytest.mark.parametrize("clock_error", [-3600, 0, 3600])
@pytest.mark.parametrize(("seconds", "grants"), [(5, 1), (LIFETIME, 0)])
async def test_a_request_expires_by_the_clock_of_the_server(story, clock_error, seconds, grants):
    room = await story()
    await room.start_game()
    await room.home.kill()
    is_waiting = ask(room)
    await asyncio.sleep(seconds)
    room.home.clock_error = clock_error
    room.home.start()
    assert await until(lambda: not is_waiting(), 60)
    assert room.home.relay.grants == grants
