"""A user pairs a gamepad, gives it to a Deployment, and sees a button in the pod's log.

The test saves what the commands print. `./dev nox -s picture` draws docs/terminal.svg from that.
"""

from __future__ import annotations

import json
import shlex
from collections.abc import AsyncIterator
from pathlib import Path

import pytest
import pytest_asyncio
from draplugin.kube import Api

from harness.cluster.node.runner import Node
from harness.scenario.plugin import Plugin, expect, succeed
from harness.scenario.scenario import Scenario
from harness.scenario.stage import Stage
from harness.scenario.steps import READER
from harness.shared.terminal import Terminal
from harness.vm.machines import RESULTS
from tools.picture import COLUMNS

from .test_conversion import deploy_reader, python, reads
from .test_use_with_helm import Game

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(900),
]

PAIR = "kubectl bluetooth pair"
USE = "kubectl bluetooth use deployment/game --players 4"
LOGS = "kubectl logs deployment/game"


@pytest.fixture(scope="module")
def room() -> str:
    """The namespace in which the commands work without the option --namespace."""
    return "default"


@pytest_asyncio.fixture(loop_scope="module")
async def game(
    stage: Stage, client: Api, room: str, node_in_guest: Node, plugin: Plugin, the_gamepad: Scenario
) -> AsyncIterator[Game]:
    """A running Deployment without a claim, whose program prints buttons but no motion."""
    game = Game(stage, client, room, node_in_guest, plugin)
    reader = [word for word in READER if word != "--all"]
    command = python(f"subprocess.call({reader}); time.sleep(9999)")
    await deploy_reader(game, the_gamepad, container={"command": command})
    await game.has_one_pod("Running")
    yield game
    await game.kubectl("delete", "deployments,resourceclaimtemplates", "--all")
    await stage.without_pods()


async def test_a_button_arrives_in_the_log_of_a_deployment_after_pair_and_use(
    nothing_paired: None, game: Game, the_gamepad: Scenario, plugin: Plugin
) -> None:
    def start(command: str) -> Terminal:
        return plugin.run(*shlex.split(command), columns=COLUMNS)

    with start(PAIR) as pair:
        await expect(pair, "The window closes in")
        await the_gamepad.controller.advertise()
        row = await expect(pair, rf"(?:HEARD|ago) (\w) [^:]*{the_gamepad.address}")
        choice = pair.text
        pair.press(row[1])
        await expect(pair, "Give it a name")
        pair.press("Blue pad\n")
        await succeed(pair)
    await the_gamepad.wait_until_published()

    with start(USE) as use:
        await expect(use, f"It has .*{the_gamepad.address}")
        await succeed(use)
    await reads(game, the_gamepad)
    await the_gamepad.press()

    with start(LOGS) as logs:
        await expect(logs, r"BTN_SOUTH 1 \S+ BTN_SOUTH 0")
        await succeed(logs)

    moments = {PAIR: [choice, pair.text], USE: [use.text], LOGS: [logs.text]}
    transcript = json.dumps(moments, indent=2)
    Path(RESULTS, "transcript.json").write_text(transcript)
