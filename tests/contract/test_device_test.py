"""`kubectl bluetooth test` with the real kubelet, in a namespace that allows no privilege."""

import asyncio

import pytest
from draplugin.kube import NAMESPACES, PODS, RESOURCECLAIMS

from harness.cluster.plugin import new_namespace
from harness.scenario.models import on_stage
from harness.scenario.plugin import expect, succeed
from harness.scenario.programs import shown_by
from harness.waiting import until

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.long("week"),
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(900),
]


async def test_a_gamepad_shows_a_button_rumbles_sleeps_and_wakes(
    stage, plugin, client, node_in_guest
):
    labels = {"pod-security.kubernetes.io/enforce": "restricted"}
    async with on_stage(stage, "dualsense") as pad:
        await pad.pair()
        await pad.wait_until_published()
        with new_namespace(node_in_guest.kubeconfig) as namespace:
            await client.patch(NAMESPACES, namespace, {"metadata": {"labels": labels}})
            with plugin.start("test", "DualSense", "-n", namespace) as terminal:
                await expect(terminal, r"Press each button.*ABS_X \|-+o-+\|")
                await pad.controller.press("BTN_SOUTH")
                await expect(terminal, r"\[BTN_SOUTH\]")
                await pad.controller.release("BTN_SOUTH")
                await until(
                    lambda: any(min(shown_by([it]).motors) for it in pad.controller.outputs),
                    "both motors ran",
                )
                terminal.press("\n")
                await expect(terminal, "Did it rumble")
                terminal.press("y")
                await expect(terminal, "Switch the controller off")
                await pad.sleep()
                await expect(terminal, "Switch it on")
                await pad.wake()
                await pad.controller.press("BTN_SOUTH")
                await succeed(terminal)
            report = terminal.plain.partition("Controller report")[2]
            print(report)
            assert all(
                text in report for text in ("054C:0CE6", "playstation", "wake:       passed")
            )
            assert pad.address not in report.upper()
            assert (
                await client.list(PODS, namespace)
                == await client.list(RESOURCECLAIMS, namespace)
                == []
            )


async def test_ctrl_c_reports_a_remote_so_far_and_deletes_the_pod(remote, plugin, client):
    with plugin.start("test", remote.address, "-n", remote.namespace) as terminal:
        await expect(terminal, "Press each button")
        await remote.controller.tap(remote.model.button)
        await expect(terminal, remote.model.button)
        terminal.press("\n")
        await expect(terminal, "Switch the controller off")
        terminal.press("\x03")
        await expect(terminal, "rumble: not offered sleep: not reached")
        assert await asyncio.to_thread(terminal.finish) == 130
    assert (
        await client.list(PODS, remote.namespace)
        == await client.list(RESOURCECLAIMS, remote.namespace)
        == []
    )
