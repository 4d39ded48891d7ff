"""Stands in for the kubelets of nodes that are only objects: it starts and ends their pods."""

from __future__ import annotations

import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager

from harness.cluster.client import ApiClient

_INTERVAL = 0.2  # seconds
# A real kubelet needs about this long. With much less, the claim of an evicted pod would often be
# released before the next pod is scheduled.
_ENDS_AFTER = 1.5
_RUNNING = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}


def ready_node(client: ApiClient, name: str) -> None:
    """Give a Node room for pods. They have to tolerate every taint, because it has no heartbeat."""
    status = {"capacity": {"cpu": "4", "memory": "4Gi", "pods": "110"}}
    assert client.patch(f"/api/v1/nodes/{name}/status", {"status": status}).error is None


@contextmanager
def kubelets(client: ApiClient, namespace: str) -> Iterator[set[str]]:
    """Run the scheduled pods of a namespace. Yields the UIDs of all pods that were seen."""
    path, stop = f"/api/v1/namespaces/{namespace}/pods", threading.Event()
    seen: set[str] = set()
    ending: dict[str, float] = {}

    def run() -> None:
        while not stop.wait(_INTERVAL):
            for pod in client.call("GET", path).body["items"]:
                uid, own = pod["metadata"]["uid"], f"{path}/{pod['metadata']['name']}"
                seen.add(uid)
                if "deletionTimestamp" not in pod["metadata"]:
                    if "nodeName" in pod["spec"] and pod["status"]["phase"] == "Pending":
                        client.patch(f"{own}/status", {"status": _RUNNING})
                elif time.monotonic() > ending.setdefault(uid, time.monotonic()) + _ENDS_AFTER:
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
