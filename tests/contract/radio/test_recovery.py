"""The operator connects the devices that would not work by themselves."""

import asyncio

import pytest
from bluetooth_operator.kinds.resources import PERIPHERALS

from harness.bluetooth import inputs
from harness.scenario.installation import OPERATOR
from harness.scenario.models import modelled, on_stage
from harness.scenario.scenario import condition
from harness.scenario.steps import same_descriptors, start_reader, turn_on

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(600),
]


async def test_a_gamepad_that_never_connects_by_itself_is_called_for_its_pod(stage):
    async with on_stage(stage, "8bitdo", waits="always") as pad:
        await pad.pair()
        await start_reader(pad, pad.claim_manifest())
        async with same_descriptors(pad):
            await pad.sleep()
            await pad.wake()


async def test_a_pod_keeps_a_device_whose_whole_name_bluetoothd_uses_only_after_a_restart(
    stage, product
):
    async with on_stage(stage, "stadia", short_name="Stadia") as pad:
        await pad.pair()
        await start_reader(pad, pad.claim_manifest())
        assert [node.name for node in inputs.of(pad.address)] == ["Stadia"]
        async with same_descriptors(pad):
            await product.replace_pod(OPERATOR)
            await pad.wake()
            assert [node.name for node in inputs.of(pad.address)] == ["StadiaABCD-1234"]


async def test_a_gamepad_whose_driver_has_failed_is_reported_and_disconnected_and_works_at_the_next_press(
    stage, node_in_guest
):
    async with on_stage(stage, "switch-pro") as pad:
        await pad.pair()
        await start_reader(pad, pad.claim_manifest())
        async with same_descriptors(pad):
            await pad.sleep()
            await modelled(pad).ignore_driver()
            await pad.controller.wake()
            peripheral = await pad.wait_for(
                "the reason InputNodeMissing",
                PERIPHERALS,
                pad.name,
                lambda found: condition(found, "Ready")["reason"] == "InputNodeMissing",
            )
            await turn_on(pad)
        selector = f"--field-selector=involvedObject.uid={peripheral['metadata']['uid']}"
        events = await asyncio.to_thread(node_in_guest.kubectl, "get", "events", "-A", selector)
        assert "InputNodeMissing" in events
