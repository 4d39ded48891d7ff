"""The product is removed while a game runs, and the game never gets a keyboard of the node.

The game keeps the numbers of its device files, and the kernel gives each new device the lowest free
number. So the relay has to stay until the game has ended. The tests share one game, and each
installs the product again at its end.
"""

import asyncio
import os
from contextlib import ExitStack, asynccontextmanager

import evdev
import pytest
import pytest_asyncio
from bluetooth_operator.kinds.resources import PERIPHERALS
from draplugin.kube import PODS, SECRETS

from harness.pages import block
from harness.scenario.clone import Clone
from harness.scenario.installation import (
    OPERATOR,
    RADIO_LABEL,
    RELAY,
    container_statuses,
    wait_until_rolled_out,
)
from harness.scenario.scenario import condition
from harness.scenario.steps import same_descriptors, turn_on
from harness.scenario.system import NAMESPACE
from harness.waiting import until

from ..play.test_conversion import doctor

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(1200),
]

INSTALL = f"""
kubectl label node NODE {RADIO_LABEL} room=games --overwrite
helm upgrade --install bluetooth charts/bluetooth-operator -n {NAMESPACE} --set nodeSelector.room=games
"""
REMOVALS = {
    "Helm": f"helm uninstall bluetooth -n {NAMESPACE}",
    "kubectl": "kubectl delete -f deploy/install.yaml -f deploy/crds.yaml --ignore-not-found --wait=false",
    "nodeSelector": "kubectl label node NODE room-",
}
# Without the operator, the finalizers of its objects keep the deleted CRDs.
FINISH_KUBECTL = """
for kind in adapters peripherals; do
    kubectl get $kind -o name | xargs -I{} kubectl patch {} --type merge -p '{"metadata":{"finalizers":null}}'
done
kubectl delete -f deploy/crds.yaml --ignore-not-found --timeout=180s
"""


@pytest.fixture(scope="module")
def clone(node_in_guest, tmp_path_factory):
    return Clone(node_in_guest, tmp_path_factory.mktemp("clone"))


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def installed(nothing_installed, node_in_guest, clone):
    """Helm has installed the product. Its objects have the names of those in deploy/."""
    await clone.type(block("docs/start/other-tools.md", "Create the namespace"))
    await clone.type(INSTALL)
    await asyncio.to_thread(wait_until_rolled_out, node_in_guest)
    yield
    await clone.type(f"{REMOVALS['Helm']}\n{REMOVALS['nodeSelector']}")


@asynccontextmanager
async def removed(way, product, clone):
    """Remove the product, and install it again after the block. The relay waits in the block."""
    old = {app: pod for app in (OPERATOR, RELAY) for pod in await product.pods(app)}
    with product.open_log(old[RELAY], "relay") as log:

        def read_log():
            log.seek(0)
            return log.read()

        try:
            await clone.type(REMOVALS[way])
            await until_gone(product, OPERATOR)
            await until(
                read_log,
                "the relay says why it waits",
                accept=lambda text: '"kubectl bluetooth doctor" names the pods to end' in text,
                seconds=120,
                interval=1,
            )
            yield
        finally:
            if way == "kubectl":
                await clone.type(FINISH_KUBECTL)
            await clone.type(INSTALL)
            for app, pod in old.items():
                await product.wait_until_replaced(app, pod)


async def until_gone(product, app):
    await until(
        lambda: product.pods(app), f"no pod of {app}", accept=[].__eq__, seconds=120, interval=1
    )


def assert_that_no_keyboard_gets_a_number_of(game):
    """One keyboard would prove nothing, because the disconnected gamepad has freed lower numbers."""
    (device,) = game.cdi_spec()["devices"]
    of_game = {node["minor"] for node in device["containerEdits"]["deviceNodes"]}
    of_keyboards = [0]
    with ExitStack() as keyboards:
        while of_keyboards[-1] < max(of_game):
            keyboard = keyboards.enter_context(evdev.UInput(name="a keyboard of the node"))
            of_keyboards.append(os.minor(os.fstat(keyboard.device.fd).st_rdev))
    assert of_game.isdisjoint(of_keyboards)


async def key_of(gamepad):
    secret = await gamepad.api.get(SECRETS, f"bluetooth-bond-{gamepad.name}", NAMESPACE)
    return secret["metadata"]["uid"], secret["data"]["info"]


@pytest.mark.parametrize("way", REMOVALS)
async def test_the_game_gets_no_keyboard_and_a_new_installation_gives_its_pad_back(
    way, player, product, clone, plugin, node_in_guest, tmp_path
):
    await player.press()
    async with same_descriptors(player):
        key = await key_of(player)
        async with removed(way, product, clone):
            if way == "nodeSelector":
                # A kubelet that starts kills each pod that no longer matches the node's labels.
                await asyncio.to_thread(node_in_guest.restart_kubelet)
            (finding,) = await doctor(plugin, tmp_path, "stays Terminating")
            assert f"end these pods: {player.namespace}/player." in finding["text"]
            assert_that_no_keyboard_gets_a_number_of(player)
            (relay,) = await product.pods(RELAY)
            assert relay["metadata"]["deletionGracePeriodSeconds"] == 365 * 24 * 3600
            assert "running" in container_statuses(relay)[0]["state"]
            assert await key_of(player) == key
        await player.wait_for_adapter()
        await player.wait_for(
            "the Peripheral is Ready",
            PERIPHERALS,
            player.name,
            lambda peripheral: condition(peripheral, "Ready").get("status") == "True",
        )
        await turn_on(player)


async def test_the_relay_ends_with_the_game(player, product, clone):
    async with removed("Helm", product, clone):
        assert_that_no_keyboard_gets_a_number_of(player)
        await player.api.delete(PODS, "player", player.namespace)
        await until_gone(product, RELAY)
    # The game's pod stays Terminating until an operator has released its claim.
    await player.wait_until_gone("the game's pod is deleted", PODS, "player", player.namespace)
