"""Several nodes in one guest, for tests in which more than one operator runs.

Each node uses one of the kernel's radios, and its own system bus and folders. The kernel does not
support namespaces for Bluetooth (net/bluetooth/af_bluetooth.c, bt_sock_create), and bluetoothd
serves every radio that it sees, so a preloaded library hides the other radios.

The nodes share the kernel's input nodes, but the relay of each node opens only the input nodes of
its own radio. Only the first bluetoothd answers SDP requests, because its server listens on all
radios.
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
    """One of several simulated nodes in a guest, with its own radio, system bus and folders.

    `radio` is the index of the radio, 0 for hci0. If it is None, the node is the whole guest.
    """

    radio: int | None = None

    @property
    def name(self) -> str:
        """The name of the node, such as `node-0` for the node with the radio hci0."""
        return f"node-{self.radio}"

    def path(self, path: Path) -> Path:
        """Return this virtual node's version of `path`, such as /run/node-0/var/lib/bluetooth."""
        folder = "/" if self.radio is None else f"/run/{self.name}"
        return folder / path.relative_to("/")

    @property
    def bus_address(self) -> str:
        """The D-Bus address of the node's system bus."""
        return f"unix:path={self.path(BUS_SOCKET)}"

    def environment(self) -> Mapping[str, str]:
        """Return the environment variables that make a program run on this virtual node."""
        if self.radio is None:
            return {}
        return {
            "DBUS_SYSTEM_BUS_ADDRESS": self.bus_address,
            "STATE_DIRECTORY": str(self.path(BONDS)),
            "LD_PRELOAD": ONE_RADIO,
            "LAB_RADIO": str(self.radio),
        }


WHOLE_GUEST = VirtualNode()
