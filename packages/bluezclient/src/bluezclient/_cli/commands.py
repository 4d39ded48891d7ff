"""The subcommands of `bluezclient`."""

from __future__ import annotations

import argparse
import asyncio
import time
from collections.abc import Callable, Coroutine
from contextlib import AsyncExitStack
from pathlib import Path
from typing import ClassVar

from rich.console import Group
from rich.live import Live
from rich.text import Text

from bluezclient._address import Address, AddressError
from bluezclient._cli.output import Output, plain, table
from bluezclient._cli.prompts import TerminalPrompts
from bluezclient._client import Client
from bluezclient._connection.bus import cancel
from bluezclient._description import DeviceDescription
from bluezclient._errors import AdapterMissing, BluezError, PermissionDenied
from bluezclient._model import Adapter, Availability, Device, Link, State
from bluezclient._pairing.pairing_window import PairingWindow
from bluezclient.classify import kind
from bluezclient.kernel import with_blocks
from bluezclient.storage import Bond, read_bonds

Command = Callable[[argparse.Namespace, Output], Coroutine[None, None, int]]

_ADAPTER_COLUMNS = (
    "Address",
    "Alias",
    "Powered",
    "Pairable",
    "Connectable",
    "Discovering",
    "BlueZ",
    "Path",
)
_DEVICE_COLUMNS = (
    "Address",
    "Name",
    "Kind",
    "Bonded",
    "Trusted",
    "Connected",
    "Battery",
    "Adapter",
)
_SEEN_COLUMNS = ("Address", "Name", "Kind", "Signal")
_BOND_COLUMNS = ("Adapter", "Device", "Keys", "Files", "Missing")


class StorageUnreadable(BluezError):  # noqa: N818 -- named like the other errors
    """The storage of bluetoothd does not exist or cannot be read."""

    reason: ClassVar[str] = "StorageUnreadable"


async def list_adapters(options: argparse.Namespace, output: Output) -> int:
    """List the adapters."""
    async with Client.open(options.bus, keep_connectable=False) as bluez:
        adapters = list(with_blocks(bluez.require_available()).adapters.values())
    data = [_adapter_data(adapter) for adapter in adapters]
    output.rows("Adapters", _ADAPTER_COLUMNS, map(_adapter_row, adapters), data)
    return 0


def _adapter_row(adapter: Adapter) -> tuple[str, ...]:
    powered = "blocked (rfkill)" if adapter.blocked else _yes_or_no(adapter.powered)
    return (
        adapter.address.colons,
        adapter.alias,
        powered,
        _yes_or_no(adapter.pairable),
        _yes_or_no(adapter.connectable),
        _yes_or_no(adapter.discovering),
        _bluez_version(adapter) or "?",
        adapter.path,
    )


def _adapter_data(adapter: Adapter) -> dict[str, object]:
    return {**plain(adapter), "bluez": _bluez_version(adapter)}


def _bluez_version(adapter: Adapter) -> str | None:
    version = adapter.bluez_version
    return None if version is None else f"{version[0]}.{version[1]}"


def _yes_or_no(value: bool | None) -> str:
    return "?" if value is None else "yes" if value else "no"


async def list_devices(options: argparse.Namespace, output: Output) -> int:
    """List the bonded and connected devices, or all devices."""
    async with Client.open(options.bus, keep_connectable=False) as bluez:
        state = await _scan(bluez, options.scan) if options.scan else bluez.require_available()
    everything = options.all or options.scan
    devices = [
        device
        for _, device in sorted(state.devices.items())
        if everything or device.has_bond or device.connected
    ]
    rows = [_device_row(device, state) for device in devices]
    data = [_device_data(device, state) for device in devices]
    output.rows("Devices", _DEVICE_COLUMNS, rows, data)
    return 0


async def _scan(bluez: Client, seconds: float) -> State:
    """Run discovery on every powered adapter for `seconds`, and return the state after that."""
    async with AsyncExitStack() as stack:
        for adapter in bluez.require_available().adapters.values():
            if adapter.powered:
                await stack.enter_async_context(bluez.discovering(adapter))
        await asyncio.sleep(seconds)
        return bluez.require_available()


