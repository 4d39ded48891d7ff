"""Generates households from a seed, in which the real scheduler gives controllers to programs.

A household has its own nodes and its own namespace, so that many can share one control plane. This
module stands in for the operators, and `standin` for the kubelets. The claims come from the
function that `use` calls.
"""

from __future__ import annotations

import random
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any

from kubectl_bluetooth.model.claims.selection import DEVICE_CLASS, Selection
from kubectl_bluetooth.model.claims.template import template
from kubectl_bluetooth.model.kinds.claims import Claim
from kubectl_bluetooth.model.kinds.peripherals import Peripheral
from kubectl_bluetooth.model.names import GROUP, address_of
from kubectl_bluetooth.model.state.cluster import ClusterState
from kubectl_bluetooth.model.workloads import SCREEN, Workload

from harness.cluster import standin
from harness.cluster.client import DRY_RUN, ApiClient, Object
from harness.cluster.scheduling import DISCONNECTED, NO_INPUT_NODE, NODES, device, resource_slice
from harness.waiting import wait_until

_DRA = "/apis/resource.k8s.io/v1"
_PERIPHERALS = f"/apis/{GROUP}/v1alpha1/peripherals"
_VOLUMES = "/api/v1/persistentvolumes"
_HOSTNAME = "kubernetes.io/hostname"
# What a program asks for. A number is a number of players. The last three are not claims of `use`.
_WISHES = (
    *("1", "1", "2", "2", "4", "4", "named", "two named", "named 1", "named 2", "kiosk", "kiosk 2"),
    *("all", "exactly two", "standing 2"),
)
_TIMEOUT = 120.0  # seconds
_DEDICATED = {"key": "dedicated", "value": "tv", "effect": "NoSchedule"}
# The taints of a node without heartbeats.
_UNHEARD = ("node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable")
_CLAIM_COUNT = "count/resourceclaims.resource.k8s.io"
# The scheduler's words for a node without enough controllers, with a taint, or without a volume.
_REFUSALS = ("cannot allocate", "untolerated taint", "PersistentVolume's node affinity")


@dataclass
class Pad:
    """A paired gamepad or remote. `fault` is the reason of its condition Ready, if that is false."""

    kind: str
    node: str
    is_on: bool
    fault: str = ""


