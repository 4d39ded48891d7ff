"""The workflows run every tier."""

import json
import os
import subprocess
from pathlib import Path

import yaml

from tools.dev.shards import shards

ROOT = Path(__file__).parents[2]
WORKFLOW = yaml.safe_load((ROOT / ".github/workflows/weekly.yaml").read_text())
WEEKLY = WORKFLOW["jobs"]


def test_each_week_runs_every_shard(tmp_path):
    output = tmp_path / "output"
    script = WEEKLY["shards"]["steps"][-1]["run"]
    environment = os.environ | {"GITHUB_OUTPUT": str(output)}
    subprocess.run(["sh", "-ec", script], cwd=ROOT, env=environment, check=True)
    assert json.loads(output.read_text().removeprefix("names=")) == list(shards())
    assert "needs.shards.outputs.names" in WEEKLY["long"]["strategy"]["matrix"]["shard"]


def test_each_week_runs_the_full_tier_with_and_without_the_lock_file():
    assert WEEKLY["full"]["strategy"]["matrix"] == {"unlocked": ["", "1"]}
    assert WEEKLY["full"]["steps"][-1]["run"].endswith("UNLOCKED ./dev test full")


def test_each_week_uses_new_seeds_and_sudo_passes_that_setting_on():
    assert WORKFLOW["env"]["TEST_SEED"] == "new"
    for job in ("long", "full"):
        assert "--preserve-env=CI,TEST_SEED" in WEEKLY[job]["steps"][-1]["run"]
