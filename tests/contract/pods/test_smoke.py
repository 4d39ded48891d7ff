"""The main path: the built images, the shipped manifests, and the kubectl plugin."""

from __future__ import annotations

import asyncio

import pytest
import pytest_asyncio
import yaml
from bluetooth_operator.kinds.resources import PERIPHERALS
from draplugin.kube import PODS, SECRETS, Object

from harness.bluetooth.line import ENCRYPTION
from harness.scenario import installation
from harness.scenario.installation import OPERATOR, RELAY, Installation
from harness.scenario.plugin import Plugin
from harness.scenario.scenario import DOMAIN, Scenario
from harness.scenario.stage import Stage
from harness.scenario.steps import button_down, return_with_other_numbers, same_descriptors, taints
from harness.scenario.system import NAMESPACE

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.ci,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(900),
]


@pytest.fixture(scope="module")
def installed(shared, dongle):
    """The manifests are applied. The last test, and not this fixture, waits for the rollout.

    A kubelet that has just started delays the first run of each probe by a random part of its
    period (pkg/kubelet/prober/worker.go). The pods then work up to two minutes before they are ready.
    """
    shared.apply()


@pytest.fixture(scope="module")
def claim() -> Object:
    """The claim that the plugin has printed at the last pairing."""
    return {}


@pytest_asyncio.fixture(loop_scope="module")
async def player(stage: Stage, the_gamepad: Scenario, plugin: Plugin, claim: Object) -> Scenario:
    """The plugin has paired the gamepad, and a pod has the claim that it printed."""

    async def pair(scenario: Scenario) -> None:
        await stage.without_pods()
        await scenario.wait_for_adapter()
        claim.update(yaml.safe_load(await plugin.pair(scenario)))

    await stage.connected(the_gamepad, pair)
    pod = the_gamepad.pod_manifest(claim=claim["metadata"]["name"])
    return await stage.playing(the_gamepad, claim, pod)


async def test_the_claim_that_the_plugin_prints_gives_a_pod_the_three_nodes_of_the_gamepad(
    player: Scenario,
) -> None:
    opened = [line.split(" ", 2)[2] for line in player.output() if line.startswith("reading ")]
    name = "DualSense Wireless Controller"
    assert sorted(opened) == [name, f"{name} Motion Sensors", f"{name} Touchpad"]


async def test_the_pod_reads_each_press_exactly_once_even_if_it_is_short(player: Scenario) -> None:
    before = player.button_values()
    await player.press()
    for _ in range(3):
        await player.controller.tap(player.model.button)
    await player.wait_for_button([*before, *[1, 0] * 4])


async def test_a_gamepad_that_sleeps_has_a_taint_and_its_button_is_released(
    player: Scenario, has_taints: bool
) -> None:
    async with button_down(player, disconnects=True):
        device = await player.sleep()
    assert taints(device) == ({(f"{DOMAIN}/disconnected", "NoExecute")} if has_taints else set())
    await player.wake()


async def test_a_gamepad_returns_although_the_radio_reports_the_encryption_late(
    player: Scenario, dongle, monkeypatch
) -> None:
    monkeypatch.setattr(dongle.line, "late_event", ENCRYPTION)
    refusals = player.controller.refusals
    async with same_descriptors(player):
        await player.sleep()
        await player.wake()
    assert player.controller.refusals == refusals


async def test_a_pod_starts_while_its_gamepad_sleeps_and_reads_it_later(
    player, stage, claim
) -> None:
    await stage.without_pods()
    await player.sleep()
    await stage.playing(player, claim, player.pod_manifest(claim=claim["metadata"]["name"]))
    await player.wake()
    await player.press()


async def test_a_gamepad_that_returns_under_other_event_numbers_changes_nothing_for_the_pod(
    player: Scenario,
) -> None:
    async with same_descriptors(player):
        await return_with_other_numbers(player)


async def test_the_pod_reads_one_press_and_one_release_while_the_relay_is_killed(
    player: Scenario, product: Installation
) -> None:
    async with same_descriptors(player), button_down(player):
        await product.kill_process(RELAY, "relay", "uinputrelay")


async def test_the_pod_plays_on_while_the_operator_is_killed(
    player: Scenario, product: Installation
) -> None:
    async with same_descriptors(player):
        operator = await product.kill(OPERATOR, "operator")
        await player.press()
        await product.wait_until_restarted(OPERATOR, operator)


async def test_unpairing_evicts_the_pod_and_deletes_the_keys_and_the_device(
    player: Scenario, plugin: Plugin, has_taints: bool
) -> None:
    unpairing = asyncio.create_task(plugin.unpair(player))
    if not has_taints:  # the user has to delete the pod
        await player.controller.wait_connected(False)
        await player.api.delete(PODS, "player", player.namespace)
    await unpairing
    await player.wait_until_gone("the pod is evicted", PODS, "player", player.namespace)
    await player.wait_until_gone("the Peripheral is gone", PERIPHERALS, player.name)
    secret = f"bluetooth-bond-{player.name}"
    await player.wait_until_gone("the Secret is gone", SECRETS, secret, NAMESPACE)
    await player.wait_for_device("the device is gone from the slice", lambda device: not device)


async def test_both_daemonsets_become_ready(product: Installation, node_in_guest) -> None:
    await asyncio.to_thread(installation.wait_until_rolled_out, node_in_guest)
    pods = [*await product.pods(OPERATOR), *await product.pods(RELAY)]
    assert [installation.is_ready(pod) for pod in pods] == [True, True]
