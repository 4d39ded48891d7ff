"""Which bus the pod gets, with the real dbus-daemon as that of the node."""

import os
import subprocess

import pytest

from harness.bluetooth.radio import listens
from harness.containers.sandbox import BLUETOOTHD_CAPABILITIES, BUS_SOCKET, Pod, missing

REASON = missing("unshare", "setpriv", "gcc", "dbus-daemon", "dbus-send")
pytestmark = pytest.mark.skipif(bool(REASON), reason=REASON)

NODE = """mkdir /run/host-bus
sed -e 's,/run/dbus/,/run/host-bus/,' -e '/<user>/d' -e '{}' /etc/dbus-1/bluetooth.conf >/run/node.conf
node_bus() {{ dbus-daemon --config-file=/run/node.conf --fork --print-pid; }}
"""
WITH_BLUEZ, WITHOUT_BLUEZ = NODE.format(""), NODE.format("/allow own/d")
IS_THE_NODES = """
id() { dbus-send --bus=unix:path=/run/$1/system_bus_socket --print-reply=literal \
    --dest=org.freedesktop.DBus / org.freedesktop.DBus.GetId; }
own=$(id dbus); [ "$own" != "$(id host-bus)" ] || echo node
"""
# What the node has -> whether the pod gets its bus, and what doctor says.
NODES = {
    "no component": ("", False, None),
    "a bus with the policy of BlueZ": (f"{WITH_BLUEZ}node_bus", True, None),
    "a bus without that policy": (f"{WITHOUT_BLUEZ}node_bus", False, "Install the package bluez"),
    "no bus": ("mkdir /run/host-bus", False, "no system bus"),
}


def run(pod, script):
    command = pod.command(
        "sh", "-ec", script + IS_THE_NODES, capabilities=(*BLUETOOTHD_CAPABILITIES, "dac_override")
    )
    done = subprocess.run(command, env=os.environ, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return done.stdout.endswith("node\n")


@pytest.mark.parametrize(("node", "is_shared", "reason"), NODES.values(), ids=NODES)
def test_a_node_that_cannot_offer_its_bus_keeps_a_private_one(tmp_path, node, is_shared, reason):
    pod = Pod.create(tmp_path)
    assert run(pod, f"{node}\nstart-bus") == is_shared
    note = pod.bus / "private"
    assert reason in note.read_text() if reason else not note.exists()


def test_a_restarted_container_waits_for_the_nodes_bus_and_starts_no_private_one(tmp_path):
    script = f"""{WITH_BLUEZ}touch /run/dbus/shared
        mkfifo /run/said; start-bus 2>/run/said & exec 3</run/said; read -r _ <&3; node_bus; wait $!"""
    assert run(Pod.create(tmp_path), script)


def test_the_other_containers_reach_the_nodes_bus_only_while_that_of_bluetoothd_runs(tmp_path):
    pod = Pod.create(tmp_path)
    assert run(pod, f"{WITH_BLUEZ}node_bus; start-bus")
    assert not (pod.bus / BUS_SOCKET).is_symlink()
    assert not listens(pod.bus / BUS_SOCKET)
