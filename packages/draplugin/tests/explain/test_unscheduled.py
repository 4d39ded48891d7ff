"""explain reports no success for a pod that the scheduler has refused."""

import pytest
from draplugin._cli import main

from .test_command import write
from .test_explain import (
    CLASS,
    allocated_claim,
    claim,
    device,
    explain_claim,
    explain_claims_of_pod,
    pod_of,
    slice_of,
)

SLICE = slice_of("n1", device("a"), device("b"))
CAUSE = "1 Insufficient cpu."


def refused(*claims, reason="Unschedulable"):
    condition = {"type": "PodScheduled", "status": "False", "reason": reason, "message": CAUSE}
    return {**pod_of(*claims), "status": {"phase": "Pending", "conditions": [condition]}}


@pytest.mark.parametrize(
    "objects",
    [
        [refused("c"), claim()],
        [refused("c", reason="SchedulerError"), claim()],
        [refused("c"), allocated_claim("c", "n1", "a")],
        [refused("c", "d"), claim(), claim("d")],
    ],
)
def test_the_cause_that_the_scheduler_names_is_the_suggestion(objects, tmp_path, capsys):
    assert main(["explain", "-f", write(tmp_path / "f", *objects, CLASS, SLICE)]) == 1
    output = capsys.readouterr().out
    assert "the scheduler has not placed pod p" in output
    assert "can be allocated" not in output
    assert output.endswith(f"{CAUSE}\n")


def test_a_claim_without_one_pod_considers_the_pods_that_wait_for_it():
    created = claim()
    created["metadata"]["uid"] = "u"
    assert explain_claim(created, CLASS, SLICE, refused("c")).verdict == "waiting"
    assert explain_claim(created, CLASS, SLICE, refused("other")).verdict == "possible"


def test_a_cause_that_explain_finds_is_preferred():
    objects = (refused("c", "d"), claim(), claim("d", count=3), CLASS, SLICE)
    fitting, too_large = explain_claims_of_pod(*objects)
    assert fitting.change == "none"
    assert too_large.change.startswith("request at most 2 devices")


def test_a_refusal_before_the_reservation_is_outdated():
    reserved = allocated_claim("c", "n1", "a")
    reserved["status"]["reservedFor"] = [{"resource": "pods", "name": "p", "uid": "u"}]
    (explanation,) = explain_claims_of_pod(refused("c"), reserved, CLASS, SLICE)
    assert explanation.verdict == "allocated"
