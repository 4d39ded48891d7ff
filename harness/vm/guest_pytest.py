"""The command line of pytest in the guest, and the bytecode with which it starts quickly.

Files that the guest writes are lost at its end, so it would compile the repository at each boot,
which takes ten times as long as on the host. The host compiles it instead, with the guest's Python.
"""

from __future__ import annotations

import subprocess
from collections.abc import Iterable
from pathlib import Path

from harness.vm import machines, root

# The plugins are named explicitly. If pytest finds a plugin itself, it rewrites the assertions in
# all modules of that plugin, such as all of hypothesis.
_PLUGINS = ("pytest_asyncio.plugin", "pytest_timeout", "_hypothesis_pytestplugin")
_OPTIONS = (
    "--disable-plugin-autoload",
    *(f"-p{name}" for name in ("no:cacheprovider", *_PLUGINS)),
)


def command(*arguments: str) -> list[str]:
    """Return the command that runs pytest in the guest."""
    return ["python", "-m", "pytest", *_OPTIONS, f"--rootdir={machines.REPOSITORY}", *arguments]


def compile_repository(tree: Path, tests: Iterable[str] = ()) -> None:
    """Compile the sources and these test files with the guest's Python, into `__pycache__`.

    `tree` is the root file system of the guest. Errors are ignored, because the guest reports them.
    """
    sources = [f"packages/{name}/src" for name in machines.PACKAGES]
    _run_python(tree, "-m", "compileall", "-q", *sources, "harness", "tools", "demo")
    if files := sorted(set(tests)):
        # pytest uses its own bytecode for test files, which it writes when it collects them.
        _run_python(tree, *command("--collect-only", *files)[1:])


def _run_python(tree: Path, *arguments: str) -> None:
    installed = [str(path) for path in tree.glob("opt/venv/lib/python*/site-packages")]
    environment = {
        "LAB_GUEST": "1",
        "PYTHONHOME": f"{tree}/usr",
        "PYTHONPATH": ":".join([machines.ENVIRONMENT["PYTHONPATH"], *installed]),
    }
    program = [*root.on_host(tree, "python3"), *arguments]
    subprocess.run(
        program, cwd=machines.REPOSITORY, env=environment, capture_output=True, check=False
    )
