"""The operator is killed at any time of a pairing or an unpairing, and started again.

Calls that are on their way then land or not. In the end nothing is lost, half done or too much.
"""

from __future__ import annotations

import asyncio
import base64
import os
import random
from collections.abc import Awaitable, Callable
from functools import partial
from typing import Any

import pytest
from bluetooth_operator.kinds.resources import PAIRINGREQUESTS, PERIPHERALS

from .simulation import PAD, RADIO, Node
from .simulation.fleet import until

pytestmark = [pytest.mark.looptime, pytest.mark.asyncio]

SECRET = f"bluetooth-bond-{PAD.dashes}"
REQUEST = "bluetooth.liken.sh/request"
LONGEST = 25.0  # seconds; each scenario is over by then
# There is one kill at a random time in each part. To try more, set the variable KILLS.
PARTS = int(os.environ.get("KILLS", "10"))
# ./dev test kills the operator in every fourth part, and CI in the others too.
NUMBERS_OF_PARTS = [
    pytest.param(part, marks=[] if part % 4 == 1 else [pytest.mark.ci]) for part in range(PARTS)
]
User = Callable[[Node], Awaitable[None]]


def phase(node: Node, name: str) -> str:
    request = node.server.objects.get(("PairingRequest", name), {})
    return str(request.get("status", {}).get("phase", ""))


def is_finished(node: Node, name: str) -> bool:
    return phase(node, name) not in ("", "Pending", "Open")


async def pair(node: Node) -> None:
    """Create a request and approve the pad; create another one if it fails, as a user would."""
    for number in range(3):
        name = f"pad-{number}"
        spec = {"adapter": RADIO.dashes, "device": "", "windowSeconds": 180}
        spec["ttlSecondsAfterFinished"] = 86400
        node.server.create(
            PAIRINGREQUESTS, {"metadata": {"name": name, "namespace": "games"}, "spec": spec}
        )
        await asyncio.sleep(4)
        node.server.update(PAIRINGREQUESTS, name, spec={**spec, "device": PAD.colons})
        await until(partial(is_finished, node, name), 400)
        if phase(node, name) == "Paired":
            return


async def unpair(node: Node) -> None:
    """Delete the Peripheral."""
    assert await until(lambda: ("Peripheral", PAD.dashes) in node.server.objects, 60)
    await asyncio.sleep(4)
    node.server.delete(PERIPHERALS, PAD.dashes)
    await asyncio.sleep(120)


def add_old_bond(node: Node) -> None:
    """The pad was paired before, is stored, and sleeps."""
    path = node.bluetoothd.add_device("/org/bluez/hci0", PAD)
    node.bluetoothd.write_bond(path, 999)
    node.store_bond()


def stored_info(secret: Any) -> bytes:
    return base64.b64decode(secret["data"]["info"]) if secret else b""


def check_is_paired(node: Node) -> None:
    """The pad is paired and stored, and nobody else is."""
    objects, on_disk = node.server.objects, node.bluetoothd.key_files()
    assert list(on_disk) == [PAD.colons]
    assert stored_info(objects.get(("Secret", SECRET))) == on_disk[PAD.colons]
    assert ("Peripheral", PAD.dashes) in objects
    assert "Paired" in {phase(node, name) for kind, name in objects if kind == "PairingRequest"}
    device = node.bluetoothd.objects[f"/org/bluez/hci0/{PAD.path_segment}"]["org.bluez.Device1"]
    assert (device["Bonded"], device["Trusted"], device["Blocked"]) == (True, True, False)


def check_is_gone(node: Node) -> None:
    """Nothing of the pad is left."""
    assert node.bluetoothd.key_files() == {}
    kinds = {kind for kind, _ in node.server.objects}
    assert kinds == {"Adapter"}


def check_history(node: Node) -> None:
    """No request was Paired before its bond was stored, and no bond was deleted on the way."""
    stored_for = ""
    for (kind, name), found in node.server.history:
        if (kind, name) == ("Secret", SECRET):
            assert found is not None, "the Secret was deleted"
            stored_for = found["metadata"].get("annotations", {}).get(REQUEST, "")
        elif kind == "PairingRequest" and found.get("status", {}).get("phase") == "Paired":
            assert stored_for == found["metadata"]["uid"]


def show(node: Node) -> None:
    """Print how the objects have changed; pytest shows it if the test fails."""
    for (kind, name), found in node.server.history:
        status = (found or {}).get("status", {})
        print(
            kind, name, status.get("phase", ""), status.get("message", "") if found else "deleted"
        )


SCENARIOS: dict[str, tuple[bool, User, tuple[Callable[[Node], None], ...]]] = {
    "pair": (False, pair, (check_is_paired, check_history)),
    "pair again": (True, pair, (check_is_paired, check_history)),
    "unpair": (True, unpair, (check_is_gone,)),
}


@pytest.mark.parametrize(("paired", "user", "checks"), SCENARIOS.values(), ids=SCENARIOS)
@pytest.mark.parametrize("part", NUMBERS_OF_PARTS)
async def test_a_kill_at_any_time_loses_nothing(
    node: Node, paired: bool, user: User, checks: Any, part: int
) -> None:
    kill_at = random.uniform(part, part + 1) * LONGEST / PARTS
    print(f"killed after {kill_at} s")
    if paired:
        add_old_bond(node)
    await node.run(user(node), kill_at)
    show(node)
    for check in checks:
        check(node)


@pytest.mark.ci
async def test_a_pairing_is_recorded_although_the_api_server_is_away_for_five_minutes(
    node: Node,
) -> None:
    async def interrupt() -> None:
        await until(lambda: node.bluetoothd.pairings, 60)
        node.server.available = False
        await asyncio.sleep(300)
        node.server.available = True

    interrupting = asyncio.create_task(interrupt())
    await node.run(pair(node), kill_at=None)
    await interrupting
    show(node)
    check_is_paired(node)
    check_history(node)
    assert node.bluetoothd.pairings == 1
