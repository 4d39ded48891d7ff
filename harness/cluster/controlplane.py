"""Run a control plane on the host: etcd, kube-apiserver, kube-controller-manager, kube-scheduler.

    with harness.cluster.controlplane.start() as cp:
        cp.kubectl("get", "namespaces")

The components are unprivileged processes on free ports. Each control plane uses its own folder and
certificates. The processes end with the block, even if this process is killed.
"""

from __future__ import annotations

import json
import re
import ssl
import subprocess
import threading
import urllib.error
import urllib.request
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from types import TracebackType
from typing import Any, Self

from harness.cluster import audit, components, ports, rundir
from harness.cluster.binaries import build
from harness.cluster.components import HOST_FROM_GUEST, LOOPBACK, Options, Ports
from harness.cluster.kubeconfig import kubeconfig, write_private
from harness.cluster.kubectl import Kubectl
from harness.cluster.pki import Authority, Pair, new_key, private_pem
from harness.cluster.processes import Component, ComponentDiedError, ComponentGroup
from harness.cluster.tunnel import Tunnel
from harness.waiting import wait_until
from tools.progress import Log, Progress, to_stderr

# Seconds.
_READY_TIMEOUT = 180.0
# How often a start is tried. Another program may take a free port before the component does.
_ATTEMPTS = 3
# The feature gate and the API that add device taints to Kubernetes 1.35. Later releases enable them
# by default.
_DEVICE_TAINTS = {"DRADeviceTaints": True}, {"resource.k8s.io/v1alpha3": True}
# The controller manager creates this account. Until then the API server refuses all pods.
_ACCOUNT = "/api/v1/namespaces/default/serviceaccounts/default"
_PORT_TAKEN = "address already in use"


@dataclass(frozen=True)
class NodeFolder:
    """The folder with the files that a guest needs to become a node.

    It contains node.json with the name of the node, admin.kubeconfig, node.kubeconfig, ca.crt,
    kubelet.crt, kubelet.key and tunnel.json. These files name the host by the address under which
    the guest reaches it.
    """

    name: str
    path: Path


