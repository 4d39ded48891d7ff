"""The preparation of a node respects what the node's owner has decided."""

import asyncio
import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest
from bluezclient import Address
from bluezclient.testing import FakeBluez

from tools.compatibility.samples.installer import STATE

ROOT = Path(__file__).parents[2]
SCRIPT = (ROOT / "deploy/components/prepare-node/prepare-node.sh").read_text()
RADIO = "04:4A:69:66:92:27"
DEVICE = "A0:00:00:00:00:02"
KEYBOARD = "Class=0x002540"
HID = "00001812-0000-1000-8000-00805f9b34fb"


class Node:
    """The files of a node. Its radios are named by the places at which they are plugged in."""

    def __init__(self, root):
        self.root = root
        (root / "sys/class/rfkill").mkdir(parents=True)

    def plug_in(self, place, *, blocked):
        switch = self.root / f"sys/devices/{place}/bluetooth/hci0/rfkill0"
        switch.mkdir(parents=True)
        (switch / "type").write_text("bluetooth\n")
        (self.root / f"sys/class/rfkill/{place}").symlink_to(switch)
        self.set(place, blocked=blocked)

    def set(self, place, *, blocked):
        (self.root / f"sys/class/rfkill/{place}/soft").write_text(f"{blocked:d}\n")

    def blocked(self):
        switches = self.root.glob("sys/class/rfkill/*")
        return {switch.name for switch in switches if (switch / "soft").read_text() == "1\n"}

    def pair(self, info):
        folder = self.root / f"var/lib/bluetooth/{RADIO}/{DEVICE}"
        folder.mkdir(parents=True)
        (folder / "info").write_text(f"[General]\n{info}\n[LinkKey]\nKey=5EC2E7\n")

    def refusal(self, **options):
        """Prepare the node, and return the script's refusal, or "" if the node is prepared."""
        try:
            self.prepare(**options)
        except subprocess.CalledProcessError as error:
            assert not (self.root / "etc").exists()
            return error.stderr
        assert (self.root / "etc/modules-load.d/bluetooth.liken.sh.conf").exists()
        return ""

    def prepare(self, *verb, modprobe=":", systemctl=":", bus="", **variables):
        script = re.sub(r"(?<=[ =])/(?=(etc|run|sys|var)/)", "./", SCRIPT)
        programs = (
            f"modprobe() {{ {modprobe}; }}; udevadm() {{ :; }}; systemctl() {{ {systemctl}; }}"
        )
        if not bus:
            programs += "; busctl() { :; }"
        command = ["sh", "-c", f"{programs}\n{script}", "-", *verb]
        environment = os.environ | variables | {"DBUS_SYSTEM_BUS_ADDRESS": bus}
        return subprocess.check_output(
            command, cwd=self.root, env=environment, stderr=subprocess.PIPE, text=True
        )


@pytest.fixture
def node(tmp_path):
    return Node(tmp_path)


def test_a_radio_is_unblocked_only_when_it_is_first_seen(node):
    node.plug_in("built-in", blocked=True)
    node.prepare()
    assert node.blocked() == set()
    node.set("built-in", blocked=True)
    node.plug_in("dongle", blocked=True)
    node.prepare()
    assert node.blocked() == {"built-in"}


def test_the_first_dongle_of_a_node_that_was_prepared_without_a_radio_is_unblocked(node):
    node.prepare()
    node.plug_in("dongle", blocked=True)
    node.prepare()
    assert node.blocked() == set()


def test_undo_blocks_what_was_found_blocked_and_the_next_installation_starts_anew(node):
    node.plug_in("built-in", blocked=False)
    node.prepare()
    node.plug_in("dongle", blocked=True)
    node.prepare()
    node.prepare("undo")
    assert node.blocked() == {"dongle"}
    node.prepare()
    assert node.blocked() == set()


