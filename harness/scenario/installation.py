"""The product as users install it: the built images, the shipped manifests, two DaemonSets."""

from __future__ import annotations

import os
import shutil
import signal
from collections.abc import Callable, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any, TextIO

from draplugin.kube import PODS, Api, Object

from harness.cluster.namespace import create_namespace
from harness.cluster.node.config import PODS_CGROUP
from harness.cluster.node.runner import Node
from harness.pages import block
from harness.scenario.memory import Memory, read_memory
from harness.scenario.system import DEPLOY, NAMESPACE
from harness.scenario.waiting import until_objects

OPERATOR = "bluetooth-operator"
RELAY = "uinputrelay"
PRODUCT = DEPLOY / "install.yaml"
PRODUCT_FOR_LIKEN = DEPLOY / "install-liken.yaml"
CRDS = DEPLOY / "crds.yaml"
DEVICE_CLASS = DEPLOY / "samples/bluetooth-input/deviceclass.yaml"
RADIO_LABEL = "bluetooth.liken.sh/radio=true"

_CGROUPS = Path("/sys/fs/cgroup", PODS_CGROUP)
_POD_LOGS = Path("/var/log/pods")
# In an emulated machine each start of Python takes seconds, and a pod starts Python several times.
_ROLLOUT_SECONDS = 400.0


def install(node: Node, product: Path = PRODUCT, crds: Path = CRDS) -> None:
    """Install the product as deploy/README.md says, and wait for the rollout of both DaemonSets."""
    apply(node, product, crds)
    wait_until_rolled_out(node)


def apply(node: Node, product: Path = PRODUCT, crds: Path = CRDS) -> None:
    """Create the namespace, label the node and apply the manifests. Do not wait for the pods."""
    create_namespace(node.kubectl)
    node.kubectl("label", "node", node.name, RADIO_LABEL, "--overwrite")
    files = [f"--filename={path}" for path in (crds, product, DEVICE_CLASS)]
    node.kubectl("apply", "--server-side", *files, timeout=120)


def wait_until_rolled_out(node: Node) -> None:
    """Wait until a ready pod of each DaemonSet runs on the node."""
    in_time = ("-n", NAMESPACE, f"--timeout={_ROLLOUT_SECONDS:.0f}s")
    for name in (OPERATOR, RELAY):
        node.kubectl("rollout", "status", f"daemonset/{name}", *in_time, timeout=_ROLLOUT_SECONDS)


def uninstall(node: Node, product: Path = PRODUCT) -> None:
    """Delete the installation, and wait for the end of its pods.

    The namespace, the CRDs and the bonds stay. Raises `subprocess.TimeoutExpired` if the deletion
    takes more than a minute.
    """
    node.kubectl("delete", "-f", str(product), "--ignore-not-found", timeout=60)
    pods = ("pod", "--all", "-n", NAMESPACE)
    node.kubectl("wait", "--for=delete", *pods, "--timeout=120s", timeout=150)


def delete_everything(node: Node) -> None:
    """Delete the product with all pairings, as docs/how-to/uninstall.md says."""
    uninstall(node)
    node.kubectl.shell(block("docs/how-to/uninstall.md", "Delete everything"))