class ControlPlane:
    """A control plane, created by `start` or `create`. The context manager stops it.

    `kubeconfig` and `kubectl` have admin rights. `server` is the address of the API server on
    the host. `guest_kubeconfig` and `guest_server` are the same for use in a guest. `audit` is the
    folder that `harness.cluster.audit.read` reads.
    """

    def __init__(self, binaries: Path, options: Options, log: Log) -> None:
        self.binaries = binaries
        account = rundir.component_account()
        self._log = log
        self._folder = rundir.RunDirectory(account)
        self._lock = threading.Lock()
        self._stopped = False
        self.path = self._folder.path
        self.logs = self.path / "logs"
        self.audit = self.path / "audit"
        self.kubeconfig = self.path / "admin.kubeconfig"
        self.guest_kubeconfig = self.path / "guest.kubeconfig"
        self.kubectl = Kubectl(binaries / "kubectl", self.kubeconfig, self.check)
        self._authority = Authority()
        names = ("api_server", "controller_manager", "scheduler")
        self._ports = Ports(**dict(zip(names, ports.free(len(names)), strict=True)))
        self.server = f"https://{LOOPBACK}:{self._ports.api_server}"
        self.guest_server = f"https://{HOST_FROM_GUEST}:{self._ports.api_server}"
        self._tunnel = Tunnel(self.path / "egress.sock")
        self._write_files()
        self._folder.change_owner()
        self._group = ComponentGroup(binaries, self.logs, account)
        self._options = options

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self.stop()

    @property
    def components(self) -> Mapping[str, Component]:
        """The running components by name."""
        return {component.name: component for component in self._group.components}

    def check(self) -> None:
        """Raise `ComponentDiedError` if a component has ended."""
        if not self._stopped:
            self._group.check()

    def with_datastore(self, change: Callable[[Path], object]) -> None:
        """Stop the API server and etcd, call `change` with etcd's folder, and start both again."""
        for name in ("kube-apiserver", "etcd"):
            self._group.stop(self.components[name], 1 if name != "etcd" else 20)
        change(self.path / "etcd")
        self._folder.change_owner()
        self._start_api_server()

    def node_folder(self, name: str) -> NodeFolder:
        """Write the credentials for a node with this name; see `NodeFolder`."""
        folder = self.path / "nodes" / name
        folder.mkdir(parents=True, exist_ok=True)
        kubelet = self._authority.server(f"system:node:{name}", [name, LOOPBACK])
        node = self._authority.client(f"system:node:{name}", ["system:nodes"])
        gateway = {
            "host": HOST_FROM_GUEST,
            "port": self._tunnel.port,
            "token": self._tunnel.token,
            "node": name,
        }
        files: dict[str, str | bytes] = {
            "ca.crt": self._authority.pair.certificate,
            "kubelet.crt": kubelet.certificate,
            "kubelet.key": kubelet.key,
            "node.kubeconfig": self._kubeconfig(self.guest_server, "node", node),
            "admin.kubeconfig": self.guest_kubeconfig.read_bytes(),
            "tunnel.json": json.dumps(gateway),
            "node.json": json.dumps(
                {"name": name, "feature_gates": dict(self._options.feature_gates)}
            ),
        }
        for file, content in files.items():
            write_private(folder / file, content)
        return NodeFolder(name, folder)

    def user_kubeconfig(self, user: str, groups: Sequence[str] = (), guest: bool = False) -> Path:
        """Return a kubeconfig for a user without permissions, for tests of RBAC."""
        server = self.guest_server if guest else self.server
        text = self._kubeconfig(server, "user", self._authority.client(user, groups))
        name = user.replace("/", "_").replace(":", "_")
        return write_private(self.path / f"user-{name}{'-guest' * guest}.kubeconfig", text)

    def stop(self) -> None:
        """Stop the components and delete the folder. Can be called more than once."""
        if self._end():
            self._folder.remove()

    def abandon(self) -> None:
        """Stop the components and keep the folder with the logs."""
        if self._end():
            self._folder.release()

    def _end(self) -> bool:
        with self._lock:
            if self._stopped:
                return False
            self._stopped = True
        self._group.close()
        self._tunnel.close()
        return True

    def launch(self) -> None:
        """Start the components and wait until they are ready. After an error their logs remain."""
        try:
            with Progress("starting the control plane", self._log) as progress:
                progress.detail = f"logs in {self.logs}"
                self._launch()
        except BaseException:
            self.abandon()
            raise

    def _launch(self) -> None:
        """Start the components in order, and wait until each is ready."""
        run = self.path
        group = self._group
        options = self._options
        self._start_api_server()
        manager = components.controller_manager(run, self._ports, options)
        group.spawn("kube-controller-manager", manager)
        group.spawn("kube-scheduler", components.scheduler(run, self._ports, options))
        self._wait_ready(self._ports.controller_manager, "/healthz")
        self._wait_ready(self._ports.scheduler, "/healthz")
        self._wait_ready(self._ports.api_server, _ACCOUNT, _is_account)
        group.on_death(lambda death: self._log(str(death)))

    def _start_api_server(self) -> None:
        run = self.path
        group = self._group
        group.spawn("etcd", components.etcd(run), folder=run)
        group.spawn("kube-apiserver", components.api_server(run, self._ports, self._options))
        self._wait_ready(self._ports.api_server, "/readyz")

    def _wait_ready(
        self, port: int, path: str, is_ready: Callable[[str], bool] = "ok".__eq__
    ) -> None:
        context = ssl.create_default_context(cafile=str(self.path / "pki" / "ca.crt"))
        pki = self.path / "pki"
        context.load_cert_chain(pki / "kubelet-client.crt", pki / "kubelet-client.key")

        def look() -> str:
            self._group.check()
            return _probe(f"https://{LOOPBACK}:{port}{path}", context)

        expected = f"port {port} is ready ({path})"
        wait_until(look, expected, accept=is_ready, seconds=_READY_TIMEOUT, error=TimeoutError)

    def _kubeconfig(self, server: str, user: str, pair: Pair) -> str:
        return kubeconfig(server, self._authority.pair.certificate, user, pair)

    def _write_files(self) -> None:
        for folder in ("pki", "logs", "nodes", "etcd", "audit"):
            # etcd requires that only its owner can access the data folder.
            (self.path / folder).mkdir(mode=0o700)
        self._write_keys()
        admin = self._authority.client("admin", ["system:masters"])
        write_private(self.kubeconfig, self._kubeconfig(self.server, "admin", admin))
        write_private(self.guest_kubeconfig, self._kubeconfig(self.guest_server, "admin", admin))
        for name in ("controller-manager", "scheduler"):
            pair = self._authority.client(f"system:kube-{name}")
            text = self._kubeconfig(self.server, name, pair)
            write_private(self.path / f"{name}.kubeconfig", text)
        write_private(self.path / "egress.json", components.egress(self.path))
        write_private(self.path / "audit.json", audit.policy())

    def _write_keys(self) -> None:
        pki = self.path / "pki"
        pairs = {
            "ca": self._authority.pair,
            "server": self._authority.server("kube-apiserver", components.SERVER_NAMES),
            "kubelet-client": self._authority.client("kubelet-client", ["system:masters"]),
        }
        for name, pair in pairs.items():
            write_private(pki / f"{name}.crt", pair.certificate)
            write_private(pki / f"{name}.key", pair.key)
        write_private(pki / "accounts.key", private_pem(new_key()))


