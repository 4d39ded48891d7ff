"""Build the images of the samples as folders, for containers in the lab's guest."""

from __future__ import annotations

from pathlib import Path

from tools import cache
from tools.images import base, buildah, host

SAMPLES = Path(__file__).parents[2] / "deploy" / "samples"


def build(sample: str) -> Path:
    """Return the root file system of a sample's image; build it unless it is cached."""
    context = SAMPLES / sample
    key = cache.key(
        *sorted(path for path in context.iterdir() if path.suffix not in (".md", ".yaml"))
    )
    return cache.entry(f"sample-{sample}-{key}", lambda folder: _build(context, folder)) / "root"


def _build(context: Path, folder: Path) -> None:
    buildah.check_host(buildah.NATIVE)
    suite = base.suite_of(context / "Containerfile")
    base.provide(suite)
    root = folder / "root"
    options = ("--layers", "--pull-never", "--network=host", f"--output=type=local,dest={root}")
    with host.volumes(suite) as volumes:
        buildah.run("build", *options, *volumes, context)
    # buildah lets only root enter this folder, but the containers run as another user.
    root.chmod(0o755)
