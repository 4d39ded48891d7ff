"""The process of the emulated media remote, which uses LE and has a battery.

The HID usages are from the HID Usage Tables 1.5, pages 0x07 (keyboard) and 0x0C (consumer).
"""

from __future__ import annotations

import string
import struct
from typing import Any

from harness.bluetooth.controllers.le import LeHidPeer
from harness.bluetooth.controllers.peer import RefusedError

# Report 1: up to six pressed keys. Report 2: one consumer control.
REPORT_MAP = bytes.fromhex(
    "05010906a1018501050719002973150025737508950681 00c0"
    "050c0901a101850219002a9c021500269c0275109501 8100c0".replace(" ", "")
)
KEY_SLOTS = 6
# Report 3: one button and two relative axes of a pointer. Its application is a keyboard too, so the
# kernel adds it to the same node (hidinput_match_application in drivers/hid/hid-input.c).
CURSOR_MAP = bytes.fromhex(
    "05010906a10185030901a100"
    "05091901290115002501750195018102750795018101"
    "0501093009311581257f750895028106c0c0"
)

KEYS = {
    **{f"KEY_{letter}": 0x04 + index for index, letter in enumerate(string.ascii_uppercase)},
    **{f"KEY_{digit}": 0x1E + index for index, digit in enumerate("1234567890")},
    "KEY_ENTER": 0x28,
    "KEY_ESC": 0x29,
    "KEY_RIGHT": 0x4F,
    "KEY_LEFT": 0x50,
    "KEY_DOWN": 0x51,
    "KEY_UP": 0x52,
}
CONTROLS = {
    "KEY_PLAYPAUSE": 0x00CD,
    "KEY_MUTE": 0x00E2,
    "KEY_VOLUMEUP": 0x00E9,
    "KEY_VOLUMEDOWN": 0x00EA,
    "KEY_HOMEPAGE": 0x0223,
    "KEY_BACK": 0x0224,
}


class RemotePeer(LeHidPeer):
    """The process of `harness.bluetooth.controllers.Remote`."""

    appearance = 0x03C1  # a keyboard
    # pid.codes' vendor number, which no driver of the kernel claims.
    vendor_product_version = (0x1209, 0x0001, 0x0001)

    def make(self, source: Any, sink: Any) -> Any:
        self.pressed: list[int] = []
        return super().make(source, sink)

    def descriptor(self) -> bytes:
        return REPORT_MAP + (CURSOR_MAP if self.settings["cursor"] else b"")

    def at_rest(self) -> list[bytes]:
        reports = [b"\x01" + bytes(KEY_SLOTS), b"\x02" + bytes(2), b"\x03" + bytes(3)]
        return reports if self.settings["cursor"] else reports[:2]

    async def press(self, name: str) -> None:
        await self._key(name, True)

    async def release(self, name: str) -> None:
        await self._key(name, False)

    async def move(self, x: int, y: int) -> None:
        await self.notify(struct.pack("<BBbb", 3, 0, x, y))

    async def _key(self, name: str, down: bool) -> None:
        if not self.link:
            raise RefusedError("no host is connected")
        if name in KEYS:
            await self._key_report(KEYS[name], down)
        elif name in CONTROLS:
            await self.notify(struct.pack("<BH", 2, CONTROLS[name] if down else 0))
        else:
            raise RefusedError(f"no key {name}")

    async def _key_report(self, usage: int, down: bool) -> None:
        if down and usage not in self.pressed:
            self.pressed.append(usage)
        elif not down and usage in self.pressed:
            self.pressed.remove(usage)
        await self.notify(bytes([1, *self.pressed[:KEY_SLOTS]]).ljust(1 + KEY_SLOTS, b"\0"))
