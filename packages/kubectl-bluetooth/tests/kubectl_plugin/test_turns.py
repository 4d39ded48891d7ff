"""What `switch`, `use`, `pair` and `unpair` stop, start and restart, and what they ask first."""

import re

import pytest
from kubectl_bluetooth.cluster import outage, read_cluster, refresh, rollout, turns
from kubectl_bluetooth.commands import switch
from kubectl_bluetooth.commands.pair import next_step
from kubectl_bluetooth.commands.unpair import command
from kubectl_bluetooth.commands.use import node_choice, preflight
from kubectl_bluetooth.model.diagnosis.waiting import unscheduled
from kubectl_bluetooth.model.kinds.peripherals import Peripheral
from kubectl_bluetooth.model.kinds.workloads import WorkloadObject
from kubectl_bluetooth.model.programs.program import REPLICAS, our_claims, programs
from kubectl_bluetooth.problem import Problem

from .household import GAME, NAMES, App, Home, Person, forecast_of, household, stopped

FLUX = {"labels": {"kustomize.toolkit.fluxcd.io/name": "a"}}
HELM = {"annotations": {"meta.helm.sh/release-name": "a"}}
OWNED = {"ownerReferences": [{"kind": "Game", "name": "a", "controller": True}]}
ROLLING = {"strategy": {"type": "RollingUpdate"}}
JOB = App(kind="Job")
KEEPS, DELETES = (
    {"kind": "StatefulSet", "spec": {"persistentVolumeClaimRetentionPolicy": {"whenScaled": when}}}
    for when in ("Retain", "Delete")
)
RETAIN = r"""whenScaled: Delete.*    kubectl patch statefulset/\w+ -n games \S*"whenScaled":"Retain"}}}'"""


def home(pads, *, forbidden=(), autoscaled=(), revived=(), **apps):
    """Return a function, because each test changes its own household."""

    def make():
        made = Home(pads, **apps)
        made.forbidden, made.autoscaled, made.revived = forbidden, autoscaled, revived
        return made

    return make


@pytest.fixture
def run(monkeypatch, capsys):
    """Return a function that runs a command. It returns the changes, the status and all output."""

    def run(make, answers, command, gets=None):
        kubectl, terminal = make(), Person(answers)

        def follow(_, __, workload, *___):
            found = forecast_of(kubectl.look(), workload.name).alone.controllers
            has = " ".join(controller.attributes["name"] for controller in found)
            kubectl.apps[workload.name].has = has if gets is None or workload != GAME else gets
            return bool(kubectl.apps[workload.name].has)

        monkeypatch.setattr(read_cluster, "read", kubectl.read)
        monkeypatch.setattr(read_cluster, "read_if_used", kubectl.read)
        monkeypatch.setattr(refresh, "of_workloads", kubectl.read)
        monkeypatch.setattr(outage, "INTERVAL", 0)
        monkeypatch.setattr(rollout, "follow", follow)
        monkeypatch.setattr(rollout, "INTERVAL", 0)
        refusal = ""
        try:
            status = command(kubectl, terminal)
        except Problem as problem:
            status, refusal = problem.status, str(problem)
        said = " ".join((*capsys.readouterr(), *terminal.questions, refusal))
        return ", ".join(kubectl.changes), status, said

    return run


def check(result, changes, status, pattern):
    assert result[:2] == (changes, status), result[2]
    assert re.search(pattern, result[2], re.DOTALL), result[2]


def switching(**options):
    given = switch.Options(["game"], **options)
    return lambda kubectl, terminal: switch.switch(kubectl, terminal, given)


