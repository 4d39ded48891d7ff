"""Reads from containerd's configuration file whether CDI, which gives devices to pods, is on.

The module knows where k3s, RKE2, k0s, MicroK8s and a plain containerd keep that file.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Literal

CdiOption = Literal["on", "off", "absent"]

# The path of each known configuration file, and the systemd units that start its containerd. The
# first file that exists counts. If a distribution of Kubernetes brings its own containerd, the last
# file belongs to Docker's.
_SERVICES = {
    "var/lib/rancher/k3s/agent/etc/containerd/config.toml": "'k3s*'",
    "var/lib/rancher/rke2/agent/etc/containerd/config.toml": "'rke2-*'",
    "etc/k0s/containerd.toml": "'k0s*'",
    "var/snap/microk8s/current/args/containerd.toml": "snap.microk8s.daemon-containerd",
    "etc/containerd/config.toml": "containerd",
}


def read_cdi(read: Callable[[str], str | None]) -> tuple[CdiOption | None, str]:
    """Return containerd's option `enable_cdi`, and the systemd unit that runs this containerd.

    The option is None if it cannot be determined. `read` returns the text of a file, given its path
    relative to the root folder, or None if the file cannot be read.
    """
    for path, service in _SERVICES.items():
        if (text := read(path)) is not None:
            return _option(text), service
    return None, "containerd"


def _option(text: str) -> CdiOption | None:
    """Return whether `enable_cdi` is "on", "off" or "absent" in a configuration of containerd.

    The result is None if the option is absent, but an imported file might set it.
    """
    if found := re.search(r"^\s*enable_cdi\s*=\s*(true|false)", text, re.MULTILINE):
        return "on" if found[1] == "true" else "off"
    has_imports = re.search(r"""^\s*imports\s*=\s*\[\s*["']""", text, re.MULTILINE)
    return None if has_imports else "absent"
