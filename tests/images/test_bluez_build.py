"""The script that compiles bluetoothd asks for a version of the source that Debian has."""

import os
import shutil
import subprocess

import pytest

from tools.images import build

pytestmark = pytest.mark.skipif(not shutil.which("dpkg-query"), reason="needs dpkg-query")

SCRIPT = build.RECIPES / "bluetooth-bluetoothd/bluez/build"
INSTALLED = """Package: bluez
Status: install ok installed
Architecture: all
Maintainer: none
Description: none
"""


@pytest.mark.parametrize(
    "fields",
    ["Version: 5.87-5", "Version: 5.87-5+b1\nSource: bluez (5.87-5)"],
    ids=["as uploaded", "rebuilt by Debian"],
)
def test_the_source_is_installed_with_the_version_of_the_source(tmp_path, fields):
    (tmp_path / "status").write_text(f"{INSTALLED}{fields}\n")
    # The installation fails, so that the script ends before it compiles anything.
    (tmp_path / "apt-get").write_text('#!/bin/sh\necho "$@"\n[ "$1" = update ]\n')
    (tmp_path / "apt-get").chmod(0o755)
    environment = {"PATH": f"{tmp_path}:{os.environ['PATH']}", "DPKG_ADMINDIR": str(tmp_path)}
    command = ["sh", SCRIPT, tmp_path / "result"]
    done = subprocess.run(command, env=environment, capture_output=True, text=True)
    assert "bluez-source=5.87-5" in done.stdout.split()