FILM = {"game": stopped("2"), "kodi": App("2", "red blue")}
DOZING = App("blue", "blue")
DOZE = {"game": stopped("4"), "kodi": DOZING}
WITHOUT = r"plays without blue .*, which is off and stays with \w+ \w+/kodi"
YES = {"yes": True}
# The household, the answers and the options -> the changes, the exit status, and a pattern.
SWITCHES = {
    "from the film to the game": (home("red blue", **FILM), "y", {}, "stop kodi, start game 1", 0, "Stop .*kodi, which has red.*Continue"),
    "a pad has fallen asleep during the film": (home("red blue:off", **DOZE), "y", {}, "stop kodi, start game 1", 0, r"\A(?!.*plays without).*Stop .*kodi, which has the sleeping blue.*Continue"),
    "the same while the game runs": (home("red blue:off", game=App("4", "red"), kodi=DOZING), "y", {}, "stop game, stop kodi, start game 1", 0, ""),
    "the claim has no room for the sleeping pad": (home("red blue:off", game=stopped(), kodi=DOZING), None, {}, "start game 1", 0, WITHOUT),
    "the sleeping pad is in another room": (home("red blue:off:attic", **DOZE), None, {}, "start game 1", 0, WITHOUT),
    "its holder is in another namespace": (home("red blue:off", game=stopped("4"), kodi=App("blue", "blue", namespace="tv")), None, {}, "start game 1", 0, WITHOUT),
    "its holder is a Job": (home("red blue:off", game=stopped("4"), kodi=App("blue", "blue", kind="Job")), None, {}, "start game 1", 0, WITHOUT),
    "its holder would lose its volumes": (home("red blue:off", game=stopped("4"), kodi=App("blue", "blue", **DELETES)), None, {}, "start game 1", 0, WITHOUT),
    "its holder has an owner": (home("red blue:off", game=stopped("4"), kodi=App("blue", "blue", metadata=OWNED)), None, {}, "start game 1", 0, WITHOUT),
    "its holder has an autoscaler": (home("red blue:off", **DOZE, autoscaled=["kodi"]), None, {}, "start game 1", 0, WITHOUT),
    "its holder may not be stopped": (home("red blue:off", **DOZE, forbidden=["kodi"]), None, {}, "start game 1", 0, WITHOUT),
    "only one of two holders may be stopped": (home("red blue:off green:off", **DOZE, doom=App("green", "green"), forbidden=["kodi"]), "y", {}, "stop doom, start game 1", 0, WITHOUT),
    "a Job waits for the sleeping pad": (home("red blue:off", **DOZE, backup=App("blue", kind="Job")), None, {}, "start game 1", 0, WITHOUT),
    "the running game may not be stopped for it": (home("red blue:off", game=App("4", "red", metadata=OWNED), kodi=DOZING), None, {}, "", 0, WITHOUT),
    "a pad with a refused key is not asleep": (home("red blue:refused", **DOZE), None, {}, "start game 1", 0, r"\A(?!.*plays without)"),
    "a sleeping remote is of no use": (home("red tv:off", game=stopped("4"), kodi=App("kiosk", "tv")), None, {}, "start game 1", 0, r"\A(?!.*plays without)"),
    "the user says no": (home("red blue", **FILM), "n", {}, "", 3, "Nothing was changed"),
    "a script without --yes": (home("red blue", **FILM), None, {}, "", 3, "Add --yes"),
    "a script with --yes": (home("red blue", **FILM), None, YES, "stop kodi, start game 1", 0, ""),
    "a dry run": (home("red blue", **FILM), None, {"dry_run": True}, "", 0, "3. Start"),
    "nothing has to stop": (home("red", game=stopped()), None, {}, "start game 1", 0, ""),
    "player 1 is off, and can be exchanged": (home("blue red:off", game=App("2", "red blue", can_exchange=True)), None, {}, "", 0, r"\A(?!.*Nothing has).*Player 1 .* is red.*player blue 1"),
    "it plays already": (home("red", game=App(has="red")), None, {}, "", 0, "Nothing has to be changed"),
    "a waiting program stops first": (home("red blue", **FILM, doom=App()), None, YES, "stop doom, stop kodi, start game 1", 0, "doom, which waits"),
    "a revived program stops, and the game goes on": (home("red", game=App(has="red"), kodi=App()), "y", {}, "stop kodi", 0, ""),
    "a friend's pad": (home("red blue", game=App("4", "red")), "y", {}, "restart game", 0, "Continue"),
    "the same while Kodi waits": (home("red blue", game=App("4", "red"), kodi=App("red")), None, YES, "stop kodi, restart game", 0, ""),
    "a rolling update cannot do it": (home("red blue", game=App("4", "red", spec=ROLLING)), None, YES, "stop game, start game 1", 0, ""),
    "player 1 is off": (home("blue red:off", game=App("4", "red blue")), None, YES, "restart game", 0, ""),
    "the game has only the pad in the drawer": (home("red blue:off", game=App("2", "blue"), kodi=App(has="red")), None, YES, "stop game, stop kodi, start game 1", 0, ""),
    "the last program is still ending": (home("red", game=stopped(), kodi=stopped(has="red", phase="ending")), None, {}, "start game 1", 0, "Wait until"),
    "its own last pod is still ending": (home("red", game=stopped(phase="ending")), None, {}, "start game 1", 0, "Wait until"),
    "a restart under Flux": (home("red blue", game=App("4", "red", metadata=FLUX)), "y", {}, "restart game --field-manager=flux-client-side-apply", 0, ""),
    "a record under Flux": (home("red", game=stopped(), kodi=App(has="red", replicas=2, metadata=FLUX)), "y", {}, "record kodi 2 --field-manager=flux-client-side-apply, stop kodi, start game 1", 0, "value to null"),
    "one pad refuses its key": (home("red blue:refused", game=stopped("red blue"), kodi=App("2", "red blue")), None, YES, "stop kodi, start game 1", 0, ""),
    "a named pad is gone": (home("red", game=stopped("red blue"), kodi=App(has="red")), None, YES, "", 3, "its other controllers, run:\n.*use deployment/game -n games red\n"),
    "the game sets nodeName": (home("red", game=stopped(pod={"nodeName": "den"}), kodi=App(has="red")), None, YES, "", 3, "nodeName"),
    "a Job waits": (home("red blue", **FILM, backup=JOB), None, YES, "", 3, "job games/backup waits.*--force"),
    "the same with --force": (home("red blue", **FILM, backup=JOB), None, YES | {"force": True}, "stop kodi, start game 1", 0, ""),
    "an autoscaler": (home("red blue", **FILM, autoscaled=["kodi"]), None, YES, "", 3, "ScaledObject auto.*annotate scaledobject auto -n games .*paused=true\n.*--force"),
    "an owner": (home("red", game=stopped(), kodi=App(has="red", metadata=OWNED)), None, YES, "", 3, "set by the Game a"),
    "an owner with --force": (home("red", game=stopped(), kodi=App(has="red", metadata=OWNED)), None, YES | {"force": True}, "stop kodi, start game 1", 0, ""),
    "a StatefulSet that keeps its volumes": (home("red", game=stopped(), kodi=App(has="red", **KEEPS)), None, YES, "stop kodi, start game 1", 0, ""),
    "one that would lose them": (home("red", game=stopped(), kodi=App(has="red", **DELETES)), None, YES | {"force": True}, "", 3, RETAIN),
    "it also has an owner": (home("red", game=stopped(), kodi=App(has="red", metadata=OWNED, **DELETES)), None, YES | {"force": True}, "", 3, RETAIN),
    "the same in a dry run": (home("red", game=stopped(), kodi=App(has="red", **DELETES)), None, {"dry_run": True}, "", 3, RETAIN),
    "the same while it waits": (home("red blue", **FILM, doom=App(**DELETES)), None, YES | {"force": True}, "", 3, RETAIN),
    "another program can stop instead": (home("red blue", game=stopped(), doom=App(has="red"), kodi=App(has="blue", **DELETES)), None, YES, "stop doom, start game 1", 0, ""),
    "Flux": (home("red", game=stopped(metadata=FLUX), kodi=App(has="red", metadata=FLUX)), None, YES, "stop kodi, start game 1", 0, "Leave replicas out .*kodi and .*game. Otherwise your GitOps tool undoes"),
    "Helm": (home("red", game=stopped(), kodi=App(has="red", metadata=HELM)), None, YES, "stop kodi, start game 1", 0, "Otherwise helm upgrade undoes"),
    "a tool starts Kodi again at once": (home("red blue", **FILM, revived=["kodi"]), None, YES, "stop kodi", 3, "has started deployment games/kodi again"),
    "two replicas are recorded": (home("red", game=stopped(), kodi=App(has="red", replicas=2)), None, YES, "record kodi 2, stop kodi, start game 1", 0, ""),
    "an old record is removed": (home("red", game=stopped(), kodi=App(has="red", metadata={"annotations": {REPLICAS: "2"}})), None, YES, "record kodi None, stop kodi, start game 1", 0, ""),
    "two replicas come back": (home("red blue", game=stopped(metadata={"annotations": {REPLICAS: "2"}})), None, {}, "start game 2, record game None", 0, ""),
    "only one of them has a pad": (home("red", game=stopped(metadata={"annotations": {REPLICAS: "2"}})), None, {}, "start game 1", 0, "1 of its 2 replicas"),
    "two rooms": (home("red blue:attic", game=stopped()), None, {}, "start game 1", 0, "any of these nodes"),
    "a claim with constraints": (home("red", game=stopped("2", claim={"constraints": [{}]})), None, {}, "start game 1", 0, "It is not known"),
}  # fmt: skip


