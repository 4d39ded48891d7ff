"""What the forecast says about a game. tests/deploy/test_forecast.py asks the real scheduler."""

import re

import pytest
from kubectl_bluetooth.commands.doctor.workloads import findings
from kubectl_bluetooth.model.diagnosis.checks import diagnose
from kubectl_bluetooth.model.kinds.workloads import WorkloadObject
from kubectl_bluetooth.model.programs.managers import manager_of, source_of
from kubectl_bluetooth.model.programs.program import program_of

from .household import (
    GAME,
    NAMES,
    App,
    Objects,
    as_the_page_sees,
    forecast_of,
    household,
    stopped,
    words,
)

HOSTNAME = "kubernetes.io/hostname"


def nodes(**den):
    return {
        name: {"metadata": {"labels": {HOSTNAME: name}}, "spec": den if name == "den" else {}}
        for name in ("den", "attic")
    }


def on_node(name):
    return {"nodeSelector": {HOSTNAME: name}}


def names(workloads):
    return " ".join(workload.name for workload in workloads)


# The household -> what the game gets alone, what it gets at best, its holders, and its rivals.
OUTCOMES = {
    "a free pad": (household("red", game=stopped()), "red", "red", "", ""),
    "the only pad": (household("red", game=stopped(), kodi=App(has="red")), "", "red", "kodi", ""),
    "a free pad is on": (household("red blue", game=stopped(), kodi=App(has="red")), "blue", "blue", "", ""),
    "the free pad is off": (household("red blue:off", game=stopped(), kodi=App(has="red")), "blue", "red", "kodi", ""),
    "both pads are off": (household("red:off blue:off", game=stopped(), kodi=App(has="red")), "blue", "blue", "", ""),
    "two programs have a pad each": (household("red blue", game=stopped("4"), kodi=App(has="red"), doom=App(has="blue")), "", "red blue", "doom kodi", ""),
    "nobody has to stop for a further pad that is off": (household("red blue:off", game=App("4", "red"), kodi=App(has="blue")), "red", "red", "", ""),
    "enough pads are free": (household("red blue green", game=stopped("2"), kodi=App(has="red")), "blue green", "blue green", "", ""),
    "a remote is not needed": (household("red tv", game=stopped("4"), kodi=App(has="red"), web=App("kiosk", "tv")), "", "red", "kodi", ""),
    "its own pads become free": (household("red blue", game=App("4", "red")), "red blue", "red blue", "", ""),
    "a named pad is kept for its request": (household("red blue", game=stopped("red 4")), "red blue", "red blue", "", ""),
    "a named pad with a refused key": (household("red blue:refused", game=stopped("red blue"), kodi=App("4", "red blue")), "", "red blue", "kodi", ""),
    "nobody stops for a pad with a refused key": (household("red blue:refused", game=stopped("4"), kodi=App(has="blue")), "red", "red", "", ""),
    "a tainted pad is left out": (household("red blue:refused:tainted", game=stopped("4")), "red", "red", "", ""),
    "a holder that is ending": (household("red", game=stopped(), kodi=stopped(has="red", phase="ending")), "red", "red", "", ""),
    "a waiting program": (household("red", game=App(has="red"), kodi=App()), "red", "red", "", "kodi"),
    "a program that waits for a remote": (household("red", game=App(has="red"), web=App("kiosk")), "red", "red", "", ""),
    "a waiting program that cannot start anyway": (household("red", game=App(has="red"), kodi=App("red blue")), "red", "red", "", ""),
    "a program that waits in another room": (household("red", nodes(), game=App(has="red"), kodi=App(pod=on_node("attic"))), "red", "red", "", ""),
    "a waiting program with nodeName": (household("red", game=App(has="red"), kodi=App(pod={"nodeName": "den"})), "red", "red", "", ""),
    "a game stays in its room": (household("red blue:attic green:attic", game=App("4", "red"), kodi=App("4", "blue green")), "red", "red", "", ""),
    "its selector names the room": (household("red blue:attic", game=stopped(pod=on_node("attic")), kodi=App(has="blue")), "", "blue", "kodi", ""),
}  # fmt: skip


