"""The thread of the emulated dongle, with sockets in place of btvirt and /dev/vhci."""

from __future__ import annotations

import select
import socket
from typing import Any

import pytest

from harness.bluetooth.dongle import Dongle

RESET = bytes.fromhex("01030c00")


def test_the_dongle_works_again_if_it_was_unplugged_just_before_its_thread_waited(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    dongle = Dongle()
    dongle._btvirt.close()
    dongle._btvirt, btvirt = socket.socketpair()
    (first, old_kernel), (second, kernel) = socket.socketpair(), socket.socketpair()
    dongle._vhci = first.detach()
    wait = select.select

    def replug_and_wait(*arguments: Any) -> Any:
        monkeypatch.undo()
        dongle.unplug()
        dongle._vhci = second.detach()
        return wait(*arguments)

    monkeypatch.setattr(select, "select", replug_and_wait)
    with btvirt, old_kernel, kernel:
        dongle._forwarder.start()
        kernel.sendall(RESET)
        btvirt.settimeout(10)
        assert btvirt.recv(64) == RESET
        dongle.__exit__()
