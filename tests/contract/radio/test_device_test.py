"""`kubectl bluetooth test` with the real kubelet, in a namespace that allows no privilege."""

import asyncio
import struct

import pytest
from draplugin.kube import NAMESPACES, PODS, RESOURCECLAIMS

from harness.bluetooth.controllers.reports import DUALSENSE
from harness.cluster.plugin import new_namespace
from harness.scenario.models import modelled, on_stage
from harness.scenario.plugin import expect, succeed
from harness.scenario.programs import shown_by
from harness.waiting import until

pytestmark = [
    pytest.mark.cluster,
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


def moving(gyroscope, accelerometer, x, y):
    """Return a DualSense's report with these values on the x axes, and a finger at (x, y).

    The offsets are those of struct dualsense_input_report in drivers/hid/hid-playstation.c, after
    the two bytes of the header.
    """
    report = bytearray(DUALSENSE[0].at_rest())
    struct.pack_into("<6h", report, 17, gyroscope, 0, 0, accelerometer, 0, 0)
    struct.pack_into("<I", report, 34, 1 | x << 8 | y << 20)
    return bytes(report)


async def test_with_hidraw_a_gamepad_shows_its_motion_sensors_and_its_touchpad(
    stage, plugin, node_in_guest
):
    async with on_stage(stage, "dualsense") as pad:
        await pad.pair()
        await pad.wait_until_published()
        with (
            new_namespace(node_in_guest.kubeconfig) as namespace,
            plugin.start("test", "DualSense", "--hidraw", "-n", namespace) as terminal,
        ):
            await expect(terminal, r"Press each button.*ABS_X \|-+o-+\|")
            await pad.controller.press("BTN_SOUTH")
            await expect(terminal, r"\[BTN_SOUTH\]")
            await pad.controller.release("BTN_SOUTH")
            terminal.press("\n")
            await expect(terminal, "Did it rumble")
            terminal.press("y")
            await expect(terminal, "Tilt the controller")
            # These are 90 degrees per second and half a g.
            await modelled(pad).send(moving(1440, 4096, 100, 200))
            await expect(terminal, r"touchpad\s+waiting\s+100\s+200")
            await modelled(pad).send(moving(-1440, -4096, 900, 700))
            await expect(terminal, "gyroscope works .* accelerometer works .* touchpad works")
            terminal.press("\n")
            await expect(terminal, "Switch the controller off")
            terminal.press("s")
            await succeed(terminal)
        report = terminal.plain.partition("Controller report")[2]
        print(report)
        assert "hidraw:     passed" in report


async def log_of_the_test(client, node, namespace):
    (pod,) = await client.list(PODS, namespace)
    return await asyncio.to_thread(node.kubectl, "logs", "-n", namespace, pod["metadata"]["name"])


async def test_a_user_who_may_only_read_logs_tests_a_remote_with_hidden_keys(
    remote, plugin, client, node_in_guest
):
    place = ("-n", remote.namespace)
    viewer = f"viewer-{remote.namespace}"
    for rights in (
        ("role", "tester", "--verb=*", "--resource=pods,pods/log,resourceclaims", *place),
        ("rolebinding", "tester", "--role=tester", "--user=tester", *place),
        (
            "clusterrole",
            viewer,
            "--verb=get,list,watch",
            "--resource=peripherals,deviceclasses,pods",
        ),
        ("clusterrolebinding", viewer, f"--clusterrole={viewer}", "--user=tester"),
    ):
        node_in_guest.kubectl("create", *rights)
    with plugin.start("test", remote.address, "--as=tester", *place) as terminal:
        await expect(terminal, "starts another pod.*Press each button")
        await remote.controller.tap(remote.model.button)
        await expect(terminal, "Buttons: KEY_HIDDEN")
        log = await log_of_the_test(client, node_in_guest, remote.namespace)
        terminal.press("\n")
        await expect(terminal, "Switch the controller off")
        terminal.press("s")
        await succeed(terminal)
    assert "KEY_HIDDEN" in log
    assert remote.model.button not in log


async def test_ctrl_c_reports_a_remote_so_far_and_deletes_the_pod(
    remote, plugin, client, node_in_guest
):
    with plugin.start("test", remote.address, "-n", remote.namespace) as terminal:
        await expect(terminal, "Press each button")
        await remote.controller.tap(remote.model.button)
        await expect(terminal, remote.model.button)
        assert await log_of_the_test(client, node_in_guest, remote.namespace) == ""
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
