"""The first input of a device reaches its pod: after the pairing, and after a sleep."""

import asyncio
import os
import string
import termios
import tty
from contextlib import closing
from pathlib import Path

import evdev
import pytest
import pytest_asyncio

from harness.bluetooth.controllers.reports import KEY_A, TYPING
from harness.scenario.models import events_in_pod, modelled, on_stage
from harness.scenario.steps import start_reader
from harness.scenario.waiting import until

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.qemu("the virtual console"),
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(600),
]


async def test_a_gamepad_that_waits_for_the_host_works_after_its_pairing(stage):
    async with on_stage(stage, "wii") as remote:
        await remote.pair()
        await remote.wait_until_stored()
        await start_reader(remote, remote.claim_manifest())
        await remote.press()


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def scanner(stage):
    async with on_stage(stage, "scanner") as scenario:
        await scenario.pair()
        await start_reader(scenario, scenario.claim_manifest())
        await scenario.press()
        yield scenario


@pytest.fixture
def console():
    """The active virtual terminal, which delivers each character at once."""
    with Path("/dev/tty0").open("rb", buffering=0) as terminal:
        before = termios.tcgetattr(terminal)
        tty.setraw(terminal)
        os.set_blocking(terminal.fileno(), False)
        yield terminal
        termios.tcsetattr(terminal, termios.TCSAFLUSH, before)


async def wake_with_code(scanner, code):
    """Wait for the last release too, because its report would end the next press."""
    reports = [TYPING.having(2, KEY_A + ord(letter) - ord("A")) for letter in code]
    keys = [evdev.ecodes.ecodes[f"KEY_{letter}"] for letter in code]
    before = len(events_in_pod(scanner))
    await modelled(scanner).wake_and_send([*reports, TYPING.at_rest()])

    async def pressed_and_released():
        events = events_in_pod(scanner)[before:]
        return [[event.code for event in events if event.value == value] for value in (1, 0)]

    await until(code, pressed_and_released, [keys, keys].__eq__, logs=scanner.logs, seconds=30)
    await scanner.wake()


async def test_a_code_that_wakes_a_scanner_reaches_the_pod_whole_and_never_the_console(
    scanner, console
):
    for _ in range(2):
        await scanner.sleep()
        await wake_with_code(scanner, string.ascii_uppercase)
    assert console.read() is None


async def test_a_key_that_is_held_when_the_link_is_lost_is_released(scanner):
    before, nodes = scanner.button_values(), scanner.input_nodes()
    await scanner.controller.press(scanner.model.button)
    await scanner.wait_for_button([*before, 1])
    await scanner.controller.vanish()
    await scanner.wait_for_button([*before, 1, 0])
    assert scanner.input_nodes() == nodes
    with closing(evdev.InputDevice(nodes[0])) as node:
        assert await asyncio.to_thread(node.active_keys) == [], "the kernel would repeat it"

    await wake_with_code(scanner, "A")
    await scanner.press()
