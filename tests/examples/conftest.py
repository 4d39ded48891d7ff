"""Each library alone: its wheel and what that requires, in a folder of its own."""

import shutil
import subprocess
import tempfile
from pathlib import Path

import pytest

from harness.vm.hooks import GuestPreparation
from tools import lock

HERE = Path(__file__).parent
PACKAGES = HERE.parents[1] / "packages"


def install(*arguments):
    subprocess.run(
        ["uv", "pip", "install", "--quiet", f"--constraint={lock.FILE}", "--reinstall", *arguments],
        cwd=PACKAGES,
        check=True,
    )


@pytest.hookimpl(optionalhook=True)
def pytest_lab_prepare(config, items, tree):
    """The guest has no network, so the host installs the libraries for the guest's Python."""
    if not any(HERE in item.path.parents for item in items):
        return None
    folder = Path(tempfile.mkdtemp())
    config.add_cleanup(lambda: shutil.rmtree(folder))
    version = next(tree.glob("opt/venv/lib/python3*")).name.removeprefix("python")
    for names in (["inputid"], ["bluezclient"], ["uinputrelay", "inputid"]):
        install(
            f"--python-version={version}",
            f"--target={folder / names[0]}",
            *(f"./{name}" for name in names),
        )
    return GuestPreparation(folders={"/run/libraries": folder})


@pytest.fixture(scope="session")
def environment(tmp_path_factory):
    """Return the folder with the programs of a new environment for a library and its extra `testing`."""

    def of(library):
        folder = tmp_path_factory.getbasetemp() / library
        if not folder.exists():
            subprocess.run(["uv", "venv", "--quiet", folder], check=True)
            install(f"--python={folder}", f"./{library}[testing]")
        return folder / "bin"

    return of
