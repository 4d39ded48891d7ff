"""What the commands say about guests, and that they offer a restart only if a pad cannot join."""

import re
import shlex
from contextlib import suppress

import pytest
from kubectl_bluetooth.cluster import read_cluster
from kubectl_bluetooth.cluster.kubectl import Event
from kubectl_bluetooth.commands import block, disconnect, listing
from kubectl_bluetooth.commands.doctor import devices
from kubectl_bluetooth.commands.pair import next_step
from kubectl_bluetooth.commands.player import set_player
from kubectl_bluetooth.commands.test.command import obstacle
from kubectl_bluetooth.commands.unpair.command import unpair
from kubectl_bluetooth.commands.use import giving
from kubectl_bluetooth.commands.use.goal import Goal
from kubectl_bluetooth.commands.use.options import Options
from kubectl_bluetooth.model.claims.selection_change import FIXED_PLAYER
from kubectl_bluetooth.model.diagnosis.checks import ENDS_PROGRAM, diagnose, with_loss
from kubectl_bluetooth.model.finding import Finding
from kubectl_bluetooth.model.forecast.guests import lost_guests
from kubectl_bluetooth.model.forecast.turn import to_play
from kubectl_bluetooth.model.kinds.claims import GUESTS, KEEP_ROOM
from kubectl_bluetooth.model.programs.program import program_of
from kubectl_bluetooth.problem import Problem

from .conftest import RecordedKubectl
from .household import (
    GAME,
    NAMES,
    App,
    Home,
    Objects,
    Person,
    as_the_page_sees,
    forecast_of,
    stopped,
    template_with,
)
from .test_pair_waiting import Clock
from .test_player import BLUE, Operator

POD = "games/game-5d9f7c8b64-x7k2p"
WHY = "The administrator has switched lending off."
STATUS = {"Pending": "Unknown", "Disabled": "False", "SeveralNamespaces": "False"}


def home(pads, reason, *, wish="4", player=None, replaces_red=False, **apps):
    """The game has red, and the operator reports `reason` in the condition Guest of blue."""
    made = Objects(pads, game=App(wish, "red", can_exchange=True), **apps)
    made.claims[POD]["metadata"] = made.claims[POD]["metadata"] | {"annotations": {GUESTS: "pad"}}
    red, blue = (made.peripherals[NAMES[word]]["status"] for word in ("red", "blue"))
    if reason:
        status = STATUS.get(reason, "True")
        blue["conditions"].append(
            {"type": "Guest", "status": status, "reason": reason, "message": WHY}
        )
        if status == "True":
            blue["guest"] = {"claim": POD, "pods": [POD]}
    if player:
        blue |= {"player": player, "possiblePlayers": list(range(1, player + 1))}
        red["possiblePlayers"] = blue["possiblePlayers"]
    if replaces_red:
        del red["player"]
    return made


def replacement(**more):
    """Red is off, and blue plays in its place."""
    return home("blue red:off", "Playing", player=1, replaces_red=True, **more)


def known_of(made, word="blue"):
    return made.state().paired(NAMES[word])


# The household, and a pad -> its cell USED BY in `list`, and a pattern for what doctor says.
PARTS = {
    "it plays": (replacement(), "blue", "games/game (guest, player 1)", "player 1 in games/game, as a guest"),
    "a press joins it": (home("blue red:off", "Ready"), "blue", "games/game (guest, press a button)", "Press a button on it to join games/game"),
    "it waits": (home("red blue", "Waiting"), "blue", "games/game (guest, waits)", "waits as a guest in games/game"),
    "a later reason": (home("red blue", "Queued"), "blue", "games/game (guest, waits)", "waits as a guest"),
    "it is not decided": (home("red blue", "Pending"), "blue", "-", f"not known yet.*{WHY}"),
    "it is refused": (home("red blue", "Disabled"), "blue", "-", f"no program has it. {WHY}$"),
    "no game takes guests": (home("red blue", ""), "blue", "-", "no program has it.$"),
    "the replaced pad is off": (replacement(), "red", "games/game", "games/game has it.$"),
    "the replaced pad is back": (home("red blue", "Playing", player=1, replaces_red=True), "red", "games/game (press a button)", "has no player in games/game now. Press a button"),
}  # fmt: skip


