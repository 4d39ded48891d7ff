"""`kubectl bluetooth disconnect` waits for the operator, and takes an unanswered request back."""

import copy

import pytest
from kubectl_bluetooth.cluster.kubectl import Event
from kubectl_bluetooth.commands.disconnect import disconnect
from kubectl_bluetooth.model.kinds.peripherals import DISCONNECT
from kubectl_bluetooth.problem import Problem
from kubectl_bluetooth.terminal import operator_timeout

from .conftest import RecordedKubectl
from .test_peripherals import PAD, PERIPHERALS, READY

ASKED = copy.deepcopy(READY)
ASKED["metadata"]["annotations"] = {DISCONNECT: "true"}
NAMED = f"{DISCONNECT}=2027-01-15T08:00:00Z"


def annotations(cluster):
    return [call.split()[-1] for call in cluster.calls if call.startswith("annotate")]


def test_disconnect_waits_until_the_operator_has_removed_the_request(terminal, capsys):
    events = iter([Event("ADDED", ASKED), None, Event("MODIFIED", READY)])
    cluster = RecordedKubectl({"get": READY, "annotate": ""}, events)
    assert disconnect(cluster, terminal, PAD) == 0
    assert (annotations(cluster), list(events)) == ([NAMED], [])
    assert f"({PAD}) is disconnected." in capsys.readouterr().err


def test_a_request_without_an_answer_is_taken_back(terminal, monkeypatch):
    monkeypatch.setattr(operator_timeout, "GIVE_UP_AFTER", 0)
    cluster = RecordedKubectl({"get": READY, "annotate": ""}, [Event("ADDED", ASKED), None])
    with pytest.raises(Problem, match="Nothing was changed"):
        disconnect(cluster, terminal, PAD)
    assert annotations(cluster) == [NAMED, f"{DISCONNECT}-"]


def test_a_device_that_is_off_gets_no_request(terminal, capsys):
    off = next(item for name, item in PERIPHERALS.items() if name.endswith("Asleep"))
    assert disconnect(RecordedKubectl({"get": off}), terminal, PAD) == 0
    assert "is not connected" in capsys.readouterr().err
