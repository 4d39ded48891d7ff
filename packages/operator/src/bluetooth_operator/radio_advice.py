"""Says what helps a radio that the kernel could not set up. The operator and doctor both use this.

`check_radios` in deploy/installer/node.sh gives the same advice, and a test compares the two.
"""

from __future__ import annotations

from bluezclient.kernel import KernelRadio

FIRMWARE = (
    "Usually its firmware is missing. Install the package linux-firmware, or on Debian the package"
    " for its maker, such as firmware-realtek. Then plug the radio in again or restart the node."
)
# The radio of a Raspberry Pi fails in this way at some boots (raspberrypi/linux issue 6462).
RESTART = "It has answered at first, and then failed. Restart the node, or plug the radio in again."


def set_up_advice(radio: KernelRadio) -> str:
    """Return the remedy for a radio whose set-up has failed: an address, a restart or firmware."""
    if radio.is_unconfigured:
        return (
            "It has no address of its own. After each boot, give it the same address, which no"
            f' other device has: "sudo btmgmt --index {radio.index} public-addr ADDRESS".'
        )
    return RESTART if radio.has_answered else FIRMWARE