@pytest.mark.parametrize("record", [None, "0.3.0"])
def test_an_update_from_a_release_that_listed_no_radios_keeps_the_owners_block(node, record):
    node.plug_in("built-in", blocked=False)
    node.prepare()
    found = node.root / STATE / "found"
    found.unlink()
    if record:
        shutil.copy(ROOT / f"tests/stored/{record}/installer-found", found)
    node.set("built-in", blocked=True)
    node.prepare()
    node.plug_in("dongle", blocked=True)
    node.prepare()
    assert node.blocked() == {"built-in"}
    assert found.read_text().startswith("# format 2\n")


def test_the_drivers_of_gamepads_are_loaded_with_the_option_that_obeys_the_blacklist(node):
    calls = node.prepare(modprobe='echo "modprobe $*"').splitlines()
    assert {"modprobe -a uhid uinput", "modprobe -q -b hid-nintendo"} <= set(calls)


@pytest.mark.parametrize("info", [KEYBOARD, "Appearance=0x03c1", f"Services={HID};"])
def test_a_keyboard_is_stranded_only_with_the_setting_that_the_refusal_names(node, info):
    node.pair(info)
    refusal = node.refusal()
    assert DEVICE in refusal
    assert "prepareNodeDisconnects={keyboards}" in refusal
    assert "DISCONNECT=keyboards " in refusal
    assert "DISCONNECT=programs,keyboards " in node.refusal(DISCONNECT="programs")
    assert node.refusal(DISCONNECT="keyboards") == ""


@pytest.mark.parametrize(
    "info", [f"Appearance=0x03c4\nServices={HID};", f"{KEYBOARD}\nBlocked=true"]
)
def test_a_gamepad_and_a_blocked_keyboard_are_no_obstacle(node, info):
    node.pair(info)
    assert node.refusal() == ""


def test_nothing_is_refused_while_the_nodes_service_is_stopped(node):
    node.pair(KEYBOARD)
    assert node.refusal(systemctl='[ "$1" != is-active ]') == ""


def test_nothing_is_refused_on_a_prepared_node_whose_service_runs_again(node):
    node.prepare()
    node.pair(KEYBOARD)
    assert node.refusal() == ""


needs_busctl = pytest.mark.skipif(not shutil.which("busctl"), reason="systemd's busctl is missing")


@needs_busctl
@pytest.mark.asyncio
@pytest.mark.parametrize(
    ("radio", "device", "reason"),
    [
        ({}, {}, ""),
        ({}, {"Connected": True, "UUIDs": [HID]}, ""),
        ({}, {"Alias": 'x" "Discovering" b true'}, ""),
        ({"Discovering": True}, {}, "it is scanning"),
        ({}, {"Paired": False, "RSSI": -60}, "it is scanning"),
        ({}, {"Paired": False, "Connected": True}, "it is connected"),
        ({}, {"Connected": True}, "it is connected"),
    ],
    ids=["idle", "gamepad", "odd name", "scan", "passive scan", "sensor", "paired speaker"],
)
async def test_a_program_loses_bluetooth_only_with_a_setting(
    node, private_bus_address, radio, device, reason
):
    async with FakeBluez.on_bus(private_bus_address) as bluez:
        adapter = bluez.add_adapter(Address(RADIO), **radio)
        bluez.add_device(adapter, Address("A0:00:00:00:00:01"), UUIDs=[HID])
        bluez.add_device(adapter, Address(DEVICE), **device)
        refusal = await asyncio.to_thread(node.refusal, bus=private_bus_address)
    assert (reason in refusal, "DISCONNECT=programs " in refusal) == (True, bool(reason))


@needs_busctl
@pytest.mark.parametrize("setting", [{"DISCONNECT": "keyboards,programs"}, {"HOST_BUS": "true"}])
def test_a_service_that_does_not_answer_may_have_users(node, private_bus_address, setting):
    assert "does not answer" in node.refusal(bus=private_bus_address)
    assert node.refusal(bus=private_bus_address, **setting) == ""
