"""bluetoothd with its disk, in the container that restarts it when the operator asks for that."""

from __future__ import annotations

import asyncio
import itertools
import os
import re
from collections.abc import Callable
from pathlib import Path
from typing import Any

from bluezclient import Address
from bluezclient.testing import FakeBluez, LoopbackBroker
from bluezclient.testing._loopback import LoopbackBus

ADAPTER, DEVICE = "org.bluez.Adapter1", "org.bluez.Device1"
_BLOCKED = {"Powered": False, "PowerState": "off-blocked"}
_KEYS = itertools.count(1000)


def key_in(info: bytes) -> int:
    """The key of a bond, which is a number. A later pairing has a higher one."""
    return int(re.search(rb"Key=(\w+)", info)[1], 16)


class Bluetoothd(FakeBluez):
    """It reads the bonds of a radio when that appears, and writes each new one.

    `keys` are those in its memory, by the path of the device. `paired` is called with the radio,
    the device and the key of each pairing, `removing` with those of each RemoveDevice, and `changed`
    after each change. While it `is_broken`, its container does not start it.
    """

    auto_enable = False

    def __init__(self, bus: LoopbackBus, broker: LoopbackBroker, root: Path) -> None:
        super().__init__(bus)
        self.root, self._broker = root, broker
        self.radios: dict[Address, int] = {}
        self.keys: dict[str, int] = {}
        self.blocked: set[Address] = set()  # by rfkill
        self.paired: Callable[[Address, Address, int], None] = lambda *_: None
        self.removing: Callable[[Address, int], None] = lambda *_: None
        self.changed: Callable[[], None] = lambda: None
        self.pairings = self.restarts = 0
        self.is_disk_full = self.is_broken = False
        self.is_running = True
        self._keeps_files = False
        broker.own(bus, "org.bluez")

    def change(self, path: str, interface: str, invalidated=(), **changed: Any) -> None:
        if path not in self.objects:
            return
        if changed.get("Bonded") is True:
            self.pairings += 1
            self.write_bond(path, next(_KEYS))
            self.paired(*self._addresses(path), self.keys[path])
        super().change(path, interface, invalidated, **changed)
        self.changed()
        if changed.get("Blocked") and self.objects[path][DEVICE]["Connected"]:
            self.disconnect_device(path, "Local")

    def remove(self, path: str, interfaces: list[str] | None = None) -> None:
        if "dev_" in path and path in self.objects and not self._keeps_files:
            self.removing(self._addresses(path)[1], self.keys.get(path, -1))
            self._info(path).unlink(missing_ok=True)
        self.keys.pop(path, None)
        super().remove(path, interfaces)

    def plug_in(self, radio: Address) -> str:
        """Add a radio, with the devices whose keys are on the disk; returns its path."""
        free = next(n for n in itertools.count() if n not in self.radios.values())
        path = f"/org/bluez/hci{self.radios.setdefault(radio, free)}"
        if self.is_running:
            state = _BLOCKED if radio in self.blocked else {}
            self.add_adapter(radio, self.radios[radio], powered=self.auto_enable, **state)
            for info in sorted(self.root.glob(f"{radio.colons}/*:*/info")):
                device = self.add_device(path, Address(info.parent.name))
                self.keys[device] = key_in(info.read_bytes())
        return path

    def block(self, radio: Address) -> None:
        """Block a radio with rfkill."""
        self.blocked.add(radio)
        if self.is_running:
            self._abort_pairings(self.path_of(radio))
            self.power(self.path_of(radio), False)
            self.change(self.path_of(radio), ADAPTER, **_BLOCKED)

    def unblock(self, radio: Address) -> None:
        """Release a radio, which bluetoothd then switches on (btd_adapter_restore_powered)."""
        self.blocked.remove(radio)
        if self.is_running and radio in self.radios:
            self.power(self.path_of(radio), True)

    def _abort_pairings(self, adapter: str) -> None:
        for path in [path for path in self._pairing if path.startswith(f"{adapter}/")]:
            self.abort_pairing(path, "AuthenticationCanceled")

    def unplug(self, adapter: str) -> None:
        self.radios = {r: n for r, n in self.radios.items() if f"/org/bluez/hci{n}" != adapter}
        self.blocked &= self.radios.keys()
        self._abort_pairings(adapter)
        self._discoverers.pop(adapter, None)
        self._keeps_files = True
        super().unplug(adapter)
        self._keeps_files = False

    def path_of(self, radio: Address, device: Address | None = None) -> str:
        path = f"/org/bluez/hci{self.radios[radio]}"
        return f"{path}/{device.path_segment}" if device else path

    def end(self) -> None:
        """End the process."""
        if self.is_running:
            self.is_running, self.keys = False, {}
            self.crash()
            self.bus.disconnect()
            self.bus.send = lambda _: None  # the replies of cancelled calls

    async def start(self) -> None:
        """Start the process."""
        if not self.is_running:
            self.move_to(await self._broker.connect())
            self.is_running = True
            self._broker.own(self.bus, "org.bluez")
            for radio in self.radios:
                self.plug_in(radio)

    async def supervise(self) -> None:
        """Do what the container does: see the scripts wait-for and restartable."""
        pipe, loop = self.root / "stop", asyncio.get_running_loop()
        if not pipe.exists():
            os.mkfifo(pipe)
        while True:
            while self._has_to_wait():  # noqa: ASYNC110
                await asyncio.sleep(0.5)
            fd, asked = os.open(pipe, os.O_RDWR | os.O_NONBLOCK), asyncio.Event()
            loop.add_reader(fd, asked.set)
            try:
                await self.start()
                await asked.wait()
                self.restarts += 1
                self.end()
            finally:
                loop.remove_reader(fd)
                os.close(fd)

    def _has_to_wait(self) -> bool:
        is_held = (self.root / "loading").exists()
        return self.is_broken or is_held or not (self.root / "restored").exists()

    def write_bond(self, path: str, key: int) -> None:
        """Write the files of a bond."""
        self.keys[path], info = key, self._info(path)
        if self.is_disk_full:
            return
        info.parent.mkdir(parents=True, exist_ok=True)
        cache = info.parents[1] / "cache"
        cache.mkdir(exist_ok=True)
        (cache / info.parent.name).write_text("[ServiceRecords]\n0x00010001=35\n")
        services = "Services=00001124-0000-1000-8000-00805f9b34fb;\n"
        general = f"[General]\nName=Pad\nSupportedTechnologies=BR/EDR;\n{services}"
        temporary = info.with_name("info.ABC123")
        temporary.write_text(f"{general}[LinkKey]\nKey={key:032X}\nType=4\nPINLength=0\n")
        temporary.rename(info)

    def key_files(self) -> dict[str, bytes]:
        """The file with the key of each bonded device, by address."""
        return {info.parent.name: info.read_bytes() for info in self.root.glob("*/*/info")}

    def _addresses(self, path: str) -> tuple[Address, Address]:
        radio = self.objects[path.rpartition("/")[0]][ADAPTER]["Address"]
        return Address(radio), Address(self.objects[path][DEVICE]["Address"])

    def _info(self, path: str) -> Path:
        radio, device = self._addresses(path)
        return self.root / radio.colons / device.colons / "info"
