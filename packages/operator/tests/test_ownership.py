"""Which bonds belong to the operator, and what happens to foreign bonds."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from typing import Any

import pytest
from bluetooth_operator.kinds.resources import PERIPHERALS
from bluetooth_operator.plan.actions import SetBlocked, WriteStatus
from bluetooth_operator.plan.claims.resource_slice import devices
from bluetooth_operator.plan.keys.ownership import foreign_bonds
from bluetooth_operator.plan.peripherals import peripherals
from bluetooth_operator.plan.radios.adapters import adapters
from bluetooth_operator.plan.storage.saving_to_secrets import secrets
from bluezclient import Address

from .simulation import Node

PAD = Address("A0:AB:51:33:B7:12")
RADIO = Address("04:4A:69:66:92:27")
OTHER = "11-22-33-44-55-66"
OPEN = {"phase": "Open", "windowClosesAt": "2027-01-15T08:02:00Z"}

# What exists beside the bond, and whether it belongs to the operator.
BONDS: dict[str, tuple[dict[str, Any], bool]] = {
    "no object": ({}, False),
    "its Peripheral": ({"peripheral": RADIO.dashes}, True),
    "a Peripheral without an adapter": ({"peripheral": ""}, True),
    "a Peripheral on another radio": ({"peripheral": OTHER}, False),
    "its Secret": ({"secret": True}, True),
    "an open window without an approval": ({"request": OPEN, "window": {}}, False),
    "an open window that pairs another device": (
        {"request": OPEN, "window": {"approved": RADIO, "bonding": RADIO}}, False,
    ),
    "an approval whose pairing has not begun: the bond is older": (
        {"request": OPEN, "device": PAD.colons, "window": {"approved": PAD}}, False,
    ),
    "the same, after the operator was restarted": (
        {"request": OPEN, "device": PAD.colons}, False,
    ),
    "the pairing that makes it": (
        {"request": OPEN, "window": {"approved": PAD, "bonding": PAD}}, True,
    ),
    "the pairing that has made it": ({"request": OPEN, "window": {"paired": PAD}}, True),
    "a pairing that was recorded before the operator was restarted": (
        {"request": {**OPEN, "peripheral": PAD.dashes}, "has_paired": True}, True,
    ),
    "the same without its ticket, which was lost with the new keys": (
        {"request": {**OPEN, "peripheral": PAD.dashes}}, False,
    ),
    "a finished request": ({"request": {"phase": "Paired", "peripheral": PAD.dashes}}, False),
}  # fmt: skip


def world_with(build: Any, facts: dict[str, Any]) -> Any:
    peripheral = build.peripheral_object()
    peripheral["metadata"]["labels"] = {"bluetooth.liken.sh/adapter": facts.get("peripheral", "")}
    request = build.request_object(facts.get("device", ""), **facts.get("request", {}))
    return build.world(
        device=build.pad(blocked=facts.get("blocked", False)),
        cluster=build.cluster(
            peripherals=[peripheral] if "peripheral" in facts else [],
            bonds=[build.stored()] if "secret" in facts else [],
            requests=[request] if "request" in facts else [],
        ),
        windows=build.window(**facts["window"]) if "window" in facts else {},
        has_paired="has_paired" in facts,
        bond_files={(RADIO, PAD): {"info": b"keys"}},
    )


@pytest.mark.parametrize(("facts", "owned"), BONDS.values(), ids=BONDS)
def test_a_bond_belongs_to_the_operator_if_an_object_names_it(
    build: Any, facts: dict[str, Any], owned: bool
) -> None:
    foreign = [device.address for device in foreign_bonds(world_with(build, facts), RADIO)]
    assert foreign == ([] if owned else [PAD])


def test_a_foreign_bond_is_blocked_and_reported_but_not_stored_or_published(
    build: Any,
) -> None:
    world = world_with(build, {})
    status, block = adapters(world)
    assert block == SetBlocked(RADIO, PAD, True)
    assert isinstance(status, WriteStatus)
    foreign = status.status.conditions[1]
    assert (foreign.type, foreign.reason) == ("ForeignBonds", "DevicesBlocked")
    assert "A0:AB:51:33:B7:12 (DualSense Wireless Controller)" in foreign.message
    assert [device.name for device in devices(world)] == ["04-4a-69-66-92-27-media"]
    assert list(peripherals(world)) == []
    assert list(secrets(world)) == []


def test_a_foreign_device_without_a_name_is_listed_with_its_address_once(build):
    nameless = build.pad(name=None, alias=PAD.dashes.upper())
    world = replace(world_with(build, {}), bluez=build.world(device=nameless).bluez)
    status, _ = adapters(world)
    assert f"blocked: {PAD}. To" in status.status.conditions[1].message


def test_a_blocked_device_that_belongs_to_the_operator_is_unblocked(build: Any) -> None:
    world = world_with(build, {"secret": True, "peripheral": RADIO.dashes, "blocked": True})
    assert SetBlocked(RADIO, PAD, False) in list(peripherals(world))


def test_no_bond_is_foreign_before_the_objects_have_been_listed(build: Any) -> None:
    assert foreign_bonds(build.world(device=build.pad(), cluster=None), RADIO) == ()


@pytest.mark.looptime
@pytest.mark.asyncio
async def test_a_peripheral_that_was_deleted_without_its_radio_does_not_come_back(
    node: Node,
) -> None:
    path = node.bluetoothd.add_device("/org/bluez/hci0", PAD)
    node.bluetoothd.write_bond(path, 1)
    node.store_bond()

    async def delete_while_unplugged() -> None:
        await asyncio.sleep(10)
        node.bluetoothd.unplug("/org/bluez/hci0")
        await asyncio.sleep(10)
        node.server.delete(PERIPHERALS, PAD.dashes)
        await asyncio.sleep(10)
        node.bluetoothd.plug_in(RADIO)
        await asyncio.sleep(60)

    await node.run(delete_while_unplugged(), kill_at=None)
    assert path not in node.bluetoothd.objects
    assert node.bluetoothd.key_files() == {}
    assert {kind for kind, _ in node.server.objects} == {"Adapter"}
