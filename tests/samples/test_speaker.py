"""The sample `speaker` plays sound on emulated headphones, through the media bus."""

from __future__ import annotations

import asyncio
import re
import subprocess
from pathlib import Path

import pytest

from harness.bluetooth.bluez import Bluetoothctl
from harness.bluetooth.controllers import Headphones
from harness.bluetooth.radio import VirtualRadios
from harness.containers import sample
from harness.containers.sample_images import SAMPLES
from harness.containers.sandbox import Pod
from harness.scenario import media_bus

pytestmark = [pytest.mark.lab, pytest.mark.long("samples"), pytest.mark.timeout(900)]

FOLDER = "/var/run/bluetooth.liken.sh/dbus"
VARIABLE = {"DBUS_SYSTEM_BUS_ADDRESS": f"unix:path={FOLDER}/system_bus_socket"}


def execute(*command: str) -> str:
    """Run a command in the container of the sample and return its output."""
    done = subprocess.run(
        ["runc", "exec", "speaker", *command], stdout=subprocess.PIPE, text=True, check=True
    )
    return done.stdout


def offers_sound() -> bool:
    """Return whether the radio has the service A2DP Source."""
    uuids = execute(
        "dbus-send", "--system", "--print-reply", "--dest=org.bluez", "/org/bluez/hci0",
        "org.freedesktop.DBus.Properties.Get", "string:org.bluez.Adapter1", "string:UUIDs",
    )  # fmt: skip
    return "0000110a-" in uuids


def noise() -> str:
    """Return the command with which the sample's README plays noise."""
    found = re.search(r"sh -c '(.*)'", (SAMPLES / "speaker/README.md").read_text())
    assert found
    return found[1]


async def test_pipewire_plays_on_headphones(
    tmp_path: Path, virtual_radios: VirtualRadios, logs: Path
) -> None:
    pod = Pod.create(tmp_path)
    command = sample.image_command("speaker")
    with (
        media_bus.bluetoothd(pod, logs) as bluetoothd,
        media_bus.proxy(pod, logs) as socket,
        sample.run("speaker", command, (), logs, VARIABLE, {FOLDER: socket.parent}) as speaker,
    ):
        async with Bluetoothctl(node=bluetoothd.node) as operator, Headphones(logs) as headphones:
            await headphones.advertise()
            await operator.pair(headphones.address)
            # Until PipeWire has registered its endpoint, bluetoothd refuses to connect a speaker.
            await asyncio.to_thread(speaker.wait_until, offers_sound, "A2DP source", 120)
            connect = ("--dest=org.bluez", operator.path(headphones.address))
            await asyncio.to_thread(
                execute, "dbus-send", "--system", "--print-reply", *connect,
                "org.bluez.Device1.Connect",
            )  # fmt: skip
            await asyncio.to_thread(
                speaker.wait_until, lambda: "Headphones" in execute("wpctl", "status"), "sink", 120
            )
            playing = asyncio.create_task(asyncio.to_thread(execute, "sh", "-c", noise()))
            await headphones.wait_sound()
            await playing
