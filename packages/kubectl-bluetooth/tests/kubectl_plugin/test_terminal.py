"""`kubectl bluetooth pair` on a pseudo-terminal, with keys, colours, widths and Ctrl-C."""

from __future__ import annotations

import copy
import json
import os
import re
import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest
from kubectl_bluetooth import problem
from kubectl_bluetooth.cluster.kubectl import Object

from .conftest import objects

if sys.platform == "win32":
    pytest.skip("Windows has no pseudo-terminals of this kind", allow_module_level=True)

from ..shared.terminal import Terminal

REQUESTS, PERIPHERALS = objects("PairingRequest"), objects("Peripheral")
PAIRED = REQUESTS["Paired Paired"]
READY = PERIPHERALS["Ready Bonded Stored MirrorsReady Connected"]
PAD = "A0:AB:51:33:B7:12"
# `pair` imports 34 of its own modules before its first output. The standard library's modules are
# not counted, because their number depends on the version of Python.
MOST_OWN_MODULES = 40
SLOW_STANDARD_PACKAGES = {"asyncio", "email", "http", "multiprocessing", "ssl", "unittest", "xml"}


class Session(Terminal):
    """The program on a terminal of its own, with the kubectl in this folder."""

    def __init__(self, home: Path, *arguments: str, columns: int = 80, **variables: str) -> None:
        self.home = home
        path = f"{home}{os.pathsep}{os.environ['PATH']}"
        command = (sys.executable, "-m", "kubectl_bluetooth", *arguments)
        super().__init__(*command, environment={"PATH": path, **variables}, columns=columns)

    def send(self, changed: Object) -> None:
        """Let the watch report an object."""
        event = {"type": "MODIFIED", "object": changed}
        (self.home / "events").write_text(json.dumps(event) + "\n")

    @property
    def calls(self) -> str:
        """The calls of kubectl."""
        return (self.home / "calls").read_text()


Start = Callable[..., Session]


@pytest.fixture
def start(tmp_path: Path) -> Iterator[Start]:
    """Start a session in which kubectl answers by a scenario."""
    program = tmp_path / "kubectl"
    program.write_text(
        f"#!{sys.executable}\n{Path(__file__).with_name('fake_kubectl.py').read_text()}"
    )
    program.chmod(0o755)
    os.mkfifo(tmp_path / "events")
    events = os.open(tmp_path / "events", os.O_RDWR)  # keeps what nobody has read yet

    def start(scenario: Any, *arguments: str, **options: Any) -> Session:
        (tmp_path / "scenario.json").write_text(json.dumps(scenario))
        return sessions.enter_context(Session(tmp_path, *arguments, **options))

    with ExitStack() as sessions:
        yield start
    os.close(events)


def heard(*devices: Object) -> Object:
    """An open request without an approval, for which the radio has heard these devices."""
    request = copy.deepcopy(REQUESTS["Open WindowOpen"])
    request["spec"]["device"] = ""
    request["status"]["seen"] = list(devices)
    return request


SEEN = heard(
    {"address": "11:22:33:44:55:66", "name": "Living room TV", "kind": "video-display"},
    {"address": PAD, "name": "Wireless Controller", "kind": "gamepad", "signal": "strong"},
)
END = [
    ["get adapters", {"items": [{"metadata": {"name": "04-4a-69-66-92-27"}}]}, []],
    ["get peripherals", READY, []],
    ["get deviceclasses", {}, []],
    ["delete", {}, []],
    ["get resourceslices", {"items": []}, []],
]


def after(part: str, *states: Object) -> list[Any]:
    """kubectl is called with this text, and then the request has these states."""
    return [part, {}, states]


def test_the_first_output_comes_before_any_slow_import(start: Start) -> None:
    """Imports take most of the time until the first output, so the test counts modules.

    With PYTHONVERBOSE, Python prints a line for each module after it has imported it. The modules
    up to `site` belong to the start of the interpreter, and depend on what else is installed.
    """
    session = start([after("create", SEEN), *END], "pair", PYTHONVERBOSE="1")
    session.expect("Asking the cluster")
    before_output = session.plain.partition("Asking the cluster")[0]
    after_start = before_output.rpartition("import 'site'")[2]
    modules = re.findall(r"^import '([\w.]+)'", after_start, re.MULTILINE)
    packages = {module.partition(".")[0] for module in modules}
    # Python 3.15 generates this module when it is built, and does not list it as a standard one.
    standard = sys.stdlib_module_names | {"_missing_stdlib_info"}
    assert packages - standard == {"kubectl_bluetooth"}
    assert packages.isdisjoint(SLOW_STANDARD_PACKAGES), modules
    own = [module for module in modules if module.startswith("kubectl_bluetooth")]
    assert len(own) <= MOST_OWN_MODULES, own


