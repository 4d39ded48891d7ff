"""A clone of this repository on the lab's node, in which a test runs the commands of the manual.

The node lacks Docker and sudo, so scripts replace both. The fake Docker gives `./install` the
images that the host has built.
"""

from __future__ import annotations

import asyncio
import os
import re
import shutil
from pathlib import Path

from harness.cluster.node.runner import Node
from tools.images import build

ROOT = Path(__file__).parents[2]
# The guest's folder that contains a subfolder with helm, and a subfolder with the archive of each
# image.
SHARED = Path("/run/k8s/clone")
_COPIED = ("deploy", "charts", "packages/inputid", "packages/kubectl-bluetooth")
# The fake docker. For `docker save NAME:TAG` it appends an index.json with that tag to the built
# archive: if an archive contains two files with one name, containerd reads the second. `docker run`
# returns no libraries for the plugin, because they are installed in the guest's Python.
_DOCKER = f"""
[ "$1" != run ] || exec tar -c --files-from=/dev/null
[ "$1" = save ] || exit 0
image=${{2%:*}}
cd "$(dirname "$0")"
cp {SHARED}/${{image##*/}}/*.tar image.tar
tar -xOf image.tar index.json | sed "s|$image:{build.version()}|$2|" >index.json
tar -rf image.tar index.json
cat image.tar
rm image.tar
"""


class Clone:
    """A copy of the files that `./install`, kubectl and Helm read, which a test may change."""

    def __init__(self, node: Node, folder: Path) -> None:
        self.folder = folder
        self._node = node
        for name in _COPIED:
            ignore = shutil.ignore_patterns("tests", "__pycache__", ".*")
            shutil.copytree(ROOT / name, folder / name, ignore=ignore)
        (folder / "packages/inputid/build.py").touch()
        shutil.copy(ROOT / "install", folder)
        (folder / "bin").mkdir()
        for name, body in {"docker": _DOCKER, "sudo": 'exec "$@"'}.items():
            (folder / "bin" / name).write_text(f"#!/bin/sh -e\n{body}\n")
            (folder / "bin" / name).chmod(0o755)

    def check_out(self, commit: str) -> None:
        """Simulate checking out another commit, by writing a source file that changes the tag."""
        (self.folder / "packages/inputid/src/commit.py").write_text(commit)

    async def type(self, commands: str, **placeholders: str) -> str:
        """Run shell commands in the clone, assert that all succeed, and return their output.

        The word NODE is replaced by the name of the node, and each key of `placeholders` by its
        value.
        """
        for name, value in {"NODE": self._node.name, **placeholders}.items():
            commands = re.sub(rf"\b{name}\b", value, commands)
        folders = (self.folder / "bin", self._node.folders.binaries, SHARED / "helm")
        environment = os.environ | {
            "PATH": ":".join([*map(str, folders), os.environ["PATH"]]),
            "KUBECONFIG": str(self._node.kubeconfig),
            "HOME": str(self.folder),
        }
        shell = await asyncio.create_subprocess_exec(
            *("sh", "-ec", commands),
            cwd=self.folder,
            env=environment,
            stdin=asyncio.subprocess.DEVNULL,
            stdout=asyncio.subprocess.PIPE,
            stderr=asyncio.subprocess.STDOUT,
        )
        output = (await shell.communicate())[0].decode()
        assert shell.returncode == 0, f"{commands}\n{output}"
        return output
