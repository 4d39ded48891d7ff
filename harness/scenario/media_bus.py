"""The containers bluetoothd and media-bus of the operator's pod, without Kubernetes."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from bluetooth_operator.settings import files as settings

from harness.bluetooth.radio import Bluetoothd, listens
from harness.bluetooth.virtualnode import VirtualNode
from harness.containers.sandbox import BLUETOOTHD_CAPABILITIES, BUS_SOCKET, Pod
from harness.vm.daemon import Daemon


@dataclass(frozen=True)
class PodNode(VirtualNode):
    """A node whose system bus is the private bus of the operator's pod, at `socket`."""

    socket: Path = Path()

    @property
    def bus_address(self) -> str:
        return f"unix:path={self.socket}"

    def environment(self) -> Mapping[str, str]:
        return {"DBUS_SYSTEM_BUS_ADDRESS": self.bus_address}


@contextmanager
def bluetoothd(
    pod: Pod, logs: Path, config_map: Path = Path("/nonexistent")
) -> Iterator[Bluetoothd]:
    """Run the container bluetoothd, without bonds."""
    daemon = Bluetoothd(logs, node=PodNode(socket=pod.bus / BUS_SOCKET))
    command = pod.command("start-bluetoothd", "--debug", capabilities=BLUETOOTHD_CAPABILITIES)
    daemon.daemon = Daemon("bluetoothd", command, logs)
    daemon.forget()
    settings.begin(daemon.bonds, config_map)
    try:
        daemon.start()
        yield daemon
    finally:
        daemon.kill()


@contextmanager
def proxy(pod: Pod, logs: Path) -> Iterator[Path]:
    """Run the container media-bus, and yield the socket that a claim on the media bus delivers."""
    container = Daemon("media-bus", pod.command("media-bus"), logs)
    container.launch()
    try:
        socket = pod.media / BUS_SOCKET
        container.wait_until(partial(listens, socket), "connection")
        yield socket
    finally:
        container.kill()
