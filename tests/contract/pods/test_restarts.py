"""Every part of the product and of the node is restarted, while a pod plays."""

from __future__ import annotations

import asyncio
import errno
import socket
from collections.abc import Iterator

import pytest
from bluetooth_operator.kinds.resources import ADAPTERS, PERIPHERALS
from bluezclient import Address
from draplugin.kube import NODES, PODS, Object
from draplugin.kube._resources import uid_of

from harness import waiting
from harness.cluster.node.runner import Node
from harness.scenario import load, permissions
from harness.scenario.installation import (
    OPERATOR,
    RELAY,
    Installation,
    container_statuses,
    install,
    is_ready,
    wait_until_rolled_out,
)
from harness.scenario.scenario import Scenario, condition
from harness.scenario.steps import button_down, identity, same_descriptors, turn_on
from harness.scenario.system import NAMESPACE
from harness.scenario.waiting import until

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(1200),
]


# A status that the operator expects -> when.
EXPECTED_ERRORS = {
    404: "it looks for an object that does not exist yet, or was deleted",
    409: "another client has changed the object, and the operator tries again",
}


@pytest.fixture(scope="module")
def installed(nothing_installed: None, node_in_guest: Node) -> int:
    """A new installation. Returns how many requests the operators of other modules have made."""
    earlier = len(permissions.requests())
    install(node_in_guest)
    return earlier


@pytest.fixture(autouse=True)
def no_request_is_refused(product: Installation) -> Iterator[None]:
    """Each test fails if the API server refuses a request of the operator during it."""
    earlier = len(permissions.requests())
    yield
    assert not permissions.refused(permissions.requests()[earlier:], EXPECTED_ERRORS)


async def start_again(player: Scenario) -> None:
    """Create the player's pod again when the old one is gone, and press a button."""
    await player.wait_until_gone("the old player is gone", PODS, "player", player.namespace)
    await player.wait_until_published()
    await player.api.create(PODS, player.pod_manifest())
    await player.wait_until_running()
    await player.press()


async def test_a_new_operator_pod_restores_the_bonds_and_the_player_plays_on(
    player: Scenario, product: Installation
) -> None:
    async with same_descriptors(player):
        async with button_down(player, disconnects=True):
            await product.replace_pod(OPERATOR)
        await turn_on(player)


async def test_a_restored_bond_waits_for_the_player_and_needs_no_restart_of_any_container(
    player: Scenario, product: Installation
) -> None:
    names = ("bluetoothd", "media-bus", "operator")
    before = [(await product.container(OPERATOR, name))["containerID"] for name in names]
    restored = load.controller(0).dashes

    async def wait_for_bond(reason: str) -> None:
        await player.wait_for(
            f"the restored bond has the reason {reason}",
            PERIPHERALS,
            restored,
            lambda peripheral: condition(peripheral, "Bonded").get("reason") == reason,
        )

    async with same_descriptors(player):
        async with button_down(player):
            await load.store_controllers(player.api, Address(player.adapter), 1)
            await wait_for_bond("DevicesInUse")
        await player.sleep()
        await wait_for_bond("Bonded")
        await player.wait_for_adapter()
        await turn_on(player)
    assert [(await product.container(OPERATOR, name))["containerID"] for name in names] == before
    await player.api.delete(PERIPHERALS, restored)
    await player.wait_until_gone("the Peripheral goes", PERIPHERALS, restored)


@pytest.mark.parametrize("process", ["bluetoothd", "dbus-daemon"])
async def test_the_player_plays_on_after_a_process_that_the_connection_needs_was_killed(
    player: Scenario, product: Installation, process: str
) -> None:
    async with same_descriptors(player):
        async with button_down(player, disconnects=True):
            container = await product.kill_process(OPERATOR, "bluetoothd", process)
        await product.wait_until_restarted(OPERATOR, container)
        await turn_on(player)


async def test_the_player_misses_no_event_while_each_other_process_is_killed(
    player: Scenario, product: Installation
) -> None:
    async with same_descriptors(player):
        for app, container, process in (
            (RELAY, "relay", "uinputrelay"),
            (OPERATOR, "media-bus", "xdg-dbus-proxy"),
            (OPERATOR, "operator", "bluetooth-opera"),  # the kernel keeps 15 characters
        ):
            async with button_down(player):
                killed = await product.kill_process(app, container, process)
        await product.wait_until_restarted(OPERATOR, killed)


async def test_a_new_operator_pod_is_never_ready_while_another_program_uses_bluetooth(
    gamepad: Scenario, product: Installation
) -> None:
    (old,) = await product.pods(OPERATOR)

    async def read_new_pods() -> list[Object]:
        return [pod for pod in await product.pods(OPERATOR) if uid_of(pod) != uid_of(old)]

    def has_refused_twice(pods: list[Object]) -> bool:
        statuses = {status["name"]: status for pod in pods for status in container_statuses(pod)}
        bluetoothd = statuses.get("bluetoothd", {})
        assert not bluetoothd.get("ready")
        assert not any(map(is_ready, pods))
        return bool(bluetoothd.get("restartCount", 0) >= 2)

    def take_the_port() -> bool:
        try:
            sdp.bind((socket.BDADDR_ANY, 1))
        except OSError as error:
            assert error.errno == errno.EADDRINUSE  # noqa: PT017
            return False
        return True

    with socket.socket(socket.AF_BLUETOOTH, socket.SOCK_SEQPACKET, socket.BTPROTO_L2CAP) as sdp:
        await gamepad.api.delete(PODS, old["metadata"]["name"], NAMESPACE)
        # The next pod is only created seconds later, when the kubelet has removed this one.
        await waiting.until(take_the_port, "the end of the old bluetoothd")
        await until(
            "two refusals", read_new_pods, has_refused_twice, logs=product.logs, seconds=400
        )
        await gamepad.wait_for(
            "the command that stops the node's own bluetoothd",
            ADAPTERS,
            gamepad.adapter,
            lambda adapter: "systemctl mask" in condition(adapter, "Ready")["message"],
        )
    await product.wait_until_replaced(OPERATOR, old)
    await turn_on(gamepad)