@pytest.mark.parametrize(("made", "word", "cell", "pattern"), PARTS.values(), ids=PARTS)
def test_list_and_doctor_say_how_a_pad_takes_part(made, word, cell, pattern):
    known = known_of(made, word)
    (row,) = listing.rows([known])
    (finding,) = devices.findings([known], None)
    assert (row.used_by, finding.status) == (cell, "warning" if "waits" in cell else "ok")
    assert re.search(pattern, finding.text), finding.text
    assert not (finding.command and ("guest" in cell or "not known" in finding.text))


# The household -> a pattern for the reason to restart the game, or None if there is no reason.
RESTARTS = {
    "the guest plays for a pad that is off": (replacement(), None),
    "the same with one player": (replacement(wish="1"), None),
    "a press joins it": (home("blue red:off", "Ready"), None),
    "it has a vacant player": (home("red blue", "Playing", player=2), None),
    "it is not decided": (home("red blue", "Pending"), None),
    "it waits, and the claim is full": (home("red blue", "Waiting", wish="1"), None),
    "it waits, and the claim has room": (home("red blue", "Waiting"), "blue .* waits for a player"),
    "it is refused": (home("red blue", "Disabled"), f"has room for it. {WHY}"),
    "a second pad cannot join": (home("blue green red:off", "Playing", player=1, replaces_red=True), "green .* is on and free"),
}  # fmt: skip


@pytest.mark.parametrize(("made", "pattern"), RESTARTS.values(), ids=RESTARTS)
def test_a_restart_is_advised_and_planned_only_if_it_adds_a_player(made, pattern):
    cluster = made.state()
    finding = diagnose(cluster, program_of(cluster, GAME)).finding
    assert (finding.status, bool(finding.command)) == (("problem", True) if pattern else ("ok", False))  # fmt: skip
    assert re.search(pattern or "It has red", finding.text), finding.text
    for view in (cluster, as_the_page_sees(cluster)):
        assert bool(to_play(view, forecast_of(view)).moves) is bool(pattern)


def test_a_game_can_be_played_with_a_guest_while_its_own_pad_has_a_fault():
    cluster = home("blue red:refused", "Playing", player=1, replaces_red=True).state()
    diagnosis = diagnose(cluster, program_of(cluster, GAME))
    assert diagnosis.can_play
    assert diagnosis.finding.command.startswith("kubectl bluetooth pair")


def test_player_1_counts_as_off_only_if_the_pad_that_has_that_number_is_off():
    assert listing.problems(replacement().state().peripherals.values()) == []
    pads = home("blue red:off", "Playing", player=2).state().peripherals.values()
    assert [found.command for found in listing.problems(pads)] == [
        "kubectl bluetooth player blue 1"
    ]


def test_the_guest_of_another_game_is_taken_only_on_request():
    cluster = home("red blue green:off", "Playing", player=2, kodi=App("1", "green")).state()
    found = forecast_of(cluster, "kodi")
    turn = to_play(cluster, found)
    assert (found.gains, turn.stopped_others) == ([], [])
    assert turn.ends_a_program
    assert [*map(str, turn.lost_guests)] == [
        f"It takes blue ({BLUE}) away from games/game, in which that gamepad is a guest."
    ]


# The pads, and the workload that starts beside the game -> what the plan says about blue.
LOSSES = {
    "it asks for the guest": ("red blue", stopped("blue"), "takes blue .* away from games/game"),
    "it asks for a remote": ("red blue tv", stopped("kiosk"), None),
    "it takes guests too": ("red green blue", stopped("1", can_exchange=True), "blue .* can no longer be a guest"),
    "it takes no guests": ("red green blue", stopped("1"), None),
    "another namespace gets a remote": ("red blue tv", stopped("kiosk", namespace="media"), None),
    "another namespace gets a gamepad": ("red blue green", stopped("green", namespace="media"), "can no longer"),
    "the guest is reserved": ("red blue:@games green", stopped("green", namespace="media"), None),
    "it runs in another room": ("red blue green:attic", stopped("green", namespace="media"), None),
    "the game stops for it": ("red blue", stopped("red blue"), None),
}  # fmt: skip