@pytest.mark.parametrize("case", SWITCHES.values(), ids=SWITCHES)
def test_switch(run, case):
    make, answers, options, *expected = case
    check(run(make, answers, switching(**options)), *expected)


@pytest.mark.parametrize("forbidden", ["game", "kodi"])
def test_switch_stops_nothing_unless_the_user_may_make_every_step(run, forbidden):
    made = home("red blue", **FILM, forbidden=[forbidden])()
    with pytest.raises(turns.KubectlError):
        run(lambda: made, None, switching(yes=True))
    assert made.changes == []


def test_switch_goes_on_after_failed_reads(run):
    made = home("red blue", **FILM)()
    made.failing_reads = 2
    check(run(lambda: made, "y", switching()), "stop kodi, start game 1", 0, "Trying again")


def test_switch_stops_and_starts_a_statefulset_that_is_not_ready(run):
    make = home("red blue", doom=App("4", "red", is_ready=False, **KEEPS))
    check(run(make, "y", switching_to_statefulset), "stop doom, start doom 1", 0, "")


def test_switch_goes_back_if_the_game_does_not_start(run):
    result = run(home("red blue", **FILM), "yy", switching(), gets="")
    check(result, "stop kodi, start game 1, stop game, start kodi 1", 3, "Go back to .*kodi")


