"""Executes the actions that are calls to bluetoothd."""

from __future__ import annotations

from contextlib import suppress
from typing import assert_never

from bluezclient import BluezError, Client

from ...plan.actions import (
    BluezCall,
    Call,
    Disconnect,
    NoAnswer,
    Reconnect,
    Reset,
    SetAdapterAlias,
    SetBlocked,
    SetDeviceAlias,
    SetPairable,
    SetPowered,
    SetTrusted,
    Unpair,
)
from .blocking import set_blocked
from .storage import BondStorage


async def call_bluez(bluez: Client, storage: BondStorage, call: BluezCall) -> None:
    """Execute one action by calling bluetoothd. Errors of the call are passed on."""
    match call:
        case SetPowered(adapter, powered):
            await bluez.set_powered(adapter, powered)
        case SetPairable(adapter, pairable):
            await bluez.set_pairable(adapter, pairable)
        case SetAdapterAlias(adapter, alias):
            await bluez.set_adapter_alias(adapter, alias)
        case SetTrusted(adapter, device, trusted):
            await bluez.set_trusted(device, trusted, adapter=adapter)
        case SetBlocked():
            await set_blocked(bluez, storage, call)
        case SetDeviceAlias(adapter, device, alias):
            await bluez.set_device_alias(device, alias, adapter=adapter)
        case Unpair(adapter, device):
            await bluez.unpair(adapter, device)
        case _:
            await _change_link(bluez, call)


async def _change_link(bluez: Client, call: Reset | Disconnect | Call | Reconnect) -> None:
    match call:
        case Reset(adapter):
            await bluez.set_powered(adapter, False)
            await bluez.set_powered(adapter, True)
        case Disconnect(adapter, device):
            await bluez.disconnect(device, adapter=adapter)
        case Call(adapter, device):
            try:
                await bluez.connect(device, adapter=adapter)
            except BluezError as error:
                raise NoAnswer(str(error)) from error
        case Reconnect(adapter, device):
            await bluez.disconnect(device, adapter=adapter)
            # `connect` does not page a device that reconnects by itself, because that would collide
            # with the user's next press of a button.
            with suppress(BluezError):
                await bluez.connect(device, adapter=adapter)
        case _:
            assert_never(call)
