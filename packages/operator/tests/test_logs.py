"""The log: both formats, the keys of its lines, and names that devices choose."""

from __future__ import annotations

import asyncio
import json
import logging
import subprocess
import sys
from typing import Any

import pytest
from bluetooth_operator import logs
from bluetooth_operator.act.retrying_runner import RetryingRunner
from bluetooth_operator.kinds.resources import PAIRINGREQUESTS, PERIPHERALS
from bluetooth_operator.plan.actions import (
    Action,
    Adopt,
    CheckUninstall,
    Delete,
    SaveBond,
    SetPowered,
    SetTrusted,
    UpdateClaimNodes,
    log_keys,
)
from draplugin.kube import SECRETS

from .wiring import ignore

RADIO, PAD = "04:4A:69:66:92:27", "A0:AB:51:33:B7:12"
_log = logging.getLogger("bluetooth_operator.test")


def formatted(form: str, caplog: pytest.LogCaptureFixture) -> str:
    """The only record of the log in this format."""
    (record,) = caplog.records
    record.exc_text = None  # the formatter of pytest has kept its own traceback there
    return logs.formatter(form).format(record)


def test_text_has_one_line_for_each_message(caplog: pytest.LogCaptureFixture) -> None:
    _log.error("paired %s", "Pad\n2027-01-15 ERROR \x1b[31m\u202e", extra={"peripheral": PAD})
    line = formatted("text", caplog)
    message = r"paired Pad\n2027-01-15 ERROR \x1b[31m\u202e"
    assert line.endswith(f" ERROR bluetooth_operator.test: {message}")
    assert "\n" not in line


def test_a_traceback_stays_readable(caplog: pytest.LogCaptureFixture) -> None:
    try:
        raise ValueError("Pad\x1b[31m")
    except ValueError:
        _log.exception("a pass failed")
    lines = formatted("text", caplog).split("\n")
    assert lines[1] == "Traceback (most recent call last):"
    assert lines[-1] == r"ValueError: Pad\x1b[31m"


def test_json_has_the_names_of_objects_in_keys(caplog: pytest.LogCaptureFixture) -> None:
    _log.error("pairing %s failed", "Pad\n", extra={"adapter": RADIO, "peripheral": PAD})
    line = formatted("json", caplog)
    content = json.loads(line)
    assert "\n" not in line
    assert content.pop("time").startswith("20")
    assert content == {
        "level": "ERROR",
        "logger": "bluetooth_operator.test",
        "message": "pairing Pad\n failed",
        "adapter": RADIO,
        "peripheral": PAD,
    }


def test_json_has_the_traceback_of_an_error(caplog: pytest.LogCaptureFixture) -> None:
    try:
        raise ValueError("a source failed")
    except ValueError:
        _log.exception("a pass failed")
    content = json.loads(formatted("json", caplog))
    assert content["traceback"].endswith("ValueError: a source failed")


def test_an_object_has_the_same_key_and_name_in_all_actions(build: Any) -> None:
    radio, pad, request = build.radio_address, build.pad_address, PAIRINGREQUESTS
    expected: list[tuple[Action, dict[str, str]]] = [
        (SetPowered(radio, True), {"adapter": RADIO}),
        (SetTrusted(radio, pad, True), {"adapter": RADIO, "peripheral": PAD}),
        (SaveBond(build.stored()), {"adapter": RADIO, "peripheral": PAD}),
        (Adopt(PERIPHERALS, pad.dashes, "finalizer"), {"peripheral": PAD}),
        (Delete(request, "pad", "games"), {"request": "games/pad"}),
        (UpdateClaimNodes(build.claim(), ()), {"claim": "games/claim-c1", "peripheral": PAD}),
        (Delete(SECRETS, "bluetooth-bond", "bluetooth-system"), {}),
        (CheckUninstall(frozenset()), {}),
    ]
    assert [(action, log_keys(action)) for action, _ in expected] == expected


@pytest.mark.looptime
async def test_the_key_of_a_bond_is_never_in_the_log(
    build: Any, caplog: pytest.LogCaptureFixture
) -> None:
    secret = "0123456789ABCDEF0123456789ABCDEF"

    async def execute(action: object) -> None:
        raise ValueError(f"cannot write {action}")

    runner = RetryingRunner(execute, ignore, ignore)
    runner.submit([SaveBond(build.stored(files={"info": f"Key={secret}".encode()}))])
    await asyncio.sleep(1)
    text = formatted("json", caplog)
    assert "cannot write SaveBond" in text
    assert secret not in text


def test_only_our_own_packages_write_debug_messages() -> None:
    own = ["bluetooth_operator.loop", "bluezclient", "draplugin.kube", "uinputrelay._client"]
    program = """
import logging, sys
from bluetooth_operator import logs
logs.configure("json", logging.DEBUG)
for name in sys.argv[1:]:
    logging.getLogger(name).debug("a message")
"""
    command = [sys.executable, "-c", program, *own, "dbus_fast.message_bus", "aiohttp", "grpc"]
    log = subprocess.check_output(command, stderr=subprocess.STDOUT, text=True)
    assert [json.loads(line)["logger"] for line in log.splitlines()] == own
