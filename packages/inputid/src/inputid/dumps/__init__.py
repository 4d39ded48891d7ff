"""Read the descriptions of devices that users paste into bug reports.

Four formats are supported: ``/proc/bus/input/devices``, ``evtest``, ``evemu-describe`` (which is
also the beginning of ``evemu-record``) and ``libinput record``. ``read`` recognises the format.
Text before and after a device is ignored. A device that is incomplete is an error.
"""

from __future__ import annotations

import re

from .._device import Device
from . import _evemu, _evtest, _libinput, _proc
from ._pasted import MAX_BYTES, DumpError, Line, decode, lines_of

__all__ = ["MAX_BYTES", "Device", "DumpError", "decode", "read"]

_FORMATS = "/proc/bus/input/devices, evtest, evemu-describe"
_UDEVADM = re.compile(r"E: [A-Z_]+=|looking at device|P: /devices/")


def read(text: str, word_bits: int | None = None) -> list[Device]:
    """Return the devices that a dump describes, in its order.

    ``word_bits`` is the word size, 32 or 64, of the machine on which /proc/bus/input/devices was
    read. By default it is derived from the bitmaps; see ``Device.guess``. Raises DumpError.
    """
    lines = lines_of(text)
    try:
        return _read(lines, word_bits)
    except DumpError:
        raise
    except ValueError as error:
        raise DumpError(str(error)) from None


def _read(lines: list[Line], word_bits: int | None) -> list[Device]:
    """Detect the format of a dump by its first characteristic line, and return its devices."""
    for line in lines:
        if _proc.FIRST.match(line.text):
            return _proc.read(lines, word_bits)
        for module in (_evtest, _libinput, _evemu):
            if module.FIRST.match(line.text):
                return module.read(lines)  # type: ignore[no-any-return]
    for line in lines:
        if _UDEVADM.match(line.text):
            problem = f"this is udevadm's output; the bitmaps are in {_FORMATS} and libinput record"
            raise DumpError(f"line {line.number}: {problem}")
    if not lines:
        raise DumpError("is empty")
    first = lines[0].text[:60]
    if "\0" in first:  # as in UTF-16
        raise DumpError("is not text in UTF-8; save it as UTF-8")
    raise DumpError(f"neither {_FORMATS} nor libinput record: {first!r}")