class Household:
    """One or two nodes with up to five controllers, and two or three Deployments.

    A node can have a taint, a program a screen and a volume on one node, and the namespace a quota.
    """

    def __init__(self, api: ApiClient, seed: int) -> None:
        self._api = api
        self._seed = seed
        self.dice = random.Random(seed)
        self.name = f"house-{seed}"
        rooms = ("den", "attic")[: self.dice.choice((1, 1, 2))]
        self.nodes = [f"{self.name}-{room}" for room in rooms]
        self.pads: dict[str, Pad] = {}
        self.wishes: dict[str, str] = {}
        # The tainted nodes, the programs that tolerate that, and the node of each program's volume.
        self.tainted: list[str] = []
        self.tolerating: list[str] = []
        self.volumes: dict[str, str] = {}
        # The screen of each program that has one.
        self.screens: dict[str, str] = {}
        # The most devices that all claims may ask for together, or 0 without a quota.
        self.quota = self.dice.choice((0, 0, 0, 0, 0, 2, 4, 4, 5))
        self._claims: dict[str, Object] = {}
        self._own_core = f"/api/v1/namespaces/{self.name}"
        self._deployments = f"/apis/apps/v1/namespaces/{self.name}/deployments"
        self._pods = f"/api/v1/namespaces/{self.name}/pods"
        self._own_dra = f"{_DRA}/namespaces/{self.name}"

    def __str__(self) -> str:
        return (
            f"HOUSEHOLD={self._seed}: {self.pads}, {self.wishes}, tainted: {self.tainted},"
            f" tolerating: {self.tolerating}, volumes: {self.volumes}, quota: {self.quota},"
            f" screens: {self.screens}"
        )

    @contextmanager
    def lived_in(self) -> Iterator[None]:
        """Start the programs one after another, and then let things happen to the controllers."""
        api = self._api
        dice = self.dice
        api.create("/api/v1/namespaces", {"metadata": {"name": self.name}})
        for node in self.nodes:
            labels = {"house": self.name, _HOSTNAME: node}
            api.create(NODES, {"metadata": {"name": node, "labels": labels}})
            standin.ready_node(api, node)
        try:
            with standin.kubelets(api, self.name, ends_after=0):
                for _ in range(dice.randint(1, 4)):
                    self._pair()
                self._publish_slices()
                for name in ("kodi", "game", "doom")[: dice.randint(2, 3)]:
                    self._add_program(name)
                    self.settle()
                self._pass_a_day()
                self._add_quota()
                yield
                for name in self.wishes:
                    self.scale(name, 0)
                self.settle()
        finally:
            for node in self.nodes:
                api.delete(f"{_DRA}/resourceslices/{node}")
                api.delete(f"{NODES}/{node}")
            for name in self.volumes:
                api.delete(f"{self._own_core}/persistentvolumeclaims/{name}")
                api.delete(f"{_VOLUMES}/{self.name}-{name}")
            for name in self.pads:
                api.delete(f"{_PERIPHERALS}/{name}")

    def scale(self, name: str, replicas: int) -> None:
        """Set the replicas of a Deployment."""
        change = {"spec": {"replicas": replicas}}
        assert self._api.patch(f"{self._deployments}/{name}/scale", change).error is None

    def settle(self) -> ClusterState:
        """Wait until each pod runs or cannot be scheduled, and return the household's objects.

        The scheduler tries a pod again only after up to ten seconds. It tries a new pod at once, so
        the waiting pods are replaced.
        """
        for pod in self.decided_pods():
            if "nodeName" not in pod["spec"]:
                self._api.call("DELETE", f"{self._pods}/{pod['metadata']['name']}")
        self.decided_pods()
        self._publish_peripherals()
        return self._read()

    def exceeds_quota(self, name: str) -> bool:
        """Ask the API server whether the quota would refuse a further claim of a program."""
        claim = {"metadata": {"name": "probe"}, "spec": self._claims[name]}
        error = self._api.call("POST", f"{self._own_dra}/resourceclaims{DRY_RUN}", claim).error
        return "exceeded quota" in str(error)

    def decided_pods(self) -> list[Object]:
        """Wait until each pod runs or cannot start, and return the pods."""

        def is_decided(pod: Object) -> bool:
            is_generated = "resourceClaimTemplateName" in pod["spec"]["resourceClaims"][0]
            lacks_claim = is_generated and "resourceClaimStatuses" not in pod["status"]
            if lacks_claim and "deletionTimestamp" not in pod["metadata"]:
                return self.exceeds_quota(pod["metadata"]["labels"]["app"])
            return _is_decided(pod)

        def look() -> tuple[list[Object], bool]:
            replicas = {
                item["metadata"]["name"]: item["spec"]["replicas"]
                for item in self._items(self._deployments)
            }
            pods = self._items(self._pods)
            names = sorted(pod["metadata"]["labels"]["app"] for pod in pods)
            expected = sorted(name for name, count in replicas.items() for _ in range(count))
            uids = {pod["metadata"]["uid"] for pod in pods}
            claims = self._items(f"{self._own_dra}/resourceclaims")
            is_released = all(
                {user["uid"] for user in claim["status"].get("reservedFor", ())} <= uids
                and ("reservedFor" in claim["status"]) == ("allocation" in claim["status"])
                for claim in claims
            )
            is_complete = names == expected and is_released and self._is_counted(pods, claims)
            # The last look shows that no pod has got its claim while the quota was asked.
            return pods, is_complete and all(map(is_decided, pods)) and self._is_counted(
                pods, claims
            )

        pods, _ = wait_until(look, str(self), accept=lambda found: found[1], seconds=_TIMEOUT)
        return pods

    def _is_counted(self, pods: list[Object], claims: list[Object]) -> bool:
        """Return whether a quota counts exactly these claims, and each pod knows its own claim."""
        statuses = (pod["status"].get("resourceClaimStatuses", ()) for pod in pods)
        of_pods = {status["resourceClaimName"] for own in statuses for status in own}
        generated = {
            claim["metadata"]["name"] for claim in claims if "ownerReferences" in claim["metadata"]
        }
        path = f"{self._own_core}/resourcequotas"
        for quota in self._items(path):
            if generated != of_pods:
                return False
            if quota["status"].get("used", {}).get(_CLAIM_COUNT) != str(len(claims)):
                # If one claim is created while another is deleted, the number can stay wrong for
                # five minutes. Kubernetes counts again at once after a change of a limit.
                limit = str(int(quota["spec"]["hard"][_CLAIM_COUNT]) + 1)
                self._api.patch(f"{path}/pads", {"spec": {"hard": {_CLAIM_COUNT: limit}}})
                return False
        return True

    def _read(self) -> ClusterState:
        def listed(path: str, kind: str) -> list[Object]:
            return [item | {"kind": kind} for item in self._items(path)]

        def own(path: str, kind: str) -> list[Object]:
            names = (*self.nodes, *self.pads)
            return [item for item in listed(path, kind) if item["metadata"]["name"] in names]

        return ClusterState.of(
            [
                *listed(self._pods, "Pod"),
                *listed(self._deployments, "Deployment"),
                *listed(f"{self._own_dra}/resourceclaims", "ResourceClaim"),
                *listed(f"{self._own_dra}/resourceclaimtemplates", "ResourceClaimTemplate"),
                *listed(f"{_DRA}/deviceclasses", "DeviceClass"),
                *own(f"{_DRA}/resourceslices", "ResourceSlice"),
                *own(_PERIPHERALS, "Peripheral"),
                *own(NODES, "Node"),
                *listed(f"{self._own_core}/resourcequotas", "ResourceQuota"),
                *listed(f"{self._own_core}/persistentvolumeclaims", "PersistentVolumeClaim"),
                *listed(_VOLUMES, "PersistentVolume"),
            ]
        )

    def _items(self, path: str) -> list[Object]:
        return list(self._api.call("GET", path).body["items"])

    def _pair(self) -> None:
        dice = self.dice
        name = "-".join(f"{byte:02x}" for byte in (*self._seed.to_bytes(5), len(self.pads)))
        kind = dice.choice(["gamepad"] * 4 + ["remote"])
        self.pads[name] = Pad(kind, dice.choice([self.nodes[0], *self.nodes]), dice.random() < 0.7)
        head = {"apiVersion": f"{GROUP}/v1alpha1", "kind": "Peripheral"}
        self._api.create(_PERIPHERALS, {**head, "metadata": {"name": name}, "spec": {}})

    def _pass_a_day(self) -> None:
        dice = self.dice
        if dice.random() < 0.6:
            self._pair()
        for pad in self.pads.values():
            pad.is_on ^= dice.random() < 0.3
            if dice.random() < 0.15:
                pad.is_on = False
                pad.fault = dice.choice(["KeyMissing", "KeyMissing", "NotTrusted"])
        self._publish_slices()
        if dice.random() < 0.3:
            self._taint(dice.choice(self.nodes))

    def _taint(self, node: str) -> None:
        """Add a taint to a node, beside the taints that Kubernetes changes at any time."""

        def add() -> bool:
            stored = self._api.call("GET", f"{NODES}/{node}").body
            stored["spec"]["taints"] = [*stored["spec"].get("taints", ()), _DEDICATED]
            return self._api.call("PUT", f"{NODES}/{node}", stored).error is None

        wait_until(add, f"a taint on {node}")
        self.tainted.append(node)

    def _add_quota(self) -> None:
        """Limit the devices. The claims that exist already can be over that limit."""
        if not self.quota:
            return
        devices = f"{DEVICE_CLASS}.deviceclass.resource.k8s.io/devices"
        spec = {"hard": {devices: str(self.quota), _CLAIM_COUNT: "100"}}
        quota = {"metadata": {"name": "pads"}, "spec": spec}
        self._api.create(f"{self._own_core}/resourcequotas", quota)

    def _add_volume(self, name: str) -> Object:
        """Bind a volume of one node for a program, and return the entry for its pod."""
        node = self.volumes[name] = self.dice.choice([*self.nodes, *self.nodes, "cellar"])
        size = {"storage": "1Gi"}
        common = {"accessModes": ["ReadWriteOnce"], "storageClassName": ""}
        term = {"matchExpressions": [{"key": _HOSTNAME, "operator": "In", "values": [node]}]}
        place = {
            "local": {"path": "/srv"},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [term]}},
        }
        volume = f"{self.name}-{name}"
        spec = {**common, **place, "capacity": size}
        self._api.create(_VOLUMES, {"metadata": {"name": volume}, "spec": spec})
        claims = f"{self._own_core}/persistentvolumeclaims"
        wanted = {**common, "volumeName": volume, "resources": {"requests": size}}
        self._api.create(claims, {"metadata": {"name": name}, "spec": wanted})
        wait_until(
            lambda: self._api.call("GET", f"{claims}/{name}").body["status"]["phase"] == "Bound",
            f"the volume {volume}",
            seconds=_TIMEOUT,
        )
        return {"name": "saves", "persistentVolumeClaim": {"claimName": name}}

    def _publish_slices(self) -> None:
        """List the connected devices first, as the operator does."""
        in_order = sorted(self.pads.items(), key=lambda entry: not entry[1].is_on)
        for node in self.nodes:
            listed = [_device(name, pad) for name, pad in in_order if pad.node == node]
            found = resource_slice(GROUP, listed)
            found["metadata"]["name"] = node
            found["spec"]["nodeName"] = node
            found["spec"]["pool"]["name"] = node
            if self._api.patch(f"{_DRA}/resourceslices/{node}", found).error:
                self._api.create(f"{_DRA}/resourceslices", found)

    def _publish_peripherals(self) -> None:
        claims = [*map(Claim.parse, self._items(f"{self._own_dra}/resourceclaims"))]
        for name, pad in self.pads.items():
            own = [
                claim for claim in claims if any(result.device == name for result in claim.results)
            ]
            users = (user for claim in own for user in claim.reserved_for)
            status = {
                "node": pad.node,
                "inputs": [_input_class(pad)],
                "inputKind": pad.kind,
                "conditions": [
                    _condition("Ready", not pad.fault, pad.fault or "Ready"),
                    _condition("Connected", pad.is_on, "Connected" if pad.is_on else "Asleep"),
                ],
                "claims": [claim.key for claim in own],
                "pods": [f"{self.name}/{user.name}" for user in users],
            }
            path = f"{_PERIPHERALS}/{name}"
            assert self._api.patch(f"{path}/status", {"status": status}).error is None
            if pad.fault == "NotTrusted":
                assert self._api.patch(path, {"spec": {"trusted": False}}).error is None

    def _add_program(self, name: str) -> None:
        dice = self.dice
        wish = self.wishes[name] = dice.choice(_WISHES)
        made = self._template(Workload(self.name, "deployment", name), wish)
        _write_by_hand(made["spec"]["spec"]["devices"], wish)
        self._claims[name] = made["spec"]["spec"]
        field = "resourceClaimTemplateName"
        if "standing" in wish:
            field = "resourceClaimName"
            made |= {"kind": "ResourceClaim", "spec": made["spec"]["spec"]}
        self._api.create(f"{self._own_dra}/{made['kind'].lower()}s", made)
        selector = {"house": self.name}
        if dice.random() < 0.25:
            selector[_HOSTNAME] = dice.choice(self.nodes)
        tolerated = list(_UNHEARD)
        if dice.random() < 0.5:
            self.tolerating.append(name)
            tolerated.append(_DEDICATED["key"])
        pod = {
            "containers": [
                {"name": "main", "image": "x", "resources": {"claims": [{"name": "c"}]}}
            ],
            "resourceClaims": [{"name": "c", field: made["metadata"]["name"]}],
            "nodeSelector": selector,
            "tolerations": [{"key": key, "operator": "Exists"} for key in tolerated],
            "volumes": [self._add_volume(name)] if dice.random() < 0.2 else [],
        }
        labels = {"app": name}
        spec = {
            "replicas": int(dice.random() < 0.8),
            "strategy": {"type": "Recreate"},
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": pod},
        }
        metadata: Object = {"name": name}
        if screen := dice.choice(("", "", "tv", "tv", "tv", "desk")):
            self.screens[name] = screen
            metadata["labels"] = {SCREEN: screen}
        self._api.create(self._deployments, {"metadata": metadata, "spec": spec})

    def _template(self, workload: Workload, wish: str) -> Object:
        count = {"named": 1, "two": 2}.get(wish.split()[0], 0)
        chosen = self.dice.sample(sorted(self.pads), min(count, len(self.pads)))
        controllers = [Peripheral.parse({"metadata": {"name": name}}) for name in chosen]
        named = tuple(known.address for known in controllers)
        players = int(wish[-1]) if wish[-1].isdigit() else 0
        selection = Selection(named, players, "kiosk" if "kiosk" in wish else "")
        return template(workload, selection, controllers)