@pytest.mark.parametrize(("pads", "kodi", "pattern"), LOSSES.values(), ids=LOSSES)
def test_the_plan_says_when_a_running_game_loses_its_guest(pads, kodi, pattern):
    cluster = home(pads, "Playing", player=2, kodi=kodi).state()
    for view in (cluster, as_the_page_sees(cluster)):
        said = " ".join(map(str, to_play(view, forecast_of(view, "kodi")).lost_guests))
        assert re.search(pattern or "^$", said), said


def test_a_game_that_is_set_up_again_loses_no_guest_to_itself():
    cluster = replacement().state()
    assert not [*lost_guests(cluster, GAME, cluster.controllers, template_with(players=2))]


@pytest.fixture
def use(monkeypatch, capsys):
    """Run `use` with a workload's present template. Return its output and whether it has acted."""
    done = []
    monkeypatch.setattr(giving, "_patch", lambda *_: {"spec": {"template": {}}})
    monkeypatch.setattr(giving, "creations", lambda *_: [])
    monkeypatch.setattr(giving, "workload_changes", lambda *_, **__: [("Change it", None)])
    monkeypatch.setattr(giving.screen_choice, "choose", lambda *_: {})
    monkeypatch.setattr(giving.lost_tolerations, "renewal", lambda *_: [])
    monkeypatch.setattr(giving.page_rights, "steps_to_grant", lambda *_: [])
    monkeypatch.setattr(giving.steps, "run", done.append)

    def use(made, name, person, **options):
        cluster = made.state()
        program = forecast_of(cluster, name).program
        (container,) = program.item.template.spec.containers
        goal = Goal(program.item, program.templates[0], container, False, (), {}, ())
        with suppress(Problem):
            given = Options(name, timeout=0, **options)
            giving.give(Home(""), person, cluster, program, goal, given)
        return "".join(capsys.readouterr()), bool(done)

    return use


@pytest.mark.parametrize(
    ("wish", "answers", "options", "asks", "acts"),
    [
        ("green", "n", {}, True, False),
        ("green", "y", {}, True, True),
        ("green", "", {"force": True}, False, True),
        ("green", "", {"dry_run": True}, False, False),
        ("green", None, {}, False, True),
        ("kiosk", "", {}, False, True),
    ],
)
def test_use_asks_before_it_ends_a_loan(use, wish, answers, options, asks, acts):
    made = home("red blue green tv", "Playing", player=2, kodi=App(wish, namespace="media"))
    person = Person(answers)
    _, has_acted = use(made, "kodi", person, **options)
    question = f"This takes blue ({BLUE}) out of games/game. Go on? [y/N]"
    assert (person.questions, has_acted) == ([question] if asks else [], acts)


def with_guests(made):
    for claim in made.claims.values():
        claim["metadata"] = claim["metadata"] | {"annotations": {GUESTS: "pad"}}
    return made


def without_lending(made):
    operator = {"name": "operator", "command": ["bluetooth-operator", "--guests=false"]}
    metadata = {"name": "operator", "namespace": "bluetooth-system"}
    made.others.append({"kind": "Pod", "metadata": metadata, "spec": {"containers": [operator]}})
    return made


