"""`disconnect`, the last charge, nameless devices, likely causes, and `--no-wake-press`."""

import copy
from dataclasses import replace
from datetime import datetime

import pytest
from kubectl_bluetooth import __main__
from kubectl_bluetooth.devices.claims import claim
from kubectl_bluetooth.devices.disconnect import disconnect
from kubectl_bluetooth.kubectl import Event
from kubectl_bluetooth.pair.dialog import news
from kubectl_bluetooth.problem import Problem
from kubectl_bluetooth.shared.objects import DISCONNECT, Peripheral
from kubectl_bluetooth.terminal import operator_timeout

from .conftest import RecordedKubectl
from .test_dialog import APPROVED, HEARD
from .test_peripherals import NAME, PAD, PERIPHERALS, READY, changed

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


NOW = datetime.fromisoformat("2027-01-15T08:00:00Z").timestamp()
CHARGES = {
    "80 %": {"battery": 80},
    "14 % (low)": {"battery": 14, "lastBattery": {"percentage": 14, "low": True}},
    "4 % (low, 3 h ago)": {"lastBattery": {"percentage": 4, "low": True, "time": "2027-01-15T04:30:00Z"}},
    "0 % (2 d ago)": {"lastBattery": {"percentage": 0, "time": "2027-01-13T08:00:00Z"}},
    "50 %": {"lastBattery": {"percentage": 50, "time": "2027-01-15T09:00:00Z"}},
}  # fmt: skip


@pytest.mark.parametrize(("text", "status"), CHARGES.items(), ids=CHARGES)
def test_a_charge_has_its_age_and_says_whether_it_is_low(text, status):
    assert Peripheral.parse(changed(**{"battery": None, **status})).charge.text(NOW) == text


def test_a_nameless_device_is_not_called_by_its_address_but_its_claim_is():
    nameless = Peripheral.parse(changed(deviceName=""))
    assert (nameless.label, claim(nameless)["metadata"]["name"]) == ("Unnamed device", NAME)


@pytest.mark.parametrize("known", [HEARD, replace(APPROVED, reason="DeviceNotSeen")])
@pytest.mark.parametrize("interactive", [True, False])
def test_a_likely_cause_is_shown_once_even_where_the_message_is_not(known, interactive):
    request = replace(known, message="Wait. Switch it off.", likely_cause="Switch it off.")
    assert " ".join(news(known, request, interactive)).count("Switch it off.") == 1
    assert list(news(request, request, interactive)) == []


def test_no_wake_press_becomes_a_parameter():
    options = __main__.parser().parse_args(["claim", PAD, "--no-wake-press"])
    made = claim(Peripheral.parse(READY), more=__main__._parameters(options))
    assert made["spec"]["devices"]["config"][0]["opaque"]["parameters"]["wakePress"] is False
