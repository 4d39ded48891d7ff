"""The workflows run every tier, and give their commands what these need."""

import json
import os
import re
import subprocess
from pathlib import Path

import pytest
import yaml

from tools.dev import plan
from tools.dev.shards import shards

ROOT = Path(__file__).parents[2]
WORKFLOW = yaml.safe_load((ROOT / ".github/workflows/weekly.yaml").read_text())
WEEKLY = WORKFLOW["jobs"]


def test_each_week_runs_every_shard(tmp_path):
    output = tmp_path / "output"
    script = WEEKLY["shards"]["steps"][-1]["run"]
    environment = os.environ | {"GITHUB_OUTPUT": str(output)}
    subprocess.run(["sh", "-ec", script], cwd=ROOT, env=environment, check=True)
    listed = json.loads(output.read_text().removeprefix("names="))
    assert [name for words in listed for name in plan.parse(words.split()).shards] == list(shards())
    assert "needs.shards.outputs.names" in WEEKLY["tests"]["strategy"]["matrix"]["shard"]


def test_each_week_also_runs_the_packages_without_the_lock_file():
    assert WEEKLY["unlocked"]["steps"][-1]["run"].endswith("UNLOCKED=1 ./dev test release wheels")


def test_each_week_uses_new_seeds_and_sudo_passes_that_setting_on():
    assert WORKFLOW["env"]["TEST_SEED"] == "new"
    for job in ("tests", "unlocked"):
        assert "--preserve-env=CI,TEST_SEED" in WEEKLY[job]["steps"][-1]["run"]


JOBS = {
    f"{file.stem}: {name}": job
    for file in sorted(ROOT.glob(".github/workflows/*.yaml"))
    for name, job in yaml.safe_load(file.read_text())["jobs"].items()
}


@pytest.mark.parametrize("job", JOBS.values(), ids=JOBS)
def test_a_job_has_root_and_the_history_if_its_tests_need_them(job):
    script = "\n".join(step.get("run", "") for step in job["steps"])
    # Each line of that script runs with the same prefix.
    script = re.sub(
        r"(.*)\.ci/run",
        lambda match: (ROOT / ".ci/run").read_text().replace("./dev", f"{match[1]}./dev"),
        re.sub(r'"\$\{SHARD.*', "all", script),
    )
    (checkout,) = (step for step in job["steps"] if "actions/checkout" in step.get("uses", ""))
    for prefix, arguments in re.findall(r"^([^#\n]*)\./dev test(.*)", script, re.MULTILINE):
        assert prefix.startswith("sudo ")
        if not plan.parse(arguments.split()).is_quick:
            assert checkout["with"].get("fetch-depth") == 0
