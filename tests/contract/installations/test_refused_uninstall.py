"""An uninstallation waits for the pods, so that none keeps a device number that the kernel reuses."""

import asyncio

import evdev
import pytest
from draplugin.kube import SECRETS

from harness.cluster.kubectl import KubectlError
from harness.scenario.installation import (
    OPERATOR,
    PRODUCT,
    RELAY,
    install,
    removal_refusal,
    uninstall,
)
from harness.scenario.steps import same_descriptors
from harness.scenario.system import NAMESPACE
from harness.waiting import until

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(1200),
]


async def test_a_pod_keeps_its_mirrors_until_its_claim_has_ended(player, product, node_in_guest):
    node = node_in_guest
    kubectl = node.kubectl

    async def pods():
        found = await product.pods(OPERATOR) + await product.pods(RELAY)
        return [(pod["metadata"]["uid"], pod["metadata"].get("deletionTimestamp")) for pod in found]

    # The API server needs up to 30 seconds to find the CRD of a new policy.
    await until(lambda: removal_refusal(node), "a refusal", interval=1)
    before = await pods()
    (device,) = player.cdi_spec()["devices"]
    mirrors = {it.get("hostPath", it["path"]) for it in device["containerEdits"]["deviceNodes"]}
    async with same_descriptors(player):
        for command in (
            ("delete", "-f", str(PRODUCT)),
            ("delete", "crd", "-l", "app.kubernetes.io/part-of=bluetooth.liken.sh"),
            ("label", "node", node.name, "bluetooth.liken.sh/radio-"),
        ):
            with pytest.raises(KubectlError, match=f"claim {player.namespace}/pad still has"):
                await asyncio.to_thread(kubectl, *command)
    with evdev.UInput(name="the next keyboard of the node") as keyboard:
        assert keyboard.device.path not in mirrors
    assert await pods() == before

    await player.end_pod()
    await player.sleep()
    await asyncio.to_thread(uninstall, node)
    assert not await pods()
    with pytest.raises(KubectlError, match="contains the keys"):
        kubectl("delete", "namespace", NAMESPACE)
    assert await player.api.get(SECRETS, f"bluetooth-bond-{player.name}", NAMESPACE)
    await asyncio.to_thread(install, node)
