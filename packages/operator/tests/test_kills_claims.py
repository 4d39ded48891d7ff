"""The operator is killed at any time while claims are prepared, renumbered and unprepared."""

from __future__ import annotations

import asyncio
import json
import os
import random
from pathlib import Path
from typing import Any

import pytest
from bluetooth_operator import names
from bluetooth_operator.kinds.bond_secret import write_snapshots
from draplugin import ClaimRef
from draplugin.kube import RESOURCECLAIMS

from .simulation import PAD, Node
from .simulation.pods import allocated_claim

pytestmark = [pytest.mark.looptime, pytest.mark.asyncio]

FIRST, SECOND = (ClaimRef("games", name, f"uid-{name}") for name in ("first", "second"))
# What the pods do takes that long. To try more kills, set the variable KILLS.
LONGEST = 4.0  # seconds
PARTS = int(os.environ.get("KILLS", "20"))
# ./dev test kills the operator in every fourth part, and CI in the others too.
NUMBERS_OF_PARTS = [
    pytest.param(part, marks=[] if part % 4 == 1 else [pytest.mark.ci]) for part in range(PARTS)
]


def delivered(node: Node) -> dict[str, list[str]]:
    """The device nodes in each CDI file that the container runtime reads."""
    files = (node.folder / "cdi").glob("*.json")
    return {path.stem.removeprefix(f"{names.DRIVER}-"): _device_nodes(path) for path in files}


def _device_nodes(path: Path) -> list[str]:
    (device,) = json.loads(path.read_text())["devices"]
    return [node["path"] for node in device["containerEdits"]["deviceNodes"]]


def mirrors(node: Node) -> list[str]:
    (pad,) = node.relay.observed.peripherals
    return [str(mirror.path) for mirror in pad.nodes]


async def use_the_pad_in_two_pods(node: Node) -> None:
    """One pod after the other uses the pad; meanwhile the relay's pod is replaced."""
    await node.kubelet.prepare(FIRST)
    assert FIRST.uid in delivered(node), "the kubelet would start a container without devices"
    await asyncio.sleep(0.5)
    node.relay.restart()
    # The operator writes the new numbers into the file of the claim that is being released.
    pause = random.uniform(0, 0.2)
    print(f"released {pause:.3f} s after the relay's restart")
    await asyncio.sleep(pause)
    await node.kubelet.unprepare(FIRST)
    assert FIRST.uid not in delivered(node)
    await node.kubelet.prepare(SECOND)
    node.relay.restart()
    await asyncio.sleep(120)


@pytest.mark.parametrize("part", NUMBERS_OF_PARTS)
async def test_a_kill_at_any_time_leaves_the_claims_as_the_kubelet_knows_them(
    node: Node, build: Any, part: int
) -> None:
    kill_at = random.uniform(part, part + 1) * LONGEST / PARTS
    print(f"killed after {kill_at} s")
    path = node.bluetoothd.add_device("/org/bluez/hci0", PAD)
    node.bluetoothd.write_bond(path, 1)
    node.store_bond(**{names.NODES_KEY: write_snapshots([build.pad_node])})
    for claim in (FIRST, SECOND):
        node.server.create(RESOURCECLAIMS, allocated_claim(claim, PAD))
    await node.run(use_the_pad_in_two_pods(node), kill_at)
    assert delivered(node) == {SECOND.uid: mirrors(node)}
