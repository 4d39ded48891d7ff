"""The emulated radio and devices. They run on the host, so they outlast a reboot.

The lab's root file system has btvirt and bumble. `running` starts this module in it, with a folder of
the host as /tmp.
"""

from __future__ import annotations

import asyncio
import json
import socket
from collections.abc import Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass
from pathlib import Path

from harness.bluetooth.controllers.client import ControllerError, DualSense, Keyboard, Sensor
from harness.bluetooth.dongle import PEER_SOCKET
from harness.stock import native, radio
from harness.vm import preload
from harness.vm.daemon import Daemon
from harness.vm.machines import REPOSITORY, RESULTS

_SOCKET = "devices"
_RADIO = "radio"
_LIBRARIES = (preload.WITHOUT_FREE, preload.WITHOUT_CIPHERS)


@dataclass(frozen=True)
class Device:
    """The "gamepad", the "keyboard" or the "sensor" of the node with this folder."""

    folder: Path
    name: str

    def __call__(self, member: str, *arguments: object) -> str:
        """Call a method of the `Controller`, or read an attribute. Raises ControllerError."""
        with socket.socket(socket.AF_UNIX) as connection, connection.makefile() as replies:
            connection.connect(str(self.folder / _SOCKET))
            connection.sendall(json.dumps([self.name, member, *arguments]).encode() + b"\n")
            reply = json.load(replies)
        if "error" in reply:
            raise ControllerError(reply["error"])
        return str(reply["result"])


@contextmanager
def running(lab: Path, folder: Path, logs: Path) -> Iterator[Path]:
    """Run the devices in the tree `lab`. Yields a socket that has the HCI packets of the radio (H4)."""
    for library in _LIBRARIES:
        preload.compile_library(library, folder)
    folders = {"/tmp": folder, "/lab": folder, "/mnt": REPOSITORY, RESULTS: logs}
    program = ("PYTHONPATH=/mnt", "/opt/venv/bin/python", "-m", __name__)
    daemon = Daemon("devices", native.command(lab, folders, "env", *program), logs)
    daemon.launch()
    try:
        daemon.wait_until((folder / _SOCKET).exists, "socket", 300)
        yield folder / _RADIO
    finally:
        daemon.kill()


async def _serve(logs: Path) -> None:
    btvirt = Daemon("btvirt", ["btvirt", "-s"], logs)
    btvirt.launch({"LD_PRELOAD": " ".join(_LIBRARIES)})
    btvirt.wait_until(PEER_SOCKET.is_socket, "socket")
    # hid-tools opens this file for each gamepad, but here it only makes the reports.
    Path("/dev/uhid").touch()
    controllers = {
        "gamepad": DualSense(logs),
        "keyboard": Keyboard(logs, steady=True),
        "sensor": Sensor(logs),
    }
    for controller in controllers.values():
        await controller.start()

    async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with closing(writer):
            name, member, *arguments = json.loads(await reader.readline())
            value = getattr(controllers[name], member)
            try:
                reply = {"result": await value(*arguments) if callable(value) else value}
            except ControllerError as error:
                reply = {"error": str(error)}
            writer.write(json.dumps(reply).encode())

    packets = await asyncio.start_unix_server(radio.serve, PEER_SOCKET.with_name(_RADIO))
    server = await asyncio.start_unix_server(answer, PEER_SOCKET.with_name(_SOCKET))
    await asyncio.gather(packets.serve_forever(), server.serve_forever())


if __name__ == "__main__":
    asyncio.run(_serve(Path(RESULTS)))