def switching_to_statefulset(kubectl, terminal):
    return switch.switch(kubectl, terminal, switch.Options(["statefulset/doom"], force=True))


def test_switch_does_not_stop_a_game_that_would_lose_its_volumes_to_give_it_more_pads(run):
    make = home("red blue", doom=App("2", "red", **DELETES), kodi=App(has="blue"))
    check(run(make, "y", switching_to_statefulset), "", 3, RETAIN)


def test_the_way_back_deletes_no_volumes(run, monkeypatch):
    monkeypatch.setattr(switch, "_plays", lambda *_: False)
    make = home("red", doom=stopped(**DELETES), kodi=App(has="red"))
    check(run(make, "yy", switching_to_statefulset), "stop kodi, start doom 1", 3, RETAIN)


def test_no_caller_can_carry_out_a_step_that_deletes_volumes(run):
    def stopping(kubectl, terminal):
        now = kubectl.look()
        turns.run(kubectl, terminal, now, [turns.Stop(found, 1, "") for found in now.workloads])

    check(run(home("red", game=App(), kodi=App(**DELETES)), None, stopping), "", 3, RETAIN)


OWNER = App(has="blue", metadata=OWNED)
LOSER = App(has="red", **DELETES)
# In each household, one more refusal applies to the steps, and --force overrides that one.
TWO_REFUSALS = {
    "another holder has an owner": {"game": stopped("2"), "doom": OWNER, "kodi": LOSER},
    "the holders in the other order": {"game": stopped("2"), "doom": LOSER, "kodi": OWNER},
    "the game has an owner": {"game": stopped("2", metadata=OWNED), "kodi": LOSER},
    "a Job waits": {"game": stopped("2"), "kodi": LOSER, "backup": JOB},
}


@pytest.mark.parametrize("apps", TWO_REFUSALS.values(), ids=TWO_REFUSALS)
def test_a_weaker_refusal_never_hides_the_one_about_volumes(run, apps):
    check(run(home("red blue", **apps), None, switching(yes=True, force=True)), "", 3, RETAIN)


ADVICE = {
    "a Job waits for its pad": household("red", kodi=App(has="red", **DELETES), backup=JOB),
    "it has too many replicas": household("red", kodi=App(has="red", replicas=2, **DELETES)),
}


