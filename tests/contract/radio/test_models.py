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
# Two models on each transport. The other models live their whole life for a release.
WHOLE_LIFE = ("dualsense", "switch-pro", "xbox-series", "keyboard")
FOR_A_RELEASE = pytest.mark.release("large-numbers")
OTHERS = [name for name in MODELS if name not in WHOLE_LIFE]


async def pair_and_read(pad, name):
    await pad.pair()
    await pad.wait_until_stored()
    device = await pad.wait_until_published()
    assert attributes(device)[MODELS[name].input_class] is True
    assert attributes(device)["inputKind"] == MODELS[name].input_kind
    await start_reader(pad, pad.claim_manifest())


async def live(stage, product, name, nodes=0):
    async with on_stage(stage, name, nodes) as pad:
        await pair_and_read(pad, name)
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


@pytest.mark.newer_kubernetes("device taints")
@pytest.mark.parametrize(
    "name", [*WHOLE_LIFE, *(pytest.param(name, marks=FOR_A_RELEASE) for name in OTHERS)]
)
async def test_every_control_reaches_the_pod_from_the_pairing_to_the_unpairing(
    stage, product, name
):
    await live(stage, product, name)


@pytest.mark.parametrize("name", OTHERS)
async def test_every_control_reaches_the_pod_and_the_model_returns_from_a_sleep(stage, name):
    async with on_stage(stage, name) as pad:
        await pair_and_read(pad, name)
        async with same_descriptors(pad):
            await compare_every_control(pad)
            await pad.sleep()
            await pad.wake()


@pytest.mark.release("old-kernel")
@pytest.mark.skipif(
    not platform.release().startswith("5.10."), reason="needs --lab-root=linux-5.10"
)
@pytest.mark.parametrize(("name", "nodes"), [("xbox-series", 1), ("keyboard", 2)])
async def test_a_keyboard_and_a_gamepad_also_work_on_the_oldest_kernel(stage, product, name, nodes):
    """It gives the media keys of the keyboard a node of their own."""
    await live(stage, product, name, nodes)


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
