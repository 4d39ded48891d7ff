"""`harness.cluster.node.store` does not unpack the stable images again when other images change."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from harness.cluster.node import images, store
from harness.vm import root
from harness.vm.disk import Disk

# The tests run the containerd of the guest's root file system, which the first test builds.
pytestmark = [pytest.mark.images, pytest.mark.timeout(3600)]


@pytest.fixture
def tree(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The guest's root file system. The disks of the test go to a cache of its own."""
    built = root.build().tree
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    return built


def archive(folder: Path, name: str, content: str) -> Path:
    path = folder / f"{name}-{content}.tar"
    images.write([images.Image(f"localhost/{name}:1", {"file": content.encode()}, ["/file"])], path)
    return path


def read(disk: Disk, path: str) -> str:
    command = ["/usr/sbin/debugfs", "-R", f"cat {path}", disk.image]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout


def test_an_edit_replaces_only_the_main_disk(tree: Path, tmp_path: Path) -> None:
    stable = [archive(tmp_path, "game", "large")]
    old_main, old_stable, _ = store.disks(tree, [archive(tmp_path, "product", "old")], stable)
    main, same_stable, own = store.disks(tree, [archive(tmp_path, "product", "new")], stable)

    assert same_stable == old_stable
    assert main != old_main
    [snapshots] = same_stable.folders
    assert read(same_stable, f"{snapshots}/1/fs/file") == "large"
    assert read(main, f"{snapshots}/1/fs/file") == ""
    assert own.folders == (f"{snapshots}/2",)
    assert read(own, f"{snapshots}/2/fs/file") == "new"


def test_images_with_the_same_first_layer_are_on_one_disk(tree: Path, tmp_path: Path) -> None:
    product = archive(tmp_path, "product", "shared")
    release = archive(tmp_path, "release", "shared")
    assert len(store.disks(tree, [product], [release])) == 1
