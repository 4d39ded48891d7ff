"""Evenings with guests, and who is which player afterwards. This table specifies the rule.

A and B are claimed, and are the players 1 and 2. G and H are guests. All are off at first. A step
is "wait SECONDS", or gamepads with one of these words:

* on, cable: it connects by radio, or by a cable. Nobody presses anything.
* press: somebody presses a button, after switching it on if necessary.
* off, lost: it is switched off, or its link times out.
* wants SEAT: a user chooses the seat.
* leaves, returns: it leaves the group, or is added to it again.

A result lists the gamepads from player 1.
"""

import pytest
from hypothesis import given
from hypothesis import strategies as st
from uinputrelay._engine.players import read_players, write_players
from uinputrelay._engine.seating import PAUSE, REST, Gamepad, can_join, possible_seats, seat

# fmt: off
STORIES = {
    # A guest joins.
    "a connection takes no player": ("G on", "AB"),
    "a guest plays alone": ("G press", "GB"),
    "a friend joins": ("A press, G press", "AG"),
    "a friend joins a gamepad that has moved up": ("B press, G press", "BG"),
    "two guests": ("H press, G press", "HG"),
    "a group of one player": ("B leaves, A press, A lost, G press", "G"),
    "a spare for an empty battery": ("AB press, A lost, G press", "GB"),
    "a spare while the empty gamepad charges": ("AB press, A lost, A cable, G press", "GB"),
    "a guest takes the player of a guest that has rested": ("A press, G press, wait 3600, H press", "AH"),
    # A guest waits.
    "every player is taken": ("AB press, G press", "AB"),
    "a claimed gamepad has rested for hours": ("AB press, wait 9999, G press", "AB"),
    "a claimed gamepad was never pressed": ("AB on, wait 9999, G press", "AB"),
    "another guest plays": ("A press, G press, H press", "AG"),
    "a waiting guest does not move up by itself": ("AB press, G press, A off, wait 60", "AB"),
    "a waiting guest tries again": ("AB press, G press, G press, A off, G press", "GB"),
    # A claimed gamepad returns.
    "its connection displaces nobody": ("A press, G press, B on", "AG"),
    "it takes a free player": ("G press, A press", "GA"),
    "it takes the player of a guest that is off": ("G press, H press, H off, A press", "GA"),
    "it takes the player of a guest": ("A press, G press, B press", "AB"),
    "it takes its own player 1 back": ("G press, H press, A press", "AH"),
    "it takes its own player 2 back": ("G press, H press, B press", "GB"),
    "it prefers a guest that rests": ("G press, H press, wait 120, G press, A press", "GA"),
    "a short pause is not a rest": ("G press, H press, wait 119, G press, A press", "AH"),
    "both return": ("G press, H press, BA press", "AB"),
    "it goes before a guest that is pressed at the same time": ("H press, GA press", "HA"),
    "the displaced guest takes the next free player": ("A press, G press, B press, A off, G press", "GB"),
    # A guest keeps its player like any gamepad.
    "a dropout": ("A press, G press, A off, G lost, wait 5, G press", "AG"),
    "two guests return from dinner": ("G press, H press, GH off, wait 900, GH on, H press, G press", "GH"),
    # A user chooses.
    "a guest and a claimed gamepad exchange": ("A press, G press, G wants A", "GA"),
    "a waiting guest takes the player of a gamepad that is off": ("G on, G wants B", "AG"),
    "a waiting guest takes the player of a guest": ("A press, G press, H on, H wants B", "AH"),
    "a waiting guest cannot displace a claimed gamepad": ("AB on, G on, G wants A", "AB"),
    "a waiting claimed gamepad cannot either": ("A press, G press, B on, B wants A", "AG"),
    "a waiting claimed gamepad takes the player of a guest": ("A press, G press, B on, B wants B", "AB"),
    "nobody can choose the mirror of a guest": ("AB press, A wants G", "AB"),
    # A gamepad leaves the group.
    "a guest leaves": ("B press, G press, G leaves", "BA"),
    "one of two guests leaves": ("G press, H press, G leaves", "AH"),
    "its player does not go to a waiting guest": ("A press, G press, G off, H press, G on, H leaves", "AB"),
    "a new loan begins without a player": ("G press, G leaves, G returns", "AB"),
    "a guest loses the mirror of a blocked gamepad": ("G press, A leaves", "B"),
    "and joins again": ("G press, A leaves, G press", "G"),
    "a claimed gamepad that loses its mirror takes a guest's": ("B press, G press, A leaves, B press", "B"),
}
# fmt: on
GUESTS = "GH"


