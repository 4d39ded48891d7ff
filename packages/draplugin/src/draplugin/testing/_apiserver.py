"""Start a real kube-apiserver with etcd for tests.

The environment variable `KUBEBUILDER_ASSETS` names the directory of the programs `etcd` and
`kube-apiserver`, as for envtest of controller-runtime.
"""

from __future__ import annotations

import json
import os
import re
import secrets
import shutil
import socket
import ssl
import subprocess
import tempfile
import time
import urllib.error
import urllib.request
from collections.abc import Mapping, Sequence
from pathlib import Path

from draplugin import _etcd

ASSETS = "KUBEBUILDER_ASSETS"
PROGRAMS = ("etcd", "kube-apiserver")
START_TIMEOUT = 90.0


class ApiServerNotFound(Exception):  # noqa: N818 - the reason for skipping a test
    """The programs `etcd` and `kube-apiserver` are not installed."""


def find_assets(environment: Mapping[str, str] | None = None) -> Path:
    """Return the directory of the programs. Raises ApiServerNotFound if one is missing."""
    named = (os.environ if environment is None else environment).get(ASSETS)
    if not named:
        raise ApiServerNotFound(
            f"{ASSETS} is not set: it names a directory with {' and '.join(PROGRAMS)}"
        )
    missing = [name for name in PROGRAMS if not os.access(Path(named) / name, os.X_OK)]
    if missing:
        raise ApiServerNotFound(f"{ASSETS}={named} has no program {' nor '.join(missing)}")
    return Path(named)


class LocalApiServer:
    """An API server with etcd on a free port of the loopback interface, in a temporary directory.

    `assets` is the directory of the programs `etcd` and `kube-apiserver`. `flags` are arguments of
    kube-apiserver, such as `--feature-gates=...`. The server runs inside a `with` block. On
    Kubernetes 1.32 and 1.33, Dynamic Resource Allocation is switched on.
    """

    def __init__(self, assets: Path, flags: Sequence[str] = ()) -> None:
        self._assets = Path(assets).absolute()
        self._flags = tuple(flags)
        self._directory = Path(tempfile.mkdtemp(prefix="apiserver-"))
        #: The path of a kubeconfig with administrator rights.
        self.kubeconfig = self._directory / "kubeconfig"
        # The server creates this file. It contains the server's certificate and the CA certificate.
        self._certificate = self._directory / "certs" / "apiserver.crt"
        self._token = secrets.token_urlsafe(32)
        self._processes: list[subprocess.Popen[bytes]] = []
        self.url = ""

    def __enter__(self) -> LocalApiServer:
        """Start etcd and kube-apiserver, and wait until the API server is ready."""
        port = _free_port()
        self.url = f"https://127.0.0.1:{port}"
        try:
            (self._directory / "tokens").write_text(f"{self._token},admin,admin,system:masters\n")
            self._spawn("etcd", *_etcd.arguments(self._directory))
            self._spawn("kube-apiserver", *self._apiserver_flags(port))
            self._wait_ready()
            self._write_kubeconfig()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *exc: object) -> None:
        """Kill both processes and delete their directory."""
        for process in reversed(self._processes):
            process.kill()
            process.wait()
        self._processes.clear()
        shutil.rmtree(self._directory, ignore_errors=True)

    def _spawn(self, name: str, *flags: str) -> None:
        with (self._directory / f"{name}.log").open("wb") as log:
            command = [str(self._assets / name), *flags]
            folder = self._directory if name == "etcd" else None
            self._processes.append(subprocess.Popen(command, stdout=log, stderr=log, cwd=folder))

    def _apiserver_flags(self, port: int) -> list[str]:
        directory = self._directory
        return [
            f"--etcd-servers={_etcd.url(directory)}",
            "--bind-address=127.0.0.1",
            f"--secure-port={port}",
            f"--cert-dir={directory}/certs",
            f"--token-auth-file={directory}/tokens",
            "--authorization-mode=RBAC",
            "--service-account-issuer=https://kubernetes.default.svc",
            f"--service-account-key-file={directory}/certs/apiserver.key",
            f"--service-account-signing-key-file={directory}/certs/apiserver.key",
            "--service-cluster-ip-range=10.0.0.0/24",
            # No controller creates service accounts here.
            "--disable-admission-plugins=ServiceAccount",
            *_flags_for_dra(self._assets / "kube-apiserver"),
            *self._flags,
        ]

    def _write_kubeconfig(self) -> None:
        cluster = {"server": self.url, "certificate-authority": str(self._certificate)}
        config = {
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [{"name": "local", "cluster": cluster}],
            "users": [{"name": "admin", "user": {"token": self._token}}],
            "contexts": [{"name": "local", "context": {"cluster": "local", "user": "admin"}}],
            "current-context": "local",
        }
        self.kubeconfig.touch(mode=0o600)
        self.kubeconfig.write_text(json.dumps(config))

    def _wait_ready(self) -> None:
        deadline = time.monotonic() + START_TIMEOUT
        while not self._ready():
            if any(process.poll() is not None for process in self._processes):
                raise RuntimeError(f"a server exited during the start:\n{self._logs()}")
            if time.monotonic() > deadline:
                raise TimeoutError(f"not ready after {START_TIMEOUT:.0f} s:\n{self._logs()}")
            time.sleep(0.1)

    def _ready(self) -> bool:
        if not self._certificate.exists():
            return False
        try:
            context = ssl.create_default_context(cafile=str(self._certificate))
            headers = {"Authorization": f"Bearer {self._token}"}
            request = urllib.request.Request(f"{self.url}/readyz", headers=headers)  # noqa: S310
            with urllib.request.urlopen(request, timeout=5, context=context):  # noqa: S310
                return True
        except (urllib.error.URLError, OSError, ssl.SSLError):
            return False

    def _logs(self) -> str:
        return "\n".join(
            f"--- {path.name}\n{path.read_text(errors='replace')[-2000:]}"
            for path in sorted(self._directory.glob("*.log"))
        )


def _flags_for_dra(program: Path) -> list[str]:
    """Return the flags that switch DRA on in a release of Kubernetes that has it off by default."""
    version = subprocess.run([program, "--version"], capture_output=True, text=True, check=False)
    if not re.search(r"\bv1\.3[23]\.", version.stdout):
        return []
    return [
        "--feature-gates=DynamicResourceAllocation=true",
        "--runtime-config=resource.k8s.io/v1beta1=true",
    ]


def _free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])
