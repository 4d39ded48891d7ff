"""Build the images with Debian's programs, for pods on the lab's node."""

from __future__ import annotations

from pathlib import Path

from tools import cache
from tools.images import base, buildah, host

CONTEXT = Path(__file__).with_name("programs")
# The fixture that returns the name of an image -> its stage in the Containerfile.
STAGES = {
    "programs_image": "programs",
    "large_programs_image": "large-programs",
    "other_programs_image": "other-programs",
}


def reference(stage: str) -> str:
    """Return the name of the image that is built from this stage of the Containerfile."""
    return f"localhost/{stage}:1"


def archive(stage: str) -> Path:
    """Return the OCI archive of an image; build it if it is not cached."""
    # The bytecode for the guest appears in this folder too, and differs in each clone.
    files = sorted(path for path in CONTEXT.rglob("*") if path.is_file() and path.suffix != ".pyc")
    entry = cache.recent_entry(stage, cache.key(*files), lambda folder: _build(stage, folder))
    return entry / "image.tar"


def _build(stage: str, folder: Path) -> None:
    buildah.check_host(buildah.NATIVE)
    suite = base.suite_of(CONTEXT / "Containerfile")
    base.provide(suite)
    name = reference(stage)
    options = ("--layers", "--pull-never", "--network=host", f"--target={stage}", f"--tag={name}")
    with host.volumes(suite) as volumes:
        buildah.run("build", *options, *volumes, CONTEXT)
    target = f"oci-archive:{folder}/image.tar:{name}"
    buildah.run("push", "--quiet", "--disable-compression", name, target)