@pytest.mark.parametrize("view", [lambda cluster: cluster, as_the_page_sees], ids=["all", "page"])
@pytest.mark.parametrize("case", OUTCOMES)
def test_what_the_game_gets_and_who_is_in_its_way(case, view):
    cluster, *expected = OUTCOMES[case]
    found = forecast_of(view(cluster))
    assert found.obstacle is None
    assert [
        words(found.alone.controllers),
        words(found.best.controllers),
        names(found.best.holders),
        names(found.best.rivals),
    ] == expected


# The household -> a pattern for the reason why the game cannot play, and its command.
OBSTACLES = {
    "no pad is paired": (household("tv", game=stopped()), "asks for a gamepad"),
    "the only pad is named and counted": (household("red", game=App("red 1", "red")), "all the controllers that it asks for at once"),
    "a remote and a pad in different rooms": (household("red tv:attic", game=stopped("kiosk 2")), "all the controllers that it asks for at once"),
    "nodeName": (household("red", game=stopped(pod={"nodeName": "den"}), kodi=App(has="red")), "bypasses the scheduler"),
    "another room": (household("red", nodes(), game=stopped(pod=on_node("attic"))), "asks for kubernetes.io/hostname=attic"),
    "another room, as the page sees it": (as_the_page_sees(household("red", game=stopped(pod=on_node("attic")))), "asks for kubernetes.io/hostname=attic"),
    "a cordon": (household("red", nodes(unschedulable=True), game=stopped()), "is cordoned"),
    "a Job has the pad": (household("red", game=stopped(), backup=App(has="red", kind="Job")), "in use by job games/backup"),
    "a named pad is gone": (household("red", game=stopped("red blue"), kodi=App(has="red")), 'name "blue".*Pair the controller'),
    "no named pad is renamed for another": (household("red", game=stopped("red blue")), 'name "blue".*bluetooth pair$'),
    "its only pad refuses its key": (household("red:refused", game=stopped()), "Pair it again.*bluetooth pair A0:"),
    "a named pad is tainted": (household("red blue:refused:tainted", game=stopped("red blue")), "blue .*Pair it again"),
    "three replicas": (household("red blue", game=App(replicas=3)), "only enough for 2"),
    "the first replica takes both pads": (household("red blue", game=App("4", replicas=2)), "only enough for 1"),
}  # fmt: skip


@pytest.mark.parametrize(("cluster", "pattern"), OBSTACLES.values(), ids=OBSTACLES)
def test_why_the_game_cannot_play_even_if_others_stop(cluster, pattern):
    obstacle = forecast_of(cluster).obstacle
    assert re.search(pattern, f"{obstacle.text} {obstacle.command}")


def test_a_restart_does_not_help_a_game_that_cannot_return_to_its_room():
    cluster = household("red blue green:attic", nodes(unschedulable=True), game=App("4", "red"))
    assert forecast_of(cluster).gains == []


CLAIMED = {"resources": {"claims": [{"name": "bluetooth"}]}}
MOUNTING = {"volumeMounts": [{"name": "input", "mountPath": "/dev/input"}]}
# The container with the claim, and a second one -> the status of the finding, and whether it plays.
READERS = {
    "a sidecar with a mount": ("game", {"name": "lircd", **MOUNTING}, "warning", True),
    "a usual name": ("vpn", {"name": "main"}, "warning", True),
    "the name of the workload": ("vpn", {"name": "game"}, "problem", False),
    "an ordinary sidecar": ("game", {"name": "vpn"}, "ok", True),
}


@pytest.mark.parametrize(("first", "second", "status", "can_play"), READERS.values(), ids=READERS)
def test_a_guess_about_the_container_is_only_a_warning(first, second, status, can_play):
    volumes = [{"name": "input", "hostPath": {"path": "/dev/input"}}]
    pod = {"containers": [{"name": first, **CLAIMED}, second], "volumes": volumes}
    objects = Objects("red", game=App(has="red", pod=pod))
    for running in objects.pods.values():
        running["status"]["containerStatuses"][0]["name"] = first
    cluster = objects.state()
    found = diagnose(cluster, program_of(cluster, GAME))
    assert (found.finding.status, found.can_play) == (status, can_play), found.finding


def test_a_pod_that_tolerates_a_cordon_can_start():
    game = stopped(pod={"tolerations": [{"operator": "Exists"}]})
    assert forecast_of(household("red", nodes(unschedulable=True), game=game)).obstacle is None


