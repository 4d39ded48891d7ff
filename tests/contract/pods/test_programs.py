"""Debian's unmodified programs find exactly the claimed devices, in unprivileged pods.

The node also has a keyboard, a power button, and the mirrors of another paired device.
"""

import re

import pytest
from draplugin.kube import RESOURCECLAIMS

from harness.bluetooth.controllers.outputs import shown_by
from harness.scenario.programs import event_nodes, start_program, wait_for_line
from harness.scenario.waiting import until

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(900),
]
UDEV = {"discovery": ["udev"]}
# Program -> a line that follows its search, a line with a node or name that it has found, and a press.
KEYBOARD_USERS = {
    "libinput": ("^listed", r"^Kernel: +/dev/input/(event\d+)", r"KEY_ENTER \(28\) pressed"),
    "cage": (
        "wl_keyboard. enter|no input devices",
        r"Adding (.+) \[\d+:",
        "sym: Return",
    ),
    "xorg": ("^listed", r'Device Node.*"/dev/input/(event\d+)"', "detail: 36"),
}


def found(scenario, pattern):
    return {match[1] for line in scenario.output() if (match := re.search(pattern, line))}


@pytest.fixture
def both(sleeping_gamepad, remote):
    """The remote is connected, and the gamepad has mirrors too."""
    return remote


@pytest.mark.parametrize("program", KEYBOARD_USERS)
async def test_with_udev_a_program_finds_only_the_remote_and_gets_its_key(
    both, programs_image, program
):
    searched, node, pressed = KEYBOARD_USERS[program]
    await start_program(both, programs_image, program, UDEV)
    await wait_for_line(both, searched)
    assert found(both, node) in ({"Remote Keyboard"}, event_nodes(both))
    await wait_for_line(both, pressed, while_tapping=True)


@pytest.mark.parametrize("program", KEYBOARD_USERS)
async def test_without_udev_it_finds_nothing(both, programs_image, program):
    searched, node, _ = KEYBOARD_USERS[program]
    await start_program(both, programs_image, program)
    await wait_for_line(both, searched)
    assert found(both, node) == set()


async def test_the_entries_and_names_of_two_claims_in_one_container_add_up(
    both, the_gamepad, programs_image
):
    asked = {"discovery": ["udev", "names", "joydev"]}
    claim = the_gamepad.claim_manifest(asked, "second")
    claim["spec"]["devices"]["requests"][0]["name"] = "player1"
    del claim["spec"]["devices"]["config"][0]["requests"]
    await both.api.create(RESOURCECLAIMS, claim)
    script = "ls /run/udev/data; find /dev/input -type c -printf '%P\\n'; echo listed; sleep 600"
    await start_program(both, programs_image, ["sh", "-c", script], asked, more_claims=["second"])
    await wait_for_line(both, "^listed")
    assert found(both, "^by-request/(.*)") == {
        *("controller/key", "controller/mouse"),
        *("player1/joystick", "player1/js", "player1/accelerometer", "player1/touchpad"),
    }
    events, (joystick,) = found(both, r"^event(\d+)"), found(both, r"^js(\d+)")
    assert len(events) == 4
    assert found(both, r"^c13:(\d+)") == {joystick, *(str(64 + int(n)) for n in events)}


async def test_with_udev_retroarch_finds_only_the_gamepad_and_gets_its_button(
    gamepad, programs_image
):
    await start_program(gamepad, programs_image, "retroarch", UDEV)
    await wait_for_line(gamepad, "Pad #0")
    await wait_for_line(gamepad, "ended with 0", while_tapping=True)
    (pad,) = found(gamepad, r"Pad #\d+ \(/dev/input/(event\d+)\)")
    assert pad in event_nodes(gamepad)


async def test_without_udev_retroarch_does_not_start(gamepad, programs_image):
    await start_program(gamepad, programs_image, "retroarch")
    await wait_for_line(gamepad, "ended with 1")
    assert found(gamepad, r"(Pad #\d+)") == set()


@pytest.mark.release("programs")
async def test_with_udev_and_joydev_a_page_in_chromium_gets_a_button(gamepad, large_programs_image):
    asked = {"discovery": ["udev", "joydev"]}
    await start_program(gamepad, large_programs_image, "chromium", asked)
    await wait_for_line(gamepad, re.escape("gamepads: []"))
    await wait_for_line(gamepad, re.escape('[["standard",true]]'), while_tapping=True)


@pytest.mark.release("programs")
async def test_with_joydev_kodi_gets_a_button(gamepad, large_programs_image):
    await start_program(gamepad, large_programs_image, "kodi", {"discovery": ["joydev"]})
    await wait_for_line(gamepad, 'Initialized joystick 0: "DualSense Wireless Controller"')
    await wait_for_line(gamepad, r'BUTTON \[ 0 \] on "DualSense.*" pressed', while_tapping=True)
    assert found(gamepad, r"Initialized joystick (\d+)") == {"0"}


@pytest.mark.release("programs")
async def test_with_udev_and_its_driver_kodi_rumbles(gamepad, large_programs_image):
    asked = {"discovery": ["udev"], "feedback": ["rumble"]}
    await start_program(gamepad, large_programs_image, "kodi-rumble", asked)
    await wait_for_line(gamepad, 'Initialized joystick 0: "DualSense Wireless Controller"')

    async def read_motors():
        return [shown_by([report]).motors for report in gamepad.controller.outputs]

    await until("rumble", read_motors, lambda all_: any(map(any, all_)), logs=gamepad.logs)


@pytest.mark.release("programs")
async def test_a_game_in_dolphin_gets_a_button(gamepad, other_programs_image):
    await start_program(gamepad, other_programs_image, "dolphin", large_shm=True)
    await wait_for_line(gamepad, "Added device: evdev/0/DualSense Wireless Controller")
    await wait_for_line(gamepad, "Invalid read from 0x00000000", while_tapping=True)


@pytest.mark.release("programs")
async def test_home_assistant_finds_its_remote_again_with_a_new_claim(remote, other_programs_image):
    command = ["/opt/home-assistant/bin/python", "-u", "/start/home-assistant.py"]
    stored = {}
    for _ in range(2):
        await start_program(remote, other_programs_image, command, environment=stored)
        await wait_for_line(remote, "^stored |Error")
        (entries,) = found(remote, "^stored (.*)")
        await wait_for_line(remote, "^key 28", while_tapping=True)
        assert remote.address.lower() in entries
        stored = {"ENTRIES": entries}
        await remote.end_pod()
