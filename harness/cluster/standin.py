"""Fake kubelets for nodes that exist only as objects. They report pods as started or ended."""

from __future__ import annotations

import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager

from harness.cluster.client import ApiClient, Object

_INTERVAL = 0.2  # seconds
# The seconds until a deleted pod has ended. A real kubelet needs about this long. With much less,
# the claim of an evicted pod would often be released before the next pod is scheduled.
_ENDS_AFTER = 1.5
_IDENTITY = ("name", "namespace", "uid")
_ENDED = {"terminated": {"exitCode": 1, "reason": "Error"}}
# The name of an image -> the members of the status that a kubelet reports for such a container.
BROKEN_IMAGES: dict[str, Object] = {
    "crashes": {"state": {"waiting": {"reason": "CrashLoopBackOff"}}, "lastState": _ENDED},
    "missing": {"state": {"waiting": {"reason": "ErrImagePull", "message": "not found"}}},
}


def ready_node(client: ApiClient, name: str) -> None:
    """Give a Node object the capacity to run pods.

    The pods have to tolerate every taint, because the node sends no heartbeat.
    """
    status = {"capacity": {"cpu": "4", "memory": "4Gi", "pods": "110"}}
    assert client.patch(f"/api/v1/nodes/{name}/status", {"status": status}).error is None


def run_relay(client: ApiClient, namespace: str, node: str) -> None:
    """Create a running pod that doctor takes for the relay of a node.

    Do not use the namespace of the product, where the relay's DaemonSet would delete the pod.
    """
    path = f"/api/v1/namespaces/{namespace}/pods"
    metadata = {"name": node, "labels": {"app.kubernetes.io/name": "uinputrelay"}}
    spec = {
        "nodeName": node,
        "containers": [{"name": "relay", "image": "x"}],
        "tolerations": [{"operator": "Exists"}],
    }
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}
    client.create(path, pod)
    assert client.patch(f"{path}/{node}/status", {"status": _started(pod)}).error is None


def _started(pod: Object) -> Object:
    """Return the status of a pod whose containers run, except those with one of `BROKEN_IMAGES`."""
    statuses = [
        {
            "name": container["name"],
            "image": container["image"],
            "ready": container["image"] not in BROKEN_IMAGES,
            **BROKEN_IMAGES.get(container["image"], {"state": {"running": {}}}),
        }
        for container in pod["spec"]["containers"]
    ]
    ready = {"type": "Ready", "status": str(all(status["ready"] for status in statuses))}
    return {"phase": "Running", "conditions": [ready], "containerStatuses": statuses}


def _can_start(client: ApiClient, pod: Object) -> bool:
    """Return whether a pod's claims are reserved for it, and its ConfigMaps exist.

    A missing ConfigMap is reported with the kubelet's event.
    """
    metadata = pod["metadata"]
    place = f"namespaces/{metadata['namespace']}"
    conditions = pod["status"].get("conditions", ())
    # Only the scheduler sets this condition, and only the scheduler allocates claims.
    is_scheduled = any(condition["type"] == "PodScheduled" for condition in conditions)
    if "resourceClaims" in pod["spec"] and not is_scheduled:
        return False
    for volume in pod["spec"].get("volumes", ()):
        name = volume.get("configMap", {}).get("name")
        if name and client.call("GET", f"/api/v1/{place}/configmaps/{name}").error:
            event = {
                "metadata": {"name": metadata["name"]},
                "involvedObject": {"kind": "Pod", **{key: metadata[key] for key in _IDENTITY}},
                "type": "Warning",
                "reason": "FailedMount",
                "message": f'MountVolume.SetUp failed: configmap "{name}" not found',
            }
            client.call("POST", f"/api/v1/{place}/events", event)
            return False
    return True


@contextmanager
def kubelets(
    client: ApiClient, namespace: str, ends_after: float = _ENDS_AFTER
) -> Iterator[set[str]]:
    """Act as the kubelet for the scheduled pods of a namespace while the block runs.

    Yield a set that collects the UIDs of all pods that were seen. A deleted pod ends after
    `ends_after` seconds.
    """
    path = f"/api/v1/namespaces/{namespace}/pods"
    stop = threading.Event()
    seen: set[str] = set()
    ending: dict[str, float] = {}

    def run() -> None:
        while not stop.wait(_INTERVAL):
            for pod in client.call("GET", path).body["items"]:
                uid = pod["metadata"]["uid"]
                own = f"{path}/{pod['metadata']['name']}"
                seen.add(uid)
                if "deletionTimestamp" not in pod["metadata"]:
                    is_waiting = "nodeName" in pod["spec"] and pod["status"]["phase"] == "Pending"
                    if is_waiting and _can_start(client, pod):
                        client.patch(f"{own}/status", {"status": _started(pod)})
                elif time.monotonic() > ending.setdefault(uid, time.monotonic()) + ends_after:
                    client.patch(f"{own}/status", {"status": {"phase": "Succeeded"}})
                    client.call(
                        "DELETE", own, {"gracePeriodSeconds": 0, "preconditions": {"uid": uid}}
                    )

    thread = threading.Thread(target=run)
    thread.start()
    try:
        yield seen
    finally:
        stop.set()
        thread.join()
