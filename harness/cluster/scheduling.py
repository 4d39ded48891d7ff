"""Publish devices for a node without a kubelet, and read the decisions of the real scheduler.

No pod ever runs. That is enough, because the scheduler allocates the devices before a pod starts.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from typing import Any

from harness.cluster.client import ApiClient
from harness.cluster.controlplane import ControlPlane
from harness.waiting import wait_until
from tools.manifests import SAMPLES

Object = dict[str, Any]
NODE = "cabinet-1"
NODES = "/api/v1/nodes"
SLICES = "/apis/resource.k8s.io/v1/resourceslices"
PAD = "a0-ab-51-33-b7-12"
REMOTE = "54-44-a3-00-11-22"
BUS = "04-4a-69-66-92-27-media"
DISCONNECTED = {"key": "bluetooth.liken.sh/disconnected", "effect": "NoExecute"}
NO_INPUT_NODE = {"key": "bluetooth.liken.sh/no-input-node", "effect": "NoSchedule"}
NODE_MOVED = {"key": "bluetooth.liken.sh/node-moved", "effect": "NoExecute"}
CANNOT_ALLOCATE = "cannot allocate all claims"
NO_AFFINITY_MATCH = "didn't match pod affinity rules"
# Without a kubelet pods do not end by themselves.
FORCE = ("--force", "--grace-period=0")
_TIMEOUT = 60.0


@contextmanager
def node(client: ApiClient) -> Iterator[None]:
    """Create a Node object with the condition Ready, which the node controller accepts for 40 s."""
    labels = {"kubernetes.io/os": "linux", "kubernetes.io/hostname": NODE}
    metadata = {"name": NODE, "labels": labels}
    client.create(NODES, {"apiVersion": "v1", "kind": "Node", "metadata": metadata})
    now = datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
    ready = {"type": "Ready", "status": "True", "reason": "Test", "message": ""}
    ready |= {"lastHeartbeatTime": now, "lastTransitionTime": now}
    resources = {"cpu": "4", "memory": "4Gi", "pods": "50"}
    status = {"conditions": [ready], "capacity": resources, "allocatable": resources}
    assert client.patch(f"{NODES}/{NODE}/status", {"status": status}).error is None
    yield
    client.delete(f"{NODES}/{NODE}")


def device(name: str, /, *taints: Object, **attributes: object) -> Object:
    types = {str: "string", bool: "bool"}
    values = {key: {types[type(value)]: value} for key, value in attributes.items()}
    return {"name": name, "attributes": values, "taints": list(taints)}


def pad(*taints: Object) -> Object:
    return device(
        PAD,
        *taints,
        address="A0:AB:51:33:B7:12",
        connected=True,
        input=True,
        inputKind="gamepad",
        joystick=True,
        accelerometer=True,
    )


def remote() -> Object:
    return device(
        REMOTE,
        address="54:44:A3:00:11:22",
        connected=False,
        input=True,
        inputKind="remote",
        key=True,
        mouse=True,
    )


def media_bus(*taints: Object) -> Object:
    bus = device(BUS, *taints, address="04:4A:69:66:92:27", kind="mediaBus")
    bus["attributes"]["sound.liken.sh/supportsSound"] = {"bool": True}
    return bus


def resource_slice(driver: str, devices: list[Object]) -> Object:
    return {
        "apiVersion": "resource.k8s.io/v1",
        "kind": "ResourceSlice",
        "metadata": {"name": f"{NODE}-{driver}"},
        "spec": {
            "driver": driver,
            "nodeName": NODE,
            "pool": {"name": NODE, "generation": 1, "resourceSliceCount": 1},
            "devices": devices,
        },
    }


class Scheduling:
    """A test helper that publishes devices, applies samples and reads the scheduler's decisions."""

    def __init__(self, cluster: ControlPlane, client: ApiClient) -> None:
        self.kubectl = cluster.kubectl
        self.client = client
        self.slice_paths: list[str] = []

    def clear(self) -> None:
        """Delete the pods, the claims and the ResourceSlices of a test."""
        self.kubectl("delete", "pods", "--all", *FORCE, "-n", "default")
        # Earlier tests have left claims in this namespace, which the claim controller has to
        # release first.
        self.kubectl("delete", "resourceclaims", "--all", "-n", "default", timeout=200)
        for path in self.slice_paths:
            self.client.delete(path)

    def publish(self, *devices: Object, driver: str = "bluetooth.liken.sh") -> None:
        """Create the node's ResourceSlice with these devices, or replace its devices."""
        new = resource_slice(driver, list(devices))
        path = f"{SLICES}/{new['metadata']['name']}"
        if path in self.slice_paths:
            assert self.client.patch(path, {"spec": new["spec"]}).error is None
            return
        self.client.create(SLICES, new)
        self.slice_paths.append(path)

    def apply_samples(self, *names: str) -> None:
        """Apply samples with the commands of their READMEs."""
        for name in names:
            self.kubectl("apply", "--validate=strict", "-f", str(SAMPLES / name))

    def is_scheduled(
        self, pod: str, namespace: str = "default", reason: str = CANNOT_ALLOCATE
    ) -> bool:
        """Wait for the scheduler's decision on a pod.

        Returns True if the pod is scheduled, and False if it is unschedulable for this reason.
        """
        condition = wait_until(
            lambda: self._condition(pod, namespace),
            f"a decision on pod {pod}",
            accept=lambda scheduled: (
                scheduled.get("status") == "True" or reason in scheduled.get("message", "")
            ),
            seconds=_TIMEOUT,
        )
        return bool(condition.get("status") == "True")

    def wait_until_scheduled(self, pod: str, namespace: str = "default") -> None:
        """Wait until a pod is scheduled. It may have been unschedulable before."""
        wait_until(
            lambda: self._condition(pod, namespace),
            f"pod {pod} is scheduled",
            accept=lambda condition: condition.get("status") == "True",
            seconds=_TIMEOUT,
        )

    def wait_until_evicted(self, pod: str) -> None:
        """Wait until a pod is deleted by the taint eviction controller."""
        wait_until(lambda: self.is_evicted(pod), f"pod {pod} is evicted", seconds=_TIMEOUT)

    def is_evicted(self, pod: str) -> bool:
        """Return whether a pod is being deleted."""
        return "deletionTimestamp" in self._get(f"pods/{pod}", "default")["metadata"]

    def wait_until_desired(self, daemonset: str, pods: int) -> None:
        """Wait until the desiredNumberScheduled of a DaemonSet equals `pods`."""
        status = f"jsonpath={{.status.desiredNumberScheduled}}={pods}"
        name = f"daemonset/{daemonset}"
        self.kubectl("wait", f"--for={status}", "--timeout=60s", "-n", "bluetooth-system", name)

    def allocation(self, claim: str) -> Object:
        """Return the allocation of a claim."""
        status: dict[str, Object] = self._get(f"resourceclaims/{claim}", "default")["status"]
        return status["allocation"]

    def devices(self, claim: str) -> list[str]:
        """Return the names of the devices that are allocated to a claim."""
        return [result["device"] for result in self.allocation(claim)["devices"]["results"]]

    def _condition(self, pod: str, namespace: str) -> Object:
        status = self._get(f"pods/{pod}", namespace).get("status", {})
        conditions = {condition["type"]: condition for condition in status.get("conditions", [])}
        scheduled: Object = conditions.get("PodScheduled", {})
        return scheduled

    def _get(self, path: str, namespace: str) -> Object:
        group = "/apis/resource.k8s.io/v1" if path.startswith("resourceclaims") else "/api/v1"
        return self.client.call("GET", f"{group}/namespaces/{namespace}/{path}").body
