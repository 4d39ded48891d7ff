"""What keeps a pod from starting although it could get controllers: its node, a volume, a quota."""

import re
from fractions import Fraction

import pytest
from kubectl_bluetooth.model.forecast.quota import amount
from kubectl_bluetooth.model.forecast.turn import to_play

from .household import App, Objects, forecast_of, stopped

HOSTNAME = "kubernetes.io/hostname"
DEVICES = "bluetooth-input.deviceclass.resource.k8s.io/devices"


def answer(objects):
    """Return the obstacle of the game, or the workloads that stop for it."""
    cluster = objects.state()
    found = forecast_of(cluster)
    if found.obstacle is not None:
        return found.obstacle.text
    return " ".join(["stops", *(other.name for other in to_play(cluster, found).stopped_others)])


def den(*taints):
    return {
        "den": {"metadata": {"labels": {HOSTNAME: "den", "hdmi": "2"}}, "spec": {"taints": taints}}
    }


def taint(key="dedicated", effect="NoSchedule"):
    return {"key": key, "value": "tv", "effect": effect}


def tolerating(**toleration):
    return {"tolerations": [toleration]}


def terms(*requirements):
    """Each requirement is a term of its own."""
    parsed = (text.split() for text in requirements)
    return {
        "nodeSelectorTerms": [
            {"matchExpressions": [{"key": key, "operator": operator, "values": values}]}
            for key, operator, *values in parsed
        ]
    }


def affinity(*requirements):
    required = {"requiredDuringSchedulingIgnoredDuringExecution": terms(*requirements)}
    return {"affinity": {"nodeAffinity": required}}


GONE = "node.kubernetes.io/unreachable"
# The nodes, and the spec of the game's pod -> a pattern for the answer.
PLACES = {
    "a taint": (den(taint()), {}, "taint dedicated=tv:NoSchedule"),
    "a taint that evicts": (den(taint(effect="NoExecute")), {}, "dedicated=tv:NoExecute"),
    "a preference": (den(taint(effect="PreferNoSchedule")), {}, "stops kodi"),
    "a toleration": (den(taint()), tolerating(key="dedicated", value="tv"), "stops kodi"),
    "for another value": (den(taint()), tolerating(key="dedicated", value="pc"), "taint"),
    "for another effect": (den(taint()), tolerating(operator="Exists", effect="NoExecute"), "taint"),
    "the node is switched off": (den(taint(GONE)), {}, "not ready"),
    "the toleration that every pod gets": (den(taint(GONE, "NoExecute")), {}, "stops kodi"),
    "a RuntimeClass can add a toleration": (den(taint()), {"runtimeClassName": "gpu"}, "stops kodi"),
    "the nodes are hidden": (None, affinity("hdmi In 3"), "stops kodi"),
    "an affinity for another node": (den(), affinity(f"{HOSTNAME} In attic"), "nodeAffinity"),
    "one term is enough": (den(), affinity("hdmi DoesNotExist", "hdmi Gt 1"), "stops kodi"),
    "no term is met": (den(), affinity("hdmi NotIn 2", "hdmi Lt 2", "gpu Exists"), "nodeAffinity"),
}  # fmt: skip


@pytest.mark.parametrize(("nodes", "pod", "pattern"), PLACES.values(), ids=PLACES)
def test_the_node_of_the_pad(nodes, pod, pattern):
    objects = Objects("red", nodes, game=stopped(pod=pod), kodi=App(has="red"))
    assert re.search(pattern, answer(objects))


SAVES = {"pod": {"volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": "saves"}}]}}
OF_SET = {
    "kind": "StatefulSet",
    "spec": {"volumeClaimTemplates": [{"metadata": {"name": "saves"}}]},
}
# The game, the name of the claim, and the node of its volume -> a pattern for the answer.
VOLUMES = {
    "on another node": (SAVES, "saves", "attic", "volume saves is on another node"),
    "on the same node": (SAVES, "saves", "den", "stops kodi"),
    "of a StatefulSet": (OF_SET, "saves-game-0", "attic", "volume saves-game-0 is on another"),
    "of another workload": (SAVES, "films", "attic", "stops kodi"),
    "hidden from the user": (SAVES, "saves", None, "stops kodi"),
}


@pytest.mark.parametrize(("game", "claim", "node", "pattern"), VOLUMES.values(), ids=VOLUMES)
def test_a_volume(game, claim, node, pattern):
    objects = Objects("red", den(), game=stopped(**game), kodi=App(has="red"))
    metadata = {"name": claim, "namespace": "games"}
    objects.others.append(
        {"kind": "PersistentVolumeClaim", "metadata": metadata, "spec": {"volumeName": "disk"}}
    )
    if node:
        spec = {"nodeAffinity": {"required": terms(f"{HOSTNAME} In {node}")}}
        objects.others.append(
            {"kind": "PersistentVolume", "metadata": {"name": "disk"}, "spec": spec}
        )
    assert re.search(pattern, answer(objects))