async def test_the_player_plays_on_while_operator_and_relay_are_updated(
    player: Scenario, node_in_guest: Node
) -> None:
    restart = ("rollout", "restart", "daemonset", "-n", NAMESPACE)
    async with same_descriptors(player):
        async with button_down(player, disconnects=True):
            await asyncio.to_thread(node_in_guest.kubectl, *restart)
            await asyncio.to_thread(wait_until_rolled_out, node_in_guest)
        await turn_on(player)


async def test_a_button_stays_pressed_while_the_relay_is_updated(
    player: Scenario, product: Installation, node_in_guest: Node
) -> None:
    restart = ("rollout", "restart", f"daemonset/{RELAY}", "-n", NAMESPACE)
    (old,) = await product.pods(RELAY)
    async with same_descriptors(player), button_down(player):
        await asyncio.to_thread(node_in_guest.kubectl, *restart)
        await product.wait_until_replaced(RELAY, old)


@pytest.mark.newer_kubernetes("device taints")
async def test_a_relay_that_was_killed_with_its_parent_has_new_devices_so_the_player_is_replaced(
    player: Scenario, product: Installation
) -> None:
    await product.wait_until_restarted(RELAY, await product.kill(RELAY, "relay"))
    await start_again(player)


async def test_the_player_plays_on_after_the_kubelet_was_restarted(
    player: Scenario, node_in_guest: Node
) -> None:
    before = await identity(player)
    await asyncio.to_thread(node_in_guest.restart_kubelet)
    await player.press()
    assert await identity(player) == before
    # The new kubelet has to know the driver.
    await player.end_pod()
    await player.start_pod()
    await player.press()


async def test_a_pod_plays_after_the_node_was_rebooted(
    player: Scenario, product: Installation, node_in_guest: Node
) -> None:
    before = await product.container(OPERATOR, "operator")
    await asyncio.to_thread(node_in_guest.reboot)
    await player.api.delete(PODS, "player", player.namespace)
    await product.wait_until_restarted(OPERATOR, before)
    await turn_on(player)
    await start_again(player)


async def test_a_node_that_was_deleted_and_has_joined_again_finds_its_controllers(
    player: Scenario, product: Installation, node_in_guest: Node
) -> None:
    (before,) = await product.pods(OPERATOR)
    await player.api.delete(NODES, node_in_guest.name)
    await asyncio.to_thread(node_in_guest.restart_kubelet)
    # The new Node has no labels, so Kubernetes has deleted the pods of the product.
    await asyncio.to_thread(install, node_in_guest)
    await product.wait_until_replaced(OPERATOR, before)
    await player.api.delete(PODS, "player", player.namespace)
    await turn_on(player)
    await start_again(player)


# Permission -> when the operator needs it, which is not in the test below.
RARE = {
    ("", "secrets", "delete"): "a Peripheral is deleted",
    ("", "namespaces", "get"): "an Adapter or a Peripheral is deleted",
    ("apiextensions.k8s.io", "customresourcedefinitions", "get"): "the same",
    ("bluetooth.liken.sh", "adapters", "get"): "the leader acts for a node that is gone",
    ("bluetooth.liken.sh", "pairingrequests", "delete"): "ttlSecondsAfterFinished has passed",
    ("resource.k8s.io", "deviceclasses", "get"): "a claim has the parameters of several classes",
    ("resource.k8s.io", "deviceclasses", "list"): "a claim takes guests",
    ("resource.k8s.io", "deviceclasses", "watch"): "the same",
    ("resource.k8s.io", "devicetaintrules", "list"): "the same",
    ("resource.k8s.io", "devicetaintrules", "watch"): "the same",
    ("resource.k8s.io", "resourceclaims/status", "patch"): "the pods of a claim are evicted",
    ("resource.k8s.io", "resourceclaims/driver", "associated-node:patch"): "the same",
    ("resource.k8s.io", "resourceslices", "get"): "another program has created its slice",
    ("resource.k8s.io", "resourceslices", "delete"): "the node has lost its last radio",
}


async def test_no_request_is_refused_and_no_permission_is_unused(
    player: Scenario, product: Installation, installed: int
) -> None:
    """The requests are those of a pairing, a claim, a sleep and a new pod of the operator."""
    await player.sleep()
    await product.replace_pod(OPERATOR)
    await player.wake()
    used = permissions.used(permissions.requests()[installed:])
    assert permissions.granted() - used <= set(RARE)
