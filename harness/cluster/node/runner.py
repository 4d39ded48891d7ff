"""Run a Kubernetes node in the lab's guest: containerd and kubelet.

The node joins the control plane on the host. This module runs in the guest as root, and uses the
folders that the host shares with the guest:

    node = harness.cluster.node.runner.start()
    node.kubectl("get", "pods")

`python -m harness.cluster.node.runner` runs a node in the foreground until SIGTERM.
"""

from __future__ import annotations

import contextlib
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import threading
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from types import TracebackType
from typing import Any, Self
from urllib.parse import urlsplit

from harness.cluster.client import ApiClient
from harness.cluster.components import KUBERNETES_SERVICE
from harness.cluster.kubectl import Kubectl
from harness.cluster.node import config as nodeconfig
from harness.cluster.processes import Component, ComponentDiedError, ComponentGroup
from harness.waiting import wait_until
from tools.progress import Log, Progress, to_stderr

# The guest starts as the node `NAME`. `Node.replace` switches between the two names.
NAME = "lab"
OTHER_NAME = "other"
# Where the guest mounts the host's folders. Environment variables can override the first three; see
# `Folders.from_environment`.
NODES = "/run/k8s/nodes"
BINARIES = "/run/k8s/bin"
LOGS = "/run/k8s"
AUDIT = "/run/k8s/audit"
_CGROUP = Path("/sys/fs/cgroup")
_KUBELET_ROOT = Path("/var/lib/kubelet")
_MODULES = ("overlay", "bridge", "veth")
# The folders of the product and of containerd in /run, which a simulated reboot deletes.
_LOST_AT_REBOOT = ("/run/bluetooth.liken.sh", "/run/cdi", "/run/containerd")
# Seconds. These waits usually take a few seconds, but an emulated machine is slow.
_SOCKET_TIMEOUT = 120.0
_READY_TIMEOUT = 300.0
_POLL = 0.5
# An emulated machine has enough memory but a slow CPU, so let Go collect garbage less often.
_GO_ENVIRONMENT = {"GOGC": "400"}
# Both times are much longer than the kernel's defaults, because QEMU empties its caches of
# addresses and of code at each switch to another process.
_TIME_SLICE_NANOSECONDS = 16_000_000
_TIMER_SLACK_NANOSECONDS = 10_000_000
_WEIGHT_OF_PODS = 1000


class NodeError(RuntimeError):
    """The node could not be set up or did not become ready."""


@dataclass(frozen=True)
class Folders:
    """The folders that the host shares with the guest."""

    # The node's certificates and kubeconfigs; see `harness.cluster.controlplane.NodeFolder`.
    credentials: Path
    binaries: Path
    # The folder to which the node writes its logs.
    logs: Path

    @staticmethod
    def from_environment() -> Folders:
        """Return the folders that CLUSTER_NODE, CLUSTER_BINARIES and CLUSTER_LOGS name.

        A default applies to each variable that is not set.
        """
        return Folders(
            Path(os.environ.get("CLUSTER_NODE", f"{NODES}/{NAME}")),
            Path(os.environ.get("CLUSTER_BINARIES", BINARIES)),
            Path(os.environ.get("CLUSTER_LOGS", LOGS)),
        )