ONE = stopped("1", can_exchange=True)
PROMISE = "can take the place of one that is off"
# The household in which the game is set up -> what `use` says about guests.
PROMISES = {
    "Kodi has a remote": (Objects("red tv", game=ONE, kodi=App("kiosk", "tv", namespace="media")), PROMISE),
    "Kodi has a gamepad": (Objects("red green", game=ONE, kodi=App("green", "green", namespace="media")), "only if it is reserved for the namespace games"),
    "Kodi is in another room": (Objects("red green:attic:off", game=ONE, kodi=App("green", "green", namespace="media")), PROMISE),
    "Kodi has to stop for the game": (Objects("red", game=ONE, kodi=App("red", "red", namespace="media")), PROMISE),
    "Kodi is in its namespace": (Objects("red green", game=ONE, kodi=App("green", "green")), PROMISE),
    "a second game takes guests": (with_guests(Objects("red green", game=ONE, kodi=App("1", "green"))), "joins neither"),
    "guests are switched off": (without_lending(Objects("red", game=ONE)), "has switched guests off"),
}  # fmt: skip


@pytest.mark.parametrize(("made", "words"), PROMISES.values(), ids=PROMISES)
def test_use_promises_guests_only_if_they_can_join_on_this_node(use, made, words):
    said, _ = use(made, "game", Person(), dry_run=True)
    assert words in said
    assert (PROMISE in said) is (words == PROMISE)


@pytest.fixture
def pair(monkeypatch, capsys):
    """Run the end of `pair` for blue. Each further household is the cluster one second later."""
    monkeypatch.setattr(next_step, "time", clock := Clock())

    def pair(*households):
        def now():
            return households[min(int(clock.now), len(households) - 1)].state()

        monkeypatch.setattr(read_cluster, "read_if_used", lambda _: now())
        monkeypatch.setattr(next_step, "find", lambda _, name: now().paired(name))
        kubectl, paired = RecordedKubectl({}), known_of(households[0])
        assert next_step.suggest_next_step(kubectl, Person(), paired, may_ask=False) == 0
        return capsys.readouterr().err, clock.now

    return pair


def with_annotations(made, annotations):
    (template,) = made.templates.values()
    template["spec"]["metadata"]["annotations"] = annotations
    made.claims[POD]["metadata"]["annotations"] = annotations
    return made


ROOMY = {GUESTS: "pad", KEEP_ROOM: "pad"}
# The household -> a pattern, whether a restart is offered, and whether --keep-room is mentioned.
PAIRINGS = {
    "it plays": (replacement(), "It is player 1 in games/game", False, False),
    "a press joins it": (home("blue red:off", "Ready"), "Press a button on it to join", False, False),
    "it waits": (home("red blue", "Waiting"), "all players are taken", True, True),
    "it waits in a claim that keeps room": (with_annotations(home("red blue", "Waiting"), ROOMY), "all players are taken", True, False),
    "it waits in a full claim": (home("red blue", "Waiting", wish="1"), "--players 2", False, False),
    "it is refused": (home("red blue", "Disabled"), WHY, True, False),
    "the claim is of 0.6.0": (with_annotations(home("red blue", ""), {}), "takes no guests", True, True),
}  # fmt: skip


@pytest.mark.parametrize(("made", "pattern", "restarts", "hints"), PAIRINGS.values(), ids=PAIRINGS)
def test_pair_offers_a_restart_only_if_the_pad_cannot_join(pair, made, pattern, restarts, hints):
    said, waited = pair(made)
    assert re.search(pattern, said), said
    assert ("rollout restart" in said, said.count("--keep-room"), waited) == (restarts, hints, 0)


def test_pair_waits_until_the_operator_has_decided(pair):
    said, _ = pair(*(home("blue red:off", reason) for reason in ("", "Pending", "Ready")))
    assert said == "Press a button on it to join games/game as a guest.\n"


@pytest.mark.parametrize(("reason", "restarts"), [("Pending", False), ("", True)])
def test_pair_does_not_wait_forever(pair, reason, restarts):
    said, waited = pair(home("red blue", reason))
    assert waited
    assert ("rollout restart" in said, "not known yet" in said) == (restarts, not restarts)
    assert "--keep-room" not in said


RESERVE = """kubectl patch peripheral a --type merge -p '{"spec": {"reservedFor": "games"}}'"""


