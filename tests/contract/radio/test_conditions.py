"""The conditions name what keeps a controller from being paired or used, on a real node.

Other tests change the firmware of a gamepad, and the classes of a claim while no kubelet runs.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from bluetooth_operator.kinds.resources import PAIRINGREQUESTS, PERIPHERALS
from draplugin.kube import DEVICECLASSES, PODS, RESOURCECLAIMS, Object

from harness.bluetooth.controllers import DualSense, Remote
from harness.bluetooth.controllers.client import ControllerError
from harness.cluster.node.runner import Node
from harness.scenario.installation import OPERATOR, Installation
from harness.scenario.scenario import DOMAIN, Scenario, condition
from harness.scenario.stage import Stage
from harness.scenario.steps import (
    class_with_inputs,
    events,
    motion_arrives,
    reader,
    start_reader,
    taints,
    through_class,
    wait_for_a_long_sleep,
    wait_for_wake_press,
    wait_until_connected,
    with_delayed_eviction,
    without_kubelet,
)
from harness.scenario.waiting import until

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(1200),
]

SHORT_SESSIONS = 6  # a slow machine needs more than the three that are reported


@contextmanager
def blocked() -> Iterator[None]:
    """Block all Bluetooth radios with rfkill."""
    switches = [
        path.parent / "soft"
        for path in Path("/sys/class/rfkill").glob("*/type")
        if path.read_text().strip() == "bluetooth"
    ]
    assert switches
    for switch in switches:
        switch.write_text("1")
    try:
        yield
    finally:
        for switch in switches:
            switch.write_text("0")


async def test_a_request_on_a_blocked_radio_names_the_command_that_unblocks_it(
    gamepad: Scenario,
) -> None:
    with blocked():
        await gamepad.request_pairing("blocked")
        request = await gamepad.wait_for_request(
            "a request on a blocked radio",
            lambda request: condition(request, "Open").get("reason") == "AdapterBlocked",
            "blocked",
        )
        assert "rfkill unblock bluetooth" in request["status"]["message"]
    await gamepad.wait_for_request(
        "the window opens",
        lambda request: condition(request, "Open").get("reason") == "WindowOpen",
        "blocked",
    )
    await gamepad.api.delete(PAIRINGREQUESTS, "blocked", gamepad.namespace)
    await gamepad.controller.wait_connected(False)
    await gamepad.wake()


@pytest.mark.newer_kubernetes("device taints")
async def test_the_pod_of_a_gamepad_that_returns_with_other_firmware_is_evicted(
    gamepad: Scenario,
) -> None:
    """bluetoothd reads the version when the gamepad is paired again. All its input nodes then differ
    from those that the pod has. A new claim gets the new ones.
    """
    await start_reader(gamepad, with_delayed_eviction(gamepad.claim_manifest()))
    await gamepad.press()
    await gamepad.wait_for_output(
        "the motion sensors, because a claim without parameters receives every class",
        lambda lines: events(lines, "MSC_TIMESTAMP"),
    )
    await gamepad.sleep()
    controller = gamepad.controller
    assert isinstance(controller, DualSense)
    await controller.update_firmware(0x0111)
    await gamepad.pair("updated")
    await gamepad.wait_until_tainted("node-moved")
    await gamepad.wait_for(
        "the reason for the eviction",
        PERIPHERALS,
        gamepad.name,
        lambda peripheral: (
            "The device has other buttons or axes now, as after a firmware update or a remapped key."
            in condition(peripheral, "InputReady")["message"]
        ),
    )
    await gamepad.wait_until_gone("the pod is evicted", PODS, "player", gamepad.namespace)
    await gamepad.end_pod()
    await gamepad.wait_until_published()
    await gamepad.start_pod()
    await gamepad.press()
    await gamepad.end_pod()


async def test_a_sleep_and_its_wake_press_outlast_a_restart_of_the_operator(
    remote: Scenario, product: Installation
) -> None:
    await start_reader(remote, remote.claim_manifest({"inputs": ["key"]}))
    await remote.controller.vanish()
    asleep = await wait_until_connected(remote, {"reason": "Asleep"})
    await product.replace_pod(OPERATOR)
    assert await wait_until_connected(remote, {"reason": "Asleep"}) == asleep
    await wait_for_a_long_sleep(asleep)
    await remote.wake()
    await wait_for_wake_press(remote)
    await remote.press()
    await remote.end_pod()


async def test_a_link_that_ends_three_times_within_a_minute_is_reported(remote: Scenario) -> None:
    def is_reported(peripheral: Object) -> bool:
        message = "The connection has ended three times within a minute."
        return message in condition(peripheral, "Connected")["message"]

    for _ in range(SHORT_SESSIONS):
        await remote.controller.vanish()
        await wait_until_connected(remote, {"status": "False"})
        if is_reported(await remote.api.get(PERIPHERALS, remote.name)):
            break
        await remote.wake()
    else:
        pytest.fail(f"{SHORT_SESSIONS} short connections were not reported")
    # The report ends by itself.
    await remote.wait_for(
        "the link is stable again",
        PERIPHERALS,
        remote.name,
        lambda peripheral: not is_reported(peripheral),
    )


async def test_the_block_of_a_class_applies_to_its_own_request_after_the_class_was_changed(
    sleeping_gamepad: Scenario, remote: Scenario, node_in_guest: Node
) -> None:
    """One claim has both controllers, each through a class with `inputs` of its own. Before the kubelet
    prepares the claim, the class of the gamepad is edited, and that of the remote is deleted.

    The driver would refuse a gamepad with `inputs: [key]`, and a remote with `inputs: [joystick]`.
    """
    api, gamepad = remote.api, sleeping_gamepad
    claim = remote.claim_manifest()
    claim["spec"]["devices"]["requests"] = requests = []
    for scenario in (gamepad, remote):
        name = scenario.model.input_class
        await api.apply(DEVICECLASSES, class_with_inputs(name, name))
        (request,) = through_class(scenario.claim_manifest(), name)["spec"]["devices"]["requests"]
        requests.append({**request, "name": name})
    async with without_kubelet(node_in_guest):
        await api.create(RESOURCECLAIMS, claim)
        await api.create(PODS, reader(remote))
        await remote.wait_for(
            "the claim is allocated",
            RESOURCECLAIMS,
            claim["metadata"]["name"],
            lambda claim: claim.get("status", {}).get("allocation"),
            remote.namespace,
        )
        await api.apply(DEVICECLASSES, class_with_inputs("joystick", "touchpad"))
        await api.delete(DEVICECLASSES, "key")
    await remote.wait_until_running()

    async def move() -> bool:
        return await motion_arrives(remote)

    await until("keys and no motion", move, lambda arrives: not arrives, logs=remote.logs)
    await remote.sleep()
    await gamepad.wake()
    await gamepad.wait_until_running()
    lines = await gamepad.press()
    assert not events(lines, "MSC_TIMESTAMP"), "the motion sensors are not of class joystick"
    await gamepad.end_pod()
    await api.delete(DEVICECLASSES, "joystick")


async def test_a_remote_that_has_lost_its_keys_is_reported_until_it_is_paired_again(
    remote: Scenario,
) -> None:
    """bluetoothd has the bond, and the remote refuses the key in each of its connections."""
    await remote.sleep()
    controller = remote.controller
    assert isinstance(controller, Remote)
    await controller.lose_keys()
    peripheral = await remote.wait_for(
        "the key is missing",
        PERIPHERALS,
        remote.name,
        lambda peripheral: condition(peripheral, "Bonded").get("reason") == "KeyMissing",
    )
    assert condition(peripheral, "Bonded")["status"] == "False"
    assert "Pair it again." in condition(peripheral, "Ready")["message"]
    await remote.pair("again")


@pytest.mark.newer_kubernetes("device taints")
async def test_unpairing_ends_a_claim_and_keeps_new_ones_away(gamepad: Scenario) -> None:
    await start_reader(gamepad, with_delayed_eviction(gamepad.claim_manifest()))
    await gamepad.api.delete(PERIPHERALS, gamepad.name)
    unpairing = {
        (f"{DOMAIN}/no-input-node", "NoSchedule"),
        (f"{DOMAIN}/node-moved", "NoExecute"),
    }
    await gamepad.wait_for_device(
        "the taints of a device that is being unpaired", lambda device: unpairing <= taints(device)
    )
    peripheral = await gamepad.wait_for(
        "the reason why it still exists",
        PERIPHERALS,
        gamepad.name,
        lambda peripheral: condition(peripheral, "Ready")["reason"] == "Unpairing",
    )
    assert f"{gamepad.namespace}/pad" in condition(peripheral, "Ready")["message"]
    await gamepad.wait_until_gone("the pod is evicted", PODS, "player", gamepad.namespace)
    await gamepad.wait_until_gone("the Peripheral is gone", PERIPHERALS, gamepad.name)
    await gamepad.api.delete(RESOURCECLAIMS, "pad", gamepad.namespace)


# This test is the last one, because the remote stays silent.
@pytest.mark.newer_kubernetes("device taints")
@pytest.mark.parametrize("model", ["gamepad", "remote"])
async def test_an_untrusted_controller_is_disconnected_and_cannot_return_until_it_is_trusted(
    stage: Stage, the_gamepad: Scenario, the_remote: Scenario, product: Installation, model: str
) -> None:
    """The remote still advertises when it is trusted again."""
    await stage.without_pods()
    scenario = await stage.connected(the_gamepad if model == "gamepad" else the_remote)
    controller = scenario.controller
    await scenario.api.patch(PERIPHERALS, scenario.name, {"spec": {"trusted": False}})
    await controller.wait_connected(False)
    await scenario.wait_until_tainted("no-input-node")
    await scenario.wait_for(
        "the reason",
        PERIPHERALS,
        scenario.name,
        lambda peripheral: condition(peripheral, "Ready")["reason"] == "NotTrusted",
    )

    async def return_and_work() -> None:
        await controller.wake()
        await controller.wait_usable(seconds=15)

    with pytest.raises(ControllerError):
        await return_and_work()
    if model == "gamepad":  # for the remote, a new bluetoothd would hide what unblocking does
        await product.replace_pod(OPERATOR)
        with pytest.raises(ControllerError):
            await return_and_work()
    await scenario.api.patch(PERIPHERALS, scenario.name, {"spec": {"trusted": True}})
    await scenario.wait_for(
        "it is ready again",
        PERIPHERALS,
        scenario.name,
        lambda peripheral: condition(peripheral, "Ready")["status"] == "True",
    )
    await scenario.wake()
    await scenario.start_pod()
    await scenario.press()
    await scenario.sleep()
    await scenario.wake()
    await scenario.press()
    await scenario.end_pod()
