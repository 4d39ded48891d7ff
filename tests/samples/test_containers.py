"""The programs of the samples react to emulated controllers, in containers without udev.

Each controller is paired with the real bluetoothd, and the container gets its mirrors.
"""

from __future__ import annotations

import asyncio
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest

from harness.bluetooth import inputs
from harness.bluetooth.bluez import Bluetoothctl
from harness.bluetooth.controllers import DualSense, Remote
from harness.containers import sample
from harness.vm.daemon import Daemon

pytestmark = [pytest.mark.lab, pytest.mark.release("samples"), pytest.mark.timeout(900)]

# The title of the page is the last key that the browser received.
PAGE = (
    "data:text/html,<title>waiting</title><script>onkeydown=e=>document.title='got '+e.key</script>"
)


async def pair(client: Bluetoothctl, controller: DualSense | Remote, count: int) -> list[str]:
    """Pair a controller and return the paths of its input nodes."""
    await controller.advertise()
    await client.pair(controller.address)
    await controller.wait_usable()
    nodes = await asyncio.to_thread(inputs.wait_for, controller.address, count)
    return [str(node.path) for node in nodes]


@contextmanager
def mirrored(nodes: list[str]) -> Iterator[list[str]]:
    """Mirror input nodes with uinputrelay and return the paths of the mirrors."""
    with ExitStack() as stack:
        paths = []
        for node in nodes:
            command = ["python", "-u", "-m", "uinputrelay", "mirror", node]
            relay = stack.enter_context(
                subprocess.Popen(command, stdout=subprocess.PIPE, text=True)
            )
            stack.callback(relay.terminate)
            assert relay.stdout
            paths.append(relay.stdout.readline().strip())
        yield paths


async def log_has(program: Daemon, text: str) -> None:
    """Wait until the log of a container has a text."""
    await asyncio.to_thread(program.wait_until, lambda: text in program.output(), text, 300)


def has_window(title: str) -> bool:
    """Whether a window in the kiosk has this text in its title."""
    xdotool = ("xdotool", "search", "--name", title)
    command = ["runc", "exec", "--env", "DISPLAY=:0", "kiosk", *xdotool]
    return subprocess.run(command, capture_output=True, check=False).returncode == 0


async def test_the_game_reads_a_gamepad(
    bluetoothctl: Bluetoothctl, dualsense: DualSense, logs: Path
) -> None:
    command = sample.image_command("game")
    # Trace level 1024 logs each button.
    command[command.index("-t") + 1] = "1024"
    nodes = await pair(bluetoothctl, dualsense, 3)
    with mirrored(nodes) as mirrors, sample.run("game", command, mirrors, logs) as game:
        await log_has(game, "DualSense")
        await dualsense.tap("BTN_SOUTH")
        await log_has(game, "SDL_CONTROLLER_BUTTON_A")


async def test_the_browser_of_the_kiosk_receives_the_keys_of_a_remote(
    bluetoothctl: Bluetoothctl, remote: Remote, logs: Path
) -> None:
    (logs / "page.html").write_text(PAGE)
    url = {"URL": f"file://{sample.LOGS}/page.html"}
    command = sample.image_command("kiosk")
    nodes = await pair(bluetoothctl, remote, 1)
    with mirrored(nodes) as mirrors, sample.run("kiosk", command, mirrors, logs, url) as kiosk:
        await asyncio.to_thread(kiosk.wait_until, lambda: has_window("waiting"), "page", 300)
        await remote.tap("KEY_ENTER")
        await asyncio.to_thread(kiosk.wait_until, lambda: has_window("got Enter"), "key", 60)
