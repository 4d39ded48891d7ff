"""The Python names in the API reference of the previous release keep working."""

from pathlib import Path

import pytest

from tools.compatibility import layers
from tools.compatibility.breakages import breakages
from tools.images import earlier

ROOT = Path(__file__).parents[2]
# The breaks since the previous release. Each has an upgrade step in its package's changelog.d.
INTENDED: set[str] = set()


@pytest.mark.ci  # It needs the history.
@pytest.mark.timeout(300)
def test_the_libraries_break_only_what_has_an_upgrade_step(tmp_path):
    earlier.check_out(earlier.newest_release(), tmp_path)
    assert set(breakages(tmp_path, ROOT)) == INTENDED


LIBRARY = {
    "__init__.py": "from lib._core import Error, Lost, pair\n__all__ = ['Error', 'Lost', 'pair']",
    "_core.py": "class Error(Exception): ...\nclass Lost(Error): ...\ndef pair(pad, *, _now=0): ...",
    "listed.py": "def shown(): ...",
    "partly.py": "def chosen(): ...\ndef accidental(): ...",
}
REFERENCE = "::: lib\n::: lib.listed\n::: lib.partly.chosen\n"


@pytest.mark.parametrize(
    ("old", "new", "found"),
    [
        ("_core", "_moved", None),
        (", *, _now=0", "", None),
        ("accidental", "other", None),
        ("pair", "bond", "lib pair: Public object was removed"),
        ("shown", "other", "lib shown: Public object was removed"),
        ("chosen", "other", "lib chosen: Public object was removed"),
        ("(pad, ", "(", "lib pair(pad): Parameter was removed"),
        ("Lost(Error)", "Lost(Exception)", "lib Lost: Base class was removed"),
        ("Error(Exception)", "Error", "lib Error: Base class was removed"),
    ],
)
def test_only_a_change_of_what_the_reference_shows_is_a_break(tmp_path, old, new, found):
    before = {f"packages/lib/src/lib/{name}": code for name, code in LIBRARY.items()}
    after = {name.replace(old, new): code.replace(old, new) for name, code in before.items()}
    before["docs/reference/python/lib.md"] = REFERENCE
    for folder, files in (("old", before), ("new", after)):
        layers.write(tmp_path / folder, {name: text.encode() for name, text in files.items()})
    assert list(breakages(tmp_path / "old", tmp_path / "new")) == ([found] if found else [])
