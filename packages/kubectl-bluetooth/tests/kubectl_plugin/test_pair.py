"""`pair` without a terminal: what it prints for each state of the operator, and its exit status."""

from __future__ import annotations

import copy
import re
from typing import Any

import pytest
import yaml
from kubectl_bluetooth import problem
from kubectl_bluetooth.cluster.kubectl import Event, KubectlError, Object
from kubectl_bluetooth.commands.pair import command
from kubectl_bluetooth.commands.pair.command import Options, pair
from kubectl_bluetooth.commands.pair.dialog import Dialog
from kubectl_bluetooth.commands.pair.view import PairingView
from kubectl_bluetooth.model.kinds.pairing_requests import Request, SeenDevice
from kubectl_bluetooth.model.kinds.peripherals import Peripheral
from kubectl_bluetooth.terminal import Terminal
from rich.console import Console

from .conftest import RecordedKubectl, objects, refused
from .household import template_with
from .test_pair_waiting import Clock

REQUESTS, PERIPHERALS = objects("PairingRequest"), objects("Peripheral")
READY = PERIPHERALS["Ready Bonded Stored MirrorsReady Connected"]
RADIO = "04-4a-69-66-92-27"
PAD = "A0:AB:51:33:B7:12"
ANSWERS: dict[str, Any] = {
    "create": {},
    "delete pairingrequests": "",
    "patch pairingrequests": {"metadata": {"name": "pad"}},
    "get pairingrequests": REQUESTS["Paired Paired"],
    "get peripherals": READY,
    "get deviceclasses": {},
    "get resourceslices": {"items": []},
}


def adapter(name: str, ready: str = "True") -> Object:
    condition = {"type": "Ready", "status": ready, "reason": "Powered", "message": ""}
    return {"metadata": {"name": name}, "status": {"node": "attic", "conditions": [condition]}}


def kubectl(*states: Object, **answers: Any) -> RecordedKubectl:
    """A cluster in which the request has these states, and then disappears."""
    events = [Event("MODIFIED", state) for state in states]
    return RecordedKubectl({**ANSWERS, **answers}, [*events, Event("DELETED", {})])


def lines(capsys: pytest.CaptureFixture[str]) -> list[str]:
    return capsys.readouterr().err.splitlines()


@pytest.mark.parametrize("recorded", REQUESTS.values(), ids=REQUESTS)
def test_every_state_is_reported_in_the_words_of_the_operator(
    recorded: Object, terminal: Terminal, capsys: pytest.CaptureFixture[str]
) -> None:
    cluster, phase = kubectl(recorded), recorded["status"]["phase"]
    options = Options(adapter=RADIO)
    if phase in ("Pending", "Open"):
        with pytest.raises(problem.Problem, match=r"deleted|not available"):
            pair(cluster, terminal, options)
    else:
        status = problem.OK if phase == "Paired" else problem.UNFINISHED
        assert pair(cluster, terminal, options) == status
    words = recorded["status"]["message"]
    if phase == "Failed" and recorded["status"]["conditions"][0]["reason"] == "PinRequired":
        words = "The device needs the PIN in its manual. Pair it again, and type the PIN."
    assert words in lines(capsys)


def test_a_paired_device_ends_with_a_claim_on_stdout(
    terminal: Terminal, capsys: pytest.CaptureFixture[str]
) -> None:
    cluster = kubectl(REQUESTS["Open Pairing"], REQUESTS["Paired Paired"])
    assert pair(cluster, terminal, Options(adapter=RADIO)) == problem.OK
    output = capsys.readouterr().out
    assert "\napiVersion: resource.k8s.io/v1\nkind: ResourceClaim\n" in output
    assert f'address == "{PAD}"' in output
    *_, printed = yaml.safe_load_all(output)
    (block,) = printed["spec"]["devices"]["config"]
    (of_use,) = template_with(Peripheral.parse(READY)).devices.config
    assert block["opaque"]["parameters"] == of_use.parameters
    assert not [call for call in cluster.calls if call.startswith("delete")]


def test_a_pad_whose_driver_has_failed_is_no_success(terminal):
    failed = copy.deepcopy(READY)
    failed["status"]["inputs"] = []
    fault = {"type": "Stable", "status": "False", "reason": "DriverFailed", "message": "Its mode."}
    failed["status"]["conditions"][0] |= {"status": "False", "reason": "InputNodeMissing"}
    failed["status"]["conditions"].append(fault)
    cluster = kubectl(REQUESTS["Paired Paired"], **{"get peripherals": failed})
    with pytest.raises(problem.Problem, match=r"is paired, but does not work\. Its mode\."):
        pair(cluster, terminal, Options(adapter=RADIO))


