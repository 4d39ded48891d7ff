"""Read capabilities from a running machine: sysfs attributes and evdev ioctls.

The ``*_fields`` functions return the keyword arguments of ``Capabilities``.
"""

from __future__ import annotations

import errno
import fcntl
import os
import stat
import struct

from . import _bitmap as bitmap

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping
    from typing import Any

IDS = ("bustype", "vendor", "product", "version")
NATIVE_WORD_BITS = struct.calcsize("L") * 8

# Four architectures encode the direction of an ioctl one bit lower (asm/ioctl.h of each).
_READ = 2 << (29 if os.uname().machine.startswith(("alpha", "mips", "ppc", "sparc")) else 30)


class NotAnInputDeviceError(ValueError):
    """The path or file descriptor exists, but does not belong to an input device."""


def _ioctl_read(fd: int, number: int, size: int) -> bytes:
    """Run a reading ioctl of linux/input.h and return the ``size`` bytes that the kernel fills."""
    return fcntl.ioctl(fd, _READ | size << 16 | ord("E") << 8 | number, bytes(size))


def _ioctl_bits(fd: int, number: int, width: int) -> int:
    """Read a bitmap. The kernel fills an array of ``unsigned long``, lowest word first."""
    data = _ioctl_read(fd, number, width // 8)
    words = struct.unpack(f"{width // NATIVE_WORD_BITS}L", data)
    return sum(word << index * NATIVE_WORD_BITS for index, word in enumerate(words))


def _ioctl_axis(fd: int, axis: int) -> tuple[int, int, int] | None:
    """Return (minimum, maximum, resolution); None for a device without absolute axes (EINVAL)."""
    try:
        _value, low, high, _fuzz, _flat, resolution = struct.unpack(
            "6i", _ioctl_read(fd, 0x40 + axis, 24)
        )
    except OSError:
        return None
    return (low, high, resolution)


def _ioctl_axes(fd: int) -> dict[str, tuple[int, int, int] | None]:
    return {"x": _ioctl_axis(fd, 0), "y": _ioctl_axis(fd, 1)}


def fd_fields(fd: int) -> dict[str, Any]:
    """Read all capabilities of an open evdev node.

    Raises NotAnInputDeviceError if ``fd`` is not an evdev node, and OSError if the device was
    removed.
    """
    try:
        _ioctl_read(fd, 0x01, 4)
    except OSError as error:
        if error.errno in (errno.ENOTTY, errno.EINVAL):
            raise NotAnInputDeviceError("not an evdev node") from None
        raise
    fields: dict[str, Any] = {
        name: _ioctl_bits(fd, 0x20 + event_type, bitmap.WIDTHS[name])
        for name, event_type in bitmap.TYPES.items()
    }
    fields["props"] = _ioctl_bits(fd, 0x09, bitmap.WIDTHS["props"])
    fields.update(zip(IDS, struct.unpack("4H", _ioctl_read(fd, 0x02, 8)), strict=True))
    return {**fields, **_ioctl_axes(fd)}


def node_name(fd: int) -> str:
    """Return the device name that the kernel gives an open evdev node."""
    return _ioctl_read(fd, 0x06, 256).partition(b"\0")[0].decode("utf-8", "replace")


def open_node(path: str | os.PathLike[str]) -> int:
    """Open a device node as udev does: read-only, non-blocking, never as controlling terminal."""
    return os.open(path, os.O_RDONLY | os.O_NONBLOCK | os.O_NOCTTY | os.O_CLOEXEC)


def node_fields(path: str | os.PathLike[str]) -> dict[str, Any]:
    """Open an evdev node, read its capabilities and close it."""
    if not stat.S_ISCHR(os.stat(path).st_mode):
        raise NotAnInputDeviceError("not a device node")
    fd = open_node(path)
    try:
        return fd_fields(fd)
    finally:
        os.close(fd)


def attribute_fields(texts: Mapping[str, str], word_bits: int) -> dict[str, Any]:
    """Convert attribute texts to numbers as udev does: invalid text counts as zero."""
    fields = {
        name: bitmap.parse_words(texts.get(name, ""), bitmap.WIDTHS[name], word_bits)
        for name in bitmap.TYPES
    }
    props = texts.get("props", texts.get("properties", ""))
    fields["props"] = bitmap.parse_words(props, bitmap.WIDTHS["props"], word_bits)
    for name in IDS:
        # udev keeps the initial zero if the number is invalid (safe_atoux16).
        fields[name] = bitmap.parse_hex(bitmap.attribute_text(texts.get(name, "")), 0xFFFF) or 0
    return fields


def attribute(directory: str, name: str) -> str:
    """Return the text of a sysfs attribute; empty, as in udev, if it cannot be read."""
    try:
        with open(os.path.join(directory, name), "rb") as file:
            return file.read(4096).decode("latin-1")
    except OSError:
        return ""


def input_directory(path: str | os.PathLike[str]) -> str:
    """Return the directory with ``capabilities/ev``: ``path`` or its nearest parent that has one.

    In a copy of an ``eventN`` directory, ``device`` leads to the parent. Raises
    NotAnInputDeviceError if there is no such directory, and OSError if ``path`` does not exist.
    """
    start = os.path.realpath(path)
    os.stat(start)
    for candidate in (start, os.path.join(start, "device")):
        if os.path.isfile(os.path.join(candidate, "capabilities", "ev")):
            return candidate
    parent = os.path.dirname(start)
    while parent != os.path.dirname(parent):
        if os.path.isfile(os.path.join(parent, "capabilities", "ev")):
            return parent
        parent = os.path.dirname(parent)
    raise NotAnInputDeviceError("no capabilities/ev here or in a parent directory")


def sysfs_node(path: str | os.PathLike[str]) -> str | None:
    """Return the device node of an ``eventN`` directory below /sys, and None for any other path.

    A copied directory has none: the node with its number on this machine is another device.
    """
    start = os.path.realpath(path)
    if not (start.startswith("/sys/") and os.path.basename(start).startswith("event")):
        return None
    lines = attribute(start, "uevent").splitlines()
    names = [line[8:] for line in lines if line.startswith("DEVNAME=")]
    return os.path.join("/dev", names[0]) if names else None


def _is_node_of(directory: str, node: str) -> bool:
    """Return whether the node has the directory's device number.

    In a container, the node of this name in /dev can be another device.
    """
    status = os.stat(node)
    number = f"{os.major(status.st_rdev)}:{os.minor(status.st_rdev)}"
    return stat.S_ISCHR(status.st_mode) and number == attribute(directory, "dev").strip()


def _modalias_keys(directory: str) -> set[int]:
    """Return the key codes that a modalias lists: ``input:b...-e0,1,3,k130,131,r...``."""
    lines = [*attribute(directory, "uevent").splitlines(), "MODALIAS="]
    modalias = next(line for line in lines if line.startswith("MODALIAS="))
    codes = modalias.partition("-e")[2].partition("k")[2].partition("r")[0].split(",")
    return {bitmap.parse_hex(code, 0x2FF) or 0 for code in codes if code}


def _copied_word_bits(directory: str, texts: Mapping[str, str]) -> int:
    """Return the word size of the machine that a copied directory comes from.

    The bitmaps alone do not always show it. The modalias lists the keys by number, so the
    right word size is the one with which the bitmap has the same keys.
    """
    keys = _modalias_keys(directory)
    for word_bits in (64, 32):
        key_bits = bitmap.parse_words(texts["key"], bitmap.WIDTHS["key"], word_bits)
        if keys and all(key_bits >> code & 1 for code in keys):
            return word_bits
    return bitmap.guess_word_bits([texts])


def _node_axes(node: str | os.PathLike[str]) -> dict[str, tuple[int, int, int] | None]:
    fd = open_node(node)
    try:
        return _ioctl_axes(fd)
    finally:
        os.close(fd)


def _size_fields(
    path: str | os.PathLike[str], node: str | os.PathLike[str] | None
) -> dict[str, Any]:
    """Read the ranges of ABS_X and ABS_Y from the device node; {} if it cannot be opened."""
    try:
        if node is not None:
            return _node_axes(node)
        own_node = sysfs_node(path)
        if own_node is not None and _is_node_of(os.path.realpath(path), own_node):
            return _node_axes(own_node)
    except OSError:
        pass
    return {}


def sysfs_fields(
    path: str | os.PathLike[str], word_bits: int | None, node: str | os.PathLike[str] | None
) -> dict[str, Any]:
    """Read an input directory of sysfs and, as udev does, the axes of its device node."""
    directory = input_directory(path)
    texts = {name: attribute(directory, f"capabilities/{name}") for name in bitmap.TYPES}
    texts["props"] = attribute(directory, "properties")
    texts.update((name, attribute(directory, f"id/{name}")) for name in IDS)
    if word_bits is None:
        real = directory.startswith("/sys/")
        word_bits = NATIVE_WORD_BITS if real else _copied_word_bits(directory, texts)
    fields = attribute_fields(texts, word_bits)
    return {**fields, **_size_fields(path, node)}