def requests(count, **option):
    exactly = {"deviceClassName": "bluetooth-input", **option}
    return {"requests": [{"name": f"r{number}", "exactly": exactly} for number in range(count)]}


UNKNOWN = {
    "constraints": {"constraints": [{"matchAttribute": "bluetooth.liken.sh/name"}]},
    "a selector": requests(3, selectors=[{"cel": {"expression": "size(device.driver) > 3"}}]),
    "a request for capacity": requests(3, capacity={"requests": {"a": "1"}}),
}


@pytest.mark.parametrize("part", UNKNOWN)
def test_the_forecast_says_what_it_does_not_know_and_blocks_nothing(part):
    found = forecast_of(household("red:refused", game=stopped("blue", claim=UNKNOWN[part])))
    assert (found.obstacle, part in found.doubt) == (None, True)


def test_a_claim_that_is_too_hard_to_search_is_unknown(monkeypatch):
    monkeypatch.setattr("kubectl_bluetooth.model.forecast.allocation._MOST_CHOICES", 5)
    found = forecast_of(household("red blue green pink", game=stopped(claim=requests(5))))
    assert (found.obstacle, "too many requests" in found.doubt) == (None, True)


def test_a_request_with_admin_access_takes_a_pad_from_nobody():
    game = stopped(claim=requests(1, adminAccess=True))
    found = forecast_of(household("red", game=game, kodi=App(has="red")))
    assert (found.alone.replicas, found.best.holders, found.obstacle) == (1, {}, None)


def test_a_request_for_all_pads_needs_every_pad_of_the_node():
    game = stopped(claim=requests(1, allocationMode="All"))
    found = forecast_of(household("red blue", game=game, kodi=App(has="red")))
    assert (found.alone.replicas, words(found.best.controllers)) == (0, "red blue")


RESTART = "kubectl rollout restart deployment/game -n games"
# The household -> the status of doctor's finding about the game, its words, and its command.
ADVICE = {
    "all is well": (household("red blue", game=App("4", "red blue")), "ok", "It has red", ""),
    "a friend's pad": (household("red blue", game=App("4", "red")), "problem", "blue .* has room", RESTART),
    "the same while Kodi waits": (household("red blue", game=App("4", "red"), kodi=App("red")), "problem", "has room", GAME.switch),
    "a pad that is shared with the node": (household("red blue:shared", game=App("4", "red")), "ok", "It has red", ""),
    "a free pad is off": (household("red blue:off", game=App("4", "red")), "ok", "It has red", ""),
    "its only pad is off": (household("blue red:off", game=App(has="red")), "problem", "red .* off, while blue", GAME.switch),
    "Kodi has the pad that is on": (household("blue red:off", game=App("2", "red"), kodi=App(has="blue")), "warning", "red .* off. blue .* in use by deployment games/kodi", GAME.switch),
    "all pads are off": (household("blue:off red:off", game=App("2", "red"), kodi=App(has="blue")), "ok", "which is off", ""),
    "the pad that is on is in another room": (household("red:off blue:attic", game=App(has="red")), "warning", "A nodeSelector", ""),
    "player 1 is off": (household("blue red:off", game=App("4", "red blue")), "warning", "Player 1 is red", GAME.switch),
    "player 2 is off": (household("red blue:off", game=App("4", "red blue")), "ok", "It has red", ""),
    "player 1 can be exchanged": (household("blue red:off", game=App("4", "red blue", can_exchange=True)), "ok", "It has blue", ""),
    "but not with this model": (household("blue:odd red:off", game=App("4", "red blue", can_exchange=True)), "warning", "Player 1 is red", GAME.switch),
    "nor with a pad whose hidraw file the game has": (household("blue:hidraw red:off:hidraw", game=App("4", "red blue", can_exchange=True)), "warning", "Player 1 is red", GAME.switch),
    "a friend's pad under Flux": (household("red blue", game=App("4", "red", metadata={"labels": {"kustomize.toolkit.fluxcd.io/name": "a"}})), "problem", "has room", f"{RESTART} --field-manager=flux-client-side-apply"),
    "player 1 is named": (household("blue red:off", game=App("red blue", "red blue")), "ok", "It has blue", ""),
    "a pad is being unpaired": (household("red blue:unpairing", game=App("4", "red blue")), "problem", "blue .* being unpaired", RESTART),
    "a free pad replaces the faulty one": (household("blue red:refused", game=App(has="red")), "problem", "while blue", GAME.switch),
    "a stopped game with nodeName": (household("red", game=stopped(pod={"nodeName": "den"})), "warning", "will not start.*nodeName", "kubectl patch"),
    "a waiting game": (household("red", game=App(), kodi=App(has="red")), "problem", "in use by deployment games/kodi", GAME.switch),
    "a waiting game that lacks another pad": (household("red", game=App("red blue"), kodi=App(has="red")), "problem", 'name "blue"', "kubectl bluetooth pair"),
    "a waiting game in the wrong room": (household("red", nodes(), game=App(pod=on_node("attic")), kodi=App(has="red")), "problem", "has to run where", "kubectl get nodes"),
}  # fmt: skip


