"""Preparation of the end-to-end tests: udevadm of systemd 252, a printed seed, no rfkill events."""

from __future__ import annotations

import fcntl
import os
from collections.abc import Iterator, Sequence
from pathlib import Path
from random import SystemRandom
from typing import TYPE_CHECKING

import pytest

if TYPE_CHECKING:
    from harness.vm.hooks import GuestPreparation

from . import bookworm

HERE = Path(__file__).parent
RFKILL_IOCTL_NOINPUT = ord("R") << 8 | 1  # linux/rfkill.h


@pytest.fixture(scope="module", autouse=True)
def rfkill_input_disabled() -> Iterator[None]:
    """Keep the radios on: registering a device with SW_RFKILL_ALL turns all of them off.

    While this file is open, the kernel ignores radio keys and switches (net/rfkill/core.c).
    """
    fd = os.open("/dev/rfkill", os.O_RDWR | os.O_CLOEXEC)
    fcntl.ioctl(fd, RFKILL_IOCTL_NOINPUT)
    yield
    os.close(fd)


@pytest.hookimpl(optionalhook=True)
def pytest_lab_prepare(items: Sequence[pytest.Item]) -> GuestPreparation | None:
    """Give the VM the udevadm of systemd 252 and a seed if it will run tests of this folder."""
    from harness.vm.hooks import GuestPreparation

    if not any(HERE in item.path.parents for item in items):
        return None
    seed = os.environ.get("INPUTID_SEED") or str(SystemRandom().randrange(1 << 32))
    print(f"INPUTID_SEED={seed}", flush=True)
    return GuestPreparation(
        environment={"INPUTID_SEED": seed}, folders={str(bookworm.PLACE): bookworm.root()}
    )
