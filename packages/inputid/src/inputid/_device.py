"""An input device that was read from a dump or from this machine."""

from __future__ import annotations

from ._capabilities import Capabilities


class Device:
    """The capabilities of a device with its name and paths.

    ``name`` is the device name that the kernel reports, ``devpath`` the path below /sys, and
    ``node`` the path below /dev. Each is empty if the source does not contain it. ``guess`` says
    what had to be guessed to read the capabilities, and is empty if they are certain.
    """

    __slots__ = ("capabilities", "devpath", "guess", "name", "node")

    def __init__(
        self,
        capabilities: Capabilities,
        *,
        name: str = "",
        devpath: str = "",
        node: str = "",
        guess: str = "",
    ) -> None:
        """Store the capabilities and the names."""
        self.capabilities = capabilities
        self.name = name
        self.devpath = devpath
        self.node = node
        self.guess = guess

    def __repr__(self) -> str:
        return f"Device({self.capabilities!r}, name={self.name!r})"
