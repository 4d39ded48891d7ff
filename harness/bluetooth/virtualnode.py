"""Several nodes in one guest, for tests in which more than one operator runs.

Each node has one of the kernel's radios, and its own system bus and folders. The kernel has no
namespaces for Bluetooth (net/bluetooth/af_bluetooth.c, bt_sock_create), and bluetoothd serves every
radio that it sees, so a preloaded library hides the others.

The nodes share the kernel's input nodes: the relay of each node takes only those of its own radio.
Only the first bluetoothd answers SDP requests, because its server listens on all radios.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from harness.vm.preload import ONE_RADIO

BUS_SOCKET = Path("/run/dbus/system_bus_socket")
BONDS = Path("/var/lib/bluetooth")


@dataclass(frozen=True)
class VirtualNode:
    """A node with one radio, 0 for hci0. Without a number it is the whole guest."""

    radio: int | None = None

    @property
    def name(self) -> str:
        """The name of the node, by its radio."""
        return f"node-{self.radio}"

    def path(self, path: Path) -> Path:
        """Return where this node has the file or folder that a real node has at `path`."""
        folder = "/" if self.radio is None else f"/run/{self.name}"
        return folder / path.relative_to("/")

    @property
    def bus_address(self) -> str:
        """The D-Bus address of the node's system bus."""
        return f"unix:path={self.path(BUS_SOCKET)}"

    def environment(self) -> Mapping[str, str]:
        """Return the variables with which a program runs on this node."""
        if self.radio is None:
            return {}
        return {
            "DBUS_SYSTEM_BUS_ADDRESS": self.bus_address,
            "STATE_DIRECTORY": str(self.path(BONDS)),
            "LD_PRELOAD": ONE_RADIO,
            "LAB_RADIO": str(self.radio),
        }


WHOLE_GUEST = VirtualNode()
