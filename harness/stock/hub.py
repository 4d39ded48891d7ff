"""The registry that replaces Docker Hub for the node: Debian's base images, busybox and pause."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from harness.cluster import registry
from harness.cluster.components import HOST_FROM_GUEST
from tools import cache, mirrors
from tools.images import base, buildah, host

_SUITES = (base.STABLE, base.TESTING)
# Process 1 ignores a signal without a handler, and systemd would wait 90 s for it at a shutdown.
_PAUSE = ["/bin/sh", "-c", "trap exit TERM; sleep infinity & wait"]


@contextmanager
def running() -> Iterator[str]:
    """Yield the URL under which the node reaches the registry."""
    settings = (mirrors.debian_mirror(), mirrors.apt_options(), mirrors.pip_environment())
    key = cache.key(
        Path(__file__), Path(host.__file__), *_SUITES, json.dumps(settings, sort_keys=True)
    )
    with registry.running(cache.entry(f"stock-hub-{key}", _fill)) as address:
        yield f"http://{address.replace('localhost', HOST_FROM_GUEST)}"


def _fill(storage: Path) -> None:
    buildah.check_host()
    for suite in _SUITES:
        base.provide(suite)
    with registry.running(storage) as address:
        for suite in _SUITES:
            _push(_debian(suite), ["bash"], base.name(suite).replace("docker.io", address))
        _push(_busybox(), ["sh"], f"{address}/library/busybox")
        _push(_busybox(), _PAUSE, f"{address}/library/pause")


def _debian(suite: str) -> str:
    """Return a container with this machine's mirrors, because `./install` passes none to Docker."""
    container = buildah.run("from", "--pull-never", base.name(suite))
    with host.files(suite) as files:
        for target, source in files.items():
            buildah.run("copy", container, source, target)
    return container


def _busybox() -> str:
    container = buildah.run("from", "scratch")
    buildah.run("copy", container, "/usr/bin/busybox", "/bin/busybox")
    buildah.run("run", container, "/bin/busybox", "--install", "-s", "/bin")
    return container


def _push(container: str, command: list[str], name: str) -> None:
    buildah.run("config", f"--cmd={json.dumps(command)}", container)
    options = ("--quiet", "--rm", "--timestamp=0", "--tls-verify=false")
    buildah.run("commit", *options, container, f"docker://{name}")
