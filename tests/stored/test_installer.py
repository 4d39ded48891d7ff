"""`./install` reads what the script of each release has remembered."""

from __future__ import annotations

import json
import shlex
import shutil
import subprocess
from pathlib import Path

import pytest

from tools.compatibility.samples import installer
from tools.compatibility.samples.installer import CHOICES, STATE, SWITCH, TAGS, run_steps

from .conftest import for_each

pytestmark = for_each("installer-tags")


@pytest.fixture
def folder(stored) -> Path:
    return stored.folder


@pytest.fixture
def root(folder, tmp_path) -> Path:
    """The files of a prepared node."""
    root = tmp_path / "node"
    installer.add_radio(root, is_blocked=False)
    installer.run_prepare_node(root, "")
    for name in ("found", "tags"):
        shutil.copy(folder / f"installer-{name}", root / STATE / name)
    return root


def test_undo_leaves_the_service_masked_and_blocks_the_radio_again(root):
    assert "systemctl" not in installer.run_prepare_node(root, "undo")
    assert (root / SWITCH / "soft").read_text() == "1\n"


def test_the_tags_keep_their_order_and_the_time_of_the_rebuild(root):
    assert run_steps(root / STATE, "earlier_tags").split() == list(TAGS)
    chosen = run_steps(root / STATE, 'tag= rebuild=false; choose_tag; echo "$tag"')
    assert chosen.endswith("-r20260921141320\n")


def read_choices(data, state, commands):
    lines = shlex.join(f"{key}={value}" for key, value in data.items())
    kubectl = f'kubectl() {{ case $* in *"configmap $CHOICES"*) printf "%s\\n" {lines} ;; esac; }}'
    return run_steps(state, f"{kubectl}; read_choices; {commands}")


def choices(folder):
    return json.loads((folder / "installer-choices.json").read_text())


def test_the_components_and_their_settings_are_read(folder, tmp_path):
    values = read_choices(choices(folder), tmp_path, "; ".join(f"choice {key}" for key in CHOICES))
    assert values.splitlines() == list(CHOICES.values())
    assert choices(folder)["format"] == "2"


def test_choices_of_a_later_format_are_refused(folder, tmp_path):
    with pytest.raises(subprocess.CalledProcessError):
        read_choices(choices(folder) | {"format": "3"}, tmp_path, "")
