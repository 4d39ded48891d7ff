"""Adds or omits the status fields of liken's Go operator, as the setting `--liken-status` says.

liken's Go operator uses the same kinds, but with other status fields. For example, its
`status.battery` is an object, whereas this operator writes a number. With the setting, the operator
also writes the Go operator's fields. All other plan modules know only this operator's format.

An object whose status is not in the selected format is written again even if nothing else has
changed, so the setting can be switched both on and off.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from bluezclient import Address

from ..kinds.adapter import Adapter, AdapterStatus
from ..kinds.liken_status import LikenAdapter, LikenBattery, LikenBond, LikenPeripheral
from ..kinds.peripheral import Peripheral, PeripheralStatus
from ..kinds.resources import ADAPTERS, PERIPHERALS
from ..world import World
from .actions import Action, IfAbandoned, WriteStatus
from .plan import Plan, plan
from .radio_ownership import abandoned_adapters, local_radios, owned_adapters


def plan_with_status_format(world: World, *, is_on: bool) -> Plan:
    """Return the operator's actions and desired states, in the status format that `is_on` selects.

    `is_on` is the setting `--liken-status`. If it is true, the status of each Adapter and
    Peripheral also contains the fields that liken's Go operator, another implementation, writes.
    Writes are added for objects whose status is in the other format.
    """
    whole = plan(world)
    if world.cluster is None or world.is_loading or world.is_stale or world.uninstall.active:
        return whole
    actions = {action.target: action for action in _reshapes(world, is_on)}
    others = []
    for action in whole.actions:
        actions.pop(action.target, None)
        others.append(_shaped(world, action, is_on))
    return replace(whole, actions=(*others, *actions.values()))


def _reshapes(world: World, is_on: bool) -> Iterator[Action]:
    """Yield a status write for each Adapter and Peripheral whose compatibility fields are wrong.

    These are the status fields of liken's Go operator, another implementation. They have to be up
    to date if `is_on` is true, and absent otherwise. The rest of the status stays as it is. Only
    the objects of this operator's radios are written and, if it is the leader, the objects of
    radios that no operator serves.
    """
    known: Adapter | Peripheral
    for resource, objects in (
        (ADAPTERS, world.objects.adapters),
        (PERIPHERALS, world.objects.peripherals),
    ):
        for known in (
            objects.values()
            if is_on
            else (candidate for candidate in objects.values() if candidate.liken)
        ):
            radio = known.adapter
            status = known.status
            if (
                radio is None
                or not status.address
                or _liken_fields(world, known, status, is_on) == known.liken
            ):
                continue
            write = _shaped(world, WriteStatus(resource, known.metadata, status), is_on)
            if radio in owned_adapters(world):
                yield write
            elif (node := abandoned_adapters(world).get(radio)) is not None:
                yield IfAbandoned(write, radio, node, radio in world.objects.adapters)


def _shaped(world: World, action: Action, is_on: bool) -> Action:
    """Return the action with the Go operator's status fields added or left out, as `is_on` says.

    Only a write of an Adapter's or a Peripheral's status is changed.
    """
    match action:
        case IfAbandoned(inner):
            return replace(action, action=_shaped(world, inner, is_on))
        case WriteStatus(_, metadata, AdapterStatus() as status):
            adapter = world.objects.adapters[Address(metadata.name)]
            return replace(action, liken=_liken_fields(world, adapter, status, is_on))
        case WriteStatus(_, metadata, PeripheralStatus() as status):
            known = world.objects.peripherals[Address(metadata.name)]
            was_object = known.liken is not None and known.liken.battery is not None
            changes = known.status.battery is not None and was_object != is_on
            liken = _liken_fields(world, known, status, is_on)
            return replace(action, liken=liken, reshapes_battery=changes)
    return action


def _liken_fields(
    world: World, known: Adapter | Peripheral, status: AdapterStatus | PeripheralStatus, is_on: bool
) -> LikenAdapter | LikenPeripheral | None:
    """Return the extra status fields for an Adapter or a Peripheral, or None unless `is_on`.

    They are the fields that liken's Go operator, another implementation, writes for that object.
    """
    if not is_on:
        return None
    if isinstance(status, AdapterStatus):
        refused = (old.message for old in status.conditions if old.type == "DeletionRefused")
        is_here = known.address in local_radios(world)
        return LikenAdapter(world.privacy.mode if is_here else "", False, next(refused, ""))
    assert isinstance(known, Peripheral)
    return _of_peripheral(world, known, status)


def _of_peripheral(world: World, known: Peripheral, status: PeripheralStatus) -> LikenPeripheral:
    """Return a Peripheral's name, icon, bond and battery as liken's Go operator reports them."""
    device = world.bluez.device(known.address, known.adapter)
    is_paired = device is not None and device.paired
    bond = LikenBond(
        held=is_paired,
        paired=is_paired,
        bonded=status.bonded,
        trusted=device is not None and device.trusted,
        connected=status.connected,
        secret=status.secret and f"{world.namespace}/{status.secret}",
        paired_at=status.paired_at,
        request=status.request,
    )
    battery = None
    if status.battery is not None:
        reported = (device.battery if device else None) or world.batteries.get(known.address)
        source, charging = (reported.source or "", reported.charging) if reported else ("", None)
        battery = LikenBattery(status.battery, source, charging)
    reasons = (old.reason for old in status.conditions if old.type == "Connected")
    icon = (device.icon if device else None) or ""
    return LikenPeripheral(status.device_name, icon, bond, battery, str(next(reasons, "")))
