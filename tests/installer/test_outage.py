"""A cluster that does not answer is not taken for an empty one."""

import subprocess

import pytest

from harness.scenario.installer import ROOT

SCRIPT = """
. deploy/installer/cluster.sh; . deploy/installer/rollout.sh
STATE=$1 answer=$2 namespace=any node=any undo_on_failure=false
kubectl() { $answer; }
prepare_node() { exit; }
trap 'echo $undo_on_failure' EXIT
roll_out
"""


@pytest.mark.parametrize(
    ("kubectl", "is_undone"),
    [("true", "true"), ("echo image", "false"), ("false", "false")],
    ids=["nothing is installed", "an update", "no answer"],
)
def test_only_a_known_first_installation_is_undone(kubectl, is_undone, tmp_path):
    command = ["sh", "-euc", SCRIPT, "-", tmp_path, kubectl]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert (done.stdout, done.stderr) == (f"{is_undone}\n", "")
