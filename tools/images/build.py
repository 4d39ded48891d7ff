"""Build the images of deploy/images and export them as OCI archives to the cache."""

from __future__ import annotations

import re
import shutil
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tools import cache
from tools.images import base, buildah, host
from tools.images.buildah import NATIVE
from tools.progress import print_progress

ROOT = Path(__file__).parents[2]
_RECIPES = "deploy/images"
RECIPES = ROOT / _RECIPES
# buildah keeps an image for each instruction. All tests need about 150, and each edit adds about 10
# small ones.
_MOST_CACHED = 400
# The stages that are the same in several Containerfiles.
_SHARED_STAGES = ("base", "python")
_VERSION = re.compile(r'^__version__ = "(.+)"', re.MULTILINE)


def names(repository: Path = ROOT) -> list[str]:
    """Return the names of all images: the folders of deploy/images with a Containerfile."""
    return sorted(path.parent.name for path in repository.glob(f"{_RECIPES}/*/Containerfile"))


def version() -> str:
    """Return the version of the operator, which is the tag of every image."""
    text = (ROOT / "packages/operator/src/bluetooth_operator/__init__.py").read_text()
    match = _VERSION.search(text)
    assert match, "bluetooth_operator has no __version__"
    return match[1]


def reference(name: str, tag: str = "") -> str:
    """Return the complete name by which a container runtime finds the image after the import.

    The default tag is the version.
    """
    return f"docker.io/library/{name}:{tag or version()}"


def archive(name: str, architecture: str = NATIVE) -> Path:
    """Return the OCI archive of an image; build it if its sources have changed.

    Its folder is named by the hash of the sources, so each checkout gets the image of its own code.
    """

    def make(folder: Path) -> None:
        export(name, folder / f"{name}.tar", architecture)

    key = cache.key(*_content(name))
    return cache.recent_entry(f"{name}-{architecture}", key, make) / f"{name}.tar"


def archives() -> list[Path]:
    """Return the OCI archive of each image, for this machine's architecture."""
    with ThreadPoolExecutor() as pool:
        return list(pool.map(archive, names()))


def copy_for_users(name: str, architecture: str = NATIVE) -> Path:
    """Copy the archive of an image to the path that deploy/images/README.md names, and return it.

    Archives for other architectures than this machine's are in a folder of their own.
    """
    folder = cache.home() / "images" / ("" if architecture == NATIVE else architecture)
    folder.mkdir(parents=True, exist_ok=True)
    return Path(shutil.copy(archive(name, architecture), folder))


def _content(name: str) -> Iterator[str | Path]:
    """Yield the inputs of an image's cache key: its name, its Containerfile and the copied files.

    Each copied file follows its relative path.
    """
    yield reference(name)
    recipe = RECIPES / name / "Containerfile"
    yield recipe
    ignored = ignored_folders()
    for source in copied(recipe.read_text()):
        path = ROOT / source
        for file in sorted(path.rglob("*")) if path.is_dir() else [path]:
            relative = file.relative_to(ROOT)
            if file.is_file() and not ignored.intersection(relative.parts):
                yield str(relative)
                yield file


def ignored_folders() -> set[str]:
    """Return the names of the folders that .dockerignore excludes at any depth."""
    lines = (ROOT / ".dockerignore").read_text().splitlines()
    return {line.removeprefix("**/") for line in lines if line.startswith("**/")}


def copied(recipe: str) -> list[str]:
    """Return the paths that the COPY instructions of a Containerfile take from the repository."""
    lines = re.findall(r"^COPY +(?!--from)(.+)", recipe, re.MULTILINE)
    return [source for line in lines for source in line.split()[:-1] if not source.startswith("--")]


def export(
    name: str,
    result: Path,
    architecture: str = NATIVE,
    *,
    repository: Path = ROOT,
    tag: str = "",
) -> None:
    """Build an image from the sources in `repository`, and write it to an OCI archive.

    Several threads or processes can call this at the same time.
    """
    buildah.check_host(architecture)
    _delete_old_layers(architecture)
    with cache.lock(_layers_lock(architecture), shared=True):
        print_progress(f"building the image {name} for {architecture}")
        _build_shared_stages(name, architecture, repository)
        identifier = image(name, architecture, repository=repository, tag=tag)
        target = f"oci-archive:{result}:{reference(name, tag)}"
        buildah.run("push", "--quiet", identifier, target, architecture=architecture)
        print_progress(f"the image {name} has {result.stat().st_size / 1e6:.1f} MB")


def _build_shared_stages(name: str, architecture: str, repository: Path) -> None:
    """Build the stages that an image shares with others, or wait for the build that has begun.

    Otherwise each of the images that are built at the same time would build these stages itself.
    """
    recipe = repository / _RECIPES / name / "Containerfile"
    for stage in _SHARED_STAGES:
        if re.search(f"^FROM .* AS {stage}$", recipe.read_text(), re.MULTILINE):
            with cache.lock(cache.home() / f".stage-{stage}-{architecture}.lock"):
                _build(recipe, repository, architecture, f"--target={stage}")


def _layers_lock(architecture: str) -> Path:
    """Return the lock file that keeps cached layers from being deleted during a build."""
    return cache.home() / f".buildah-{architecture}.lock"


def _delete_old_layers(architecture: str) -> None:
    """Delete the cached layers once there are many. The next build then takes minutes."""

    def are_too_many() -> bool:
        cached = buildah.run("images", "--all", "--quiet", architecture=architecture)
        return len(cached.splitlines()) > _MOST_CACHED

    if are_too_many():
        with cache.lock(_layers_lock(architecture)):
            # Another build may have deleted them, and built new ones, while this one has waited.
            if are_too_many():
                buildah.run("rmi", "--prune", "--force", architecture=architecture)


def image(
    name: str,
    architecture: str = NATIVE,
    *options: str,
    repository: Path = ROOT,
    tag: str = "",
) -> str:
    """Build an image in buildah's storage with these additional options; returns its ID.

    The ID is a hash of the content and the settings.
    """
    recipe = repository / _RECIPES / name / "Containerfile"
    return _build(recipe, repository, architecture, *options, f"--tag={reference(name, tag)}")


def _build(recipe: Path, repository: Path, architecture: str, *options: str) -> str:
    suite = base.suite_of(recipe)
    base.provide(suite, architecture)
    with host.volumes(suite) as volumes:
        output = buildah.run(
            "build",
            # Unchanged instructions are not run again.
            "--layers",
            "--pull-never",
            "--network=host",
            f"--arch={architecture}",
            # Use a fixed time, because the times of the files are part of the image.
            "--timestamp=0",
            *volumes,
            *options,
            f"--file={recipe}",
            repository,
            architecture=architecture,
        )
    return output.splitlines()[-1]
