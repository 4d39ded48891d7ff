"""Run the programs of a built image on this machine, without a container runtime."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from uuid import uuid4

from tools.images import build, buildah

# With this processor, QEMU refuses instructions that a Raspberry Pi 4 lacks. It is also much faster
# than QEMU's default, whose pointer authentication is expensive to emulate.
_RASPBERRY_PI_4 = "--env=QEMU_CPU=cortex-a72"


@dataclass(frozen=True)
class Container:
    """A container made from an image. `root` is the folder with its files."""

    image: str
    name: str
    root: Path
    architecture: str

    @property
    def site_packages(self) -> Path:
        """The folder with the wheels, which does not exist in an image without Python."""
        return next(self.root.glob("opt/venv/lib/python*/site-packages"), self.root / "none")

    def run(self, *command: str, options: Sequence[str] = ()) -> str:
        """Run a command in the container and return its output. Raises BuildError if it fails.

        `options` are passed to `buildah run`.
        """
        processor = (_RASPBERRY_PI_4,) if self.architecture == "arm64" else ()
        arguments = (*processor, *options, self.name, "--", *command)
        return buildah.run("run", *arguments, architecture=self.architecture)


@contextmanager
def create(image: str, architecture: str = buildah.NATIVE) -> Iterator[Container]:
    """Yield a container made from the image with this name, and delete it afterwards."""
    run = partial(buildah.run, architecture=architecture)
    # Use the archive and not the image's name in buildah's storage. That name refers to the last
    # build of any checkout.
    archive = f"oci-archive:{build.archive(image, architecture)}"
    name = run("from", "--quiet", f"--arch={architecture}", f"--name={uuid4().hex}", archive)
    try:
        yield Container(image, name, Path(run("mount", name)), architecture)
    finally:
        run("rm", name)
