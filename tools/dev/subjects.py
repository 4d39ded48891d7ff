"""The subjects of tests/subjects.toml, and the groups of tests that a changed file can affect."""

from __future__ import annotations

import re
import tomllib
from fnmatch import fnmatchcase
from functools import cache
from pathlib import Path

from . import git
from .shards import Shard, groups

FILE = Path(__file__).parents[2] / "tests/subjects.toml"
_OWN_TESTS = "its own tests"
_SHARD_MARKER = re.compile(r'mark\.long\("([^"]+)"\)')
_ALL_ARE_LONG = re.compile(r"^pytestmark = (?:\[[^]]*|.*)mark\.long\b", re.MULTILINE)


@cache
def patterns() -> dict[str, list[str]]:
    """Return the patterns of each subject, in the order of the file."""
    return tomllib.loads(FILE.read_text())


def subject_of(path: str) -> str | None:
    """Return the first subject with a pattern that matches the path, or None."""
    for subject, listed in patterns().items():
        if any(fnmatchcase(path, pattern) for pattern in listed):
            return subject
    return None


def affected_shards(path: str) -> dict[str, str]:
    """Return the shards and the parts of the tier full that a file can affect, with the reasons."""
    subject = subject_of(path)
    with_its_tests = _shards_of_tests(git.ROOT / path)
    reasons = {}
    for name, shard in groups().items():
        if subject is not None and subject in shard.proves:
            reasons[name] = subject
        elif name in with_its_tests or _is_in_part(path, shard):
            reasons[name] = _OWN_TESTS
    return reasons


def _is_in_part(path: str, part: Shard) -> bool:
    """Return whether a file can contain tests of a part of the tier full, or helpers for them."""
    file = git.ROOT / path
    if file.suffix != ".py" or not any(map(Path(path).is_relative_to, part.folders)):
        return False
    if not file.name.startswith("test_"):
        return "tests" in Path(path).parts and any(
            _has_tests_of(test, part) for test in file.parent.glob("test_*.py")
        )
    return file.exists() and _has_tests_of(file, part)


def _has_tests_of(file: Path, part: Shard) -> bool:
    text = file.read_text(errors="replace")
    has_marker = any(re.search(rf"\bmark\.{marker}\b", text) for marker in part.markers)
    return has_marker and not _ALL_ARE_LONG.search(text)


def _shards_of_tests(changed: Path) -> set[str]:
    """Return the shards of the tests in a file, and of the tests beside it that import the file."""
    if changed.suffix != ".py" or "tests" not in changed.relative_to(git.ROOT).parts:
        return set()
    texts = {file.stem: file.read_text(errors="replace") for file in changed.parent.glob("*.py")}
    modules = [changed.stem]
    # The list grows during the loop, so that it also gets the modules that import an importer.
    for module in modules:
        imports = re.compile(rf"^from \.(?: import .*)?\b{re.escape(module)}\b", re.MULTILINE)
        modules += [name for name in texts if name not in modules and imports.search(texts[name])]
    return {name for module in modules for name in _SHARD_MARKER.findall(texts.get(module, ""))}