@pytest.mark.parametrize(("cluster", "status", "pattern", "command"), ADVICE.values(), ids=ADVICE)
def test_what_doctor_advises(cluster, status, pattern, command):
    finding = diagnose(cluster, program_of(cluster, GAME)).finding
    assert re.search(pattern, finding.text), finding.text
    assert (finding.status, finding.command[: len(command) or None]) == (status, command)


@pytest.mark.parametrize(("has", "can_play"), [("red blue", True), ("blue", False)])
def test_a_pad_with_a_refused_key_is_reported_and_the_others_play(has, can_play):
    cluster = household(f"{'red' * can_play} blue:refused", game=App("4", has))
    diagnosis = diagnose(cluster, program_of(cluster, GAME))
    assert diagnosis.can_play is can_play
    assert diagnosis.finding.command == "kubectl bluetooth pair A0:00:00:00:00:01"


def test_doctor_warns_a_running_game_of_a_program_that_helm_has_revived():
    helm = {"annotations": {"meta.helm.sh/release-name": "kodi"}}
    cluster = household("red", game=App(has="red"), kodi=App(metadata=helm))
    (warning,) = (finding for finding in findings(cluster) if finding.status == "warning")
    assert re.search("game: .* lose its controllers to .*kodi. Leave replicas out", warning.text)
    assert warning.command == GAME.switch
    assert "--replicas=0" not in str(findings(cluster))


def test_a_restart_helps_only_with_the_pads_that_it_concerns():
    found = forecast_of(household("red blue green:off tv", game=App("2", "red")))
    assert [word for word, name in NAMES.items() if found.is_helped_by_restart(name)] == ["blue"]


def writer(manager, operation="Apply", field="f:containers"):
    fields = {"f:spec": {"f:template": {"f:spec": {field: {}}}}}
    entry = {"manager": manager, "operation": operation, "fieldsV1": fields}
    return {"managedFields": [entry]}


HELM = {"annotations": {"meta.helm.sh/release-name": "a"}}
# The metadata of a workload -> the kind of its manager, and whether a patch would be undone.
MANAGERS = {
    "nothing": ({}, None, False),
    "kubectl apply": (writer("kubectl-client-side-apply", "Update"), None, False),
    "kubectl apply --server-side": (writer("kubectl"), None, False),
    "an editor such as Lens": (writer("node-fetch", "Update"), None, False),
    "a tool that only annotates": (writer("reloader", field="f:annotations"), None, False),
    "Helm": (HELM | writer("helm"), "helm", True),
    "a Kustomization of Flux": ({"labels": {"kustomize.toolkit.fluxcd.io/name": "a"}}, "gitops", True),
    "a HelmRelease of Flux": (HELM | {"labels": {"helm.toolkit.fluxcd.io/name": "a"}}, "gitops", True),
    "Argo CD with a label for tracking": (writer("argocd-controller", "Update"), "gitops", True),
    "an unknown tool": (writer("pulumi-kubernetes-1a2b"), "other", False),
    "an owner": ({"ownerReferences": [{"kind": "Game", "name": "a", "controller": True}]}, None, True),
}  # fmt: skip


@pytest.mark.parametrize(("metadata", "kind", "has_source"), MANAGERS.values(), ids=MANAGERS)
def test_which_tool_manages_a_workload(metadata, kind, has_source):
    item = WorkloadObject.parse({"metadata": metadata})
    manager = manager_of(item)
    assert (manager and manager.kind, bool(source_of(item))) == (kind, has_source)
