"""Finds the settings of a node that switch Bluetooth off, so that it seems to have no radio.

deploy/installer/machine.sh prints the same sentences, and a test compares the two. A pod sees the
kernel's command line, USB and rfkill. It does not see the node's /boot and /etc, and the container
runtime hides the device tree.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator
from pathlib import Path

from bluezclient.kernel import blocks

# The command that shows on the node what a pod cannot read.
SEARCH_FILES = (
    "grep -sE 'disable-bt|krnbt|bluetooth|btusb|hci.uart|net-pf-31'"
    " /boot/firmware/*.txt /boot/*.txt /etc/modprobe.d/*.conf"
)
# net-pf-31 is the alias by which a socket loads the module bluetooth.
_MODULES = ("bluetooth", "btusb", "hci_uart", "net-pf-31")
# A file hides the files of the same name in the later folders (modprobe.d(5)).
_MODULE_FOLDERS = ("etc", "run", "usr/local/lib", "usr/lib", "lib")
_DISABLED_MODULE = re.compile(
    r"\s*(?:blacklist\s+(\S+)|alias\s+(\S+)\s+off|install\s+(\S+)\s+(?:\S*/)?(?:true|false))(?!\S)"
)
# The overlays disable-bt and disable-bt-pi5, and the parameter krnbt, of a Raspberry Pi.
_BOOT_LINE = re.compile(
    r"^\s*((?:dtoverlay=(?:pi3-)?disable-bt|dtparam=(?:[^#\n]*,)?krnbt=(?:off|no|false|0))[^#\s]*)",
    re.MULTILINE,
)
# The descriptor of a USB interface of the class Bluetooth (USB 2.0, 9.6.5).
_USB_INTERFACE = re.compile(rb"\x09\x04...\xe0\x01\x01", re.DOTALL)


def switched_off(root: Path, *, on_node: bool) -> Iterator[str]:
    """Yield the cause and the cure for each setting below `root` that switches Bluetooth off."""
    if on_node:
        yield from list(_boot_files(root)) or _device_tree(root)
        yield from _module_files(root)
    yield from _command_line(root)
    yield from _deauthorized_radios(root)
    yield from _blocked_switches(root)


def usb_radios(root: Path) -> list[Path]:
    """Return the sysfs folder of each USB radio, even if the kernel may not use that radio."""
    devices = sorted(root.glob("sys/bus/usb/devices/*"))
    return [device for device in devices if _USB_INTERFACE.search(_read(device / "descriptors"))]


def _boot_files(root: Path) -> Iterator[str]:
    """Search config.txt of a Raspberry Pi, and the files beside it, which it can include."""
    for folder in ("boot/firmware", "boot"):
        for file in sorted(root.glob(f"{folder}/*.txt")):
            if line := _BOOT_LINE.search(_text(file)):
                yield (
                    f"The line {line[1]} in /{file.relative_to(root)} switches the radio off."
                    " Remove it, and restart the node."
                )


def _device_tree(root: Path) -> Iterator[str]:
    """A device tree can describe its radio once for each serial port, and enables at most one."""
    tree = root / "sys/firmware/devicetree/base"
    paths = (path for depth in (1, 2, 3) for path in tree.glob(f"{'*/' * depth}bluetooth"))
    radios = [path for path in paths if path.is_dir()]
    if radios and all(_is_disabled(radio) or _is_disabled(radio.parent) for radio in radios):
        yield (
            "The device tree switches the radio off. Change the overlays in the settings of the"
            " boot loader, such as config.txt or armbianEnv.txt, and restart the node."
        )


def _is_disabled(node: Path) -> bool:
    return _text(node / "status").startswith("disabled")


def _module_files(root: Path) -> Iterator[str]:
    files: dict[str, Path] = {}
    for folder in _MODULE_FOLDERS:
        for file in sorted(root.glob(f"{folder}/modprobe.d/*.conf")):
            files.setdefault(file.name, file)
    for file in files.values():
        lines = filter(None, map(_DISABLED_MODULE.match, _text(file).splitlines()))
        if modules := _missing_modules(root, [line[1] or line[2] or line[3] for line in lines]):
            yield (
                f"The file /{file.relative_to(root)} disables {', '.join(modules)}. Remove that,"
                " and restart the node."
            )


def _missing_modules(root: Path, names: Collection[str]) -> list[str]:
    """Return the modules among `names` that belong to Bluetooth and are not loaded."""
    named = {name.replace("-", "_") for name in names}
    return [
        module
        for module in _MODULES
        if module.replace("-", "_") in named and not (root / "sys/module" / module).exists()
    ]


def _command_line(root: Path) -> Iterator[str]:
    for option in _text(root / "proc/cmdline").split():
        name, _, value = option.partition("=")
        is_blacklist = name in ("module_blacklist", "module-blacklist", "modprobe.blacklist")
        disables_module = is_blacklist and _missing_modules(root, value.split(","))
        if disables_module or re.fullmatch(r"nousb|usbcore\.nousb(=[1yY])?", option):
            yield (
                f"The kernel's command line has {option}. Remove that in the settings of the boot"
                " loader, and restart the node."
            )


def _deauthorized_radios(root: Path) -> Iterator[str]:
    for device in usb_radios(root):
        folders = (device, *device.parent.glob(f"{device.name}:*.0"))
        if refused := [folder for folder in folders if _text(folder / "authorized") == "0"]:
            yield (
                f"The radio is not authorized, because /{refused[0].relative_to(root)}/authorized"
                " contains 0. Allow it in USBGuard, or remove the udev rule or the kernel option"
                " that forbids it."
            )


def _blocked_switches(root: Path) -> Iterator[str]:
    """A laptop's own switch, such as tpacpi_bluetooth_sw, takes the radio off USB when blocked."""
    switches = root / "sys/class/rfkill"
    if not switches.exists():
        return
    for block in blocks(switches):
        cause = f"The switch {block.radio} keeps the radio off."
        if block.hard:
            yield f"{cause} Use the computer's wireless switch or key, or its firmware settings."
        elif block.soft:
            yield f'{cause} Run "sudo rfkill unblock bluetooth".'


def _read(path: Path) -> bytes:
    try:
        return path.read_bytes()
    except OSError:
        return b""


def _text(path: Path) -> str:
    return _read(path).decode(errors="replace").strip()
