"""A gamepad is paired on one node, and then again on another: the newest pairing owns the bond."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from functools import partial
from pathlib import Path

import pytest
from bluetooth_operator.kinds.lease import parse_lease
from bluetooth_operator.kinds.resources import ADAPTERS, PERIPHERALS
from bluetooth_operator.names import ADAPTER_LABEL, LEADER_LEASE
from draplugin.kube import LEASES, SECRETS, Api, Object

from harness.bluetooth.controllers import DualSense
from harness.bluetooth.radio import Bluetoothd
from harness.scenario.scenario import DUALSENSE, Scenario, condition
from harness.scenario.system import NAMESPACE, SystemUnderTest
from harness.scenario.waiting import until

pytestmark = [pytest.mark.cluster, pytest.mark.timeout(1200)]

QUIET_SECONDS = 10.0


async def adapter_of(system: SystemUnderTest, api: Api) -> str:
    """Return the name of the Adapter that the system's operator has created for its radio."""

    async def read_names() -> list[str]:
        adapters = await api.list(ADAPTERS)
        of_node = (item for item in adapters if item.get("status", {}).get("node") == system.node)
        return [item["metadata"]["name"] for item in of_node]

    expected = f"{system.node} has one Adapter"
    names = await until(expected, read_names, lambda names: len(names) == 1, logs=system.logs)
    return names[0]


async def versions(api: Api) -> Mapping[str, str]:
    """Return the resourceVersion of every Adapter, Peripheral and bond Secret."""
    objects: list[Object] = [
        item
        for resource, namespace in ((ADAPTERS, None), (PERIPHERALS, None), (SECRETS, NAMESPACE))
        for item in await api.list(resource, namespace)
    ]
    return {item["metadata"]["name"]: item["metadata"]["resourceVersion"] for item in objects}


async def writes_stop(api: Api) -> bool:
    """Return whether no object changes for `QUIET_SECONDS`."""
    before = await versions(api)
    await asyncio.sleep(QUIET_SECONDS)
    return await versions(api) == before


async def owner(scenario: Scenario) -> tuple[str, str]:
    """Return the adapters that the Secret and the Peripheral of the gamepad name."""
    secret = await scenario.api.get(SECRETS, f"bluetooth-bond-{scenario.name}", NAMESPACE)
    peripheral = await scenario.api.get(PERIPHERALS, scenario.name)
    return secret["metadata"]["labels"][ADAPTER_LABEL], peripheral["status"]["adapter"]


async def restart_without_disk(bluetoothd: Bluetoothd, system: SystemUnderTest) -> None:
    """Restart bluetoothd and the operator, with only the bonds that are in Secrets."""
    system.operator.stop()
    bluetoothd.stop()
    bluetoothd.forget()
    await system.restore()
    bluetoothd.start()
    system.start_operator()


async def test_the_newest_pairing_owns_the_bond(
    bluetoothds: tuple[Bluetoothd, ...],
    systems: tuple[SystemUnderTest, ...],
    client: Api,
    namespace: str,
    dualsense: DualSense,
) -> None:
    old, new = [
        Scenario(client, system, dualsense, DUALSENSE, namespace, await adapter_of(system, client))
        for system in systems
    ]
    await old.pair()
    await old.wait_until_stored()
    assert await owner(old) == (old.adapter, old.adapter)
    await dualsense.sleep()

    await new.pair("again")
    old_radio = bluetoothds[0].bonds / old.adapter.replace("-", ":").upper()

    async def read_keys() -> list[Path]:
        return list(old_radio.glob("*:*/info"))

    await until("the old radio has no key", read_keys, lambda keys: not keys, logs=old.logs)
    expected = f"no write for {QUIET_SECONDS:.0f} s"
    await until(expected, partial(writes_stop, client), bool, logs=old.logs, seconds=60)
    assert await owner(new) == (new.adapter, new.adapter)

    await new.sleep()
    for bluetoothd, system in zip(bluetoothds, systems, strict=True):
        await restart_without_disk(bluetoothd, system)
    await new.wake()
    assert await owner(new) == (new.adapter, new.adapter)
    assert not await read_keys(), "the old radio has the bond again"


async def test_the_objects_of_a_node_without_an_operator_are_marked_by_another_operator(
    systems: tuple[SystemUnderTest, ...], client: Api, namespace: str, dualsense: DualSense
) -> None:
    stopped, running = systems
    await adapter_of(running, client)
    adapter = await adapter_of(stopped, client)
    scenario = Scenario(client, stopped, dualsense, DUALSENSE, namespace, adapter)
    await scenario.pair()

    async def has_renewed_both_leases() -> bool:
        """A pairing renews them at once. test_node_lease.py has a leader that ends between the two."""
        leases = {it.name: it for it in map(parse_lease, await client.list(LEASES, NAMESPACE))}
        own = leases[stopped.node]
        return bool(own.receipts) and own.renewed == leases[LEADER_LEASE].renewed

    await until("the leader has renewed", has_renewed_both_leases, bool, logs=scenario.logs)
    stopped.operator.stop()

    def is_marked(item: Object) -> bool:
        ready = condition(item, "Ready")
        return ready["reason"] == "OperatorGone" and stopped.node in ready["message"]

    for resource, name in ((ADAPTERS, adapter), (PERIPHERALS, scenario.name)):
        await scenario.wait_for(f"{name} is not ready", resource, name, is_marked)
    await scenario.request_pairing("unanswered")
    await scenario.wait_for_request(
        "the request names the node",
        lambda request: condition(request, "Open").get("reason") == "OperatorGone",
        "unanswered",
    )