class Node:
    """A running node, created by `start`. The context manager stops it.

    `kubeconfig` and `kubectl` have admin rights in the cluster. `logs` is the folder with
    containerd.log, kubelet.log and agent.log.
    """

    def __init__(self, folders: Folders, log: Log = to_stderr) -> None:
        self._log = log
        self._configure(folders)

    def _configure(self, folders: Folders) -> None:
        config = json.loads((folders.credentials / "node.json").read_text())
        self.name: str = config["name"]
        self.folders = folders
        self.logs = folders.logs
        self.kubeconfig = folders.credentials / "admin.kubeconfig"
        self.kubectl = Kubectl(folders.binaries / "kubectl", self.kubeconfig, self.check)
        self.api = ApiClient(folders.credentials / "node.kubeconfig")
        self._gates: Mapping[str, bool] = config["feature_gates"]
        self._group = ComponentGroup(folders.binaries, folders.logs, None)
        self._processes: dict[str, Component] = {}

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self.stop()

    def check(self) -> None:
        """Raise `ComponentDiedError` if a process of the node has ended."""
        self._group.check()

    def launch(self) -> None:
        """Configure the guest, start all processes, and wait until the node is Ready."""
        with Progress(f"starting node {self.name}", self._log) as progress:
            progress.detail = "configuring the machine"
            self._prepare()
            progress.detail = "containerd"
            self.start_containerd()
            self._start_agent()
            self.start_kubelet()
            progress.detail = "waiting for Ready"
            self.wait_ready()

    def start_containerd(self) -> None:
        """Start containerd in its own cgroup and wait for its socket."""
        # Move containerd to its cgroup after it has started. Its shims then start in that cgroup.
        arguments = ["--config", "/etc/containerd/config.toml"]
        self._spawn("containerd", arguments, "containerd", _GO_ENVIRONMENT)
        cgroup = _CGROUP / "containerd"
        cgroup.mkdir(exist_ok=True)
        (cgroup / "cgroup.procs").write_text(str(self._processes["containerd"].pid))
        self._wait("answer from containerd", _SOCKET_TIMEOUT, _accepts_connections)

    def start_kubelet(self) -> None:
        """Start the kubelet without waiting for it; see `wait_ready`."""
        arguments = [
            f"--config={_KUBELET_ROOT}/config.json",
            f"--kubeconfig={self.folders.credentials}/node.kubeconfig",
            f"--hostname-override={self.name}",
            f"--node-ip={nodeconfig.ADDRESS}",
            # No test needs cAdvisor's metrics, so let it read the cgroups rarely.
            "--housekeeping-interval=60s",
            "--v=2",
        ]
        self._spawn("kubelet", arguments, environment=_GO_ENVIRONMENT)

    def stop_kubelet(self) -> None:
        """Stop the kubelet. Its pods keep running."""
        self._stop("kubelet")

    def stop_containerd(self) -> None:
        """Stop containerd. Its containers keep running."""
        self._stop("containerd")

    def restart_kubelet(self) -> None:
        """Restart the kubelet, and wait until the new process has reported the node as Ready."""
        self.stop_kubelet()
        before = self._last_heartbeat()
        self.start_kubelet()
        self._wait(
            "report of the new kubelet", _READY_TIMEOUT, lambda: self._last_heartbeat() != before
        )
        self.wait_ready()

    def restart_containerd(self) -> None:
        """Restart containerd, and wait until the node is Ready."""
        self.stop_containerd()
        self.start_containerd()
        self.wait_ready()

    def reboot(self) -> None:
        """Simulate a reboot: end all programs and containers, clear their state in /run, restart.

        The kernel keeps running, so a test keeps its emulated controllers.
        """
        self.stop()
        self._start_again(self.folders)

    def replace(self) -> None:
        """Simulate a reboot as another node, with the other name but with the same radios.

        The old Node object stays in the cluster, as if that node had been switched off.
        """
        self.stop()
        # Unmount lazily, because this folder still contains the mounts of the pods.
        _run(["umount", "--lazy", str(_KUBELET_ROOT)])
        credentials = self.folders.credentials.with_name(OTHER_NAME if self.name == NAME else NAME)
        self._start_again(replace(self.folders, credentials=credentials))

    def _start_again(self, folders: Folders) -> None:
        self._configure(folders)
        self.launch()

    def wait_ready(self, timeout: float = _READY_TIMEOUT) -> None:
        """Wait until the API server reports the node as Ready.

        Raises `NodeError` with the node's conditions after `timeout` seconds.
        """
        self._wait(f"condition Ready of node {self.name}", timeout, self._is_ready)

    def stop(self) -> None:
        """Stop all processes, then kill the remaining containers."""
        self._group.close()
        for name in (nodeconfig.PODS_CGROUP, "containerd"):
            with contextlib.suppress(OSError):
                (_CGROUP / name / "cgroup.kill").write_text("1")

    def _prepare(self) -> None:
        for folder in _LOST_AT_REBOOT:
            shutil.rmtree(folder, ignore_errors=True)
        self.logs.mkdir(parents=True, exist_ok=True)
        for module in _MODULES:
            _run(["modprobe", module])
        _mount_tmpfs(_KUBELET_ROOT)
        # The kubelet and the containers have to see each other's mounts.
        _run(["mount", "--make-rshared", "/"])
        Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
        if (time_slice := Path("/sys/kernel/debug/sched/base_slice_ns")).exists():  # Linux 6.6
            time_slice.write_text(str(_TIME_SLICE_NANOSECONDS))
        _prefer_pods()
        _run(_route_service(self.api.server))
        for name in nodeconfig.CDI_FOLDERS:
            Path(name).mkdir(parents=True, exist_ok=True)
        files = {
            "/etc/containerd/config.toml": nodeconfig.containerd(),
            "/etc/cni/net.d/10-pods.conflist": nodeconfig.cni(),
            f"{_KUBELET_ROOT}/config.json": nodeconfig.kubelet(
                self.folders.credentials, self._gates
            ),
        }
        for path, text in files.items():
            Path(path).parent.mkdir(parents=True, exist_ok=True)
            Path(path).write_text(text)

    def _start_agent(self) -> None:
        tunnel = self.folders.credentials / "tunnel.json"
        self._spawn(
            "agent",
            ["-m", "harness.cluster.node.agent", str(tunnel)],
            sys.executable,
            {"PYTHONPATH": str(Path(__file__).parents[3])},
        )

    def _spawn(
        self,
        name: str,
        arguments: list[str],
        program: str | None = None,
        environment: Mapping[str, str] | None = None,
    ) -> None:
        path = None if program is None else _find(program)
        self._processes[name] = self._group.spawn(name, arguments, path, environment)
        _wake_rarely(self._processes[name].pid)

    def _stop(self, name: str) -> None:
        self._group.stop(self._processes.pop(name), 15.0)

    def _conditions(self) -> list[dict[str, Any]]:
        node = self.api.get(f"/api/v1/nodes/{self.name}") or {}
        conditions: list[dict[str, Any]] = node.get("status", {}).get("conditions", [])
        return conditions

    def _is_ready(self) -> bool:
        return self._ready_condition().get("status") == "True"

    def _last_heartbeat(self) -> str:
        return str(self._ready_condition().get("lastHeartbeatTime", ""))

    def _ready_condition(self) -> dict[str, Any]:
        return next((item for item in self._conditions() if item["type"] == "Ready"), {})

    def _wait(self, expected: str, timeout: float, done: Callable[[], bool]) -> None:
        def look() -> bool | OSError:
            self.check()
            try:
                return bool(done())
            except OSError as error:
                return error

        def failure(text: str) -> NodeError:
            return NodeError(f"{text}\n{self._describe_conditions()}; logs: {self.logs}")

        wait_until(
            look,
            expected,
            accept=lambda result: result is True,
            seconds=timeout,
            interval=_POLL,
            error=failure,
        )

    def _describe_conditions(self) -> str:
        try:
            conditions = self._conditions()
        except OSError as error:
            return str(error)
        return "; ".join(
            f"{condition['type']}={condition['status']} {condition.get('message', '')}"
            for condition in conditions
        )