def _write_by_hand(devices: Object, wish: str) -> None:
    """Turn the request for any one gamepad into a request for all gamepads, or for exactly two."""
    more: dict[str, Object] = {"all": {"allocationMode": "All"}, "exactly two": {"count": 2}}
    if wish in more:
        option = dict(devices["requests"][0]["firstAvailable"][-1])
        del option["name"], option["count"]
        devices["requests"] = [{"name": "pad", "exactly": option | more[wish]}]


def _is_decided(pod: Object) -> bool:
    if "deletionTimestamp" in pod["metadata"]:
        return False
    messages = (condition.get("message", "") for condition in pod["status"].get("conditions", ()))
    is_refused = "nodeName" not in pod["spec"] and any(
        words in text for text in messages for words in _REFUSALS
    )
    return bool(pod["status"]["phase"] == "Running" or is_refused)


def _device(name: str, pad: Pad) -> Object:
    taints = [DISCONNECTED] if not pad.is_on else []
    if pad.fault:
        taints.append(NO_INPUT_NODE)
    more: dict[str, Any] = {_input_class(pad): True, "inputKind": pad.kind}
    if pad.fault == "NotTrusted":
        more["unavailable"] = "blocked"
    return device(name, *taints, address=address_of(name), connected=pad.is_on, input=True, **more)


def _input_class(pad: Pad) -> str:
    return "joystick" if pad.kind == "gamepad" else "key"


def _condition(name: str, holds: bool, reason: str) -> Object:
    return {
        "type": name,
        "status": str(holds),
        "reason": reason,
        "message": reason,
        "lastTransitionTime": "2026-01-01T00:00:00Z",
    }
