"""`kubectl bluetooth player` reports only real results, and what helps if player 1 is off."""

import copy
import json
import re

import pytest
from kubectl_bluetooth.arguments import parser
from kubectl_bluetooth.cluster import read_cluster, stored_keys
from kubectl_bluetooth.cluster.kubectl import Event, Kubectl
from kubectl_bluetooth.commands import listing
from kubectl_bluetooth.commands.doctor import devices
from kubectl_bluetooth.commands.player import set_player
from kubectl_bluetooth.completion import completions
from kubectl_bluetooth.model.kinds.peripherals import DISCONNECT, PLAYER
from kubectl_bluetooth.model.state.cluster import ClusterState
from kubectl_bluetooth.problem import UNFINISHED, Problem
from kubectl_bluetooth.terminal import operator_timeout

from .household import NAMES, App, Objects

RED, BLUE = "A0:00:00:00:00:00", "A0:00:00:00:00:01"


def game(pads="red blue", wish="4", *, can_exchange=True, **status_of_blue):
    cluster = Objects(pads, game=App(wish, "red blue", can_exchange=can_exchange))
    cluster.peripherals[NAMES["blue"]]["status"].update(status_of_blue)
    return cluster


def with_parameters(**parameters):
    cluster = game(possiblePlayers=[2])
    (template,) = cluster.templates.values()
    template["spec"]["spec"]["devices"]["config"][0]["opaque"]["parameters"] |= parameters
    return cluster


class Operator(Kubectl):
    """Answers a request with a new status for each pad in `answer`, or never if that is None."""

    def __init__(self, cluster, answer=None):
        super().__init__()
        self.pads, self.answer, self.written = cluster.peripherals, answer, []

    def run(self, *arguments, stdin=""):
        if arguments[0] == "annotate":
            self.written.append(arguments[-1].removeprefix(PLAYER))
            return ""
        return json.dumps({"items": [*self.pads.values()]})

    def watch(self, _, name, **__):
        waiting = copy.deepcopy(self.pads[name])
        waiting["metadata"]["annotations"] = {PLAYER: "1"}
        yield from (Event("ADDED", waiting), None)
        for word, status in (self.answer or {}).items():
            self.pads[NAMES[word]]["status"] |= status
        self.pads[name]["metadata"].pop("annotations", None)
        yield None if self.answer is None else Event("MODIFIED", self.pads[name])


EXCHANGE = {"red": {"player": 2}, "blue": {"player": 1}}


def test_it_names_both_new_players(terminal, capsys):
    kubectl = Operator(game(), EXCHANGE)
    assert (set_player(kubectl, terminal, "blue", 1), kubectl.written) == (0, ["=1"])
    said = [f"blue ({BLUE}) is player 1.", f"red ({RED}) is player 2."]
    assert capsys.readouterr().err.splitlines() == said


def test_a_request_that_was_left_behind_is_written_anew(terminal):
    kubectl = Operator(game(), EXCHANGE)
    kubectl.pads[NAMES["blue"]]["metadata"]["annotations"] = {PLAYER: "1"}
    assert (set_player(kubectl, terminal, "blue", 1), kubectl.written) == (0, ["-", "=1"])


@pytest.mark.parametrize("status", [{}, {"player": 1, "possiblePlayers": []}])
def test_a_request_that_is_removed_without_the_result_is_a_failure(terminal, status):
    with pytest.raises(Problem):
        set_player(Operator(game(), {"blue": status}), terminal, "blue", 1)


@pytest.mark.parametrize("number", [1, 2])
def test_a_request_without_an_answer_is_withdrawn(terminal, monkeypatch, number):
    monkeypatch.setattr(operator_timeout, "GIVE_UP_AFTER", 0)
    kubectl = Operator(game())
    with pytest.raises(Problem, match="does not answer"):
        set_player(kubectl, terminal, "blue", number)
    assert kubectl.written == [f"={number}", "-"]


NAMED = "use deployment/game.* blue red( -n games)?$"
REFUSALS = {
    "off": (game("red blue:off"), 1, "is off. Switch it on"),
    "not claimed": (Objects("red blue"), 1, "No program has blue"),
    "not a gamepad": (game(inputKind="remote"), 1, "not a gamepad"),
    "a fault": (game("red blue:refused"), 1, "cannot change its player now"),
    "no numbers": (game(player=None, possiblePlayers=[]), 1, "does not number the players"),
    "no such number": (game(), 3, "no player 3.* can be player 1 or 2"),
    "another model": (game("red blue:odd"), 1, f"models have different buttons.*{NAMED}"),
    "a fixed order": (game(can_exchange=False), 1, f"fixed order.*{NAMED}"),
    "named pads": (game(wish="red blue", can_exchange=False), 1, f"fixed order.*{NAMED}"),
    "hidraw": (with_parameters(discovery=["hidraw"]), 1, "for hidraw.*--players 4(?!.*--hidraw)"),
}


@pytest.mark.parametrize(("cluster", "number", "pattern"), REFUSALS.values(), ids=REFUSALS)
def test_a_refusal_says_why_and_what_works(terminal, monkeypatch, cluster, number, pattern):
    monkeypatch.setattr(read_cluster, "read_if_used", lambda _: cluster.state())
    kubectl = Operator(cluster)
    with pytest.raises(Problem) as raised:
        set_player(kubectl, terminal, "blue", number)
    assert re.search(pattern, str(raised.value), re.DOTALL), raised.value
    assert (raised.value.status, kubectl.written) == (UNFINISHED, [])


def test_no_cause_is_guessed_if_the_claim_cannot_be_read(terminal, monkeypatch):
    monkeypatch.setattr(read_cluster, "read_if_used", lambda _: ClusterState())
    with pytest.raises(Problem, match=rf"with red \({RED}\)\. .* only be player 2"):
        set_player(Operator(game("red blue:odd")), terminal, "blue", 1)


@pytest.mark.parametrize("text", ["0", "one", "1.5", "٢", ""])
def test_the_number_is_checked(text, capsys):
    with pytest.raises(SystemExit):
        parser().parse_args(["player", "blue", text])
    assert "is not a player number" in capsys.readouterr().err


def test_the_shell_completes_the_command():
    assert [line.partition("\t")[0] for line in completions([], "pl")] == ["player"]


@pytest.mark.parametrize(
    ("pads", "is_advised"),
    [
        ("red:off blue", True),
        ("red blue:off", False),
        ("red:off blue:off", False),
        ("red:off blue:odd", False),  # only a restart helps, which the check of the workload says
    ],
)
def test_list_and_doctor_say_what_helps_if_player_1_is_off(pads, is_advised):
    cluster = game(pads).state()
    known = [cluster.paired(name) for name in cluster.peripherals]
    expected = [("warning", "kubectl bluetooth player blue 1")] if is_advised else []
    for findings in (listing.problems(known), devices.findings(known, None)):
        assert [(it.status, it.command) for it in findings if it.status != "ok"] == expected


def test_a_backup_carries_no_request():
    annotations = {PLAYER: "1", DISCONNECT: "true", "note": "mine"}
    metadata = {"name": NAMES["red"], "annotations": annotations}
    saved = stored_keys.portable({"apiVersion": "v1", "kind": "Peripheral", "metadata": metadata})
    assert saved["metadata"]["annotations"] == {"note": "mine"}
