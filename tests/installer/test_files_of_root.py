"""No other user can change a file that the installer leaves for root to run."""

import os
import shutil
import stat
import subprocess
import sys
from pathlib import Path

import pytest

from harness.scenario.installer import ROOT

SOURCE = "packages/kubectl-bluetooth/src/kubectl_bluetooth"
REQUIREMENTS = "deploy/images/bluetooth-operator/plugin/requirements.txt"
# The step that installs the plugin, without a builder and without links in the folders of this computer.
INSTALL_PLUGIN = f"""
. ./deploy/installer/plugin.sh
PLUGIN=$1
say() {{ :; }}
find_python() {{ python={sys.executable}; }}
link_plugin() {{ :; }}
download_libraries() {{ mkdir -m 777 "$1/rich" "$1/segno" "$1/yaml"; install -m 666 /dev/null "$1/rich/__init__.py"; }}
umask 022
install_plugin
"""


@pytest.fixture
def plugin(tmp_path: Path) -> Path:
    """Install the plugin from a clone in which its main module is a link to a file of a user."""
    clone = tmp_path / "clone"
    shutil.copytree(ROOT / "deploy/installer", clone / "deploy/installer")
    for folder in (clone / SOURCE, (clone / REQUIREMENTS).parent):
        folder.mkdir(parents=True)
    (clone / REQUIREMENTS).touch()
    (clone / SOURCE / "__init__.py").touch()
    (tmp_path / "of-a-user.py").write_text("def main(): print('installed')")
    (clone / SOURCE / "__main__.py").symlink_to(tmp_path / "of-a-user.py")
    subprocess.run(["sh", "-euc", INSTALL_PLUGIN, "-", tmp_path / "plugin"], cwd=clone, check=True)
    return tmp_path / "plugin"


def writable_for_others(*folders: Path) -> list[Path]:
    paths = [path for folder in folders for path in (folder, *folder.rglob("*"))]
    others = stat.S_IWGRP | stat.S_IWOTH
    return [path for path in paths if not path.is_symlink() and path.stat().st_mode & others]


def output_of(plugin: Path, **variables: str) -> str:
    program = plugin / "kubectl-bluetooth"
    return subprocess.check_output([program], env=os.environ | variables, text=True)


def test_only_the_owner_can_write_to_the_plugin_and_its_libraries(plugin):
    assert (plugin / "libraries/rich/__init__.py").exists()
    assert writable_for_others(plugin) == []


def test_a_later_change_of_the_clone_does_not_reach_the_plugin(plugin, tmp_path):
    (tmp_path / "of-a-user.py").write_text("def main(): print('changed by a user')")
    assert output_of(plugin) == "installed\n"


def test_the_plugin_ignores_the_python_variables_of_its_caller(plugin, tmp_path):
    (tmp_path / "sitecustomize.py").write_text("print('code of a user')")
    assert output_of(plugin, PYTHONPATH=str(tmp_path)) == "installed\n"


@pytest.mark.api
@pytest.mark.timeout(300)
def test_the_umask_of_the_caller_makes_no_file_writable_for_others(node):
    node.succeed("umask 000; ./install node")
    modules = node.folder / "etc/modules-load.d/bluetooth.liken.sh.conf"
    assert writable_for_others(modules, node.folder / "var/lib/bluetooth.liken.sh") == []
