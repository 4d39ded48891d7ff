"""Measure how long the kubelet waits for the operator to prepare a claim.

    python packages/operator/benchmarks/prepare.py

The operator has 4 controllers, and is a process of its own on a real API server, as in fleet.py.
Each round has a new claim, and one GET of it over an open connection, which every driver needs.
The relay is a fake, so the time does not include new mirrors after an earlier claim.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable
from statistics import median

import fleet
import memory
from bluetooth_operator import names
from draplugin import ClaimRef
from draplugin.kube import NODES, RESOURCECLAIMS, Api
from draplugin.testing import FakeKubelet

from harness.cluster.controlplane import ControlPlane, start
from harness.scenario import load
from harness.scenario.system import install

ROUNDS = 100
PAUSE = 0.15  # seconds in which the operator and Kubernetes' controllers handle the step before


async def allocated_claim(api: Api, number: int) -> ClaimRef:
    """Create a claim, and allocate one of the controllers to it as the scheduler would."""
    request = {"name": "controller", "exactly": {"deviceClassName": "bluetooth-input"}}
    body = {"metadata": {"name": f"pad-{number}", "namespace": "games"}}
    claim = await api.apply(RESOURCECLAIMS, body | {"spec": {"devices": {"requests": [request]}}})
    device = load.controller(number % fleet.CONTROLLERS).dashes
    result = {"request": "controller", "driver": names.DRIVER, "pool": memory.NODE}
    status = {
        "allocation": {"devices": {"results": [{**result, "device": device}]}},
        # Kubernetes would remove the reservation for a pod that does not exist.
        "reservedFor": [{"apiGroup": "example.com", "resource": "games", "name": "a", "uid": "a"}],
    }
    await api.apply_status(RESOURCECLAIMS, body | {"status": status})
    return ClaimRef("games", f"pad-{number}", claim["metadata"]["uid"])


async def milliseconds(work: Awaitable[object]) -> float:
    await asyncio.sleep(PAUSE)
    began = time.perf_counter()
    await work
    return (time.perf_counter() - began) * 1e3


async def one_round(api: Api, kubelet: FakeKubelet, number: int) -> tuple[float, float, float]:
    claim = await allocated_claim(api, number)
    return (
        await milliseconds(api.get(RESOURCECLAIMS, claim.name, claim.namespace)),
        await milliseconds(kubelet.prepare(names.DRIVER, claim)),
        await milliseconds(kubelet.unprepare(names.DRIVER, claim)),
    )


async def measure(plane: ControlPlane) -> None:
    async with await Api.connect(plane.kubeconfig, manager=names.FIELD_MANAGER) as api:
        await api.create(NODES, {"metadata": {"name": memory.NODE}})
        await load.store_controllers(api, memory.RADIO, fleet.CONTROLLERS)
        async with fleet.node(plane, api) as node:
            await node.kubelet.registered(names.DRIVER, timeout=60)
            await asyncio.sleep(memory.SETTLE)
            rounds = [await one_round(api, node.kubelet, number) for number in range(ROUNDS)]
    get, prepare, unprepare = map(median, zip(*rounds, strict=True))
    print(
        f"medians of {ROUNDS} claims: GET {get:.1f} ms, prepare {prepare:.1f} ms"
        f" ({prepare / get:.1f} x), unprepare {unprepare:.1f} ms ({unprepare / get:.1f} x)"
    )


def main() -> None:
    with start() as plane:
        install(plane.kubectl)
        plane.kubectl("create", "namespace", "games")
        asyncio.run(measure(plane))


if __name__ == "__main__":
    main()