@pytest.mark.parametrize("cluster", ADVICE.values(), ids=ADVICE)
def test_no_advice_deletes_volumes(cluster):
    found = [forecast_of(cluster, "kodi").obstacle]
    for program in programs(cluster):
        for pod in program.pods:
            waits = (claim for claim in our_claims(cluster, pod) if not claim.is_allocated)
            found += [unscheduled(cluster, program, pod, claim) for claim in waits]
    (finding,) = filter(None, found)
    assert re.search(RETAIN, f"{finding.text}    {finding.command}")


def test_switch_has_failed_if_the_scheduler_chooses_the_room_whose_pad_is_off(run):
    make = home("red blue:attic:off", game=stopped(), kodi=App(has="red"))
    result = run(make, None, switching(yes=True), gets="blue")
    check(result, "stop kodi, start game 1", 3, "switch deployment/kodi")
    assert re.search('(?s)It did not get red.*kubectl patch.*hostname":"den"', result[2])


def test_switch_says_what_it_waits_for_and_gives_up(run, monkeypatch):
    clock = iter(range(0, 10_000, 50))
    monkeypatch.setattr(turns.time, "monotonic", lambda: next(clock))
    make = home("red", game=stopped(), kodi=stopped(has="red", phase="stuck"))
    check(run(make, None, switching()), "", 3, "red .* is not free yet.*nothing was started")


def using(kubectl, terminal):
    now = kubectl.look()
    program = forecast_of(now).program
    found = preflight.forecast_with(now, program, program.templates[0])
    moves = preflight.check(kubectl, terminal, now, found, restarts=True, may_ask=True)
    turns.run(kubectl, terminal, now, moves)
    return 0


TV = {"screen": "tv"}
# The household in which the game gets its claim, and the answers -> what happens before that.
USES = {
    "a free pad": (home("red", game=App()), None, "", 0, ""),
    "it could never start": (home("red", game=App("red 1", "red")), "y", "", 3, "next pod would not start"),
    "it is stopped, and sets nodeName": (home("red", game=stopped(pod={"nodeName": "den"}), kodi=App(has="red")), "y", "", 3, "nodeName"),
    "it takes turns": (home("red", game=App(**TV), kodi=App(has="red", **TV)), "y", "stop game", 0, "Stop .*game, because .*kodi runs on the same screen.*not saved"),
    "the user declines": (home("red", game=App(**TV), kodi=App(has="red", **TV)), "n", "", 3, "Nothing was changed"),
    "it has a screen of its own": (home("red", game=App(**TV), kodi=App(has="red")), "y", "", 3, "in use by .*kodi.*--replicas=0.*--force"),
    "a script is told how": (home("red", game=App(), kodi=App(has="red")), None, "", 3, "--replicas=0"),
    "it is stopped already": (home("red", game=stopped(metadata=HELM), kodi=App(has="red")), None, "", 0, "Leave replicas out"),
    "it would lose its volumes": (home("red", game=App(**DELETES), kodi=App(has="red")), "y", "", 3, RETAIN),
    "a script is not told to delete them": (home("red", game=App(**DELETES), kodi=App(has="red")), None, "", 3, RETAIN),
    "it gets the pad in the drawer instead": (home("red blue:off", game=App("2", **DELETES), kodi=App(has="red")), "y", "", 0, RETAIN),
    "Kodi waits, and would lose its volumes": (home("red", game=App(has="red"), kodi=App(**DELETES)), "y", "", 3, RETAIN),
    "Kodi comes from Flux": (home("red", game=App(**TV), kodi=App(has="red", metadata=FLUX, **TV)), "y", "stop game", 0, ""),
    "Kodi has an autoscaler": (home("red", game=App(), kodi=App(has="red"), autoscaled=["kodi"]), "y", "", 3, "ScaledObject"),
    "a script gets the pad in the drawer": (home("red blue:off", game=App("2"), kodi=App(has="red")), None, "", 0, "only what is off: blue.*take turns"),
    "Kodi waits": (home("red", game=App(has="red"), kodi=App()), "y", "stop kodi", 0, "kodi would take its controllers"),
    "Kodi may not be stopped": (home("red", game=App(has="red"), kodi=App()), "n", "", 3, "Nothing was changed"),
    "a script cannot agree": (home("red", game=App(has="red"), kodi=App()), None, "", 3, "switch deployment/game"),
    "the user lacks the right": (home("red", game=App(has="red"), kodi=App(), forbidden=["kodi"]), "y", "", 3, "Forbidden"),
    "a Job waits": (home("red", game=App(has="red"), backup=JOB), "y", "", 3, "job games/backup waits"),
    "the game leaves its pad to Kodi": (home("red blue", game=App("blue", "red"), kodi=App("red")), None, "", 0, ""),
    "its StatefulSet has a partition": (home("red", game=App(has="red", kind="StatefulSet", spec={"updateStrategy": {"rollingUpdate": {"partition": 1}}})), "y", "", 3, 'has a partition.*"partition":0'),
    "a claim with constraints": (home("red", game=App(claim={"constraints": [{}]}), kodi=App(has="red")), None, "", 0, "not known"),
}  # fmt: skip


