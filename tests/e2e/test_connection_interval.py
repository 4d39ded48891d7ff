"""The interval of an LE connection with the settings of the image, as btmon shows it."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from harness.bluetooth.bluez import Bluetoothctl
from harness.bluetooth.controllers import Remote
from harness.bluetooth.radio import Bluetoothd, Trace
from harness.containers.sandbox import IMAGE
from harness.scenario.waiting import until

pytestmark = pytest.mark.lab
# LE Extended Create Connection and LE Connection Update (Core, Vol 4 Part E 7.8.66 and 7.8.18).
CREATE, UPDATE = "0x0043", "0x0013"


async def test_a_connection_has_about_10_ms_until_the_device_asks_for_another_interval(
    logs: Path, system_bus: object, remote: Remote
) -> None:
    monitor = Trace(logs, "trace")
    daemon = Bluetoothd(logs, (IMAGE / "etc/bluetooth/defaults/main.conf").read_text())
    daemon.forget()

    async def commands() -> list[tuple[str, str, str]]:
        trace = monitor.daemon.output()
        # btmon shortens the names of the commands, and never their opcodes.
        sent = r"^< HCI Command: .*\(0x08\|(0x\w+)\).*\n(?: .*\n)*?"
        interval = r" +M.. connection interval: (\S+) msec.*\n"
        return re.findall(f"{sent}{interval}{interval}", trace, re.MULTILINE)

    with monitor, daemon:
        async with Bluetoothctl() as bluetoothctl:
            await remote.advertise()
            await bluetoothctl.pair(remote.address)
            await remote.wait_usable()
            await remote.ask_for_interval(30, 50)
            found = await until("two commands", commands, lambda c: len(c) > 1, logs=logs)
    assert (found[0], found[-1]) == ((CREATE, "8.75", "11.25"), (UPDATE, "30.00", "50.00"))
