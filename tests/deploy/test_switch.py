"""Workloads take turns with `kubectl bluetooth switch`, with the real controllers and scheduler."""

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
    room.follow({"command": f"{command} --yes"})
    assert replicas(room) == {"doom": 0, "game": 1, "kodi": 0}
    assert room.held() == ["drawer", "hand"]


def test_switch_refuses_an_autoscaler_and_prints_the_way_back_from_a_crash(room):
    broken = game(image="crashes")
    broken["spec"]["replicas"] = 0
    room.apply(broken)
    room.plugin("use", "game")
    room.kubectl("autoscale", "deployment/kodi", "--max=1")
    assert "HorizontalPodAutoscaler kodi" in room.plugin("switch", "game", "--yes", status=3)
    assert replicas(room) == {"game": 0, "kodi": 1}
    room.kubectl("delete", "horizontalpodautoscaler", "kodi")

    said = room.plugin("switch", "game", "--yes", status=3)
    assert "has ended with the status 1" in said
    room.follow({"command": re.search(r"To go back, run:\n(.*)", said)[1] + " --yes"})
    assert replicas(room) == {"game": 0, "kodi": 1}
    assert room.held() == ["drawer", "hand"]
