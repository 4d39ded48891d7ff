"""Keyboards with a passkey or a PIN, a device without a bond, and a host without uhid."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Iterator
from pathlib import Path
from typing import TYPE_CHECKING

import pytest
from bluezclient import Adapter, Address, Client, Prompt, PromptKind, Reason, host_problems
from bluezclient.storage import read_bond
from dbus_fast import Variant

from .conftest import STORAGE
from .test_pairing import TIMEOUT, bluez_version, complete_bond, until_reason

if TYPE_CHECKING:
    from harness.bluetooth.controllers import Intruder, Keyboard, OldKeyboard, Remote
    from harness.bluetooth.radio import Bluetoothd

pytestmark = pytest.mark.lab

INPUT_CONF = Path("/etc/bluetooth/input.conf")
UHID = Path("/dev/uhid")


@pytest.fixture
async def keyboard(
    request: pytest.FixtureRequest, logs: Path, virtual_radios: object
) -> AsyncIterator[Keyboard]:
    """A keyboard with the settings given by the parameter."""
    from harness.bluetooth.controllers import Keyboard

    async with Keyboard(logs, **request.param) as made:
        yield made


@pytest.fixture
async def intruder(logs: Path, virtual_radios: object) -> AsyncIterator[Intruder]:
    """A gamepad that connects without a bond."""
    from harness.bluetooth.controllers import Intruder

    async with Intruder(logs) as made:
        yield made


async def sleep_and_reconnect(
    client: Client, adapter: Adapter, keyboard: Keyboard, address: Address
) -> None:
    """Let the keyboard sleep and reconnect, and wait until it works again."""
    await keyboard.sleep()
    await until_reason(client, adapter, address, Reason.DISCONNECTED_BY_DEVICE)
    await keyboard.wake()
    await until_reason(client, adapter, address, Reason.CONNECTED)
    await keyboard.wait_usable()


async def unpair(client: Client, adapter: Adapter, address: Address) -> None:
    """Unpair the device, and check that it is removed from D-Bus and from the disk."""
    await client.unpair(adapter, address)
    assert client.state.device(address) is None
    assert read_bond(STORAGE, adapter.address, address) is None


@pytest.mark.parametrize("keyboard", [{"passkey": True}], indirect=True)
async def test_pair_a_keyboard_with_a_passkey(
    client: Client, adapter: Adapter, keyboard: Keyboard
) -> None:
    prompts: list[Prompt] = []

    async def on_prompt(prompt: Prompt) -> None:
        prompts.append(prompt)
        if len(prompts) == 1:
            await keyboard.type(prompt.code)

    address = Address(keyboard.address)
    await keyboard.advertise()
    async with client.pairing_window(adapter, "KeyboardDisplay", on_prompt=on_prompt) as window:
        device = await window.pair(address, deadline=TIMEOUT)
    assert (device.bonded, device.trusted) == (True, True)
    assert {(prompt.kind, prompt.address) for prompt in prompts} == {
        (PromptKind.SHOW_PASSKEY, address)
    }
    bond = await complete_bond(client, adapter, address)
    assert b"Authenticated=1" in bond.files["info"] or b"Authenticated=3" in bond.files["info"]
    await keyboard.wait_usable()
    await sleep_and_reconnect(client, adapter, keyboard, address)
    await unpair(client, adapter, address)


@pytest.mark.parametrize("keyboard", [{"display": True}], indirect=True)
async def test_pair_a_device_that_shows_the_same_number(
    client: Client, adapter: Adapter, keyboard: Keyboard
) -> None:
    prompts: list[PromptKind] = []

    async def on_prompt(prompt: Prompt) -> bool:
        prompts.append(prompt.kind)
        await keyboard.type(prompt.code)
        return True

    await keyboard.advertise()
    async with client.pairing_window(adapter, on_prompt=on_prompt) as window:
        device = await window.pair(Address(keyboard.address), deadline=TIMEOUT)
    assert (device.bonded, prompts) == (True, [PromptKind.CONFIRM])


@pytest.fixture
async def old_keyboard(logs: Path, virtual_radios: object) -> AsyncIterator[OldKeyboard]:
    """A BR/EDR keyboard without Secure Simple Pairing."""
    from harness.bluetooth.controllers import OldKeyboard

    async with OldKeyboard(logs) as made:
        yield made


@pytest.mark.parametrize("mistakes", [0, 1])
async def test_pair_an_old_keyboard_with_a_pin(
    client: Client, adapter: Adapter, old_keyboard: OldKeyboard, mistakes: int
) -> None:
    """bluetoothd makes up the PIN for a keyboard (BlueZ `plugins/autopair.c`)."""
    from harness.bluetooth import inputs

    prompts: list[Prompt] = []

    async def on_prompt(prompt: Prompt) -> None:
        prompts.append(prompt)
        typing.create_task(type_slowly(prompt.code if len(prompts) > mistakes else "1"))

    async def type_slowly(pin: str) -> None:
        # After a refusal within half a second, bluetoothd would assume the fixed PIN 0000.
        await asyncio.sleep(1)
        await old_keyboard.type(pin)

    address = Address(old_keyboard.address)
    await old_keyboard.advertise()
    async with (
        asyncio.TaskGroup() as typing,
        client.pairing_window(adapter, on_prompt=on_prompt) as window,
    ):
        device = await window.pair(address, deadline=TIMEOUT)
    assert (device.bonded, device.trusted) == (True, True)
    shown = [(prompt.kind, len(prompt.code)) for prompt in prompts]
    assert shown == [(PromptKind.SHOW_PIN, 6)] * (1 + mistakes)
    await old_keyboard.wait_usable()
    (node,) = await asyncio.to_thread(inputs.wait_for, address.colons, 1)
    assert node.name == "Old Keyboard"
    assert (await complete_bond(client, adapter, address)).key_groups == {"LinkKey"}


@pytest.fixture(params=["true", "false"])
def bonded_only(request: pytest.FixtureRequest, bluetoothd: Bluetoothd) -> Iterator[str]:
    """Run bluetoothd with ClassicBondedOnly on or off, and return the value."""
    before = INPUT_CONF.read_text()
    bluetoothd.stop()
    INPUT_CONF.write_text(f"[General]\nUserspaceHID=true\nClassicBondedOnly={request.param}\n")
    bluetoothd.start()
    yield str(request.param)
    INPUT_CONF.write_text(before)


# The log message of BlueZ since 5.54 (profiles/input/device.c, hidp_add_connection).
REJECTED = "Rejected connection from !bonded device"


async def test_an_unbonded_gamepad_connects_only_without_classic_bonded_only(
    bonded_only: str, client: Client, adapter: Adapter, intruder: Intruder, bluetoothd: Bluetoothd
) -> None:
    """CVE-2023-45866, on a desktop whose agent accepts every device."""
    from harness.bluetooth import inputs
    from harness.bluetooth.bluez import Bluetoothctl
    from harness.waiting import until

    address = Address(intruder.address)
    async with Bluetoothctl() as desktop:
        if adapter.connectable is None:  # before 5.79 it is connectable only if discoverable
            discoverable = "org.bluez.Adapter1", "Discoverable", Variant("b", True)
            await desktop.set(desktop.adapter, *discoverable)
        await intruder.attack(adapter.address.colons)
        if bonded_only == "false":
            await asyncio.to_thread(inputs.wait_for, address.colons, 3)
            assert REJECTED not in bluetoothd.daemon.output()
        else:
            await until(lambda: REJECTED in bluetoothd.daemon.output(), REJECTED)
            assert inputs.of(address.colons) == []
        device = client.state.device(address)
        assert device is None or not device.bonded
    assert read_bond(STORAGE, adapter.address, address) is None
    expected = ["UnbondedDevicesAccepted"] if bonded_only == "false" else []
    assert [problem.reason for problem in host_problems(bluez_version(adapter))] == expected


@pytest.fixture
def no_uhid(bluetoothd: Bluetoothd) -> Iterator[None]:
    """Run bluetoothd without /dev/uhid."""
    moved = UHID.with_name("uhid-aside")
    bluetoothd.stop()
    UHID.rename(moved)
    bluetoothd.start()
    yield
    moved.rename(UHID)


async def test_without_uhid_a_device_has_no_event_node(
    no_uhid: None, client: Client, adapter: Adapter, remote: Remote
) -> None:
    """bluez #606: only `host_problems` reports the cause; D-Bus does not."""
    from harness.bluetooth import inputs

    problems = host_problems(bluez_version(adapter))
    assert "NoUserspaceHID" in [problem.reason for problem in problems]
    address = Address(remote.address)
    await remote.advertise()
    async with client.pairing_window(adapter) as window:
        device = await window.pair(address, deadline=TIMEOUT)
    assert (device.bonded, device.trusted) == (True, True)
    await client.until(lambda s: s.require_device(address).services_resolved, TIMEOUT)
    assert client.state.links[(adapter.address, address)].reason is Reason.CONNECTED
    assert inputs.of(address.colons) == []
