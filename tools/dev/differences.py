"""Find the files that differ from a commit in a way that can change the result of a test."""

from __future__ import annotations

import ast
import os
import re
from functools import cache

from . import git
from .steps import fail

_HEADING_OR_CODE = re.compile(rb"^#[^\n]*|^ *```.*?^ *```", re.MULTILINE | re.DOTALL)


def since(commit: str) -> set[str]:
    """Return the paths that differ between a commit and the working tree, including new files."""
    # A renamed file has to count under both of its names, which may belong to different subjects.
    tracked = git.read("diff", "--name-only", "--no-renames", "-z", commit, "--")
    untracked = git.read("ls-files", "--others", "--exclude-standard", "-z")
    if tracked is None or untracked is None:
        fail(f"git cannot compare the working tree with {commit}")
    return {os.fsdecode(name) for name in (tracked + untracked).split(b"\0") if name}


def is_only_wording(path: str, commit: str) -> bool:
    """Return whether a file differs from a commit only in comments, docstrings or prose."""
    file = git.ROOT / path
    if file.suffix not in (".py", ".md") or not file.is_file():
        return False
    old = git.read("cat-file", "blob", f"{commit}:{path}")
    if old is None:
        return False
    if file.suffix == ".md":
        # Tests find the commands of a page by their heading, and run them (harness/pages.py).
        return _HEADING_OR_CODE.findall(old) == _HEADING_OR_CODE.findall(file.read_bytes())
    try:
        return _code(old) == _code(file.read_bytes())
    except (SyntaxError, ValueError):
        return False


@cache
def _code(source: bytes) -> str:
    """Return the syntax tree of Python source as a text, without its docstrings."""
    tree = ast.parse(source)
    for node in ast.walk(tree):
        if not isinstance(node, ast.Module | ast.ClassDef | ast.FunctionDef | ast.AsyncFunctionDef):
            continue
        if ast.get_docstring(node) is not None:
            del node.body[0]
    return ast.dump(tree)
