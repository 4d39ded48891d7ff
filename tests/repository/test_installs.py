"""Each package installs outside the checkout with the command in its README, from the last commit."""

from __future__ import annotations

import os
import re
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

pytestmark = [pytest.mark.timeout(600)]

ROOT = Path(__file__).parents[2]
FOLDERS = sorted(path.parent.name for path in ROOT.glob("packages/*/pyproject.toml"))


def shell(command: str, home: Path, **variables: str) -> str:
    environment = os.environ | {"PATH": f"{home}/venv/bin:{os.environ['PATH']}"} | variables
    done = subprocess.run(
        ["bash", "-ec", command],
        cwd=home,
        env=environment,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def install(folder: str, home: Path, **variables: str) -> str:
    """Run the command in a new virtual environment, and return the README."""
    readme = (ROOT / "packages" / folder / "README.md").read_text()
    (arguments,) = re.findall(r'^    pipx? install ("git\+.*)$', readme, re.MULTILINE)
    shell(f"uv venv --quiet --seed --python {sys.executable} venv", home)
    shell(f"pip install --no-compile {arguments}", home, REPOSITORY=ROOT.as_uri(), **variables)
    return readme


@pytest.mark.parametrize("folder", FOLDERS)
def test_the_command_starts_and_the_first_example_finds_what_it_imports(folder, tmp_path):
    readme = install(folder, tmp_path)
    project = tomllib.loads((ROOT / "packages" / folder / "pyproject.toml").read_text())
    assert "usage" in shell(f"{next(iter(project['project']['scripts']))} --help", tmp_path).lower()
    # The rest needs a device or a cluster; tests/releases/test_examples.py runs it.
    for example in re.findall(r"```python\n(.*?)```", readme, re.DOTALL)[:1]:
        imports = re.findall(r"^(?:from|import) .*", example, re.MULTILINE)
        (tmp_path / "example.py").write_text("\n".join(imports))
        shell("python example.py", tmp_path)


@pytest.mark.parametrize(("compiler", "is_compiled"), [("cc", True), ("no-such-compiler", False)])
def test_the_relay_is_compiled_if_there_is_a_compiler(compiler, is_compiled, tmp_path):
    install("uinputrelay", tmp_path, CC=compiler, PIP_NO_CACHE_DIR="1")
    assert ("without forward.so" not in shell("uinputrelay --version", tmp_path)) is is_compiled
