"""An entry of the cache is either complete or absent."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

from tools import cache


def test_an_entry_is_built_once(tmp_path: Path) -> None:
    calls = []

    def make(folder: Path) -> None:
        calls.append(folder)
        (folder / "file").write_text("content")

    first = cache.entry("thing-1", make, tmp_path)
    assert cache.entry("thing-1", make, tmp_path) == first == tmp_path / "thing-1"
    assert (first / "file").read_text() == "content"
    assert len(calls) == 1


def test_a_failed_build_leaves_no_entry(tmp_path: Path) -> None:
    def fail(folder: Path) -> None:
        (folder / "half").write_text("")
        raise OSError("disk full")

    with pytest.raises(OSError, match="disk full"):
        cache.entry("thing-1", fail, tmp_path)
    assert [path.name for path in tmp_path.iterdir()] == [".thing-1.lock"]


def test_the_key_depends_on_each_part_and_its_length(tmp_path: Path) -> None:
    file = tmp_path / "input"
    file.write_text("ab")
    keys = [cache.key("ab", "c"), cache.key("a", "bc"), cache.key("abc"), cache.key("c", "ab")]
    assert len(set(keys)) == len(keys)
    assert cache.key(file, b"c") == cache.key("ab", "c")


def test_only_the_last_used_entries_of_a_kind_stay(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    other = cache.recent_entry("other", "a", lambda _: None)
    made = []
    for seconds, digits in enumerate("abac"):
        last = cache.recent_entry("image", digits, made.append, keep=2)
        os.utime(last, (seconds, seconds))
    assert sorted(path.name for path in last.parent.glob("[!.]*")) == ["a", "c"]
    assert len(made) == 3
    assert other.is_dir()


def test_a_reserved_entry_stays_until_its_process_ends(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    script = (
        "import sys; from tools import cache; "
        "print(cache.recent_entry('disk', 'a', id, reserve=True), flush=True); sys.stdin.read()"
    )
    with subprocess.Popen(
        [sys.executable, "-c", script],
        cwd=Path(cache.__file__).parents[1],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
    ) as user:
        reserved = Path(user.stdout.readline().strip())
        os.utime(reserved, (0, 0))
        cache.recent_entry("disk", "b", lambda _: None, keep=1)
        assert reserved.is_dir()
    cache.recent_entry("disk", "b", lambda _: None, keep=1)
    assert not reserved.exists()
