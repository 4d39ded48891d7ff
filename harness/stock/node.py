"""Type commands on a running node as its user, and observe it from outside."""

from __future__ import annotations

import os
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from harness.cluster.client import ApiClient
from harness.cluster.kubectl import Kubectl
from harness.shared.terminal import Terminal
from harness.stock.devices import Device
from harness.waiting import wait_until

NAME = "stock"
CLONE = "bluetooth.liken.sh"
# The variable with the folder of a node that `python -m harness.stock` keeps running.
KEPT = "STOCK_NODE"
_SECONDS = 600.0


class StockNode:
    """The node with this folder, which another process may have booted.

    `api` and `kubectl` run on the host, so they take no time from the node and work while k3s is
    stopped. Use them only to observe.
    """

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.logs = (folder / "logs").resolve()
        self.api = ApiClient(folder / "kubeconfig")
        self.kubectl = Kubectl(folder / "bin/kubectl", folder / "kubeconfig")
        self.gamepad = Device(folder, "gamepad")
        self.keyboard = Device(folder, "keyboard")
        self.sensor = Device(folder, "sensor")
        self.ssh = ("ssh", "-F", str(folder / "ssh"), NAME)

    @contextmanager
    def terminal(self, commands: str, seconds: float = _SECONDS) -> Iterator[Terminal]:
        """Start commands in the clone, on a terminal. The first one that fails ends them."""
        command = (*self.ssh, "-tt", f"set -e; cd {CLONE}\n{commands}")
        environment = {"PATH": os.environ["PATH"]}
        self._record(f"$ {commands}")
        with Terminal(*command, environment=environment, columns=120, timeout=seconds) as terminal:
            try:
                yield terminal
            finally:
                self._record(terminal.plain)

    def run(self, commands: str) -> tuple[int, str]:
        """Run commands to their end, and return the exit status and the output."""
        with self.terminal(commands) as terminal:
            return terminal.finish(), terminal.plain.replace("\r", "").strip()

    def type(self, commands: str) -> str:
        """Run commands that have to succeed, and return their output."""
        status, output = self.run(commands)
        assert status == 0, f"{commands}\nended with {status}:\n{output}"
        return output

    def wait(self, expected: str, done: Callable[[], object], seconds: float = _SECONDS) -> None:
        """Wait until `done` returns true. `expected` names the state in the AssertionError."""
        self._record(f"# waiting until {expected}")
        wait_until(done, f"{expected} (logs: {self.logs})", seconds=seconds, interval=2)

    def containers(self, namespace: str) -> dict[str, dict[str, Any]]:
        """Return the status of each container in a namespace, by its name."""
        pods: Any = self.api.get(f"/api/v1/namespaces/{namespace}/pods")
        return {
            container["name"]: container
            for pod in pods["items"]
            for kind in ("initContainerStatuses", "containerStatuses")
            for container in pod["status"].get(kind, [])
        }

    def reboot(self) -> None:
        """Reboot, and wait until the node is Ready again."""
        before = self._ready_boot()
        # The connection may end before the command does, so its status means nothing.
        self.run("sudo systemctl reboot")
        self.wait_for_boot(before)

    def wait_for_boot(self, before: str = "") -> None:
        """Wait until the node is Ready with another boot ID, and all its units have started."""
        self.wait("the node is Ready", lambda: self._ready_boot() not in ("", before), 900)
        self.type("systemctl is-system-running --wait || ! systemctl --failed --no-pager")

    def _ready_boot(self) -> str:
        node = self.api.get(f"/api/v1/nodes/{NAME}")
        return str(node["status"]["nodeInfo"]["bootID"]) if node and _is_ready(node) else ""

    def _record(self, text: str) -> None:
        with (self.logs / "terminal.log").open("a") as log:
            print(time.strftime("[%H:%M:%S]"), text, file=log)


def _is_ready(node: dict[str, Any]) -> bool:
    conditions = node.get("status", {}).get("conditions", [])
    return ("Ready", "True") in (
        (condition["type"], condition["status"]) for condition in conditions
    )
