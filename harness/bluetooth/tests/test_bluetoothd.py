"""A test can use bluetoothd as soon as the lab has started it."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from harness.bluetooth.bluez import Bluetoothctl
from harness.bluetooth.radio import VirtualRadios, bluez_version

pytestmark = pytest.mark.lab

# bluetoothd switches hci0 on last. With this many radios, a client that does not wait is too early.
RADIOS = 8


@pytest.fixture
def virtual_radios(logs: Path) -> Iterator[VirtualRadios]:
    if bluez_version() < (5, 73):
        pytest.skip("This BlueZ does not have the property PowerState, which the lab reads")
    with VirtualRadios(logs, count=RADIOS) as radios:
        yield radios


async def test_every_radio_is_on_when_bluetoothd_has_started(bluetoothctl: Bluetoothctl) -> None:
    get_all = "org.freedesktop.DBus.Properties.GetAll"
    replies = [
        await bluetoothctl.call(path, get_all, "s", "org.bluez.Adapter1")
        for path in await bluetoothctl.adapters()
    ]
    assert [adapter["Powered"].value for (adapter,) in replies] == [True] * RADIOS
