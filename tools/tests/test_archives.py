"""The archive of an image is named by its sources, so no checkout gets the image of another."""

from __future__ import annotations

from pathlib import Path

import pytest

from tools.images import build

RELAY = "packages/uinputrelay/src/uinputrelay/_daemon.py"


def test_two_checkouts_with_other_code_keep_their_own_archives(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    built = []

    def export(name: str, result: Path, architecture: str) -> None:
        built.append(result.write_text((build.ROOT / RELAY).read_text()))

    def archive_of(checkout: str) -> Path:
        source = tmp_path / checkout / RELAY
        source.parent.mkdir(parents=True, exist_ok=True)
        source.write_text(checkout)
        monkeypatch.setattr(build, "ROOT", tmp_path / checkout)
        return build.archive("uinputrelay")

    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    monkeypatch.setattr(build, "export", export)
    monkeypatch.setattr(build, "version", lambda: "1")
    monkeypatch.setattr(build, "ignored_folders", set)
    archives = [archive_of(checkout) for checkout in ("one", "two", "one")]
    assert [archive.read_text() for archive in archives] == ["one", "two", "one"]
    assert len(built) == 2


def test_of_the_kubectl_plugin_only_the_model_folder_is_in_an_image() -> None:
    recipes = [(build.RECIPES / name / "Containerfile").read_text() for name in build.names()]
    sources = [source for recipe in recipes for source in build.copied(recipe)]
    assert "packages/operator" in sources
    plugin = Path("packages/kubectl-bluetooth")
    assert not list(filter(plugin.is_relative_to, sources))
    assert [Path(it).name for it in sources if Path(it).is_relative_to(plugin)] == ["model"]
