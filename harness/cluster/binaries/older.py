"""Get the components of an older Kubernetes release that users run, for `pytest --kubernetes`."""

from __future__ import annotations

import shutil
from pathlib import Path
from tempfile import TemporaryDirectory

from harness.cluster.binaries import build, follow, packaged
from tools import cache
from tools.progress import Log, to_stderr

# The release that k3s ships. No package contains it, so it is compiled like the newest release.
_COMPILED = "1.36.8"
RELEASES = (packaged.RELEASE, _COMPILED.rpartition(".")[0])


def binaries(release: str, log: Log = to_stderr) -> Path:
    """Return the folder with the components of one of `RELEASES`."""
    if release == packaged.RELEASE:
        return build.packaged_binaries()
    key = cache.key(build.SOURCE / "main.go")
    return cache.entry(f"controlplane-{_COMPILED}-{key}", lambda folder: _compile(folder, log))


def _compile(folder: Path, log: Log) -> None:
    with TemporaryDirectory() as name:
        source = Path(name)
        shutil.copy(build.SOURCE / "main.go", source)
        (source / "go.mod").write_text(_go_mod((build.SOURCE / "go.mod").read_text()))
        build.tidy(source, log)
        build.compile_into(folder, log, source)


def _go_mod(newest: str) -> str:
    """Return a go.mod for the older release, derived from the go.mod of the newest release.

    It requires only Kubernetes, so that Go takes the versions of all other modules from that
    release.
    """
    head = newest.partition("\nrequire")[0]
    head = follow.moved(head, *follow.STAGING_MODULES, _COMPILED)
    return f"{head}\nrequire k8s.io/kubernetes v{_COMPILED}\n"
