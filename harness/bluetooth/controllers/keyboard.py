"""The processes of the emulated keyboards.

The LE keyboard is a remote with a private address or a passkey: Core Specification Vol 3 Part H 2.3
(pairing methods), Vol 6 Part B 1.3.2.2 (private addresses). The old BR/EDR keyboard has no Secure
Simple Pairing, so it needs a PIN.
"""

from __future__ import annotations

import asyncio
import os
from typing import Any

from bumble.hci import Address
from bumble.pairing import PairingConfig, PairingDelegate

from harness.bluetooth.controllers.classic import ClassicHidPeer
from harness.bluetooth.controllers.peer import RefusedError
from harness.bluetooth.controllers.remote import KEY_SLOTS, KEYS, REPORT_MAP, RemotePeer


class PasskeyEntry(PairingDelegate):  # type: ignore[misc]
    """A pairing delegate that waits in each pairing until the test types the passkey or PIN."""

    def __init__(self, passkey: bool, display: bool = False) -> None:
        capability = self.KEYBOARD_INPUT_ONLY if passkey else self.NO_OUTPUT_NO_INPUT
        if display:
            capability = self.DISPLAY_OUTPUT_AND_YES_NO_INPUT
        super().__init__(io_capability=capability)
        self.typed: asyncio.Queue[str] = asyncio.Queue()

    async def get_number(self) -> int:
        """Return the passkey that was typed."""
        return int(await self.typed.get())

    async def compare_numbers(self, number: int, digits: int) -> bool:
        """Wait until the test types a number, and return whether it equals the host's `number`."""
        return await self.typed.get() == f"{number:0{digits}}"

    async def get_string(self, _max_length: int) -> str:
        """Return the PIN that was typed."""
        return await self.typed.get()


class KeyboardPeer(RemotePeer):
    """The process of `harness.bluetooth.controllers.Keyboard`."""

    def make(self, source: Any, sink: Any) -> Any:
        device = super().make(source, sink)
        self.entry = PasskeyEntry(self.settings["passkey"], self.settings["display"])
        device.irk = os.urandom(16)
        device.le_privacy_enabled = self.settings["private"]
        device.pairing_config_factory = lambda _link: PairingConfig(
            mitm=self.settings["passkey"] or self.settings["display"],
            delegate=self.entry,
            identity_address_type=PairingConfig.AddressType.RANDOM,
        )
        return device

    async def type(self, passkey: str) -> None:
        self.entry.typed.put_nowait(passkey)

    async def reset(self) -> dict[str, str]:
        await self.hide()
        self.device.irk = os.urandom(16)
        self.device.random_address = Address.generate_private_address(self.device.irk)
        await self.lose_keys()
        return {"address": self.address()}


class OldKeyboardPeer(ClassicHidPeer):
    """The process of `harness.bluetooth.controllers.OldKeyboard`."""

    name = service = "Old Keyboard"
    class_of_device = 0x002540
    vendor_product_version = (0x1209, 0x0002, 0x0100)  # pid.codes, as for the remote
    simple_pairing = False

    def make(self, source: Any, sink: Any) -> Any:
        device = super().make(source, sink)
        self.pressed: list[int] = []
        self.entry = PasskeyEntry(passkey=True)
        device.pairing_config_factory = lambda _link: PairingConfig(delegate=self.entry)
        return device

    def descriptor(self) -> bytes:
        return REPORT_MAP

    async def type(self, passkey: str) -> None:
        self.entry.typed.put_nowait(passkey)

    async def press(self, name: str) -> None:
        if name not in KEYS or self.hid.l2cap_intr_channel is None:
            raise RefusedError(f"no key {name}, or the host has not opened HID")
        self.pressed.append(KEYS[name])
        self.report()

    async def release(self, name: str) -> None:
        self.pressed.remove(KEYS[name])
        self.report()

    def report(self) -> None:
        self.hid.send_data(bytes([1, *self.pressed]).ljust(1 + KEY_SLOTS, b"\0"))
