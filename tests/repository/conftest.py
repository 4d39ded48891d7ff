"""A git repository of its own for the tests of `./dev`."""

import subprocess

import pytest

from tools.dev import git


@pytest.fixture
def commit(tmp_path, monkeypatch):
    """Return a function that commits all files of a new repository, which has an empty cache."""
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.setattr(git, "ROOT", tmp_path / "repository")
    subprocess.run(["git", "init", "--quiet", git.ROOT], check=True)

    def add():
        subprocess.run(["git", "add", "--all"], cwd=git.ROOT, check=True)
        author = ("-c", "user.name=Test", "-c", "user.email=test@example.com")
        command = ["git", *author, "commit", "--quiet", "--allow-empty", "-m", "Change"]
        subprocess.run(command, cwd=git.ROOT, check=True)
        return git.output("rev-parse", "HEAD")

    return add
