"""Which claims of `use` take guests or keep room, and what the command says about that."""

import pytest
from kubectl_bluetooth.commands.use import guest_option
from kubectl_bluetooth.model.claims.selection import Selection
from kubectl_bluetooth.model.kinds.claims import GUESTS, KEEP_ROOM, SWITCH_OFF
from kubectl_bluetooth.problem import USAGE, Problem

from .household import GAME, NAMES, household, template_with

RED = household("red").paired(NAMES["red"])
# The named controllers, the other fields of the Selection, and whether the claim takes guests.
CLAIMS = {
    "no option": ((), {}, True),
    "one player": ((), {"players": 1}, True),
    "four players": ((), {"players": 4}, True),
    "js0": ((), {"players": 2, "js0": True}, True),
    "a named pad and any others": ((RED,), {"players": 2}, True),
    "a remote and gamepads": ((), {"players": 2, "preset": "kiosk"}, True),
    "a named pad": ((RED,), {}, False),
    "a kiosk": ((), {"preset": "kiosk"}, False),
    "a reader": ((), {"preset": "reader", "players": 2}, False),
    "a fixed order": ((), {"players": 2, "fixed_order": True}, False),
    "one player in a fixed order": ((), {"fixed_order": True}, False),
    "hidraw": ((), {"players": 2, "hidraw": True}, False),
    "an end": ((), {"players": 2, "end_after": 600}, False),
}


@pytest.mark.parametrize(("named", "options", "takes_guests"), CLAIMS.values(), ids=CLAIMS)
def test_only_the_request_for_any_gamepads_of_a_game_takes_guests(named, options, takes_guests):
    made = template_with(*named, **options)
    assert made.claim_annotations.get(GUESTS) == ("pad" if takes_guests else None)
    assert KEEP_ROOM not in made.claim_annotations
    assert "pad" in [request.name for request in made.devices.requests] or not takes_guests
    said = " ".join(guest_option.notes(None, made))
    assert ("without a restart" in said) is takes_guests


@pytest.mark.parametrize("case", CLAIMS)
def test_each_claim_lets_idle_gamepads_be_switched_off_except_a_reader_and_one_with_an_end(case):
    named, options, _ = CLAIMS[case]
    expected = None if case in ("a reader", "an end") else "true"
    assert template_with(*named, **options).claim_annotations.get(SWITCH_OFF) == expected


def test_keep_room_changes_only_an_annotation_so_that_an_older_operator_prepares_the_claim():
    plain, roomy = template_with(players=3), template_with(players=3, keep_room=True)
    assert roomy.claim_annotations == {GUESTS: "pad", KEEP_ROOM: "pad", SWITCH_OFF: "true"}
    assert roomy.devices == plain.devices
    assert roomy.name != plain.name
    assert Selection.of(roomy).command(GAME).endswith("--players 3 --keep-room")
    assert "sees all 3 gamepads from the start" in " ".join(guest_option.notes(plain, roomy))


@pytest.mark.parametrize(
    ("options", "cause"),
    [
        ({}, "--players 2 or more"),
        ({"players": 1}, "--players 2 or more"),
        ({"named": ("red", "blue")}, "no gamepads with --players"),
        ({"preset": "kiosk"}, "no gamepads with --players"),
        ({"players": 2, "preset": "reader"}, "--preset reader"),
        ({"players": 2, "hidraw": True}, "--hidraw"),
        ({"players": 2, "fixed_order": True}, "--fixed-order"),
        ({"players": 2, "end_after": 60}, "--end-after"),
    ],
)
def test_keep_room_is_refused_with_the_cause_and_no_advice_repeats_it(options, cause):
    selection = Selection(keep_room=True, **options)
    with pytest.raises(Problem, match=f"--keep-room cannot work here, because .*{cause}") as raised:
        guest_option.refuse_without_effect(selection)
    assert raised.value.status == USAGE
    assert "--keep-room" not in selection.command(GAME)


def test_the_plan_says_that_an_option_ends_the_joining():
    before, after = template_with(players=2), template_with(players=2, hidraw=True)
    (note,) = guest_option.notes(before, after)
    assert "no longer joins the running game, because with --hidraw" in note
