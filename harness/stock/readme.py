"""Do what README.md says, with the blocks that it has."""

from __future__ import annotations

import re
import shlex

from harness import pages
from harness.stock.node import StockNode

INSTALL = "Install it"
PAIR = "Pair a controller"
USE = "Use it in a pod"
INSTALL_SECONDS = 1800.0
_QUESTION_OR_BUILD = r"(?P<question>Import their pairings\?|Continue\?)|Building"
_LINES = {"press": "button 304 pressed", "release": "button 304 released"}


def block(heading: str, language: str = "sh") -> str:
    """Return the first block in this language of the section whose heading starts so."""
    return pages.block(
        "docs/reference/claims.md" if heading == USE else "README.md", heading, language
    )


def install(node: StockNode, commands: str = "", *, imports: bool = False) -> str:
    """Install, answer the two questions that have to precede the builds, and return the output."""
    with node.terminal(commands or block(INSTALL), INSTALL_SECONDS) as terminal:
        for answer in ("" if imports else "n", "y"):
            assert terminal.expect(_QUESTION_OR_BUILD)["question"], terminal.plain
            terminal.press(f"{answer}\n")
        assert terminal.finish() == 0, terminal.plain
        return terminal.plain


def update(node: StockNode) -> None:
    """Type the first command of the installation again. It has to build without a question."""
    with node.terminal(block(INSTALL).splitlines()[0], INSTALL_SECONDS) as terminal:
        assert not terminal.expect(_QUESTION_OR_BUILD)["question"], terminal.plain
        assert terminal.finish() == 0, terminal.plain


def pair(node: StockNode) -> None:
    """Pair the gamepad with the plugin."""
    with node.terminal(block(PAIR)) as terminal:
        terminal.expect("The window closes in")
        node.gamepad("advertise")
        terminal.press(terminal.expect(rf"(?:HEARD|ago) (\w) [^:]*{node.gamepad('address')}")[1])
        terminal.expect("Give it a name")
        terminal.press("\n")
        assert terminal.finish() == 0, terminal.plain
    node.gamepad("wait_usable")


def start_player(node: StockNode) -> None:
    """Save the manifest, and type the commands before the last one, which follows the log."""
    node.type(f"printf %s {shlex.quote(block(USE, 'yaml'))} >player.yaml")
    node.type("\n".join(block(USE).splitlines()[:-1]))


def press(node: StockNode) -> None:
    """Press a button once. The README's last command has to show that, and nothing else."""
    expected = node.kubectl("logs", "player").splitlines()
    with node.terminal(block(USE).splitlines()[-1], seconds=180) as terminal:
        # The button stays down until the pod has read it; `Scenario.press` says why.
        for action, line in _LINES.items():
            node.gamepad(action, "BTN_SOUTH")
            expected.append(line)
            terminal.expect(re.escape(" ".join(expected)))
    assert node.kubectl("logs", "player").splitlines() == expected
