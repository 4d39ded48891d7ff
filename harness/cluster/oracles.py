"""Test oracles: Kubernetes' own code, whose results the tests compare with draplugin's results.

`oracle/` evaluates selectors with Kubernetes' CEL library. `apiserver131/` is the API server of
1.31, the last release that serves resource.k8s.io/v1alpha3 with suitableNodes.
"""

from __future__ import annotations

import json
import shutil
import subprocess
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from harness.cluster import components, rundir
from harness.cluster.binaries import build
from harness.cluster.components import Options
from harness.cluster.controlplane import ControlPlane
from tools import cache
from tools.progress import Log, to_stderr

_HERE = Path(__file__).parent
_OLD_GATES = {"DynamicResourceAllocation": True, "DRAControlPlaneController": True}
_OLD_APIS = {"resource.k8s.io/v1alpha3": True}
_NEW_APIS = {f"resource.k8s.io/{version}": True for version in ("v1", "v1beta2", "v1beta1")}


def cel_program() -> Path:
    """Return the program with Kubernetes' CEL library; compile it if it is not cached."""
    return build.program(_HERE / "oracle", "oracle", ("-trimpath", "-ldflags=-s -w"))


def ask_cel(pairs: Iterable[tuple[str, Mapping[str, Any]]]) -> list[dict[str, Any]]:
    """Evaluate pairs of expression and device with Kubernetes' CEL library; see oracle/main.go."""
    program = cel_program()
    lines = (
        json.dumps({"expression": expression, "device": device}) for expression, device in pairs
    )
    done = subprocess.run(
        [program], input="\n".join(lines), capture_output=True, text=True, check=True
    )
    return [json.loads(line) for line in done.stdout.splitlines()]


class ApiServer(ControlPlane):
    """An API server and etcd, without controllers and scheduler."""

    def launch(self) -> None:
        """Start etcd and the API server, and wait until the API server is ready."""
        self._group.spawn("etcd", components.etcd(self.path), folder=self.path)
        server = components.api_server(self.path, self._ports, self._options)
        self._group.spawn("kube-apiserver", server)
        self._wait_ready(self._ports.api_server, "/readyz")


def start_new(binaries: Path | None = None, log: Log = to_stderr) -> ApiServer:
    """Start an API server that serves all versions of resource.k8s.io that it supports.

    The context manager stops it.
    """
    return _start(binaries or build.binaries(log), Options(runtime_config=_NEW_APIS), log)


def start_old(log: Log = to_stderr) -> ApiServer:
    """Start an API server of 1.31 that serves resource.k8s.io/v1alpha3 with suitableNodes.

    The context manager stops it.
    """
    return _start(old_binaries(log), Options(_OLD_GATES, _OLD_APIS), log)


def _start(binaries: Path, options: Options, log: Log) -> ApiServer:
    rundir.delete_stale(rundir.component_account())
    server = ApiServer(binaries, options, log)
    try:
        server.launch()
    except BaseException:
        server.abandon()
        raise
    return server


def old_binaries(log: Log = to_stderr) -> Path:
    """Return the folder with the API server of 1.31; compile it if it is not cached."""
    source = _HERE / "apiserver131"
    newer = build.binaries(log)
    version = build.kubernetes_version((source / "go.mod").read_text())
    program = build.program(source, "kube-apiserver", build.flags(version), log)

    def make(folder: Path) -> None:
        # Copy the programs, because the components' account cannot follow links to other folders.
        shutil.copy(program, folder)
        for name in ("etcd", "kubectl"):
            shutil.copy(newer / name, folder)

    return cache.entry(f"copies131-{cache.key(str(program), str(newer))}", make)
