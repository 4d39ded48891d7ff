"""Finds the configuration of the containerd that runs the pods."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Literal

CdiOption = Literal["on", "off", "absent"]

# The configuration -> the units that start this containerd. Where a distribution of Kubernetes has
# its own, the last one is Docker's.
_SERVICES = {
    "var/lib/rancher/k3s/agent/etc/containerd/config.toml": "'k3s*'",
    "var/lib/rancher/rke2/agent/etc/containerd/config.toml": "'rke2-*'",
    "etc/k0s/containerd.toml": "'k0s*'",
    "var/snap/microk8s/current/args/containerd.toml": "snap.microk8s.daemon-containerd",
    "etc/containerd/config.toml": "containerd",
}


def read_cdi(read: Callable[[str], str | None]) -> tuple[CdiOption | None, str]:
    """Return the option `enable_cdi`, None if it is not known, and the service that reads it."""
    for path, service in _SERVICES.items():
        if (text := read(path)) is not None:
            return _option(text), service
    return None, "containerd"


def _option(text: str) -> CdiOption | None:
    if found := re.search(r"^\s*enable_cdi\s*=\s*(true|false)", text, re.MULTILINE):
        return "on" if found[1] == "true" else "off"
    has_imports = re.search(r"""^\s*imports\s*=\s*\[\s*["']""", text, re.MULTILINE)
    return None if has_imports else "absent"
