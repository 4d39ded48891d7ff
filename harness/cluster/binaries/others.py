"""Get the components of another Kubernetes release than the pinned one: `pytest --kubernetes`."""

from __future__ import annotations

import shutil
from pathlib import Path
from tempfile import TemporaryDirectory

from harness.cluster.binaries import build, modules, packaged
from tools import cache
from tools.progress import Log, to_stderr

# No package contains these, so they are compiled: the release that k3s ships, and the next one.
_COMPILED = {"1.36": "1.36.8", "1.38": "1.38.0-rc.0"}
RELEASES = (packaged.RELEASE, *_COMPILED)


def binaries(release: str, log: Log = to_stderr) -> Path:
    """Return the folder with the components of one of `RELEASES`."""
    if release == packaged.RELEASE:
        return build.packaged_binaries()
    version = _COMPILED[release]
    name = f"controlplane-{version}-{cache.key(build.SOURCE / 'main.go')}"
    return cache.entry(name, lambda folder: _compile(version, folder, log))


def _compile(version: str, folder: Path, log: Log) -> None:
    # The go.mod requires only Kubernetes, so Go takes all other versions from that release.
    head = modules.head("controlplane", version, build.go_mod_of(version, log))
    with TemporaryDirectory() as name:
        source = Path(name)
        shutil.copy(build.SOURCE / "main.go", source)
        (source / "go.mod").write_text(f"{head}\nrequire k8s.io/kubernetes v{version}\n")
        build.tidy(source, log)
        build.compile_into(folder, log, source)
