"""pytest plugin that skips the files in which a run cannot select any test.

Importing all test files takes 20 seconds on a slow processor, in each part of `./dev test` and in
each of its workers. So this plugin first reads the text of a file. For example, `--files-with=api
--shard=quick` imports only the files that contain both `mark.api` and `mark.quick`.

A test would be lost if it got such a marker from another file. Each run that collects such a test
therefore fails, and the shard host collects all files.
"""

from __future__ import annotations

import re
from collections.abc import Collection
from functools import cache
from pathlib import Path

import pytest

from harness import tiers
from tools.dev.shards import QUICK

_UNITS = "units"
_MARKER = re.compile(r"\bmark\.(\w+)")
_MODULE_MARKERS = re.compile(r"^pytestmark = (?:\[[^]]*\]|.*)", re.MULTILINE)


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the option `--files-with`."""
    parser.addoption(
        "--files-with",
        action="append",
        default=[],
        metavar="MARKER",
        help=f"import only the files that use this marker, or that can contain {_UNITS}; can be repeated",
    )


def is_needed(text: str, markers: Collection[str], *, only_quick: bool) -> bool:
    """Return whether a file with this text can contain a test with one of the markers."""
    used = set(_MARKER.findall(text))
    if _UNITS in markers:
        on_all_tests = _MARKER.findall("".join(_MODULE_MARKERS.findall(text)))
        return tiers.NEEDS.isdisjoint(on_all_tests)
    if only_quick and QUICK not in used:
        return False
    return not used.isdisjoint(markers)


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Skip a file of tests that `--files-with` rules out."""
    markers = config.getoption("files_with")
    if not markers or not collection_path.match("test_*.py"):
        return None
    # False would override the other rules of pytest, such as --ignore.
    only_quick = config.getoption("shard") == QUICK
    return None if is_needed(collection_path.read_text(), markers, only_quick=only_quick) else True


def pytest_itemcollected(item: pytest.Item) -> None:
    """End the run if the part of `./dev test` that has to run this test would skip its file."""
    markers = frozenset(marker.name for marker in item.iter_markers())
    if _is_missed(item.path, markers & (tiers.NEEDS | {QUICK})):
        pytest.exit(
            f"./dev test would miss {item.nodeid}, because the text of its file does not show its"
            " markers. Write each marker as pytest.mark.NAME in that file.",
            pytest.ExitCode.USAGE_ERROR,
        )


@cache
def _is_missed(file: Path, markers: frozenset[str]) -> bool:
    text = file.read_text()
    parts = markers & tiers.NEEDS or {_UNITS}
    return not all(is_needed(text, [part], only_quick=QUICK in markers) for part in parts)