def _name(device: Device) -> str:
    return DeviceDescription.from_device(device).name or ""


def _device_row(device: Device, state: State) -> tuple[str, ...]:
    link = state.link(device)
    battery = device.battery.percentage if device.battery else None
    return (
        device.address.colons,
        _name(device),
        _kind(device),
        "by cable" if device.cable_pairing else _yes_or_no(device.bonded),
        _yes_or_no(device.trusted),
        str(link.reason) if link else _yes_or_no(device.connected),
        "" if battery is None else f"{battery} %",
        device.adapter_address.colons,
    )


def _kind(device: Device) -> str:
    return kind(device.class_of_device, device.appearance, device.uuids)


def _device_data(device: Device, state: State) -> dict[str, object]:
    return {"device": device, "link": state.link(device)}


def _storage(options: argparse.Namespace) -> Path | None:
    return Path(options.storage) if options.storage.is_dir() else None


async def watch(options: argparse.Namespace, output: Output) -> int:
    """Show every change of a link until interrupted."""
    storage = _storage(options)
    async with Client.open(options.bus, keep_connectable=False, storage_root=storage) as bluez:
        if output.console.is_terminal and not output.json:
            await _watch_live(bluez, output)
        else:
            await _watch_lines(bluez, output)
    return 0


async def _watch_live(bluez: Client, output: Output) -> None:
    names: dict[tuple[Address, Address], tuple[str, str]] = {}
    with Live(console=output.console, auto_refresh=False) as live:
        async for state in bluez.states():
            names |= {
                device.key: (_name(device), _kind(device)) for device in state.devices.values()
            }
            rows = [_link_row(key, state, names) for key in state.links]
            detail = "" if state.available else f"{state.availability}: {state.detail}"
            live.update(Group(table("Devices", _DEVICE_COLUMNS, rows), Text(detail)), refresh=True)


def _link_row(
    key: tuple[Address, Address],
    state: State,
    names: dict[tuple[Address, Address], tuple[str, str]],
) -> tuple[str, ...]:
    """Return the row of a device, even if bluetoothd, the adapter or the device is missing."""
    adapter, address = key
    device = state.device(address, adapter)
    if device is not None:
        return _device_row(device, state)
    reason = str(state.links[key].reason)
    return (address.colons, *names.get(key, ("", "")), "?", "?", reason, "", adapter.colons)


async def _watch_lines(bluez: Client, output: Output) -> None:
    """Print one line for bluetoothd and for each link, and another one whenever it changes."""
    availability: Availability | None = None
    links: dict[tuple[Address, Address], Link] = {}
    async for state in bluez.states():
        if availability != state.availability:
            availability = state.availability
            text = f"bluetoothd: {state.availability} {state.detail}".rstrip()
            output.say(text, bluetoothd=availability)
        for key, link in state.links.items():
            if links.get(key) != link:
                links[key] = link
                flapping = " (flapping)" if link.flapping else ""
                adapter, device = key
                text = f"{device} on {adapter}: {link.reason}{flapping}"
                output.say(text, adapter=adapter, device=device, link=link)


async def pair(options: argparse.Namespace, output: Output) -> int:
    """Pair with one device, and show the devices in range while that runs."""
    prompts = TerminalPrompts(output)
    async with Client.open(options.bus, storage_root=_storage(options)) as bluez:
        adapter = _choose_adapter(bluez.require_available(), options.adapter)
        window = bluez.pairing_window(adapter, options.capability, on_prompt=prompts.answer)
        async with window as opened:
            device = await _pair_and_show(opened, options, output, prompts)
    output.say(f"paired with {device.address} ({_name(device) or 'no name'})", paired=device)
    return 0


def _choose_adapter(state: State, address: Address | None) -> Address:
    if address is not None:
        return state.require_adapter(address).address
    adapters = list(state.adapters.values())
    if len(adapters) != 1:
        raise AdapterMissing(
            f"there are {len(adapters)} adapters; choose one with --adapter"
            if adapters
            else "there is no adapter"
        )
    return adapters[0].address


