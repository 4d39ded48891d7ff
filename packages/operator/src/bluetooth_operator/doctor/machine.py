"""Explains why a node shows no Bluetooth radio, from its settings and the kind of machine.

`why_no_radio` in deploy/installer/machine.sh gives the same advice, and a test compares the two.
"""

from __future__ import annotations

import re
from dataclasses import dataclass

# The values of /sys/class/dmi/id/sys_vendor in a virtual machine. Proxmox uses QEMU. Microsoft also
# makes real computers, so Hyper-V is recognised by the product name instead.
_HYPERVISORS = ("QEMU", "VMware", "innotek", "Xen", "Parallels", "Virtual Machine")


@dataclass(frozen=True)
class Machine:
    """What /proc and /sys say about a node, even to a pod."""

    # The release of the kernel, such as 6.12.43+deb13-cloud-amd64.
    release: str = ""
    # The text of /proc/version, which names the distribution that has built the kernel.
    version: str = ""
    # The vendor and the name of the product in the firmware's DMI tables.
    product: str = ""
    # For each setting that switches Bluetooth off, the sentences that name it and its cure.
    switched_off: tuple[str, ...] = ()
    # The names of the USB devices that are Bluetooth radios, such as 1-4.
    usb_radios: tuple[str, ...] = ()

    @property
    def is_wsl(self) -> bool:
        """Whether the node runs under the Windows Subsystem for Linux."""
        return "microsoft" in self.release.lower()


def why_no_radio(machine: Machine, *, has_bluetooth: bool) -> str:
    """Return the cause and its cure.

    `has_bluetooth` says whether the kernel has Bluetooth, built in or as a module.
    """
    if machine.is_wsl:
        return (
            "It runs under WSL, which does not get the radio of Windows. Install Linux on the"
            " computer, or use a virtual machine to which you pass a USB dongle."
        )
    if machine.switched_off:
        return " ".join(machine.switched_off)
    if not has_bluetooth:
        return _without_bluetooth(machine)
    if machine.usb_radios:
        return (
            f"The USB device {machine.usb_radios[0]} is a radio, but no driver has taken it. Run"
            ' "sudo modprobe btusb", and read the log of the kernel.'
        )
    if any(word in machine.product for word in _HYPERVISORS):
        return (
            "It is a virtual machine, so pass a USB dongle through to it. In Proxmox, choose"
            " Hardware, Add, USB Device."
        )
    return (
        "Plug a dongle in. If the computer has its own radio, switch that on in its firmware"
        " settings."
    )


def _without_bluetooth(machine: Machine) -> str:
    if "-cloud-" in machine.release:
        architecture = machine.release.rpartition("-")[2]
        return (
            "Debian's cloud kernel has neither Bluetooth nor USB. Install the package"
            f" linux-image-{architecture}, remove the cloud kernel, and restart the node."
        )
    if "Ubuntu" in machine.version:
        return f"Its kernel lacks the Bluetooth modules. {_ubuntu_advice(machine)}"
    return "Its kernel has no Bluetooth, so a dongle does not help. Install a kernel that has it."


def _ubuntu_advice(machine: Machine) -> str:
    """Say which metapackage brings Ubuntu's extra modules for this kernel and for each later one.

    A cloud image follows linux-virtual, which does not bring them.
    """
    flavour = machine.release.split("-", 2)[-1]
    # A kernel from a later release of Ubuntu has a version such as #50~22.04.1-Ubuntu.
    series = re.search(r"#\d*~(\d\d\.\d\d)", machine.version)
    if flavour == "kvm":  # it has no extra modules, and GRUB prefers its higher number
        steps = "linux-generic, remove the kvm kernel"
    elif flavour == "generic":
        steps = f"linux-generic-hwe-{series[1]}" if series else "linux-generic"
    else:
        steps = f"linux-modules-extra-{flavour}"
    return f"Install the package {steps}, and restart the node."