class Room:
    def __init__(self):
        self.gamepads = {name: Gamepad(name, is_guest=name in GUESTS) for name in "ABGH"}
        self.absent = set()
        self.players = {}
        self.now = 1000.0
        self.count = 0

    @property
    def group(self):
        return [gamepad for name, gamepad in self.gamepads.items() if name not in self.absent]

    @property
    def order(self):
        """The gamepads that have a player, from player 1."""
        feeding = {player.seat: name for name, player in self.players.items()}
        return "".join(feeding[mirror] for mirror in "AB" if mirror in feeding)

    def change(self, names, **changes):
        for name in names:
            self.gamepads[name] = self.gamepads[name]._replace(**changes)
        self.players = seat(self.group, self.players, self.now)

    def connect(self, names, is_on_cable=False):
        for name in names:
            self.count += 1
            self.change(
                name, connection=str(self.count), is_on_cable=is_on_cable, was_switched_off=False
            )

    def do(self, step):
        match step.split():
            case ["wait", seconds]:
                self.now += float(seconds)
            case [names, "on" | "cable" as how]:
                self.connect(names, how == "cable")
            case [names, "press"]:
                self.connect([name for name in names if not self.gamepads[name].connection])
                self.change(names, was_pressed=True)
            case [names, "off" | "lost" as how]:
                self.change(names, connection="", was_switched_off=how == "off")
            case [name, "wants", mirror]:
                self.change(name, wanted_seat=mirror)
            case [name, "leaves" | "returns"]:
                self.absent ^= {name}
            case _:
                raise ValueError(step)
        self.change(self.gamepads, was_pressed=False, wanted_seat="")


@pytest.mark.parametrize(("steps", "expected"), STORIES.values(), ids=STORIES)
def test_the_family_and_its_guests_get_the_players_that_they_expect(steps, expected):
    room = Room()
    for step in steps.split(", "):
        room.do(step)
    assert room.order == expected


PRESSES = st.sampled_from([f"{name} press" for name in "ABGH"])
WISHES = st.sampled_from([f"{name} wants {mirror}" for name in "ABGH" for mirror in "ABGH"])
OTHERS = st.sampled_from(
    [f"{name} {word}" for name in "ABGH" for word in ("on", "off", "lost", "leaves")]
    + [f"wait {seconds}" for seconds in (REST, PAUSE)]
)


@given(st.lists(PRESSES | WISHES | OTHERS, max_size=40))
def test_no_guest_harms_a_claimed_gamepad_and_what_the_relay_promises_is_true(steps):
    room = Room()
    room.do("wait 0")
    for step in steps:
        name, word, *_ = step.split()
        before = room.players
        was_possible = name in before and step[-1] in possible_seats(room.group, before, name)
        was_waiting = name in before and name in GUESTS and name not in room.order
        was_promised = name in before and can_join(room.group, before, name, room.now)
        room.do(step)
        players = room.players
        assert sorted(player.seat for player in players.values()) == sorted(players)
        assert read_players(write_players(players), room.now) == players
        if word == "press" and name in players and name not in GUESTS:
            assert name in room.order
        if word == "press":
            assert was_promised == (was_waiting and name in room.order)
        if word == "wants" and name in players and players[name].connection:
            assert (players[name].seat == step[-1]) == was_possible
        for other in before.keys() & players.keys():
            old, new = before[other], players[other]
            if other not in GUESTS and old.connection and old.seat not in GUESTS:
                if name in GUESTS and word != "wants":
                    assert new.seat == old.seat
                if word == "wants":
                    assert new.seat not in GUESTS
            if other in GUESTS and other != name and old.seat in GUESTS:
                assert new.seat == other
