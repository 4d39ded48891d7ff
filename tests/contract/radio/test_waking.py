"""BR/EDR gamepads return from their sleep although the radio reports the encryption late."""

import pytest

from harness.bluetooth import line
from harness.scenario.models import on_stage
from harness.scenario.steps import same_descriptors, start_reader

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.release("waking"),
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(900),
]

WAKES = 20
# Only the kernels from April 2025 until 6.15 refuse a request that overtakes the size of the key.
DEBIAN = pytest.mark.qemu("the kernel of Debian 13")


@pytest.mark.parametrize(
    "late",
    [
        pytest.param(line.KEY_SIZE, id="size", marks=DEBIAN),
        pytest.param(line.ENCRYPTION, id="event"),
    ],
)
@pytest.mark.parametrize(("name", "hangs_up"), [("dualsense", True), ("xbox-one-s", False)])
async def test_a_gamepad_returns_every_time_and_the_pod_reads_each_press(
    stage, dongle, monkeypatch, name, hangs_up, late
):
    async with on_stage(stage, name, hangs_up=hangs_up) as pad:
        await pad.pair()
        await start_reader(pad, pad.claim_manifest())
        monkeypatch.setattr(dongle.line, "late_event", late)
        async with same_descriptors(pad):
            before = pad.button_values()
            for _ in range(WAKES):
                await pad.sleep()
                await pad.wake()
                await pad.press()
            assert pad.button_values() == [*before, *[1, 0] * WAKES]
        # A refusal of the Xbox controller shows that the late radio has the intended effect.
        assert bool(pad.controller.refusals) is not hangs_up