@pytest.mark.parametrize(
    ("reason", "advice"), [("Expired NotApproved", True), ("Failed DeviceNotOwned", False)]
)
def test_another_attempt_is_only_suggested_if_it_can_help(
    reason: str, advice: bool, terminal: Terminal, capsys: pytest.CaptureFixture[str]
) -> None:
    pair(kubectl(REQUESTS[reason]), terminal, Options(adapter=RADIO))
    assert ("To try again, run the same command." in lines(capsys)) is advice


def test_a_device_with_a_matching_name_is_approved_once(terminal: Terminal) -> None:
    heard = copy.deepcopy(REQUESTS["Open WindowOpen"])
    heard["spec"]["device"] = ""
    heard["status"]["seen"] = [
        {"address": "11:22:33:44:55:66", "name": "TV"},
        {"address": PAD, "name": "Wireless Controller"},
    ]
    cluster = kubectl(heard, heard, REQUESTS["Paired Paired"])
    assert pair(cluster, terminal, Options(adapter=RADIO, pattern="*CONTROL*")) == problem.OK
    (patch,) = [call for call in cluster.calls if call.startswith("patch")]
    assert re.search(r'pair-\w+ --type=merge --patch=\{"spec": \{"device": "' + PAD, patch)


UNUSED = adapter("11-22") | {"spec": {"unused": True}}
ADAPTERS: dict[str, tuple[list[Object], str]] = {
    "the only radio": ([adapter(RADIO)], RADIO),
    "the only radio, although it is off": ([adapter(RADIO, "False")], RADIO),
    "the only used one, although it is off": ([UNUSED, adapter(RADIO, "False")], RADIO),
    "the only one that is ready": ([adapter("11-22", "False"), adapter(RADIO)], RADIO),
}


@pytest.mark.parametrize(("found", "chosen"), ADAPTERS.values(), ids=ADAPTERS)
def test_the_radio_need_not_be_named_if_there_is_only_one(
    found: list[Object], chosen: str, terminal: Terminal
) -> None:
    answer = {"get adapters": {"items": found}}
    cluster = kubectl(REQUESTS["Paired Paired"], **answer)
    assert pair(cluster, terminal, Options()) == problem.OK
    (created,) = [call for call in cluster.calls if call.startswith("create")]
    assert f'"adapter": "{chosen}"' in created


@pytest.mark.parametrize(
    ("found", "message"),
    [
        ([], "no radio"),
        ([adapter(RADIO), adapter("11-22")], "--adapter"),
        ([UNUSED], "spec.unused"),
    ],
    ids=["none", "several", "unused"],
)
def test_no_window_is_opened_without_a_certain_radio(
    found: list[Object], message: str, terminal: Terminal
) -> None:
    cluster = RecordedKubectl({"get adapters": {"items": found}})
    with pytest.raises(problem.Problem, match=message):
        pair(cluster, terminal, Options())
    assert cluster.calls == ["get adapters.bluetooth.liken.sh --output=json"]


def test_a_user_who_may_not_read_peripherals_still_gets_a_claim(
    terminal: Terminal, capsys: pytest.CaptureFixture[str]
) -> None:
    forbidden = {"get peripherals": refused("Forbidden"), "get deviceclasses": refused("Forbidden")}
    cluster = kubectl(REQUESTS["Paired Paired"], **forbidden)
    assert pair(cluster, terminal, Options(adapter=RADIO)) == problem.OK
    assert PAD in capsys.readouterr().out


@pytest.mark.parametrize(
    ("reason", "seconds"), [("AdapterUnknown", 180), ("AdapterUnused", 180), ("AdapterBlocked", 0)]
)
def test_a_window_that_does_not_open_ends_the_command(
    reason: str, seconds: int, terminal: Terminal
) -> None:
    cluster = kubectl(REQUESTS[f"Pending {reason}"])
    with pytest.raises(problem.Problem, match="not available") as caught:
        pair(cluster, terminal, Options(adapter=RADIO, seconds=seconds))
    assert caught.value.status == problem.UNFINISHED
    assert cluster.calls[-1].startswith("delete pairingrequests")


def cancelled(state: str) -> Object:
    return REQUESTS[state] | {"spec": REQUESTS[state]["spec"] | {"cancel": True}}


def ended(reason: str, message: str) -> Object:
    conditions = [{"type": "Complete", "reason": reason}]
    status = {"phase": "Failed", "message": message, "conditions": conditions}
    return cancelled("Open Pairing") | {"status": status}


