"""Collect the node's files that differ between runs: the user's home, k3s, and settings.

They are the second disk, which guest/init mounts or copies to their places.
"""

from __future__ import annotations

import json
import shutil
import subprocess
from collections.abc import Mapping
from pathlib import Path
from urllib.parse import urlsplit

from harness.cluster.components import KUBERNETES_SERVICE
from harness.cluster.controlplane import ControlPlane
from harness.cluster.node import config as nodeconfig
from harness.stock import sensor, source
from harness.stock.node import CLONE, NAME
from harness.stock.system import USER, USER_ID
from tools.images import earlier

_GUEST = Path(__file__).with_name("guest")
_AGENT = "rancher/k3s/agent"
_KUBECONFIG = "etc/rancher/k3s/k3s.yaml"
# Debian stable has containerd 1.7, and k3s has version 2, as the lab does.
_RUNTIME = ("containerd", "containerd-shim-runc-v2", "ctr", "runc")


def add_user(folder: Path, public_key: str, *, with_release: bool) -> Path:
    """Add a user with sudo and a clone of this repository. Returns the folder of the clone.

    With `with_release`, the user also gets the files of the newest release.
    """
    home = folder / "home" / USER
    source.copy(home / CLONE)
    if with_release:
        earlier.check_out(earlier.newest_release(), home / source.RELEASE)
    shutil.copytree(sensor.libraries(), home / "libraries")
    _write(home, {".ssh/authorized_keys": public_key})
    _write(folder, {"etc/sudoers.d/user": f"{USER} ALL=(ALL) NOPASSWD: ALL\n"})
    subprocess.run(["chown", "-R", f"{USER_ID}:{USER_ID}", home], check=True)
    return home / CLONE


def add_system(folder: Path, hub: str) -> None:
    """Add the boot script, the units, the host name, and the registry for Docker and containerd."""
    shutil.copytree(_GUEST, folder / "guest")
    docker = {"registry-mirrors": [hub], "insecure-registries": [urlsplit(hub).netloc]}
    files = {
        "etc/hostname": f"{NAME}\n",
        "etc/hosts": f"127.0.0.1 localhost\n127.0.1.1 {NAME}\n",
        "etc/docker/daemon.json": json.dumps(docker),
        f"{_AGENT}/etc/containerd/certs.d/docker.io/hosts.toml": f'server = "{hub}"\n',
    }
    _write(folder, files)


def add_k3s(folder: Path, cluster: ControlPlane, lab: Path) -> None:
    """Add what guest/k3s needs. The container runtime comes from the tree `lab`."""
    programs = folder / "rancher/k3s/data/current/bin"
    programs.mkdir(parents=True)
    for name in _RUNTIME:
        shutil.copy(next(lab.glob(f"usr/*bin/{name}")), programs)
    shutil.copy(cluster.binaries / "kubectl", programs)
    shutil.copy(cluster.binaries / "kubelet", programs / "k3s-server")
    shutil.copytree(_GUEST.parents[1] / "cluster", folder / "python/harness/cluster")
    credentials = cluster.node_folder(NAME).path
    direct = shutil.ignore_patterns("*.kubeconfig")
    shutil.copytree(credentials, folder / _AGENT, ignore=direct, dirs_exist_ok=True)
    for name, target in {"admin": _KUBECONFIG, "node": f"{_AGENT}/kubelet.kubeconfig"}.items():
        text = (credentials / f"{name}.kubeconfig").read_text()
        _write(folder, {target: text.replace(cluster.guest_server, "https://127.0.0.1:6443")})
        (folder / target).chmod(0o600)
    files = {
        "etc/default/k3s": f"API_SERVER={urlsplit(cluster.guest_server).netloc}\n"
        f"API_SERVICE={KUBERNETES_SERVICE}\nNODE_IP={nodeconfig.ADDRESS}\n",
        f"{_AGENT}/etc/containerd/config.toml": (_GUEST / "containerd.toml").read_text(),
        f"{_AGENT}/etc/cni/net.d/10-pods.conflist": nodeconfig.cni(),
        f"{_AGENT}/kubelet.json": _kubelet(),
    }
    _write(folder, files)


def _kubelet() -> str:
    differences = {
        "containerRuntimeEndpoint": "unix:///run/k3s/containerd/containerd.sock",
        "cgroupDriver": "systemd",
        "cgroupRoot": "/",
    }
    return json.dumps(json.loads(nodeconfig.kubelet(Path("/var/lib", _AGENT), {})) | differences)


def _write(folder: Path, files: Mapping[str, str]) -> None:
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
