"""An edit of our code replaces one small layer of an image, and leaves the dependencies alone."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from tools.images import build, sizes

# The first test builds the images.
pytestmark = [pytest.mark.images, pytest.mark.release("rebuild"), pytest.mark.timeout(3600)]

LARGEST_UPDATE = 5  # MB, compressed


def copy_sources(name: str, folder: Path) -> None:
    recipe = f"deploy/images/{name}/Containerfile"
    ignore = shutil.ignore_patterns(*build.ignored_folders())
    for source in (".dockerignore", recipe, *build.copied((build.ROOT / recipe).read_text())):
        (folder / source).parent.mkdir(parents=True, exist_ok=True)
        if (build.ROOT / source).is_dir():
            shutil.copytree(build.ROOT / source, folder / source, ignore=ignore)
        else:
            shutil.copy(build.ROOT / source, folder / source)


@pytest.mark.parametrize(
    ("name", "module"),
    [
        ("bluetooth-operator", "packages/operator/src/bluetooth_operator/__main__.py"),
        ("uinputrelay", "packages/uinputrelay/src/uinputrelay/__main__.py"),
    ],
)
def test_an_edit_replaces_only_the_layer_with_our_packages(name, module, tmp_path) -> None:
    def export(label: str) -> list[sizes.Layer]:
        archive = tmp_path / f"{label}.tar"
        build.export(name, archive, repository=sources, tag="layers-test")
        return sizes.layers(archive)

    sources = tmp_path / "sources"
    copy_sources(name, sources)
    # Not the cached archive, which can be older than the cached layers and their Debian packages.
    before = export("before")
    with (sources / module).open("a") as file:
        file.write("# An edit.\n")
    after = export("after")

    [changed] = [layer for layer in after if layer not in before]
    assert changed.compressed / sizes.MEGABYTE < LARGEST_UPDATE
    # A container runtime unpacks every layer above a changed one again.
    below = after[: after.index(changed)]
    assert any(folder.endswith("/pyudev") for layer in below for folder in layer.folders)
