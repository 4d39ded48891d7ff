"""`pair` renames the radio for a Switch controller only if the user agrees."""

import pytest
from kubectl_bluetooth.commands.pair import radio_name
from kubectl_bluetooth.commands.pair.command import Options, pair
from kubectl_bluetooth.model.nintendo import proposed_name
from kubectl_bluetooth.model.objects import Adapter

from .conftest import refused
from .test_pair import PAD, RADIO, REQUESTS, kubectl

# What differs from a user who agrees -> whether the Adapter is changed, and a part of the output.
CASES = {
    "the user agrees": ({}, True, 'The radio is now named "Nintendo Den".'),
    "the user declines": ({"keys": ["1", "", "n"]}, False, 'from "Den" to "Nintendo Den"?'),
    "a key before the question": ({"keys": ["1", "y", "n"]}, False, "Press y or n."),
    "the radio keeps its name": ({"reported": "Den"}, True, "has not confirmed"),
    "no name is reported": ({"reported": ""}, True, "has not confirmed"),
    "no permission": (
        {"patch": refused("Forbidden"), "keys": ["1"]},
        False,
        "Ask an administrator",
    ),
    "a concurrent change": ({"patch": refused("Conflict")}, False, "was not renamed"),
    "an unreadable Adapter": ({"get": refused("Forbidden")}, False, ""),
    "a suitable name": ({"alias": "Nintendo 2"}, False, ""),
    "another device": ({"device": "DualSense"}, False, ""),
    "a script": ({"pattern": "pro*"}, False, ""),
}


@pytest.mark.parametrize(("case", "is_changed", "text"), CASES.values(), ids=CASES)
def test_the_offer_precedes_the_approval(case, is_changed, text, terminal, monkeypatch, capsys):
    monkeypatch.setattr(radio_name, "_RENAMED_WITHIN", 0)
    monkeypatch.setattr(terminal, "read", iter(case.get("keys", ["1", "", "y"])).__next__)
    adapter = {
        "metadata": {"name": RADIO, "resourceVersion": "7"},
        "spec": {"alias": case.get("alias", "Den")},
        "status": {"alias": case.get("reported", "Nintendo Den")},
    }
    seen = [{"address": PAD, "name": case.get("device", "Pro Controller")}]
    request = REQUESTS["Open WindowOpen"]
    request = request | {"spec": {"adapter": RADIO}, "status": request["status"] | {"seen": seen}}
    answers = {"get adapters": case.get("get", adapter), "patch adapters": case.get("patch", "")}
    cluster = kubectl(request, REQUESTS["Paired Paired"], **answers)
    assert pair(cluster, terminal, Options(adapter=RADIO, pattern=case.get("pattern", ""))) == 0
    *changes, approval = (
        call for call in cluster.calls if call.startswith("patch") and "--dry-run" not in call
    )
    assert PAD in approval
    assert bool(changes) is is_changed
    assert all('"resourceVersion": "7"' in change for change in changes)
    output = capsys.readouterr().err
    assert text in output
    assert ("Nintendo" in output) is bool(text)


@pytest.mark.parametrize("alias", ["", "Switch room", "é" * 120], ids=["none", "console", "long"])
def test_an_alias_that_cannot_be_kept_is_left_out_of_the_proposal(alias):
    assert proposed_name(alias) == "Nintendo"


@pytest.mark.parametrize(("alias", "label"), [("Nintendo", "attic"), ("Nintendo 2", "Nintendo 2")])
def test_renamed_radios_can_still_be_told_apart(alias, label):
    item = {"metadata": {"name": RADIO}, "spec": {"alias": alias}, "status": {"node": "attic"}}
    assert Adapter.parse(item).label == label
