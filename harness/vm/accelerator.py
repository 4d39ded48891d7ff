"""Choose QEMU's accelerator: KVM if it can run the guest's kernel, otherwise TCG (emulation).

The existence of /dev/kvm is not enough: in a nested virtual machine KVM may fail to open, hang, or
stop at an instruction that it does not support. So KVM counts as working only after the guest's
kernel has written its first output to the console.
"""

from __future__ import annotations

import os
from pathlib import Path

from harness.vm import root

# Under TCG the whole boot takes 9 s on a fast machine, so a slower KVM is of no use.
FIRST_OUTPUT_SECONDS = 20
# QEMU logs this when KVM has stopped the guest permanently (accel/kvm/kvm-all.c, seen in 7.2).
STOPPED = "KVM internal error"

# A new value at each boot of the host (random(4)).
BOOT_ID = Path("/proc/sys/kernel/random/boot_id")


def _failure() -> Path:
    """Return the file with the boot ID of the host at the last failure of KVM."""
    return root.cache() / "kvm-failed"


def remember_failure() -> None:
    """Do not try KVM again until the host is rebooted: a KVM that hangs costs 20 s at each boot."""
    root.cache().mkdir(parents=True, exist_ok=True)
    _failure().write_text(BOOT_ID.read_text())


def kvm_failed() -> bool:
    """Return whether KVM could not run a guest since the last boot of the host."""
    return _failure().exists() and _failure().read_text() == BOOT_ID.read_text()


def best() -> str:
    """Return "kvm" if KVM may work, otherwise "tcg", which is several times slower.

    The environment variable LAB_ACCEL overrides the choice.
    """
    usable = os.access("/dev/kvm", os.R_OK | os.W_OK) and not kvm_failed()
    return os.environ.get("LAB_ACCEL") or ("kvm" if usable else "tcg")
