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

pytestmark = [pytest.mark.lab, pytest.mark.release("samples"), pytest.mark.timeout(900)]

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
    objects = execute(
        "dbus-send", "--system", "--print-reply", "--dest=org.bluez", "/",
        "org.freedesktop.DBus.ObjectManager.GetManagedObjects",
    )  # fmt: skip
    radio = objects.partition('"org.bluez.Adapter1"')[2].partition('"Modalias"')[0]
    return "0000110a-" in radio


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
            # Until PipeWire has registered its endpoint, bluetoothd refuses to connect a speaker.
            await asyncio.to_thread(speaker.wait_until, offers_sound, "A2DP source", 120)
            await headphones.advertise()
            await operator.pair(headphones.address)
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


def test_it_offers_sound_again_after_an_update_and_is_not_restarted_without_a_radio(
    tmp_path: Path, virtual_radios: VirtualRadios, logs: Path
) -> None:
    pod = Pod.create(tmp_path)
    command = sample.image_command("speaker")
    with sample.run("speaker", command, (), logs, VARIABLE, {FOLDER: pod.media}) as speaker:

        def wireplumber() -> str:
            return subprocess.run(["pidof", "wireplumber"], capture_output=True, text=True).stdout

        for _ in ("the first pod of the operator", "the pod after an update"):
            with media_bus.bluetoothd(pod, logs), media_bus.proxy(pod, logs):
                speaker.wait_until(wireplumber, "WirePlumber", 120)
                speaker.wait_until(offers_sound, "A2DP source", 120)
                before = wireplumber()
                virtual_radios.dongles[0].unplug()
                virtual_radios.dongles[0].plug()
                speaker.wait_until(offers_sound, "A2DP source on the returned radio", 120)
                assert wireplumber() == before
            speaker.wait_until(lambda: not wireplumber(), "the end of WirePlumber", 120)
