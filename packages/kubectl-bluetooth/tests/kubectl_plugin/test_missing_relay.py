"""What doctor says about a game whose node has lost its relay, or is about to lose it."""

import json

import pytest
from kubectl_bluetooth.commands.doctor import command

from .conftest import CLAIMS_AND_SLICES, RecordedKubectl, refused
from .household import App, Objects
from .test_doctor import WITHOUT_RIGHTS, _only_recorded_answers  # noqa: F401

GAME_POD = "games/game-5d9f7c8b64-x7k2p"


def relay(node="den", **metadata):
    labels = {"app.kubernetes.io/name": "uinputrelay"}
    own = {"name": "relay-1", "namespace": "bluetooth-system", "labels": labels}
    return {"metadata": own | metadata, "spec": {"nodeName": node}}


WAITING = relay(deletionTimestamp="now")


@pytest.fixture
def home():
    return Objects("red", game=App(has="red"))


@pytest.fixture
def doctor(home, terminal, capsys, monkeypatch):
    """Return a function that runs doctor with these relays, and returns its lines about the game."""
    monkeypatch.setattr(command, "read_workloads", lambda *_: home.state())
    monkeypatch.setattr(command, "has_taints", lambda *_: False)

    def run(*relays, answer=None):
        claims = [claim | {"kind": "ResourceClaim"} for claim in home.claims.values()]
        answers = {CLAIMS_AND_SLICES: {"items": claims}, "get pods": answer or {"items": relays}}
        command.doctor(RecordedKubectl(WITHOUT_RIGHTS | answers), terminal, "json")
        found = json.loads(capsys.readouterr().out)["findings"]
        return [f"{it['status']}: {it['text']}" for it in found if "games/game" in it["text"]]

    return run


@pytest.mark.parametrize("relays", [[relay()], [WAITING, relay()]], ids=["alone", "in an update"])
def test_a_game_is_ok_beside_a_relay_that_stays(doctor, relays):
    (line,) = doctor(*relays)
    assert line.startswith("ok: deployment games/game: It has red")


@pytest.mark.parametrize(
    ("relays", "words"),
    [
        ([], "No relay runs on node den"),
        ([relay("attic")], "No relay runs on node den"),
        ([WAITING], "bluetooth-system/relay-1 stays Terminating"),
    ],
)
def test_otherwise_the_game_is_not_ok_and_doctor_names_the_pod_to_end(doctor, relays, words):
    about_node, about_game = doctor(*relays)
    assert about_node.startswith("problem: ")
    assert words in about_node
    assert about_node.endswith(f"end these pods: {GAME_POD}.")
    assert about_game.startswith("problem: deployment games/game: ")


def test_the_pod_is_named_even_if_the_operators_kinds_are_deleted(doctor, monkeypatch):
    def without_peripherals(*_):
        raise refused("NotFound")

    monkeypatch.setattr(command, "read_workloads", without_peripherals)
    (line,) = doctor(WAITING)
    assert GAME_POD in line


def test_a_pod_with_only_a_media_bus_needs_no_relay(doctor, home):
    (result,) = home.claims[GAME_POD]["status"]["allocation"]["devices"]["results"]
    result["device"] = "04-4a-69-66-92-27-media"
    assert not [line for line in doctor() if "relay" in line]


def test_a_relay_that_the_user_may_not_list_is_not_called_missing(doctor):
    assert not [line for line in doctor(answer=refused("Forbidden")) if "relay" in line]
