"""A friend's pad is blocked or unpaired during a game, which goes on with the owner's pad."""

import pytest
from bluetooth_operator.kinds.resources import PERIPHERALS
from kubectl_bluetooth.model.kinds.conditions import Condition

from harness.bluetooth.controllers import DualSense
from harness.scenario.plugin import expect, succeed
from harness.scenario.scenario import DUALSENSE

from .test_conversion import deploy_reader, doctor, reads, run_as_printed
from .test_use_with_helm import pair

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(1200),
]


def cannot_join(peripheral):
    """The owner has the only player, or the friend's own claim has ended too recently."""
    return Condition.of(peripheral, "Guest").reason in ("Waiting", "RecentlyClaimed")


async def test_the_game_goes_on_when_the_friend_has_left(game, stage, plugin, tmp_path):
    owner, friend = [await stage.controller(f"pad-{n}", DualSense, DUALSENSE) for n in range(2)]
    for pad in (owner, friend):
        await pair(pad)
    mount = {"name": "input", "mountPath": "/dev/input"}
    volume = {"name": "input", "hostPath": {"path": "/dev/input"}}
    await deploy_reader(game, owner, container={"volumeMounts": [mount]}, volumes=[volume])
    await game.has_one_pod("Running")
    (silenced,) = await doctor(plugin, tmp_path, "gets no input from")
    await game.plugin(*silenced["command"].split()[2:], "--remove-mounts")
    await game.has_one_pod("Running")

    await game.plugin("block", friend.address)
    await run_as_printed(game, f"kubectl rollout restart deployment/game -n {game.room}")
    await reads(game, owner)
    await owner.press()
    await game.plugin("unblock", friend.address)
    await friend.wake()
    await friend.wait_for("that it cannot join", PERIPHERALS, friend.name, cannot_join)
    (room_left,) = await doctor(plugin, tmp_path, "has room for it")
    await run_as_printed(game, room_left["command"])
    await game.has_one_pod("Running")

    with plugin.start("unpair", friend.address) as terminal:
        await expect(terminal, rf"Unpair it, and restart deployment {game.room}/game\?")
        terminal.press("y\n")
        await expect(terminal, f"is unpaired.*It has [^,]*{owner.address}\\)\\.")
        await succeed(terminal)
    print(terminal.plain)
    await reads(game, owner)
    await owner.press()

    with plugin.start("doctor") as terminal:
        await expect(
            terminal, f"is connected, and {game.room}/game has it.*other checks have passed"
        )
    print(terminal.plain)
