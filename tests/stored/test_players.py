"""Gamepads that have exchanged their players stay so after an update."""

from bluetooth_operator import names
from bluetooth_operator.claims.prepared import prepared_controllers
from draplugin import cdi
from uinputrelay._engine.players import read_players

from tools.compatibility.samples.players import PLAYERS

from .conftest import for_each

pytestmark = for_each("cdi-players")


def test_a_claim_keeps_its_group_and_the_place_in_it(stored):
    (claimed,) = prepared_controllers(
        cdi.Store(stored.folder / "cdi-players", names.CDI_KIND).claims()
    )
    assert (claimed.group, claimed.player, claimed.problem) == ("pad/count-2", 2, "")


def test_a_handover_has_the_seat_and_the_time_of_each_gamepad(stored):
    assert read_players((stored.folder / "handover-players.json").read_bytes(), 0) == PLAYERS
