"""The builder of the guest's root file system: cache keys, initramfs, error messages."""

from __future__ import annotations

import shutil
import subprocess
from dataclasses import replace
from pathlib import Path
from typing import IO

import pytest

from harness.vm import cpio, kernel, root
from harness.vm.options import Options
from harness.vm.recipe import HERE, RECIPES, STABLE, TESTING, Recipe
from tools import needs

BASE = RECIPES[STABLE]

CHANGES = {
    "a package": replace(BASE, packages=(*BASE.packages, "strace")),
    "the release": replace(BASE, suite=TESTING),
    "a step": replace(BASE, steps=("true",)),
    "another btvirt": replace(BASE, btvirt_source="newest"),
    "no Python packages": replace(BASE, requirements=""),
    "an initramfs module": replace(BASE, initramfs=("virtio_blk",)),
    "the kernel of another recipe": replace(BASE, kernel_of="forky"),
}


@pytest.mark.parametrize("changed", CHANGES.values(), ids=CHANGES.keys())
def test_a_recipe_with_other_content_has_another_key(changed: Recipe) -> None:
    assert changed.key() != BASE.key()


def test_the_default_guest_takes_no_package_from_debian_testing() -> None:
    recipe = RECIPES[Options().root]
    assert (recipe.suite, recipe.kernel_of, recipe.btvirt_source) == ("trixie", "", "tested")


def test_the_modules_to_load_at_boot_do_not_change_the_key() -> None:
    assert replace(BASE, modules=("uinput",)).key() == BASE.key()


@pytest.mark.parametrize("recipe", RECIPES.values(), ids=RECIPES.keys())
def test_every_python_package_is_pinned(recipe: Recipe) -> None:
    lines = (HERE / recipe.requirements).read_text().splitlines() if recipe.requirements else []
    assert [line for line in lines if line[:1] != "#" and "==" not in line] == []


# -- the initramfs

MODULES_DEP = """\
kernel/fs/ext4/ext4.ko.xz: kernel/fs/jbd2/jbd2.ko.xz kernel/fs/mbcache.ko.xz
kernel/fs/jbd2/jbd2.ko.xz:
kernel/fs/mbcache.ko.xz:
kernel/drivers/block/virtio_blk.ko.xz:
kernel/lib/crc-itu-t.ko.xz:
"""


def test_a_module_is_loaded_once_and_after_its_dependencies() -> None:
    names = ["virtio_blk", "ext4", "jbd2", "crc_itu_t", "built_in"]
    assert kernel.load_order(MODULES_DEP, names) == [
        "kernel/drivers/block/virtio_blk.ko.xz",
        "kernel/fs/mbcache.ko.xz",
        "kernel/fs/jbd2/jbd2.ko.xz",
        "kernel/fs/ext4/ext4.ko.xz",
        "kernel/lib/crc-itu-t.ko.xz",
    ]


@pytest.mark.skipif(not shutil.which("cpio"), reason="cpio is missing: ./dev setup installs it")
def test_an_archive_has_each_folder_before_its_files_and_belongs_to_root() -> None:
    data = cpio.archive({"bin/sh": cpio.file(b"shell", 0o755), "order": cpio.file(b"")})
    listing = subprocess.check_output(["cpio", "--list", "--verbose", "--quiet"], input=data)
    rows = [line.split() for line in listing.decode().splitlines()]
    assert data.startswith(b"070701")
    assert [(row[0], row[2], row[4], row[-1]) for row in rows] == [
        ("drwxr-xr-x", "root", "0", "bin"),
        ("-rwxr-xr-x", "root", "5", "bin/sh"),
        ("-rw-r--r--", "root", "0", "order"),
    ]


# -- failed and finished builds

FAILURES = {
    "an old keyring": (
        "W: GPG error: forky InRelease: NO_PUBKEY 6ED0E7B8",
        "install a newer debian-archive-keyring",
    ),
    "a stale mirror": ("E: Release file for forky/InRelease is expired", "Check-Valid-Until"),
    "a full disk": ("dpkg: error: No space left on device", "3 GB"),
}


@pytest.mark.parametrize(("line", "hint"), FAILURES.values(), ids=FAILURES.keys())
def test_the_error_of_a_build_has_the_step_the_log_and_a_hint(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, line: str, hint: str
) -> None:
    def step(_work: root.Root, log: IO[str]) -> None:
        root._run(["sh", "-c", 'echo "$0"; exit 5', line], log)

    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    monkeypatch.setattr(root, "_check_host", lambda: None)
    monkeypatch.setattr(root, "_STEPS", (("the step", step),))
    with pytest.raises(root.BuildError) as caught:
        root.build()
    message = str(caught.value)
    assert "cannot build the root file system trixie; failed step: the step" in message
    assert line in message
    assert hint in message
    assert Path(message.rpartition("complete log: ")[2]).read_text().strip() == line
    assert not list(root.cache().glob("root-*"))


def test_a_root_file_system_is_built_only_once(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    built = []

    def step(work: root.Root, _log: IO[str]) -> None:
        built.append(work.name)

    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    monkeypatch.setattr(root, "_check_host", lambda: None)
    monkeypatch.setattr(needs.Need, "exists", lambda _need: True)
    monkeypatch.setattr(root, "_STEPS", (("the step", step),))
    assert root.build() == root.build()
    assert built == [STABLE]
    assert root.build().path == root.cache() / f"root-trixie-{BASE.key()}"