async def _pair_and_show(
    window: PairingWindow, options: argparse.Namespace, output: Output, prompts: TerminalPrompts
) -> Device:
    ends = time.monotonic() + options.timeout
    pairing = asyncio.ensure_future(window.pair(options.address, deadline=options.timeout))
    shown = asyncio.ensure_future(_show(window, options.address, ends, output, prompts))
    try:
        await asyncio.wait({pairing, shown}, return_when=asyncio.FIRST_COMPLETED)
    finally:
        # Wait for the tasks, because a cancelled pairing must still remove the half-paired device.
        await cancel(pairing, shown)
    if not shown.cancelled():
        shown.result()
    return pairing.result()


async def _show(
    window: PairingWindow, address: Address, ends: float, output: Output, prompts: TerminalPrompts
) -> None:
    if output.json or not output.console.is_terminal:
        await _show_lines(window, output)
        return
    with Live(console=output.console, auto_refresh=False) as live:
        prompts.live = live
        try:
            while True:
                if not prompts.asking:
                    live.update(_seen_table(window, address, ends), refresh=True)
                await asyncio.sleep(0.5)
        finally:
            prompts.live = None


def _seen_table(window: PairingWindow, address: Address, ends: float) -> Group:
    left = max(0, round(ends - time.monotonic()))
    rows = [(seen.address.colons, seen.name, seen.kind, f"{seen.rssi} dBm") for seen in window.seen]
    title = f"Pairing with {address}, {left} s left: hold its pairing buttons"
    return table(title, _SEEN_COLUMNS, rows)


async def _show_lines(window: PairingWindow, output: Output) -> None:
    printed: set[Address] = set()
    while True:
        for seen in window.seen:
            if seen.address not in printed:
                printed.add(seen.address)
                output.say(f"seen {seen.address} {seen.name} {seen.kind}".rstrip(), seen=seen)
        await asyncio.sleep(0.5)


async def unpair(options: argparse.Namespace, output: Output) -> int:
    """Remove a device and its bond."""
    async with Client.open(options.bus, keep_connectable=False) as bluez:
        device = bluez.require_available().require_device(options.address, options.adapter)
        await bluez.unpair(device.adapter_address, device)
    output.say(f"{device.address} is unpaired", unpaired=device.address)
    return 0


async def list_bonds(options: argparse.Namespace, output: Output) -> int:
    """List the bonds on disk: key groups, files and missing parts, but no keys."""
    try:
        adapters = [options.adapter] if options.adapter else _adapters_on_disk(options)
        bonds = [bond for adapter in adapters for bond in read_bonds(options.storage, adapter)]
    except PermissionError as error:
        raise PermissionDenied(f"only root can read bonds in {error.filename}") from error
    except OSError as error:
        raise StorageUnreadable(f"{error.filename}: {error.strerror}") from error
    rows = [
        (
            bond.adapter.colons,
            bond.device.colons,
            "by cable" if bond.cable_pairing else ", ".join(sorted(bond.key_groups)),
            ", ".join(f"{name} ({len(content)})" for name, content in sorted(bond.files.items())),
            ", ".join(bond.missing) or "-",
        )
        for bond in bonds
    ]
    output.rows("Bonds", _BOND_COLUMNS, rows, [_bond_data(bond) for bond in bonds])
    return 0


def _bond_data(bond: Bond) -> dict[str, object]:
    return {
        "adapter": bond.adapter,
        "device": bond.device,
        "keys": bond.key_groups,
        "cable": bond.cable_pairing,
        "files": {name: len(content) for name, content in bond.files.items()},
        "missing": bond.missing,
        "complete": bond.complete,
    }


def _adapters_on_disk(options: argparse.Namespace) -> list[Address]:
    adapters = set()
    for entry in options.storage.iterdir():
        try:
            adapters.add(Address(entry.name.removeprefix("static-")))
        except AddressError:
            continue
    return sorted(adapters)


COMMANDS: dict[str, Command] = {
    "adapters": list_adapters,
    "devices": list_devices,
    "watch": watch,
    "pair": pair,
    "unpair": unpair,
    "bonds": list_bonds,
}
