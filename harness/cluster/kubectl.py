"""Call kubectl as a function. It uses a temporary cache and writes nothing to the home folder."""

from __future__ import annotations

import json
import os
import subprocess
import tempfile
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any

# With fewer garbage collections, a short run of kubectl or Helm needs less processor time:
# https://go.dev/doc/gc-guide#GOGC
GO_SETTINGS = {"GOGC": "400"}


class KubectlError(RuntimeError):
    """kubectl exited with a status other than 0."""

    def __init__(self, arguments: Sequence[str], status: int, stderr: str) -> None:
        self.status = status
        self.stderr = stderr
        super().__init__(f"kubectl {' '.join(arguments)} ended with {status}: {stderr.strip()}")


class Kubectl:
    """A callable that runs kubectl with one kubeconfig.

    `check` is called before each run, and may raise an exception.
    """

    def __init__(
        self, program: Path, kubeconfig: Path, check: Callable[[], None] = lambda: None
    ) -> None:
        self.program = program
        self.kubeconfig = kubeconfig
        self._check = check

    def __call__(self, *arguments: str, stdin: str | None = None, timeout: float = 60.0) -> str:
        """Run kubectl and return its output.

        Raises `KubectlError` if it fails and `subprocess.TimeoutExpired` after `timeout` seconds.
        """
        self._check()
        with tempfile.TemporaryDirectory(prefix="kubectl-") as cache:
            done = subprocess.run(
                [self.program, f"--cache-dir={cache}", *arguments],
                env=os.environ | GO_SETTINGS | {"KUBECONFIG": str(self.kubeconfig)},
                input="" if stdin is None else stdin,
                capture_output=True,
                text=True,
                timeout=timeout,
                check=False,
            )
        if done.returncode:
            raise KubectlError(arguments, done.returncode, done.stderr)
        return done.stdout

    def shell(self, commands: str, folder: Path | None = None, timeout: float = 300.0) -> str:
        """Run shell commands that call this kubectl, such as a block of the manual.

        Returns their output. Raises the same exceptions as a single run of kubectl.
        """
        self._check()
        with tempfile.TemporaryDirectory(prefix="kubectl-") as cache:
            variables = {
                "KUBECONFIG": str(self.kubeconfig),
                "KUBECACHEDIR": cache,
                "PATH": f"{Path(self.program).parent}:{os.environ['PATH']}",
            }
            done = subprocess.run(
                ["sh", "-ec", commands],
                cwd=folder,
                env=os.environ | GO_SETTINGS | variables,
                input="",
                capture_output=True,
                text=True,
                timeout=timeout,
                check=False,
            )
        if done.returncode:
            raise KubectlError([f"in the commands {commands!r}"], done.returncode, done.stderr)
        return done.stdout

    def get(self, *arguments: str) -> dict[str, Any]:
        """Run `kubectl get ... -o json` and return the parsed output."""
        answer: dict[str, Any] = json.loads(self("get", *arguments, "-o", "json"))
        return answer

    def apply(self, *objects: Mapping[str, Any]) -> str:
        """Run `kubectl apply` for the objects in this order."""
        items = {"apiVersion": "v1", "kind": "List", "items": list(objects)}
        return self("apply", "-f", "-", stdin=json.dumps(items))
