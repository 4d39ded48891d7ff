"""The whole life of a gamepad, a remote and two keyboards, as a person sees it: kubectl bluetooth.

The devices share one installation. Only one of them is switched on at a time, see `Stage.connected`.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from pathlib import Path

import pytest
import pytest_asyncio
import yaml
from draplugin.kube import PODS, RESOURCECLAIMS, AlreadyExists, Api

from harness.bluetooth.controllers import Controller, DualSense, Keyboard, OldKeyboard, Remote
from harness.cluster.node.runner import Node
from harness.scenario.installation import Installation, install
from harness.scenario.plugin import Answer, Plugin, compare_numbers, type_digits
from harness.scenario.scenario import DUALSENSE, REMOTE, ControllerModel, Scenario
from harness.scenario.stage import Stage

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(1200),
]

KEYBOARD = REMOTE  # it sends the same reports


@dataclass
class Device:
    """One device, the answer to what its pairing asks for, and the name of its pod and claim."""

    scenario: Scenario
    answer: Answer | None
    stage: Stage
    plugin: Plugin
    claim: str = ""

    async def switch_on(self) -> None:
        """Connect the device. If it is not paired, pair it with the plugin and create its claim."""
        await self.stage.connected(self.scenario, self._pair)

    async def _pair(self, scenario: Scenario) -> None:
        claim = yaml.safe_load(await self.plugin.pair(scenario, self.answer))
        self.claim = claim["metadata"]["name"]
        await scenario.api.apply(RESOURCECLAIMS, claim)

    async def play(self) -> None:
        """Switch the device on, start its pod unless that exists, and press a button."""
        await self.switch_on()
        with suppress(AlreadyExists):
            await self.scenario.api.create(PODS, self.scenario.pod_manifest(self.claim, self.claim))
        await self.scenario.wait_until_running(self.claim)
        await self.scenario.press(self.claim)


DEVICES: dict[str, tuple[Callable[[Path], Controller], ControllerModel, Answer | None]] = {
    "a BR/EDR gamepad": (DualSense, DUALSENSE, None),
    "an LE remote": (partial(Remote, address="F0:F1:F2:F3:F4:01"), REMOTE, None),
    "an LE keyboard with a passkey": (partial(Keyboard, passkey=True), KEYBOARD, type_digits),
    "a BR/EDR keyboard with a PIN": (OldKeyboard, KEYBOARD, type_digits),
}


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def devices(stage: Stage, plugin: Plugin) -> dict[str, Device]:
    """The devices in any state."""
    return {
        name: Device(await stage.controller(name, new, model), answer, stage, plugin)
        for name, (new, model, answer) in DEVICES.items()
    }


@pytest.fixture(params=DEVICES)
def device(request: pytest.FixtureRequest, devices: dict[str, Device]) -> Device:
    """One of the devices."""
    return devices[request.param]


@pytest_asyncio.fixture(loop_scope="module")
async def all_played(devices: dict[str, Device]) -> list[Device]:
    """All devices are paired, have a pod, and are switched off."""
    for device in devices.values():
        await device.play()
        await device.scenario.sleep()
    return list(devices.values())


async def test_one_command_pairs_a_device_and_prints_the_claim_for_a_pod(device: Device) -> None:
    await device.scenario.unpair()
    await device.play()


async def test_each_device_works_on_the_node_to_which_its_radio_was_moved(
    all_played: list[Device], product: Installation, node_in_guest: Node, room: str
) -> None:
    """The node is switched off and deleted with its pods, and another one gets its radio."""
    old = node_in_guest.name
    await asyncio.to_thread(node_in_guest.replace)
    await asyncio.to_thread(node_in_guest.kubectl, "delete", "node", old)
    # Kubernetes would delete them later.
    pods = ("pods", "--all", f"--namespace={room}", "--force")
    await asyncio.to_thread(node_in_guest.kubectl, "delete", *pods)
    await asyncio.to_thread(install, node_in_guest)
    product.node = node_in_guest.name
    for device in all_played:
        await device.scenario.wake()
        await device.play()
        await device.scenario.sleep()


@pytest.mark.newer_kubernetes("device taints")
async def test_a_device_is_unpaired_although_a_pod_uses_it_and_then_paired_again(
    device: Device, plugin: Plugin
) -> None:
    scenario = device.scenario
    await device.play()
    await plugin.unpair(scenario)
    await scenario.wait_until_gone("the pod is evicted", PODS, device.claim, scenario.namespace)
    await device.play()


async def test_a_device_with_a_display_is_paired_after_its_number_was_compared(
    nothing_paired: None,
    plugin: Plugin,
    product: Installation,
    client: Api,
    room: str,
    adapter: str,
) -> None:
    async with Keyboard(product.logs, display=True, identity="F0:F1:F2:F3:F4:02") as keyboard:
        scenario = Scenario(client, product, keyboard, KEYBOARD, room, adapter)
        await plugin.pair(scenario, compare_numbers)
        await scenario.unpair()