def refused_with_command(pads):
    made = home(pads, "SeveralNamespaces")
    guest = made.peripherals[NAMES["blue"]]["status"]["conditions"][-1]
    guest["message"] = f"Node den.home is shared. To reserve it for games, run: {RESERVE}"
    return made


def test_pair_and_doctor_print_the_command_of_a_refusal_on_its_own_line(pair):
    made = refused_with_command("red blue")
    said, _ = pair(made)
    assert f"is shared.\nTo reserve it for games, run:\n    {RESERVE}\n" in said
    (finding,) = devices.findings([known_of(made)], None)
    assert (finding.status, finding.command) == ("warning", RESERVE)
    assert finding.text.endswith("is shared. To reserve it for games, run:")


def test_doctor_does_not_repeat_a_refusal_for_a_gamepad_that_is_off():
    (finding,) = devices.findings([known_of(refused_with_command("red blue:off"))], None)
    assert (finding.status, finding.command) == ("ok", "")
    assert finding.text.endswith("no program has it.")


def without_kind(*, in_status):
    """The slice has only blue's motion sensors. The Peripheral can be further, or know nothing."""
    made = Objects("red blue", game=App("4", "red"))
    made.slices["den"]["spec"]["devices"][1]["attributes"]["inputKind"] = {"value": "other"}
    if not in_status:
        made.peripherals[NAMES["blue"]]["status"] |= {"inputs": [], "inputKind": ""}
    return made


@pytest.mark.parametrize("in_status", [False, True])
def test_pair_advises_nothing_while_it_does_not_know_the_device(pair, in_status):
    said, _ = pair(without_kind(in_status=in_status))
    assert said.startswith("It is not known yet what kind of device this is.")
    assert said.count("\n") == 1


def test_pair_waits_until_the_slice_has_the_kind(pair):
    said, _ = pair(without_kind(in_status=True), Objects("red blue", game=App("4", "red")))
    assert "what is not saved is lost:\n    kubectl rollout restart" in said


def test_a_script_gets_no_use_command_for_a_device_of_unknown_kind():
    for_deployment, _ = next_step.commands_for(known_of(without_kind(in_status=False)), "")
    assert "bluetooth use" not in " ".join(for_deployment)


def test_an_advice_that_names_a_gamepad_says_what_that_costs(pair):
    said, _ = pair(Objects("red blue", game=App("red", "red")))
    command = "kubectl bluetooth use deployment/game -n games red blue"
    assert f"what is not saved is lost:\n{command}\n{FIXED_PLAYER}\n" in said


# The workload, and the command of a finding about it -> whether that ends a running program.
ENDINGS = [
    (App("1", "red"), GAME.restart, True),
    (App("1", "red"), f"{GAME.use} --players 2", True),
    (App("1", "red"), GAME.patch_command({"spec": {}}), True),
    (App("1", "red"), f"{GAME.use} --players 2 -o yaml", False),
    (App("1", "red"), "kubectl bluetooth list", False),
    (App("1"), f"{GAME.use} --players 2", False),
    (App("1"), GAME.switch, True),
    (App("1"), "kubectl scale deployment/kodi -n games --replicas=0", True),
]


@pytest.mark.parametrize(("game", "command", "ends"), ENDINGS)
def test_an_advice_that_ends_a_program_says_so(game, command, ends):
    program = program_of(Objects("red", game=game).state(), GAME)
    finding = with_loss(program, Finding("problem", "This helps:", command))
    assert finding.text == (f"This helps. {ENDS_PROGRAM}" if ends else "This helps:")


