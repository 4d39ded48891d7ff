"""What the user is asked, and what an answer changes in the PairingRequest."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from kubectl_bluetooth.commands.pair.dialog import (
    Declined,
    Dialog,
    Question,
    progress_lines,
    question,
)
from kubectl_bluetooth.commands.pair.digits import large
from kubectl_bluetooth.model.kinds.pairing_requests import Request, SeenDevice

from .conftest import objects

TV, PAD = SeenDevice("11:22:33:44:55:66", "TV"), SeenDevice("A0:AB:51:33:B7:12", "Pad", "gamepad")
OPEN = Request("pair-1", phase="Open", reason="WindowOpen")
HEARD = replace(OPEN, seen=(TV, PAD))
APPROVED = replace(HEARD, device=PAD.address)
COMPARE = replace(APPROVED, reason="ConfirmationRequired", digits="012345")
PIN = replace(APPROVED, reason="PinRequired")

QUESTIONS = {
    "nothing is heard yet": (OPEN, Question.NOTHING),
    "devices are heard": (HEARD, Question.DEVICE),
    "a device is approved": (APPROVED, Question.NOTHING),
    "two numbers have to be compared": (COMPARE, Question.SAME_NUMBER),
    "the device shows a number": (replace(PIN, reason="PasskeyRequired"), Question.NUMBER),
    "the device needs a PIN": (PIN, Question.PIN),
    "it has failed without a PIN": (replace(PIN, phase="Failed"), Question.NOTHING),
}


@pytest.mark.parametrize(("request_", "expected"), QUESTIONS.values(), ids=QUESTIONS)
def test_the_user_is_asked_what_the_operator_waits_for(request_: Request, expected: Any) -> None:
    assert question(request_) is expected


ANSWERS: dict[str, tuple[Request, str, Any]] = {
    "no key": (HEARD, "", None),
    "the key of a device": (HEARD, "2", {"device": PAD.address}),
    "the key of no device": (HEARD, "3", None),
    "the numbers are the same": (COMPARE, "Y", {"confirm": "012345"}),
    "another key": (COMPARE, "x", None),
    "a PIN": (PIN, "0000\r", {"confirm": "0000"}),
    "a corrected PIN": (PIN, "12\x7f3\n", {"confirm": "13"}),
    "only digits count": (PIN, "a1b2\r", {"confirm": "12"}),
    "a PIN without Enter": (PIN, "0000", None),
    "Enter without a PIN": (PIN, "\r", None),
}


@pytest.mark.parametrize(("request_", "pressed", "patch"), ANSWERS.values(), ids=ANSWERS)
def test_an_answer_changes_the_request(request_: Request, pressed: str, patch: Any) -> None:
    assert Dialog().answer(request_, pressed) == patch


def test_different_numbers_end_the_pairing() -> None:
    with pytest.raises(Declined):
        Dialog().answer(COMPARE, "n")


def test_a_device_keeps_its_key_when_another_disappears() -> None:
    dialog = Dialog()
    dialog.answer(HEARD, "")
    assert dialog.answer(replace(HEARD, seen=(PAD,)), "1") is None
    assert dialog.answer(replace(HEARD, seen=(PAD,)), "2") == {"device": PAD.address}


def test_only_one_device_is_approved() -> None:
    """The API server refuses to change an approval."""
    dialog = Dialog()
    assert dialog.answer(HEARD, "12") == {"device": TV.address}
    assert dialog.answer(HEARD, "2") is None


@pytest.mark.parametrize(
    ("pattern", "device"), [("pad", PAD), ("P?d", PAD), ("*", TV), ("controller", None), ("", None)]
)
def test_a_pattern_approves_the_first_device_with_such_a_name(pattern: str, device: Any) -> None:
    nameless = SeenDevice("00:00:00:00:00:01")
    answer = Dialog(pattern).answer(replace(OPEN, seen=(nameless, TV, PAD)), "")
    assert answer == ({"device": device.address} if device else None)


def test_a_terminal_shows_the_devices_and_questions_itself() -> None:
    heard = replace(HEARD, message="Approve a device: set spec.device to one of the addresses.")
    assert list(progress_lines(OPEN, heard, interactive=True)) == []
    assert list(progress_lines(OPEN, heard, interactive=False)) == [
        "Found 11:22:33:44:55:66 TV",
        "Found A0:AB:51:33:B7:12 gamepad Pad",
        "Approve a device: set spec.device to one of the addresses.",
    ]


def test_nobody_is_told_to_approve_a_device_that_a_pattern_approves():
    heard = replace(HEARD, message="Approve a device: set spec.device to one of the addresses.")
    *_, last = progress_lines(OPEN, heard, interactive=False, pattern="Pad*")
    assert last == "Looking for a device whose name matches Pad*."


@pytest.mark.parametrize("pattern", ["", "Pad*"])
@pytest.mark.parametrize("interactive", [False, True])
def test_a_radio_that_stops_searching_is_reported_although_devices_were_heard(interactive, pattern):
    failed = replace(HEARD, reason="DiscoveryFailed", message="The radio cannot search.")
    assert list(progress_lines(HEARD, failed, interactive, pattern)) == ["The radio cannot search."]


def test_names_cannot_control_the_terminal() -> None:
    recorded = objects("PairingRequest")["Open WindowOpen"]
    seen = [{"address": PAD.address, "name": "Pad\x1b[2J\u202e"}]
    request = Request.parse({**recorded, "status": {"phase": "Open", "seen": seen}})
    assert request.seen[0].name == "Pad [2J"


def test_digits_are_drawn_five_lines_high() -> None:
    assert large("17", 80).splitlines() == [
        "  ##    ######",
        "####        ##",
        "  ##      ##",
        "  ##      ##",
        "######    ##",
    ]


@pytest.mark.parametrize(("digits", "width"), [("012345", 46), ("AB12", 80)])
def test_digits_that_cannot_be_drawn_are_printed(digits: str, width: int) -> None:
    assert large(digits, width) == " ".join(digits)


@pytest.mark.parametrize("known", [HEARD, replace(APPROVED, reason="DeviceNotSeen")])
@pytest.mark.parametrize("interactive", [True, False])
def test_a_likely_cause_is_shown_once_even_where_the_message_is_not(known, interactive):
    request = replace(known, message="Wait. Switch it off.", likely_cause="Switch it off.")
    assert " ".join(progress_lines(known, request, interactive)).count("Switch it off.") == 1
    assert list(progress_lines(request, request, interactive)) == []
