"""Find the fastest way to run a guest on this machine, by booting one."""

from __future__ import annotations

from dataclasses import dataclass

from harness.vm import accelerator, machines, root
from harness.vm.recipe import TESTING
from harness.waiting import StateTimeoutError


@dataclass(frozen=True)
class Choice:
    """A value for LAB_ACCEL. `problem` says why User-Mode Linux was tried and not chosen."""

    accel: str
    problem: str = ""


def choose() -> Choice:
    """Return KVM if it works, otherwise User-Mode Linux if that works, otherwise QEMU's emulation.

    The trial uses the guest of the shards, which ask this question.
    Raises root.BuildError if the root file system, which they all need, cannot be built.
    """
    root.build(TESTING)
    if for_qemu() == accelerator.KVM:
        return Choice(accelerator.KVM)
    try:
        with machines.boot(root=TESTING, accel=accelerator.UML):
            return Choice(accelerator.UML)
    except (root.BuildError, machines.GuestDiedError, StateTimeoutError, OSError) as error:
        return Choice(accelerator.TCG, str(error))


def for_qemu() -> str:
    """Return the accelerator of QEMU that works on this machine."""
    if accelerator.for_qemu() == accelerator.KVM:
        # A boot finds out whether KVM works, and records a failure.
        with machines.boot(root=TESTING, accel=accelerator.KVM):
            pass
    return accelerator.for_qemu()
