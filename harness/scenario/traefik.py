"""A real Traefik on this machine's loopback, which reads the Ingresses of one namespace."""

from __future__ import annotations

import socket
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from tools import conda


@contextmanager
def traefik(kubeconfig: Path, namespace: str, log: Path) -> Iterator[dict[int, int]]:
    """Run Traefik with the same entry points as in k3s, while the block runs.

    Yield a mapping from the ports 80 and 443 to the loopback ports that replace them.
    """
    with ExitStack() as stack:
        free = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(2)]
        plain, secure = (listener.getsockname()[1] for listener in free)
    options = (
        "--global.checkNewVersion=false",
        "--global.sendAnonymousUsage=false",
        f"--entryPoints.web.address=127.0.0.1:{plain}",
        f"--entryPoints.websecure.address=127.0.0.1:{secure}",
        "--entryPoints.websecure.http.tls=true",
        f"--providers.kubernetesIngress.namespaces={namespace}",
        # The page is not a pod in these tests, and Kubernetes refuses an endpoint on loopback.
        "--providers.kubernetesIngress.allowExternalNameServices=true",
    )
    command = [str(conda.program("traefik")), *options]
    environment = {"KUBECONFIG": kubeconfig}
    with (
        log.open("w") as output,
        subprocess.Popen(command, env=environment, stdout=output, stderr=output) as process,
    ):
        try:
            yield {80: plain, 443: secure}
        finally:
            process.kill()
