"""What a user learns about a node whose radio cannot be used."""

from __future__ import annotations

import asyncio
import logging
from typing import Any

import pytest
from bluetooth_operator.act.api.node_events import NodeEvents
from bluetooth_operator.kinds.reasons import Reason
from bluetooth_operator.plan.radios.node_problem import node_problem

REFUSAL = 'bluetoothd was not started: /dev/uhid is missing. Run "modprobe uhid" on this node.'

# What differs from a node with a usable radio -> the reason, and a part of the message.
ROWS: dict[str, tuple[dict[str, Any], Reason, str]] = {
    "bluetoothd does not answer": (
        {"available": False}, Reason.BLUETOOTH_UNAVAILABLE, "log of the container bluetoothd",
    ),
    "bluetoothd was not started": (
        {"available": False, "bluetoothd_start_error": REFUSAL}, Reason.BLUETOOTH_UNAVAILABLE, f"Node node-1: {REFUSAL}",
    ),
    "there has never been a radio": (
        {"adapter": None, "adapters": []}, Reason.NO_ADAPTER, "has no Bluetooth radio. Plug one in",
    ),
    "the radio was unplugged": ({"adapter": None}, Reason.ADAPTER_REMOVED, "Plug it in."),
    "the radio is blocked": (
        {"power": "off-blocked"}, Reason.ADAPTER_BLOCKED, 'Run "rfkill unblock bluetooth" on node node-1.',
    ),
}  # fmt: skip


@pytest.mark.parametrize(("facts", "reason", "part"), ROWS.values(), ids=ROWS)
def test_the_problem_names_its_remedy(
    build: Any, facts: dict[str, Any], reason: Reason, part: str
) -> None:
    changes = dict(facts)
    if "power" in changes:
        changes["adapter"] = build.radio(powered=False, power_state=changes.pop("power"))
    if "adapters" in changes:
        changes["cluster"] = build.cluster(adapters=changes.pop("adapters"))
    found = node_problem(build.world(**changes))
    assert found is not None
    assert found[0] == reason
    assert part in found[1]


def test_a_node_with_a_usable_radio_has_no_problem(build: Any) -> None:
    assert node_problem(build.world()) is None


class Events:
    """The events of the Node, as an API server receives them."""

    def __init__(self) -> None:
        self.received: list[tuple[float, str, str]] = []

    async def event(self, regarding: Any, *, reason: str, note: str, action: str) -> bool:
        assert (regarding["kind"], regarding["name"], action) == ("Node", "desk", "Start")
        now = asyncio.get_running_loop().time()
        self.received.append((round(now), reason, note))
        return True


@pytest.mark.looptime
async def test_a_lasting_problem_is_logged_once_and_repeated_as_an_event(
    caplog: pytest.LogCaptureFixture,
) -> None:
    caplog.set_level(logging.WARNING)
    api = Events()
    events = NodeEvents(api, "desk")  # type: ignore[arg-type]
    events.set_problem((Reason.NO_ADAPTER, "none yet"))
    await asyncio.sleep(20)
    events.set_problem((Reason.NO_ADAPTER, "none"))
    await asyncio.sleep(2000)
    assert api.received == [(30, "NoAdapter", "none"), (1830, "NoAdapter", "none")]
    assert caplog.messages == ["none"]
    events.stop()


@pytest.mark.looptime
async def test_a_problem_that_ends_soon_is_not_reported() -> None:
    api = Events()
    events = NodeEvents(api, "desk")  # type: ignore[arg-type]
    events.set_problem((Reason.BLUETOOTH_UNAVAILABLE, "it starts"))
    await asyncio.sleep(5)
    events.set_problem(None)
    await asyncio.sleep(100)
    assert api.received == []
