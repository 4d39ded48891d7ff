"""The preparation of a node respects what the node's owner has decided."""

import re
import shutil
import subprocess
from pathlib import Path

import pytest

from tools.compatibility.samples.installer import STATE

ROOT = Path(__file__).parents[2]
SCRIPT = (ROOT / "deploy/components/prepare-node/prepare-node.sh").read_text()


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

    def prepare(self, *verb, modprobe=":"):
        script = re.sub(r"(?<=[ =])/(?=(etc|run|sys|var)/)", "./", SCRIPT)
        programs = f"modprobe() {{ {modprobe}; }}; udevadm() {{ :; }}; systemctl() {{ :; }}"
        command = ["sh", "-c", f"{programs}\n{script}", "-", *verb]
        return subprocess.check_output(command, cwd=self.root, text=True)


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