def start(folders: Folders | None = None, log: Log = to_stderr) -> Node:
    """Start a node and wait until it is Ready.

    Raises `NodeError` or `ComponentDiedError`, after stopping all processes.
    """
    node = Node(folders or Folders.from_environment(), log)
    try:
        node.launch()
    except BaseException:
        node.stop()
        raise
    return node


def _find(program: str) -> Path:
    for folder in os.environ.get("PATH", os.defpath).split(os.pathsep):
        if (path := Path(folder) / program).is_file():
            return path
    raise NodeError(f"{program} is not installed in the guest")


def _route_service(server: str) -> list[str]:
    """Return the command that sends connections for the Service `kubernetes` to the API server.

    kube-proxy does this on other nodes. The rule is only for pods that use the host's network.
    """
    service = ["--destination", KUBERNETES_SERVICE, "--protocol", "tcp", "--dport", "443"]
    target = ["--jump", "DNAT", "--to-destination", urlsplit(server).netloc]
    return ["iptables", "--table", "nat", "--append", "OUTPUT", *service, *target]


def _prefer_pods() -> None:
    """Create the cgroup of all pods, with a weight that favours them when the CPU is busy.

    On two processors the kubelet gives all pods together a weight of 79, while the tests, udevd,
    the kubelet and containerd get 100 each. In an emulated machine these four can occupy both
    processors. The operator and the relay would then wait for seconds and lose their connection,
    which taints every controller.
    """
    controllers = (_CGROUP / "cgroup.controllers").read_text().split()
    (_CGROUP / "cgroup.subtree_control").write_text(" ".join(f"+{name}" for name in controllers))
    pods = _CGROUP / nodeconfig.PODS_CGROUP
    pods.mkdir(exist_ok=True)
    (pods / "cpu.weight").write_text(str(_WEIGHT_OF_PODS))


def _wake_rarely(pid: int) -> None:
    """Make a new process and its future threads and children preempt other processes rarely.

    This sets a large timer slack and the policy SCHED_BATCH. Otherwise a busy Go program wakes a
    thread every 20 microseconds (runtime/proc.go, sysmon). The containers inherit these settings,
    so do not measure delays in a pod of this node.
    """
    Path(f"/proc/{pid}/timerslack_ns").write_text(str(_TIMER_SLACK_NANOSECONDS))
    os.sched_setscheduler(pid, os.SCHED_BATCH, os.sched_param(0))


def _accepts_connections() -> bool:
    with socket.socket(socket.AF_UNIX) as probe:
        probe.connect(nodeconfig.CONTAINERD_SOCKET)
    return True


def _mount_tmpfs(folder: Path) -> None:
    """Mount a tmpfs unless something is mounted there."""
    folder.mkdir(parents=True, exist_ok=True)
    if not folder.is_mount():
        _run(["mount", "-t", "tmpfs", "none", str(folder)])


def _run(command: list[str], timeout: float = 60.0) -> None:
    done = subprocess.run(command, capture_output=True, text=True, timeout=timeout, check=False)
    if done.returncode:
        raise NodeError(f"{' '.join(command)} ended with {done.returncode}: {done.stderr.strip()}")


def main() -> int:
    """Run a node until SIGTERM or SIGINT, and print its progress unless `--quiet` is given."""
    log: Log = (lambda _: None) if "--quiet" in sys.argv[1:] else to_stderr
    stopped = threading.Event()
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: stopped.set())
    try:
        with start(log=log) as node:
            log(f"ready {node.name}")
            while not stopped.wait(1.0):
                node.check()
    except (NodeError, ComponentDiedError) as error:
        print(error, file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
