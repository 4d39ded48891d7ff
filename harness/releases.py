"""Unpack the files with which an earlier release is installed, from the git history."""

from __future__ import annotations

import io
import tarfile
from pathlib import Path

from harness.pages import ROOT
from tools.dev import git


def check_out(version: str, folder: Path) -> Path:
    """Write the installer, the manifests and the chart of a release into `folder`, and return it."""
    lines = (ROOT / "deploy/installer/releases.txt").read_text().splitlines()
    (commit,) = (line.split()[1] for line in lines if line.startswith(f"{version} "))
    archive = git.read("archive", commit, "install", "deploy", "charts")
    assert archive, f"the git history lacks the commit {commit}"
    with tarfile.open(fileobj=io.BytesIO(archive)) as tar:
        tar.extractall(folder, filter="data")
    return folder