@pytest.mark.parametrize("case", USES.values(), ids=USES)
def test_use(run, case):
    make, answers, *expected = case
    check(run(make, answers, using), *expected)


ANY_NODE = {"nodeSelectorTerms": [{"matchExpressions": [{"key": "x", "operator": "DoesNotExist"}]}]}
REQUIRED = {
    "affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": ANY_NODE}}
}
NODES = {
    "one room has pads": (household("red tv:attic", game=App(has="red")), ""),
    "it runs in the attic": (household("red blue:attic", game=App(has="blue")), "attic"),
    "it is stopped": (household("red:off blue:attic", game=stopped()), "attic"),
    "it has a selector": (household("red blue:attic", game=stopped(pod={"nodeSelector": {"kubernetes.io/hostname": "den"}})), ""),
    "it has an affinity": (household("red blue:attic", game=stopped(pod=REQUIRED)), ""),
    "its replicas need both rooms": (household("red blue:attic", game=App(replicas=2)), ""),
}  # fmt: skip


@pytest.mark.parametrize(("cluster", "node"), NODES.values(), ids=NODES)
def test_on_which_node_use_offers_to_keep_a_game(cluster, node):
    assert node_choice.node_to_offer(forecast_of(cluster)) == node


@pytest.mark.parametrize(("selected", "is_removed"), [("den", True), ("attic", False)])
def test_undo_removes_only_the_selector_that_use_has_set(selected, is_removed):
    item = node_choice.keeping(household("red"), "den")
    item["spec"]["template"]["spec"]["nodeSelector"]["kubernetes.io/hostname"] = selected
    patch = node_choice.releasing(WorkloadObject.parse(item))
    assert patch["metadata"] == {"annotations": {node_choice.KEPT_ON: None}}
    assert ("spec" in patch) is is_removed


def pairing(kubectl, terminal):
    paired = kubectl.look().paired(NAMES["blue"])
    return next_step.suggest_next_step(kubectl, terminal, paired, may_ask=terminal.interactive)


CORDONED = {"den": {"metadata": {}, "spec": {"unschedulable": True}}}
# The household after the pairing of blue, and the answers -> what happens.
PAIRINGS = {
    "the game has room": (home("red blue", game=App("4", "red")), "y", "restart game", 0, "Restart it now"),
    "the user says no": (home("red blue", game=App("4", "red")), "n", "", 0, "rollout restart"),
    "a script": (home("red blue", game=App("4", "red")), None, "", 0, "rollout restart"),
    "the game could not start again": (home("red blue", nodes=CORDONED, game=App("4", "red")), "y", "", 0, "cannot start with it.*kubectl uncordon den"),
    "the game is full": (home("red blue", game=App(has="red")), "y", "", 0, "--players 2"),
    "the game is in another room": (home("red blue:attic", game=App("4", "red")), "y", "", 0, "bluetooth use"),
    "Kodi waits": (home("red blue", game=App("4", "red"), kodi=App("red")), "y", "stop kodi, restart game", 0, "also stops deployment games/kodi"),
    "a script is told to switch": (home("red blue", game=App("4", "red"), kodi=App("red")), None, "", 0, "switch deployment/game"),
    "Kodi would lose its volumes": (home("red blue", game=App("4", "red"), kodi=App("red", **DELETES)), "y", "", 0, RETAIN),
    "a restart keeps volumes": (home("red blue", game=App("4", "red", **DELETES)), "y", "restart game", 0, ""),
    "the user may not stop Kodi": (home("red blue", game=App("4", "red"), kodi=App("red"), forbidden=["kodi"]), "y", "", 0, "is not restarted: .*Forbidden"),
    "a Job waits": (home("red blue", game=App("4", "red"), backup=App("red", kind="Job")), "y", "", 0, "is not restarted: job"),
    "a rolling update": (home("red blue", game=App("4", "red", spec=ROLLING)), "y", "stop game, start game 1", 0, ""),
}  # fmt: skip