class Installation:
    """The product's pods on the lab's node.

    Pods are named by their app: `OPERATOR` or `RELAY`. `logs` gets the logs of all containers.
    """

    def __init__(self, api: Api, node: str, logs: Path) -> None:
        self.node = node
        self.logs = logs
        self._api = api

    async def pods(self, app: str) -> list[Object]:
        """Return the pods of a DaemonSet, including pods that are being deleted."""
        selector = f"app.kubernetes.io/name={app}"
        return await self._api.list(PODS, NAMESPACE, label_selector=selector)

    async def replace_pod(self, app: str) -> None:
        """Delete the pod of a DaemonSet, and wait until a new one is ready."""
        (old,) = await self.pods(app)
        await self._api.delete(PODS, old["metadata"]["name"], NAMESPACE)
        await self.wait_until_replaced(app, old)

    async def wait_until_replaced(self, app: str, old: Object) -> None:
        """Wait until the pod `old` of a DaemonSet is gone, and its only replacement is ready."""

        def is_replaced(pods: list[Object]) -> bool:
            return [is_ready(pod) for pod in pods] == [True] and (
                pods[0]["metadata"]["uid"] != old["metadata"]["uid"]
            )

        await self._wait_for_pods(f"a new pod of {app} is ready", app, is_replaced)

    async def _wait_for_pods(
        self, expected: str, app: str, accept: Callable[[list[Object]], object]
    ) -> None:
        await until_objects(
            expected,
            self._api,
            PODS,
            accept,
            namespace=NAMESPACE,
            selector=("labelSelector", f"app.kubernetes.io/name={app}"),
            logs=self.logs,
            seconds=_ROLLOUT_SECONDS,
        )

    async def kill(self, app: str, container: str) -> Mapping[str, Any]:
        """Kill all processes of a container, and return the container's status before the kill."""
        before = await self.container(app, container)
        (self.cgroup(before) / "cgroup.kill").write_text("1")
        return before

    async def kill_process(self, app: str, container: str, name: str) -> Mapping[str, Any]:
        """Kill the process `name` in a container; return the container's status before the kill.

        If a parent and its child both use that name, the child is killed.
        """
        before = await self.container(app, container)
        os.kill(await self.process_id(app, container, name), signal.SIGKILL)
        return before

    async def process_id(self, app: str, container: str, name: str) -> int:
        """Return the ID of the process `name` in a container; of the child, if there are two."""
        parents = _parents(self.cgroup(await self.container(app, container)), name)
        (pid,) = parents.keys() - parents.values()
        return pid

    async def wait_until_restarted(self, app: str, before: Mapping[str, Any]) -> None:
        """Wait until a container has restarted since the status `before`, and is ready."""
        name = before["name"]
        restarts = before["restartCount"]

        def is_restarted(pods: list[Object]) -> bool:
            return any(
                status["name"] == name and status["restartCount"] > restarts and status["ready"]
                for pod in pods
                for status in container_statuses(pod)
            )

        await self._wait_for_pods(f"{name} runs again", app, is_restarted)

    async def container(self, app: str, name: str) -> Mapping[str, Any]:
        """Return the status of a container in the only pod of a DaemonSet."""
        (pod,) = await self.pods(app)
        return next(status for status in container_statuses(pod) if status["name"] == name)

    def cgroup(self, container: Mapping[str, Any]) -> Path:
        """Return the cgroup folder of a running container, which is named after its ID."""
        identifier = container["containerID"].removeprefix("containerd://")
        return next(_CGROUPS.glob(f"**/{identifier}"))

    async def memory(self) -> dict[str, Memory]:
        """Return the current memory use and the memory limit of each running container."""
        running = (status for status in await self.containers() if "running" in status["state"])
        return {status["name"]: read_memory(self.cgroup(status)) for status in running}

    async def proportional_memory(self) -> dict[str, float]:
        """Return the proportional set size (PSS) of each running container, in MiB.

        In the sum of these values, a shared page counts only once.
        """
        running = (status for status in await self.containers() if "running" in status["state"])
        return {status["name"]: _proportional(self.cgroup(status)) for status in running}

    async def containers(self) -> list[Mapping[str, Any]]:
        """Return the status of each container of the product."""
        return [
            status
            for app in (OPERATOR, RELAY)
            for pod in await self.pods(app)
            for status in container_statuses(pod)
        ]

    def open_log(self, pod: Object, container: str) -> TextIO:
        """Open the newest log of a container. The file stays readable after the pod is deleted."""
        logs = _POD_LOGS.glob(f"*_{pod['metadata']['uid']}/{container}/*.log")
        return max(logs, key=lambda path: int(path.stem)).open()

    def save_logs(self) -> None:
        """Copy the logs of the product's containers to the folder that the host keeps."""
        for folder in _POD_LOGS.glob(f"{NAMESPACE}_*"):
            # The kubelet may delete a log during the copy.
            with suppress(OSError, shutil.Error):
                shutil.copytree(folder, self.logs / folder.name, dirs_exist_ok=True)


def _parents(cgroup: Path, name: str) -> dict[int, int]:
    """Map the PID of each process called `name` in a cgroup to the PID of its parent."""
    parents = {}
    for pid in (cgroup / "cgroup.procs").read_text().split():
        with suppress(FileNotFoundError, ProcessLookupError):  # a probe has ended
            lines = Path("/proc", pid, "status").read_text().splitlines()
            status = dict(line.split(":", 1) for line in lines)
            if status["Name"].strip() == name:
                parents[int(pid)] = int(status["PPid"])
    return parents


def _proportional(cgroup: Path) -> float:
    total = 0
    for pid in (cgroup / "cgroup.procs").read_text().split():
        with suppress(OSError):  # a probe has ended
            total += int(Path(f"/proc/{pid}/smaps_rollup").read_text().split("Pss:")[1].split()[0])
    return total / 1024


def container_statuses(pod: Object) -> list[Mapping[str, Any]]:
    """Return the status of each container of a pod, including init containers and sidecars."""
    status = pod.get("status", {})
    kinds = ("initContainerStatuses", "containerStatuses")
    return [container for kind in kinds for container in status.get(kind) or ()]


def is_ready(pod: Object) -> bool:
    """Return whether the pod's condition Ready is true."""
    conditions = pod.get("status", {}).get("conditions") or ()
    return any(
        condition["type"] == "Ready" and condition["status"] == "True" for condition in conditions
    )
