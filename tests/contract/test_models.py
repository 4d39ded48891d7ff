"""The whole life of each emulated model, over the air and through its real kernel driver."""

import platform

import pytest

from harness.bluetooth.controllers.models import MODELS
from harness.scenario.installation import OPERATOR
from harness.scenario.models import compare_every_control, modelled, on_stage
from harness.scenario.plugin import expect
from harness.scenario.steps import attributes, same_descriptors, start_reader

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(900),
]
SHARDS = (pytest.mark.long("models-1"), pytest.mark.long("models-2"), pytest.mark.long("models-3"))


async def live(stage, product, name, nodes=0):
    async with on_stage(stage, name, nodes) as pad:
        await pad.pair()
        await pad.wait_until_stored()
        device = await pad.wait_until_published()
        assert attributes(device)[MODELS[name].input_class] is True
        assert attributes(device)["inputKind"] == MODELS[name].input_kind
        await start_reader(pad, pad.claim_manifest())
        async with same_descriptors(pad):
            await compare_every_control(pad)

            await pad.sleep()
            await pad.wake()
            await pad.press()

            await product.replace_pod(OPERATOR)
            await pad.wake()
            await pad.press()

            await pad.sleep()
            await modelled(pad).forget_host()
            await pad.pair("again")
            await pad.controller.wait_usable()
        await pad.unpair()
        await pad.controller.wait_connected(False)


@pytest.mark.parametrize(
    "name", [pytest.param(name, marks=SHARDS[n % len(SHARDS)]) for n, name in enumerate(MODELS)]
)
async def test_every_control_reaches_the_pod_from_the_pairing_to_the_unpairing(
    stage, product, name
):
    await live(stage, product, name)


@pytest.mark.long("old-kernel")
@pytest.mark.skipif(
    not platform.release().startswith("5.10."), reason="needs --lab-root=linux-5.10"
)
@pytest.mark.parametrize(("name", "nodes"), [("xbox-series", 1), ("keyboard", 2)])
async def test_a_keyboard_and_a_gamepad_also_work_on_the_oldest_kernel(stage, product, name, nodes):
    """It gives the media keys of the keyboard a node of their own."""
    await live(stage, product, name, nodes)


@pytest.mark.long("models-2")
async def test_an_ipega_that_asks_for_a_comparison_is_paired_after_the_user_confirms(stage, plugin):
    """No trace shows whether the real gamepad asks. It announces a keyboard, and has no display."""

    async def confirm(terminal, _):
        await expect(terminal, r"or has it no display\? Press y or n")
        terminal.press("y")

    async with on_stage(stage, "ipega", asks=True) as pad:
        await pad.wait_for_adapter()
        await plugin.pair(pad, confirm)
        await start_reader(pad, pad.claim_manifest())
        await pad.press()
