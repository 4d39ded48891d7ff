"""Whether a stop or a restart really happens, and how a command waits for it."""

import re

import pytest
from kubectl_bluetooth.cluster import outage, refresh, rollout
from kubectl_bluetooth.cluster.kubectl import KubectlError
from kubectl_bluetooth.model.forecast.safety import refusal_to_scale
from kubectl_bluetooth.model.forecast.turn import advice
from kubectl_bluetooth.model.kinds.autoscalers import Autoscaler
from kubectl_bluetooth.model.programs.program import program_of
from kubectl_bluetooth.model.programs.replacement import holdup
from kubectl_bluetooth.model.state.holders import is_being_released

from .conftest import RecordedKubectl, refused
from .household import GAME, App, Objects, forecast_of, household

SET = GAME._replace(kind="statefulset")


def statefulset(strategy=None, **more):
    spec = {"updateStrategy": strategy or {"type": "RollingUpdate"}}
    return household("red blue", game=App("4", "red", kind="StatefulSet", spec=spec, **more))


PARTITION = {"type": "RollingUpdate", "rollingUpdate": {"partition": 1}}
# The household -> why its pod is not replaced, and whether deleting the pod helps.
HOLDUPS = {
    "it is Ready": (statefulset(), None, None),
    "it is not Ready": (statefulset(is_ready=False), "until all its pods are Ready", True),
    "Recreate does not wait": (statefulset({"type": "Recreate"}, is_ready=False), None, None),
    "OnDelete": (statefulset({"type": "OnDelete"}), "OnDelete", True),
    "a partition": (statefulset(PARTITION), "partition", False),
    "it is being deleted": (statefulset(metadata={"deletionTimestamp": "now"}), "deleted", False),
}


@pytest.mark.parametrize(("cluster", "cause", "deletion_helps"), HOLDUPS.values(), ids=HOLDUPS)
def test_the_advice_and_the_progress_agree_with_the_controller(cluster, cause, deletion_helps):
    said = rollout.progress(cluster, SET, lambda _: False).finding.text
    assert (cause or "has not replaced its old pod yet") in said
    assert advice(cluster, forecast_of(cluster)) == (SET.switch if cause else SET.restart)
    assert bool(rollout.pods_not_replaced(cluster, cluster.workloads[SET])) is bool(deletion_helps)


@pytest.mark.parametrize("ready", [0, 1])
def test_without_pods_the_status_says_whether_a_statefulset_is_ready(ready):
    item = statefulset(status={"readyReplicas": ready}).workloads[SET]
    assert (holdup(item, []) is None) is bool(ready)


def test_only_a_deleted_pod_is_said_to_be_ending():
    cluster = household("red", game=App(has="red", phase="ending"))
    assert "is ending" in rollout.progress(cluster, GAME, lambda _: False).finding.text


@pytest.mark.parametrize(
    ("ready", "policy", "is_stuck"),
    [(0, "OrderedReady", True), (1, "OrderedReady", False), (0, "Parallel", False)],
)
def test_a_statefulset_with_two_pods_that_are_not_ready_does_not_stop(ready, policy, is_stuck):
    status = {"replicas": 2, "readyReplicas": ready}
    game = App(kind="StatefulSet", replicas=2, spec={"podManagementPolicy": policy}, status=status)
    assert (refusal_to_scale(household("red", game=game), {SET: 0}) is not None) is is_stuck


# The owner of an autoscaler, its minimum and its target -> a pattern for the refusal.
AUTOSCALERS = {
    "an ordinary one rests at zero": ("", 1, "game", "None"),
    "it can scale from zero": ("", 0, "game", "HorizontalPodAutoscaler auto.*minReplicas"),
    "KEDA": ("ScaledObject", 1, "game", "annotate scaledobject film -n games"),
    "another owner": ("Scaler", 1, "game", "set by the Scaler film"),
    "for another workload": ("ScaledObject", 1, "kodi", "None"),
}


@pytest.mark.parametrize("case", AUTOSCALERS.values(), ids=AUTOSCALERS)
def test_which_autoscaler_undoes_a_stop(case):
    owner, minimum, target, pattern = case
    owners = [{"kind": owner, "name": "film", "controller": True}] if owner else []
    metadata = {"name": "auto", "namespace": "games", "ownerReferences": owners}
    spec = {"minReplicas": minimum, "scaleTargetRef": {"kind": "Deployment", "name": target}}
    autoscaler = Autoscaler.parse({"metadata": metadata, "spec": spec})
    found = refusal_to_scale(household("red", game=App(has="red")), {GAME: 0}, [autoscaler])
    assert re.search(pattern, str(found))


AWAY = KubectlError("The connection to the server was refused")
# The errors of the first calls, and whether they are reads -> whether the call succeeds in the end.
OUTAGES = {
    "the server is away": ([AWAY, AWAY], False, True),
    "it has not loaded the roles yet": ([AWAY, refused("Forbidden")], False, True),
    "a write is refused": ([refused("Forbidden")], False, False),
    "a read is refused": ([refused("Forbidden")], True, True),
    "it stays away": ([AWAY] * 100, True, False),
}


@pytest.mark.parametrize(("errors", "is_read", "succeeds"), OUTAGES.values(), ids=OUTAGES)
def test_which_failed_call_is_repeated(terminal, monkeypatch, errors, is_read, succeeds):
    clock, left = iter(range(100)), list(errors)
    monkeypatch.setattr(outage, "INTERVAL", 0)
    monkeypatch.setattr(outage.time, "monotonic", lambda: next(clock))

    def call():
        if left:
            raise left.pop(0)
        return True

    try:
        result = outage.outlast(terminal, 10, call, is_read=is_read)
    except KubectlError:
        result = False
    assert result is succeeds


def test_a_wait_reads_only_its_workloads_and_keeps_the_rest():
    selector = {"selector": {"matchLabels": {"app": "game"}}}
    before = household("red blue", game=App(has="red", spec=selector), kodi=App(has="blue"))
    after = Objects("red blue", game=App(replicas=0), kodi=App(has="blue"), doom=App(has="red"))
    claims = [claim | {"kind": "ResourceClaim"} for claim in after.claims.values()]
    kubectl = RecordedKubectl(
        {
            "get deployments.apps game": after.workloads[GAME],
            "get pods --selector=app=game": {"items": []},
            "get resourceclaims.resource.k8s.io --": {"items": claims},
        }
    )
    kubectl.with_namespace = kubectl.without_namespace = lambda *_: kubectl
    now = refresh.of_workloads(kubectl, before, [GAME])
    assert (program_of(now, GAME).replicas, len(kubectl.calls)) == (0, 3)
    assert [pod.workload.name for pod in now.pods.values()] == ["kodi"]
    assert not any(is_being_released(now, found) for found in now.controllers)