@pytest.mark.parametrize("case", PAIRINGS.values(), ids=PAIRINGS)
def test_pair(run, case):
    make, answers, *expected = case
    check(run(make, answers, pairing), *expected)


def test_pair_waits_for_the_inputs_of_a_pad_that_failed_in_its_earlier_mode(monkeypatch):
    conditions = [
        {"type": "Connected", "status": "True"},
        {"type": "Stable", "status": "False", "reason": "DriverFailed", "message": "It failed."},
    ]
    early, later = (
        Peripheral.parse({"metadata": {"name": NAMES["red"]}, "status": status})
        for status in ({"conditions": conditions}, {"conditions": conditions, "inputs": ["key"]})
    )
    monkeypatch.setattr(next_step, "_INTERVAL", 0)
    monkeypatch.setattr(next_step, "find", lambda *_: later)
    assert next_step.wait_for_inputs(None, early) == later


PARTY = {"game": App("4", "red blue")}
# The household in which blue is unpaired, the answers and --force -> what happens.
UNPAIRINGS = {
    "a free pad": (home("red blue", game=App(has="red")), None, False, "unpair", 0, "is unpaired"),
    "the game goes on without it": (home("red blue", **PARTY), "y", False, "unpair, restart game", 0, "Unpair it, and restart"),
    "the user says no": (home("red blue", **PARTY), "n", False, "", 3, "Nothing was changed"),
    "a script": (home("red blue", **PARTY), None, False, "", 3, "--force"),
    "--force restarts nothing": (home("red blue", **PARTY), None, True, "unpair", 0, "rollout restart"),
    "Kodi waits": (home("red blue", **PARTY, kodi=App()), "y", False, "stop kodi, unpair, restart game", 0, "also stops deployment games/kodi"),
    "the same with --force": (home("red blue", **PARTY, kodi=App()), None, True, "unpair", 0, "switch deployment/game"),
    "Kodi may not be stopped": (home("red blue", **PARTY, kodi=App(), forbidden=["kodi"]), "y", False, "unpair", 0, r"will not be restarted.*Unpair it\?"),
    "a rolling update": (home("red blue", game=App("4", "red blue", spec=ROLLING)), "y", False, "unpair, stop game, start game 1", 0, ""),
    "Kodi would lose its volumes": (home("red blue", **PARTY, kodi=App(**DELETES)), "y", False, "unpair", 0, RETAIN),
    "it was the last pad": (home("blue", game=App(has="blue")), "y", False, "unpair, restart game", 0, "waits until a controller"),
    "Kodi has the other pad": (home("red blue", game=App(has="blue"), kodi=App(has="red")), "y", False, "unpair, restart game", 0, "switch deployment/game"),
    "a stopped program names it": (home("red blue", game=stopped("red blue")), None, False, "unpair", 0, "game waits until.*use deployment/game -n games red"),
}  # fmt: skip


@pytest.mark.parametrize("case", UNPAIRINGS.values(), ids=UNPAIRINGS)
def test_unpair(run, case, monkeypatch):
    make, answers, force, *expected = case

    def delete(kubectl, _, __, restarts):
        kubectl.changes.append("unpair")
        restarts.begin()

    monkeypatch.setattr(command, "find", lambda kubectl, _: kubectl.look().paired(NAMES["blue"]))
    monkeypatch.setattr(command, "read_if_used", lambda kubectl: kubectl.look())
    monkeypatch.setattr(command, "_delete", delete)
    check(run(make, answers, lambda *both: command.unpair(*both, "blue", force)), *expected)
