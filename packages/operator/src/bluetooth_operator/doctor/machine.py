"""Explains why a node shows no Bluetooth radio, from the kind of machine that it is.

`why_no_radio` in deploy/installer/node.sh gives the same advice, and a test compares the two.
"""

from __future__ import annotations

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


def why_no_radio(machine: Machine, *, has_bluetooth: bool) -> str:
    """Return the cause and its cure, or an empty string if the node only lacks a dongle.

    `has_bluetooth` says whether the kernel has Bluetooth, built in or as a module.
    """
    if "microsoft" in machine.release.lower():
        return (
            "It runs under WSL, which does not get the radio of Windows. Install Linux on the"
            " computer, or use a virtual machine to which you pass a USB dongle."
        )
    if not has_bluetooth:
        return _without_bluetooth(machine)
    if any(word in machine.product for word in _HYPERVISORS):
        return (
            "It is a virtual machine, so pass a USB dongle through to it. In Proxmox, choose"
            " Hardware, Add, USB Device."
        )
    return ""


def _without_bluetooth(machine: Machine) -> str:
    if "-cloud-" in machine.release:
        architecture = machine.release.rpartition("-")[2]
        return (
            "Debian's cloud kernel has neither Bluetooth nor USB. Install the package"
            f" linux-image-{architecture}, remove the cloud kernel, and restart the node."
        )
    if "Ubuntu" in machine.version:
        package = f"linux-modules-extra-{machine.release}"
        if machine.release.endswith("-kvm"):  # this flavour has no extra modules
            package = "linux-generic"
        return (
            f"Its kernel lacks the Bluetooth modules. Install the package {package}, and restart"
            " the node."
        )
    return "Its kernel has no Bluetooth, so a dongle does not help. Install a kernel that has it."
