"""Choose how a guest runs: in QEMU with KVM, in QEMU with TCG, or under User-Mode Linux.

TCG is QEMU's emulation. The environment variable LAB_ACCEL makes the choice. Without it, or with
the value "qemu", the guest runs in QEMU, with KVM if that works. `./dev test all` and `release` set
it to what `fastest.py` finds.

The existence of /dev/kvm is not enough: in a nested virtual machine KVM may fail to open, hang, or
stop at an instruction that it does not support. So KVM counts as working only after the guest's
kernel has started its first program, which prints `STARTED`.
"""

from __future__ import annotations

import os
from pathlib import Path

from harness.vm import root
from harness.vm.recipe import RECIPES, STABLE, TESTING

VARIABLE = "LAB_ACCEL"
KVM = "kvm"
TCG = "tcg"
UML = "uml"
QEMU = "qemu"
_VALUES = (QEMU, KVM, TCG, "icount", UML)

# guest/init prints this line.
STARTED = "lab: the kernel has started"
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
    """Record that KVM has failed, so that it is not tried again until the host is rebooted.

    A KVM that hangs costs 20 s at each boot of a guest.
    """
    root.cache().mkdir(parents=True, exist_ok=True)
    _failure().write_text(BOOT_ID.read_text())


def kvm_failed() -> bool:
    """Return whether KVM could not run a guest since the last boot of the host."""
    return _failure().exists() and _failure().read_text() == BOOT_ID.read_text()


def requested() -> str:
    """Return the value of LAB_ACCEL, by default "qemu". Raises root.BuildError if it is invalid."""
    value = os.environ.get(VARIABLE) or QEMU
    if value not in _VALUES:
        raise root.BuildError(f'{VARIABLE} is "{value}". Use one of: {", ".join(_VALUES)}.')
    return value


def for_qemu() -> str:
    """Return the accelerator for a guest that needs QEMU: by default KVM if it may work, or TCG."""
    if requested() not in (QEMU, UML):
        return requested()
    usable = os.access("/dev/kvm", os.R_OK | os.W_OK) and not kvm_failed()
    return KVM if usable else TCG


def best(root_name: str) -> str:
    """Return "uml" or an accelerator of QEMU, for a guest with this root file system."""
    # A root that names an older kernel exists to test that kernel.
    has_usual_kernel = (RECIPES[root_name].kernel_of or root_name) in (STABLE, TESTING)
    return UML if requested() == UML and has_usual_kernel else for_qemu()