def test_a_term_about_the_name_of_a_node_counts_for_a_pod_but_not_for_a_volume():
    field = {"key": "metadata.name", "operator": "In", "values": ["attic"]}
    required = {"nodeSelectorTerms": [{"matchFields": [field]}]}
    own = {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": required}}
    assert "nodeAffinity" in answer(Objects("red", den(), game=stopped(pod={"affinity": own})))

    objects = Objects("red", den(), game=stopped(**SAVES))
    claim = {"metadata": {"name": "saves", "namespace": "games"}, "spec": {"volumeName": "disk"}}
    volume = {"metadata": {"name": "disk"}, "spec": {"nodeAffinity": {"required": required}}}
    objects.others += (
        claim | {"kind": "PersistentVolumeClaim"},
        volume | {"kind": "PersistentVolume"},
    )
    assert answer(objects) == "stops"


def limited(pads, resource, used, hard, spec=None, namespace="games", **apps):
    objects = Objects(pads, **apps)
    status = {"hard": {resource: hard}, "used": {resource: used}}
    metadata = {"name": "home", "namespace": namespace}
    objects.others.append(
        {"kind": "ResourceQuota", "metadata": metadata, "spec": spec, "status": status}
    )
    return objects


def asking(*init, **resources):
    return {"containers": [{"name": "main", "resources": resources}], "initContainers": init}


def without_claim(objects, name):
    """The quota has refused the claim of this program's pod."""
    (key,) = (key for key in objects.pods if f"/{name}-" in key)
    del objects.claims[key], objects.pods[key]["status"]["resourceClaimStatuses"]
    return objects


FILM = {"kodi": App("2", "red")}
HALF = asking(requests={"cpu": "500m"})
LARGE_INIT = asking({"name": "setup", "resources": {"requests": {"cpu": "2"}}})
FULL = "quota home has no room"
# The household -> a pattern for the answer.
QUOTAS = {
    "the stop frees enough": (limited("red", DEVICES, "2", "2", game=stopped("2"), **FILM), "stops kodi$"),
    "it frees too little": (limited("red", DEVICES, "2", "2", game=stopped("3"), **FILM), f"{FULL}.*counts as four"),
    "another class is forbidden": (limited("red", f"x{DEVICES}", "0", "0", game=stopped(), **FILM), "stops kodi$"),
    "the quota of another namespace": (limited("red", DEVICES, "0", "0", namespace="tv", game=stopped(), **FILM), "stops kodi$"),
    "the holder is in another namespace": (limited("red", DEVICES, "0", "1", game=stopped("2"), kodi=App("2", "red", namespace="tv")), FULL),
    "its own claim becomes free": (limited("red", DEVICES, "4", "4", game=App("4", "red")), "stops$"),
    "a claim that is being released": (limited("red", DEVICES, "2", "2", game=stopped("2"), kodi=stopped("2", has="red", phase="ended")), "stops$"),
    "a waiting rival frees its part": (limited("red", DEVICES, "3", "3", game=stopped("3"), doom=App(), **FILM), "stops doom kodi$"),
    "a refused program would take the room": (without_claim(limited("red", DEVICES, "2", "2", game=stopped("2"), web=App("kiosk"), **FILM), "web"), "stops web kodi$"),
    "the holder of a sleeping pad uses it": (limited("red blue:off", DEVICES, "1", "2", game=stopped("2"), kodi=App(has="blue")), "stops kodi$"),
    "the holder of a remote is left alone": (limited("red tv", "pods", "1", "1", game=stopped(), web=App("kiosk", "tv")), FULL),
    "one pod": (limited("red", "pods", "1", "1", game=stopped(), **FILM), "stops kodi$"),
    "one claim": (limited("red", "count/resourceclaims.resource.k8s.io", "2", "1", game=stopped(), **FILM), FULL),
    "the CPU that Kodi frees": (limited("red", "cpu", "1", "1", game=stopped(pod=HALF), kodi=App(has="red", pod=HALF)), "stops kodi$"),
    "the CPU that others use": (limited("red", "requests.cpu", "600m", "1", game=stopped(pod=HALF), **FILM), FULL),
    "a limit is a request too": (limited("red", "requests.memory", "0", "1G", game=stopped(pod=asking(limits={"memory": "1Gi"})), **FILM), FULL),
    "an init container": (limited("red", "cpu", "0", "1", game=stopped(pod=LARGE_INIT), **FILM), FULL),
    "a quota with a scope": (limited("red", "pods", "0", "0", {"scopes": ["Terminating"]}, game=stopped(), **FILM), "stops kodi$"),
    "a second replica": (limited("red blue", "pods", "1", "1", game=App(has="red", replicas=2)), FULL),
}  # fmt: skip


@pytest.mark.parametrize(("objects", "pattern"), QUOTAS.values(), ids=QUOTAS)
def test_a_quota(objects, pattern):
    assert re.search(pattern, answer(objects))


@pytest.mark.parametrize(("hard", "helps"), [("4", True), ("3", False)])
def test_no_restart_is_advised_if_a_quota_would_refuse_the_next_claim(hard, helps):
    objects = limited("red blue", DEVICES, "4", hard, game=App("4", "red"))
    assert bool(forecast_of(objects.state()).gains) is helps


@pytest.mark.parametrize(
    ("text", "value"),
    [("250m", 0.25), ("1.5Ki", 1536), ("2e3", 2000), ("1E", 10**18), (".5", 0.5), ("many", 0)],
)
def test_a_quantity(text, value):
    assert amount(text) == Fraction(value)
