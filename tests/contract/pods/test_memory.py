"""The containers stay below their memory limits with many controllers and devices in range."""

from __future__ import annotations

import secrets
from collections.abc import AsyncIterator
from operator import attrgetter

import pytest
import pytest_asyncio
from bluetooth_operator.kinds.resources import PAIRINGREQUESTS, PERIPHERALS
from bluezclient import Address
from draplugin.kube import RESOURCECLAIMS, Api

from harness.bluetooth.controllers import Crowd
from harness.scenario import load
from harness.scenario.installation import OPERATOR, Installation
from harness.scenario.memory import read_memory, read_peak
from harness.scenario.waiting import until

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(1200),
]

LISTED = 16  # the most devices that a request lists


@pytest_asyncio.fixture(loop_scope="module")
async def controllers(product: Installation, client: Api, adapter: str) -> AsyncIterator[None]:
    """The bonds of sixteen controllers."""
    await load.store_controllers(client, Address(adapter))
    yield
    for item in await client.list(PERIPHERALS):
        await client.delete(PERIPHERALS, item["metadata"]["name"])
    await until(
        "no Peripheral is left",
        lambda: client.list(PERIPHERALS),
        lambda left: not left,
        logs=product.logs,
    )


async def test_no_container_reaches_its_limit_with_sixteen_controllers_and_three_thousand_devices(
    controllers: None, product: Installation, client: Api, adapter: str, room: str
) -> None:
    await product.replace_pod(OPERATOR)

    async def count_peripherals() -> int:
        return len(await client.list(PERIPHERALS))

    expected = f"{load.CONTROLLERS} Peripherals"
    await until(expected, count_peripherals, load.CONTROLLERS.__eq__, logs=product.logs)
    idle = await product.proportional_memory()
    # The kernel records no peak of the unreclaimable memory, so the test takes samples.
    samples = [await product.memory()]
    await load.open_window(client, Address(adapter), room)

    async def count_seen() -> int:
        samples.append(await product.memory())
        request = await client.get(PAIRINGREQUESTS, "load", room)
        return len(request.get("status", {}).get("seen") or ())

    async with Crowd(product.logs, load.ADVERTISERS) as crowd:
        await crowd.advertise()
        await until(f"{LISTED} devices", count_seen, LISTED.__eq__, logs=product.logs, seconds=600)
        samples.append(await product.memory())
        crowded = await product.proportional_memory()
        containers = await product.containers()
    # A container that the kernel has killed for its memory starts again in a new cgroup.
    assert [status["name"] for status in containers if status["restartCount"]] == []
    assert set(samples[-1]) == {"operator", "bluetoothd", "media-bus", "relay"}
    for name, last in samples[-1].items():
        highest = max((sample[name] for sample in samples), key=attrgetter("unreclaimable"))
        print(
            f"{name:12} PSS {idle[name]:.1f} MiB, in the crowd {crowded[name]:.1f};"
            f" unreclaimable {highest.unreclaimable:.1f} of {highest.limit:.0f}"
        )
        assert not highest.is_near_limit, name
        assert last.oom_kills == 0, name


async def test_the_operator_stays_below_its_limit_with_the_large_objects_of_a_tenant(
    product: Installation, client: Api, adapter: str, room: str
) -> None:
    request = {"name": "gpu", "exactly": {"deviceClassName": "gpu.example.com"}}
    kinds = {
        PAIRINGREQUESTS: (180, {"adapter": adapter}),
        RESOURCECLAIMS: (120, {"devices": {"requests": [request]}}),
    }
    for resource, (count, spec) in kinds.items():
        for number in range(count):
            # Kubernetes allows 256 KiB of annotations.
            metadata = {"name": f"large-{number}", "namespace": room}
            metadata["annotations"] = {"note": secrets.token_hex(125_000)}
            await client.apply(resource, {"metadata": metadata, "spec": spec})
    try:
        for moment in ("while it runs", "after its start"):
            await until(
                "an answer to the last request",
                lambda: client.get(PAIRINGREQUESTS, "large-179", room),
                lambda last: "status" in last,
                logs=product.logs,
                seconds=600,
            )
            memory = (await product.memory())["operator"]
            print(f"{moment}: unreclaimable {memory.unreclaimable:.1f} of {memory.limit:.0f} MiB")
            assert (memory.is_near_limit, memory.oom_kills) == (False, 0)
            containers = await product.containers()
            assert [status["name"] for status in containers if status["restartCount"]] == []
            if moment == "while it runs":
                await product.replace_pod(OPERATOR)
    finally:
        for resource, (count, _) in kinds.items():
            for number in range(count):
                await client.delete(resource, f"large-{number}", room)


# Small JSON values take up to 25 times their size in Python. Kubernetes allows 32 blocks of 10 KB.
BLOCK = {"opaque": {"driver": "gpu.example.com", "parameters": {"a": [{}] * 2500}}}
MANY_VALUES = {
    "labels": ({"labels": {f"l{number}": "a" for number in range(45_000)}}, {}),
    "parameters": ({}, {"config": [BLOCK] * 32}),
}


@pytest.mark.parametrize("case", MANY_VALUES)
async def test_the_operator_starts_below_its_limit_with_ten_claims_of_many_small_values(
    product: Installation, client: Api, adapter: str, room: str, case: str
) -> None:
    """The quota of the sample `access` allows ten claims."""
    metadata, devices = MANY_VALUES[case]
    request = {"name": "gpu", "exactly": {"deviceClassName": "gpu.example.com"}}
    names = [f"values-{number}" for number in range(10)]
    for name in names:
        claim = {
            "apiVersion": RESOURCECLAIMS.api_version,
            "kind": RESOURCECLAIMS.kind,
            "metadata": {"name": name, "namespace": room, **metadata},
            "spec": {"devices": {"requests": [request], **devices}},
        }
        await client.create(RESOURCECLAIMS, claim)
    try:
        await product.replace_pod(OPERATOR)  # a ready operator has read all objects
        operator = await product.container(OPERATOR, "operator")
        memory = read_memory(product.cgroup(operator))
        peak = read_peak(product.cgroup(operator))
        print(f"{case}: peak {peak:.1f}, now {memory.unreclaimable:.1f} of {memory.limit:.0f} MiB")
        assert (operator["restartCount"], memory.oom_kills) == (0, 0)
        # The peak includes the mapped code, for which `is_near_limit` would leave room again.
        assert peak < memory.limit
    finally:
        for name in names:
            await client.delete(RESOURCECLAIMS, name, room)