def _is_account(response: str) -> bool:
    return '"kind":"ServiceAccount"' in response


def _probe(url: str, context: ssl.SSLContext) -> str:
    """Return the response of a health endpoint, `ok` if the component is healthy."""
    try:
        with urllib.request.urlopen(url, context=context, timeout=5) as response:
            text: str = response.read().decode(errors="replace")
            return text
    except urllib.error.HTTPError as error:
        with error:
            return error.read().decode(errors="replace")
    except OSError as error:
        return str(error)


def create(
    *,
    feature_gates: Mapping[str, bool] | None = None,
    runtime_config: Mapping[str, bool] | None = None,
    api_server_flags: Sequence[str] = (),
    binaries: Path | None = None,
    log: Log = to_stderr,
) -> ControlPlane:
    """Return a control plane that does not run yet. Its method `launch` starts it.

    Its folders can already be shared with a guest, so that both start at the same time. Without
    `binaries`, the first call builds the components, which takes minutes. The feature gates apply
    to every component, and the other options to kube-apiserver. This function also deletes the
    folders of control planes whose processes have been killed. Raises `build.BuildError`.
    """
    binaries = binaries or build.binaries(log)
    rundir.delete_stale(rundir.component_account())
    gates, apis = _DEVICE_TAINTS if version(binaries)[1] == 35 else ({}, {})
    options = Options(
        {**gates, **(feature_gates or {})},
        {**apis, **(runtime_config or {})},
        tuple(api_server_flags),
    )
    return ControlPlane(binaries, options, log)


def start(**options: Any) -> ControlPlane:
    """Start a control plane and wait until it is ready. Takes the arguments of `create`.

    Raises `build.BuildError`, `ComponentDiedError` if a component does not accept its flags, and
    `TimeoutError`.
    """
    for attempt in range(1, _ATTEMPTS + 1):
        control_plane = create(**options)
        try:
            control_plane.launch()
        except ComponentDiedError as death:
            if _PORT_TAKEN not in death.tail or attempt == _ATTEMPTS:
                raise
        else:
            return control_plane
    raise AssertionError("unreachable")


def version(binaries: Path) -> tuple[int, ...]:
    """Return the Kubernetes version of the programs in this folder, such as (1, 37, 2)."""
    command = [str(binaries / "kube-apiserver"), "--version"]
    output = subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout
    return tuple(int(number) for number in re.findall(r"\d+", output)[:3])
