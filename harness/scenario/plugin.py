"""Run `kubectl bluetooth` on a pseudo-terminal, as a person does with one controller at a time."""

from __future__ import annotations

import asyncio
import os
import re
import sys
import tempfile
from collections.abc import Awaitable, Callable
from pathlib import Path

from kubectl_bluetooth.commands.pair.digits import large

from harness.bluetooth.controllers import Keyboard, OldKeyboard
from harness.cluster.node.runner import Node
from harness.scenario.scenario import Scenario
from harness.shared.terminal import Terminal

# As long as a pairing window. An emulated machine needs seconds for each start of kubectl.
_SECONDS = 180.0

Answer = Callable[[Terminal, Scenario], Awaitable[None]]


class Plugin:
    """The kubectl plugin, set up with admin rights. The claims that it prints go to `folder`."""

    def __init__(self, node: Node, folder: Path) -> None:
        program = folder / "kubectl-bluetooth"
        program.write_text(f'#!/bin/sh\nexec {sys.executable} -m kubectl_bluetooth "$@"\n')
        program.chmod(0o755)
        self._folder = folder
        self._environment = {
            **os.environ,
            "PATH": os.pathsep.join(map(str, (folder, node.folders.binaries, os.environ["PATH"]))),
            "HOME": str(folder),
            # HOME is shared with the host, and each of kubectl's many small files is slow there.
            "KUBECACHEDIR": str(Path(tempfile.gettempdir(), "kubectl-cache")),
            "KUBECONFIG": str(node.kubeconfig),
        }

    def start(self, *arguments: str, output: Path | None = None) -> Terminal:
        """Start a command. Its standard output goes to the file `output`, if that is given."""
        # With 120 columns, each device has one line.
        return self.run("kubectl", "bluetooth", *arguments, columns=120, output=output)

    def run(self, *command: str, columns: int, output: Path | None = None) -> Terminal:
        """Start any command, such as `kubectl logs`, on a terminal with this number of columns."""
        return Terminal(
            *command,
            environment=self._environment,
            columns=columns,
            output=output,
            timeout=_SECONDS,
        )

    async def pair(self, scenario: Scenario, answer: Answer | None = None) -> str:
        """Pair the controller, and return the claim that the plugin prints.

        `answer` does what the plugin asks for after the choice of the controller.
        """
        claim = self._folder / f"{scenario.name}.yaml"
        with self.start("pair", f"--namespace={scenario.namespace}", output=claim) as terminal:
            await expect(terminal, "The window closes in")
            await scenario.controller.advertise()
            row = await expect(terminal, rf"(?:HEARD|ago) (\w) [^:]*{scenario.address}")
            terminal.press(row[1])
            if answer is not None:
                await answer(terminal, scenario)
            await expect(terminal, "Give it a name")
            terminal.press("\n")
            await expect(terminal, "This claim gives the device to a pod:")
            await succeed(terminal)
        return claim.read_text()

    async def unpair(self, scenario: Scenario) -> None:
        """Unpair a controller that a pod uses, in spite of the warning."""
        with self.start("unpair", scenario.address) as terminal:
            await expect(terminal, rf"is in use by {scenario.namespace}/.* Unpair it\?")
            terminal.press("y\n")
            await expect(terminal, f"{scenario.address}.* is unpaired")
            await succeed(terminal)


async def expect(terminal: Terminal, pattern: str) -> re.Match[str]:
    """Wait until the terminal shows this pattern."""
    return await asyncio.to_thread(terminal.expect, pattern)


async def succeed(terminal: Terminal) -> None:
    """Wait until the command has ended, and check its exit status."""
    assert await asyncio.to_thread(terminal.finish) == 0, terminal.text


async def type_digits(terminal: Terminal, scenario: Scenario) -> None:
    """Type the passkey or PIN from the terminal on the keyboard."""
    assert isinstance(scenario.controller, Keyboard | OldKeyboard)
    shown = await expect(terminal, r"Type (\d+) on")
    await scenario.controller.type(shown[1])


async def compare_numbers(terminal: Terminal, scenario: Scenario) -> None:
    """Confirm on both sides that the terminal and the keyboard show the same number."""
    assert isinstance(scenario.controller, Keyboard)
    request = await expect(terminal, r"PairingRequest (pair-\w+)")
    asked = await scenario.wait_for_request(
        "the operator asks for a comparison",
        lambda request: request.get("status", {}).get("passkey"),
        request[1],
    )
    digits = asked["status"]["passkey"]["digits"]
    await expect(terminal, re.sub(r"\s+", " ", large(digits, 80, "\N{FULL BLOCK}").strip()))
    await scenario.controller.type(digits)
    terminal.press("y")
