"""The fork server of the emulated controllers, and the main loop of each controller.

On an emulated machine the import of bumble and hid-tools takes most of a minute. So one process
imports them, listens on a unix socket, and forks a controller for each connection. A controller
reads commands and writes replies as JSON lines, and ends with the connection.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import logging
import os
import signal
import socket
import sys
from types import ModuleType

from harness.bluetooth.controllers.peer import Channel, Peer, RefusedError


async def serve(connection: socket.socket, log: str) -> None:
    """Run one emulated controller until the test closes the connection.

    The first JSON line names the controller's kind and settings. Each further line is a command.
    """
    reader, writer = await asyncio.open_connection(sock=connection)
    channel = Channel(writer)
    controller = json.loads(await reader.readline())
    peer = make(controller["kind"], controller["settings"], channel)
    async for line in reader:
        arguments = json.loads(line)
        command = arguments.pop("command")
        try:
            channel.send(ok=command, **(await getattr(peer, command)(**arguments) or {}))
        except RefusedError as error:
            channel.send(error=str(error))
        except Exception as error:
            logging.exception("%s failed (%s)", command, log)
            channel.send(error=f"{type(error).__name__}: {error}")


def make(kind: str, settings: dict[str, object], channel: Channel) -> Peer:
    """Create the emulated controller that `kind` names, such as "dualsense"."""
    from harness.bluetooth.controllers.crowd import CrowdPeer
    from harness.bluetooth.controllers.dualsense import DualSensePeer
    from harness.bluetooth.controllers.headphones import HeadphonesPeer
    from harness.bluetooth.controllers.keyboard import KeyboardPeer, OldKeyboardPeer
    from harness.bluetooth.controllers.misbehaving import IntruderPeer, SlowPadPeer
    from harness.bluetooth.controllers.modelled import ClassicModelPeer, LeModelPeer
    from harness.bluetooth.controllers.remote import RemotePeer
    from harness.bluetooth.controllers.sensor import SensorPeer

    kinds: dict[str, type[Peer]] = {
        "classic-model": ClassicModelPeer,
        "le-model": LeModelPeer,
        "crowd": CrowdPeer,
        "dualsense": DualSensePeer,
        "headphones": HeadphonesPeer,
        "intruder": IntruderPeer,
        "keyboard": KeyboardPeer,
        "oldkeyboard": OldKeyboardPeer,
        "remote": RemotePeer,
        "sensor": SensorPeer,
        "slowpad": SlowPadPeer,
    }
    return kinds[kind](settings, channel)


def run_controller(connection: socket.socket) -> None:
    """Redirect the output of this forked process to its log, and run one emulated controller."""
    signal.signal(signal.SIGCHLD, signal.SIG_DFL)
    log = _read_log_path(connection)
    descriptor = os.open(log, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o644)
    os.dup2(descriptor, 1)
    os.dup2(descriptor, 2)
    logging.basicConfig(
        level=os.environ.get("LAB_PEER_LOG", "INFO"),
        format="%(relativeCreated)8d %(levelname)s %(name)s: %(message)s",
        stream=sys.stderr,
    )
    with contextlib.suppress(ConnectionError):
        asyncio.run(serve(connection, log))


def _read_log_path(connection: socket.socket) -> str:
    """Return the path of the log, which is the first line that the test sends.

    The line is read byte by byte, so that the following lines stay in the socket.
    """
    path = b""
    while not path.endswith(b"\n"):
        path += connection.recv(1)
    return path.decode().strip()


def main() -> None:
    """Run the fork server: `python -m harness.bluetooth.controllers.serve SOCKET`."""
    # hid-tools needs pyroute2 only for input devices that it creates itself, and its import takes
    # seconds in an emulated machine.
    sys.modules["pyroute2"] = ModuleType("pyroute2")
    vars(sys.modules["pyroute2"])["UeventSocket"] = None

    import harness.bluetooth.controllers.headphones
    import harness.bluetooth.controllers.keyboard
    import harness.bluetooth.controllers.misbehaving
    import harness.bluetooth.controllers.modelled  # noqa: F401 -- imported here once for all forked processes

    signal.signal(signal.SIGCHLD, signal.SIG_IGN)  # the kernel reaps the children
    server = socket.socket(socket.AF_UNIX)
    server.bind(sys.argv[1])
    server.listen()
    while True:
        connection, _ = server.accept()
        if os.fork() == 0:
            server.close()
            try:
                run_controller(connection)
            finally:
                os._exit(0)
        connection.close()


if __name__ == "__main__":
    main()
