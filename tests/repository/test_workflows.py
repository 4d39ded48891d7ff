"""The workflows run every tier."""

import tomllib
from pathlib import Path

import yaml

ROOT = Path(__file__).parents[2]


def test_each_week_runs_the_full_tier_and_every_long_shard():
    weekly = yaml.safe_load((ROOT / ".github/workflows/weekly.yaml").read_text())
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())
    shards = project["tool"]["pytest"]["ini_options"]["long_shards"]
    tiers = weekly["jobs"]["tier"]["strategy"]["matrix"]["tier"]
    assert tiers == ["full", *(f"long {shard}" for shard in shards)]