PAIRING = cancelled("Open Pairing")
# The request when spec.cancel is written, the request later, and the start of the last line.
CANCELLATIONS = {
    "no device is approved": (cancelled("Open WindowOpen"), None, "The pairing window is closed."),
    "the CRD lacks the field": (REQUESTS["Open Pairing"], None, "The pairing window is closed."),
    "in time": (PAIRING, ended("CanceledByUser", "Nothing was paired."), "Nothing was paired."),
    "the old key is gone": (PAIRING, ended("CanceledTooLate", "Too late."), "Too late."),
    "the new key exists": (PAIRING, cancelled("Paired Paired"), "It was too late to cancel"),
    "it has just ended": (cancelled("Paired Paired"), {}, "It was too late to cancel"),
    "the operator does not answer": (PAIRING, PAIRING, "It may be too late to cancel"),
}


@pytest.mark.parametrize(("written", "later", "start"), CANCELLATIONS.values(), ids=CANCELLATIONS)
def test_ctrl_c_pairs_nothing_or_says_that_it_was_too_late(
    written, later, start, terminal, capsys, monkeypatch
):
    def ctrl_c():
        raise KeyboardInterrupt
        yield

    monkeypatch.setattr(command, "time", Clock())
    answers = ANSWERS | {"patch pairingrequests": written, "get pairingrequests": later}
    cluster = RecordedKubectl(answers, ctrl_c(), ["--namespace=games"])
    with pytest.raises(KeyboardInterrupt):
        pair(cluster, terminal, Options(adapter=RADIO))
    assert lines(capsys)[-1].startswith(start)
    assert any(call.startswith("delete") for call in cluster.calls) is (later is None)


def test_a_pad_whose_services_were_not_read_is_no_success(terminal):
    failed = copy.deepcopy(READY)
    fault = {"status": "False", "reason": "PairingIncomplete", "message": "Pair it again."}
    failed["status"]["conditions"][0] |= fault
    cluster = kubectl(REQUESTS["Paired Paired"], **{"get peripherals": failed})
    with pytest.raises(problem.Problem, match=r"does not work\. Pair it again\."):
        pair(cluster, terminal, Options(adapter=RADIO))


def test_a_refused_request_is_reported_and_not_the_refused_deletion(terminal: Terminal) -> None:
    refusals = {"create": refused("Forbidden"), "delete pairingrequests": refused("NotFound")}
    with pytest.raises(KubectlError, match="Forbidden"):
        pair(kubectl(**refusals), terminal, Options(adapter=RADIO))


def test_a_lost_connection_closes_the_window(terminal: Terminal) -> None:
    error = {"patch pairingrequests": refused("InternalError")}
    cluster = kubectl(REQUESTS["Open WindowOpen"], **error)
    with pytest.raises(Exception, match="InternalError"):
        pair(cluster, terminal, Options(adapter=RADIO, pattern="*"))
    assert cluster.calls[-1].startswith("delete pairingrequests")


@pytest.mark.parametrize(
    ("output", "start"),
    [("name", "pairingrequest.bluetooth.liken.sh/pad\n"), ("yaml", "apiVersion: "), ("json", "{")],
)
def test_the_request_can_be_printed_for_programs(
    output: str, start: str, terminal: Terminal, capsys: pytest.CaptureFixture[str]
) -> None:
    cluster = kubectl(REQUESTS["Paired Paired"])
    pair(cluster, terminal, Options(adapter=RADIO, output=output))
    assert capsys.readouterr().out.startswith(start)


@pytest.mark.parametrize(("radio", "is_warned"), [(RADIO, False), ("04-4a-69-66-92-28", True)])
def test_a_device_that_a_pod_uses_on_another_radio_is_named_before_the_request_is_made(
    terminal, capsys, radio, is_warned
):
    used = READY | {"status": READY["status"] | {"claims": ["games/pad"], "node": "attic"}}
    cluster = kubectl(REQUESTS["Paired Paired"], **{"get peripherals": used})
    pair(cluster, terminal, Options(adapter=radio, device=PAD))
    assert lines(capsys)[0].startswith(f"A pod on node attic is using {PAD}.") is is_warned


def test_the_list_of_devices_warns_of_one_that_is_in_use(capsys):
    seen = SeenDevice(PAD, "Pad", used_on="attic")
    Console(width=200).print(PairingView(Request("pad", "Open", seen=(seen,)), Dialog()))
    assert f"A pod on node attic is using {PAD}." in capsys.readouterr().out
