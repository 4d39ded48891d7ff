"""Workloads take turns with `kubectl bluetooth switch`, with the real controllers and scheduler."""

import json
import re

import pytest

from .test_workload_diagnosis import den, game  # noqa: F401 - den is a fixture
from .test_workloads import home, nodes  # noqa: F401 - these are fixtures

pytestmark = [pytest.mark.api, pytest.mark.timeout(600)]


def replicas(room):
    return {it["metadata"]["name"]: it["spec"]["replicas"] for it in room.items("deployments")}


@pytest.fixture
def room(den):  # noqa: F811
    """Kodi has both gamepads."""
    den.publish(on="hand", off="drawer")
    den.apply(game(name="kodi"))
    den.plugin("use", "kodi", "--players=2", "--timeout=0")
    den.wait_for("drawer", "hand")
    return den


def test_a_second_use_leads_to_switch_which_stops_the_holder_and_a_waiting_workload(room):
    room.apply(game(), game(name="doom"))
    room.plugin("use", "doom", "--force", "--timeout=0")
    refusal = room.plugin("use", "game", "--players=2", status=3)
    assert re.search("(?s)in use by deployment .*/kodi.*take turns.*switch.*--force", refusal)
    room.follow({"command": re.search("kubectl scale .*", refusal)[0]})
    command = re.search("kubectl bluetooth switch .*", room.plugin("use", "game", "--players=2"))[0]

    said = room.plugin("switch", "deployment", "game", status=3)
    assert re.search("(?s)Stop .*/doom, which waits.*Stop .*/kodi, which has hand.*--yes", said)
    assert replicas(room) == {"doom": 1, "game": 0, "kodi": 1}
    room.follow({"command": command})
    assert replicas(room) == {"doom": 0, "game": 1, "kodi": 0}
    assert room.held() == ["drawer", "hand"]


def test_switch_accepts_an_ordinary_autoscaler_and_prints_the_way_back_from_a_crash(room):
    broken = game(image="crashes")
    broken["spec"]["replicas"] = 0
    room.apply(broken)
    room.plugin("use", "game")
    room.kubectl("autoscale", "deployment/kodi", "--max=1")
    said = room.plugin("switch", "game", "--yes", status=3)
    assert "has ended with the status 1" in said
    room.follow({"command": re.search(r"To go back, run:\n(.*)", said)[1]})
    assert replicas(room) == {"game": 0, "kodi": 1}
    assert room.held() == ["drawer", "hand"]


def test_a_program_with_two_replicas_gets_them_back(den):  # noqa: F811
    den.publish(on="hand friend")
    kodi, other = game(name="kodi"), game()
    kodi["spec"]["replicas"], other["spec"]["replicas"] = 2, 0
    den.apply(kodi, other)
    den.plugin("use", "kodi", "--timeout=0")
    den.plugin("use", "game", "--players=2")
    den.wait_for("friend", "hand")
    den.plugin("switch", "game", "--yes")
    den.plugin("switch", "kodi", "--yes")
    assert (replicas(den), den.held()) == ({"game": 0, "kodi": 2}, ["friend", "hand"])


@pytest.mark.parametrize(
    ("manager", "tool"),
    [("kustomize-controller", "your GitOps tool"), ("pulumi", 'the tool "pulumi"')],
)
def test_a_program_that_a_tool_applies_takes_turns_and_stays_stopped(room, manager, tool):
    apply = ("apply", "--server-side", f"--field-manager={manager}", "-f-")
    room.kubectl(*apply, stdin=json.dumps(game()))
    room.kubectl("scale", "deployment/game", "--replicas=0")
    assert "can undo this" in room.plugin("use", "game")
    assert room.plugin("switch", "game", "--yes").count(f"Otherwise {tool} undoes") == 1
    room.plugin("switch", "kodi", "--yes")
    room.kubectl(*apply, stdin=json.dumps(game()))
    assert replicas(room) == {"game": 0, "kodi": 1}


def test_use_restarts_no_game_while_a_revived_program_waits_for_its_pads(room):
    room.apply(game())
    room.plugin("use", "game", "--force", "--timeout=0")
    refusal = room.plugin("use", "kodi", "--players=4", status=3)
    assert re.search("game would take its controllers", refusal)
    room.follow({"command": re.search("kubectl bluetooth switch .*", refusal)[0]})
    assert "It has hand" in room.plugin("use", "kodi", "--players=4")


def test_use_says_how_to_keep_a_game_in_its_room(den):  # noqa: F811
    den.publish(on="friend", node="attic")
    for node in ("den", "attic"):
        den.kubectl("label", "node", node, f"kubernetes.io/hostname=host-{node}", "--overwrite")
    den.apply(game())
    said = den.plugin("use", "game")
    node, command = re.search(r"can move it .* To keep it on (\w+), run:\n(.*)", said).groups()
    den.follow({"command": command})
    assert "can move it" not in den.plugin("use", "game", "--players=2")
    assert den.held() == [{"den": "hand", "attic": "friend"}[node]]
