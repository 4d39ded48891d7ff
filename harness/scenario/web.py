"""Run the web page in tests, and create logins for it with `kubectl bluetooth`."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

from harness.cluster.controlplane import ControlPlane
from tools.manifests import DEPLOY


def plugin(kubeconfig: Path, *arguments: str, binaries: Path | None = None) -> str:
    """Run `kubectl bluetooth`, and return its output. `binaries` is the folder with kubectl."""
    command = [sys.executable, "-m", "kubectl_bluetooth", *arguments, f"--kubeconfig={kubeconfig}"]
    path = f"{binaries or Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"
    return subprocess.check_output(command, text=True, env=os.environ | {"PATH": path})


def component(kubectl: Callable[..., str], **settings: str) -> str:
    """Return the objects of the component web, with its ConfigMap patched as the manual says."""
    metadata = {"name": "bluetooth-web", "namespace": "bluetooth-web"}
    patch = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": settings}
    components = ["components/web"]
    if re.search("restart|play", settings.get("ALLOW", "")):
        components.append("components/web-programs")
    content = {"components": components, "patches": [{"patch": json.dumps(patch)}]}
    with TemporaryDirectory() as folder:
        shutil.copytree(DEPLOY / "components", Path(folder, "components"))
        Path(folder, "kustomization.yaml").write_text(json.dumps(content))
        return kubectl("kustomize", folder)


def invite(kubeconfig: Path, name: str, url: str, binaries: Path | None = None) -> str:
    """Create an invitation to the web page with the plugin, and return its link."""
    options = (f"--url={url}", "--link-only")
    return plugin(kubeconfig, "invite", name, *options, binaries=binaries).strip()


@contextmanager
def web_page(cluster: ControlPlane) -> Iterator[str]:
    """Serve the page on this machine's loopback, as an administrator does; yield its URL."""
    cluster.kubectl("create", "namespace", "bluetooth-web")
    options = (f"--kubeconfig={cluster.kubeconfig}", "--listen=127.0.0.1:0", "--allow=block,unpair")
    command = [sys.executable, "-m", "bluetooth_web", *options]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout is not None
        try:
            found = re.search(r"is at (\S+)\.", process.stdout.readline())
            assert found, "bluetooth-web has not started"
            yield found[1]
        finally:
            process.terminate()