@pytest.mark.parametrize(
    ("name", "other", "word"),
    [
        ("Blue", "Red", "Blue"),
        ("Ben's pad", "Red", "Ben's pad"),
        ("Pad", "Pad 2", "Pad"),
        ("Blue", "blue", BLUE),
        ("", "Red", BLUE),
        ("--force", "Red", BLUE),
        ("Pad (A0:00:00:00:00:00)", "Red", BLUE),
    ],
)
def test_a_command_names_a_device_by_its_name_if_that_finds_only_this_device(name, other, word):
    made = Objects("red blue")
    made.peripherals[NAMES["red"]]["spec"]["alias"] = other
    made.peripherals[NAMES["blue"]]["spec"] |= {"alias": name, "trusted": False}
    cluster = made.state()
    command = cluster.fault_of(cluster.controller(NAMES["blue"])).command
    assert shlex.split(command) == ["kubectl", "bluetooth", "unblock", word]


def test_a_guest_takes_another_player_or_a_vacant_one(terminal, capsys):
    made = home("red blue", "Playing", player=2)
    made.peripherals[NAMES["blue"]]["status"]["possiblePlayers"] = [1, 2, 3]
    assert set_player(Operator(made, {"blue": {"player": 3}}), terminal, "blue", 3) == 0
    answer = {"blue": {"player": 1}, "red": {"player": 3}}
    assert set_player(Operator(made, answer), terminal, "blue", 1) == 0
    assert re.findall(r"(\w+) \S+ is player (\d)", capsys.readouterr().err) == [
        ("blue", "3"),
        ("blue", "1"),
        ("red", "3"),
    ]


def test_a_pad_without_a_player_takes_one_and_the_displaced_guest_is_named(terminal, capsys):
    made = home("red blue", "Playing", player=1, replaces_red=True)
    answer = {"red": {"player": 1}, "blue": {"player": None}}
    assert set_player(Operator(made, answer), terminal, "red", 1) == 0
    assert f"blue ({BLUE}) has no player now." in capsys.readouterr().err


@pytest.mark.parametrize(
    ("reason", "possible", "number", "pattern"),
    [
        ("Waiting", [], 1, "cannot choose a player now. It waits"),
        ("Disabled", [], 1, f"No program has blue .*{WHY}"),
        ("Ready", [2], 1, "cannot become player 1, which is red .* only be player 2 now"),
        ("Ready", [2], 3, "has no player 3"),
    ],
)
def test_player_says_why_a_guest_cannot_have_a_number(terminal, reason, possible, number, pattern):
    made = home("red blue", reason)
    made.peripherals[NAMES["blue"]]["status"]["possiblePlayers"] = possible
    kubectl = Operator(made)
    kubectl.run = RecordedKubectl({"get peripherals": {"items": [*made.peripherals.values()]}}).run
    with pytest.raises(Problem, match=pattern):
        set_player(kubectl, terminal, "blue", number)


@pytest.mark.parametrize(
    ("reason", "is_refused"), [("Playing", True), ("Ready", False), ("Waiting", False)]
)
def test_only_a_guest_that_plays_cannot_be_tested(reason, is_refused):
    refusal = obstacle(known_of(home("red blue", reason)))
    assert refusal == ("It plays as a guest in games/game. Stop that first." if is_refused else "")


@pytest.mark.parametrize(
    "command",
    [
        lambda kubectl, terminal: unpair(kubectl, terminal, BLUE, force=False),
        lambda kubectl, terminal: block.set_blocked(kubectl, terminal, BLUE, is_blocked=True),
        lambda kubectl, terminal: disconnect.disconnect(kubectl, terminal, BLUE),
    ],
    ids=["unpair", "block", "disconnect"],
)
def test_a_guest_leaves_without_a_question_or_a_restart(command, monkeypatch, capsys):
    made = replacement()
    monkeypatch.setattr("kubectl_bluetooth.commands.unpair.command.read_if_used", lambda _: made.state())  # fmt: skip
    after = Objects("blue:off").peripherals[NAMES["blue"]] | {"spec": {"trusted": False}}
    answers = {"get": made.peripherals[NAMES["blue"]], "patch": "", "annotate": "", "delete": ""}
    person = Person("")
    assert command(RecordedKubectl(answers, [Event("MODIFIED", after)]), person) == 0
    said = capsys.readouterr().err
    assert "games/game keeps running" in said
    assert (person.questions, "restart" in said) == ([], False)
