"""Libraries that replace functions of libc in single guest programs (ld.so(8), LD_PRELOAD)."""

from __future__ import annotations

import subprocess
from pathlib import Path

# In this library free() does nothing. It works around a use after free in btvirt: that happens when
# an inquiry is cancelled in the same iteration of the main loop in which its timer fires (bluez
# 5.87, emulator/btdev.c, cmd_inquiry_cancel and inquiry_callback, every 100 ms). On a busy machine
# one pairing in five ended btvirt with SIGSEGV. The memory that it does not free during a test is
# negligible.
WITHOUT_FREE = "/lab/without_free.so"
# This library is for btvirt on the host, whose kernel may lack AF_ALG. btvirt creates no radio
# without AF_ALG, although only devices with private addresses need the ciphers of their radio.
WITHOUT_CIPHERS = "/lab/without_ciphers.so"
# Hides all Bluetooth radios except one.
ONE_RADIO = "/lab/one_radio.so"


def compile_library(path: str, folder: Path) -> bytes:
    """Compile a preload library in `folder` on the host, where that is fast, and return its bytes.

    `path` is the library's path in the guest, such as `ONE_RADIO`.
    """
    result = folder / Path(path).name
    source = Path(__file__).with_name(result.name).with_suffix(".c")
    command = ["gcc", "-shared", "-fPIC", "-fno-builtin", "-o", str(result), str(source)]
    subprocess.run(command, check=True)
    return result.read_bytes()