@pytest.mark.parametrize(
    "columns", [60, *(pytest.param(wider, marks=pytest.mark.ci) for wider in (80, 200))]
)
def test_one_key_pairs_a_device(start: Start, columns: int) -> None:
    scenario = [after("create", SEEN), after(PAD, REQUESTS["Open Pairing"], PAIRED), *END]
    session = start(scenario, "pair", columns=columns)
    session.expect(PAD)
    session.expect("Ctrl-C closes it now.")
    listed = session.plain
    address = "" if columns == 60 else f" +{PAD}"  # or in the next line
    assert re.search(rf"2 +Wireless Controller{address} +gamepad +strong", listed)
    assert re.search(r"The window closes in [0-3]:\d\d", listed)
    session.press("2")
    session.expect("kubectl bluetooth use deployment/NAME --players 4")
    assert session.finish() == problem.OK
    assert max(map(len, listed.splitlines())) <= columns


def test_a_passkey_is_shown_in_large_digits_with_what_was_typed(start: Start) -> None:
    states = (REQUESTS["Open PasskeyShown"], PAIRED)
    session = start([after("create", SEEN), after(PAD, states[0]), *END], "pair")
    session.expect("Press its key.")
    session.press("2")
    session.expect("2 of 6 digits typed")
    first_row = "██████    ██    ██████"  # the top of 012
    assert first_row in session.plain


QUESTIONS = {
    "the same number on both sides": ("ConfirmationRequired", "Press y or n.", "y", "012345"),
    "a number on the device": ("PasskeyRequired", "that the device shows", "99\b8\r", "98"),
    "a PIN": ("PinRequired", "Type the PIN", "0000\r", "0000"),
}


@pytest.mark.parametrize(("reason", "text", "keys", "confirm"), QUESTIONS.values(), ids=QUESTIONS)
def test_a_question_of_the_device_is_answered(
    start: Start, reason: str, text: str, keys: str, confirm: str
) -> None:
    answer = after(f'{{"confirm": "{confirm}"}}', PAIRED)
    session = start([after("create", REQUESTS[f"Open {reason}"]), answer, *END], "pair")
    session.expect(text)
    session.press(keys)
    session.expect("kubectl bluetooth use deployment/NAME --players 4")
    assert session.finish() == problem.OK


def test_another_number_on_the_device_closes_the_window(start: Start) -> None:
    session = start([after("create", REQUESTS["Open ConfirmationRequired"]), *END], "pair")
    session.expect("Press y or n.")
    session.press("n")
    session.expect("The pairing window is closed.")
    assert session.finish() == problem.UNFINISHED
    assert "delete pairingrequests.bluetooth.liken.sh pair-" in session.calls


@pytest.mark.parametrize("key", ["\x03", "\x03\x03\x03"], ids=["once", "impatiently"])
def test_ctrl_c_closes_the_window(start: Start, key: str) -> None:
    session = start([after("create", SEEN), *END], "pair")
    session.expect("Press its key.")
    session.press(key)
    session.expect("The pairing window is closed.")
    assert session.finish() == problem.INTERRUPTED
    assert "delete pairingrequests.bluetooth.liken.sh pair-" in session.calls


@pytest.mark.parametrize("variables", [{"NO_COLOR": "1"}, {"TERM": "dumb"}])
def test_colours_can_be_switched_off(start: Start, variables: dict[str, str]) -> None:
    session = start([after("create", SEEN), *END], "pair", **variables)
    session.expect("Wireless Controller")
    assert not re.search(r"\x1b\[[0-9;]*3[0-7][;m]", session.text)


@pytest.mark.parametrize("columns", [60, 120])
def test_watch_shows_a_changing_table(start: Start, columns: int) -> None:
    session = start([["get resourceclaims", {"items": []}, []]], "watch", columns=columns)
    session.expect("No device is paired.")
    session.send(READY)
    session.expect("games/player")
    session.press("\x03")
    assert session.finish() == problem.INTERRUPTED
    assert max(map(len, session.plain.splitlines())) <= columns


def test_a_user_who_may_is_asked_for_a_name(start: Start) -> None:
    named = [["auth can-i", {}, []], ["patch peripherals", {}, []]]
    named.append(["get peripherals.bluetooth.liken.sh --output", {"items": []}, []])
    session = start([*named, after("create", SEEN), after(PAD, PAIRED), *END], "pair")
    session.expect("Wireless Controller")
    session.press("2")
    session.expect("Give it a name")
    session.press("Player 2\n")
    session.expect("Player 2 is paired.*use deployment/NAME")
    assert session.finish() == problem.OK
    assert session.plain.count("is paired") == 1
    assert '{"alias": "Player 2"}' in session.calls
    assert "apiVersion" not in session.plain


def test_the_hint_of_a_successful_pairing_is_shown_once(start: Start) -> None:
    hinted = PAIRED | {"status": PAIRED["status"] | {"likelyCause": "Remove spec.alias."}}
    seen = heard({"address": PAD, "name": "Pro Controller", "kind": "gamepad"})
    session = start(
        [after("create", seen), after(PAD, hinted), *END], "pair", "--adapter=04-4a-69-66-92-27"
    )
    session.expect("Press its key.")
    session.press("1")
    assert session.finish() == problem.OK
    assert session.plain.count("Remove spec.alias.") == 1
