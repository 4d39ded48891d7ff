"""An installation with the import and host-bus takes nothing from a node that uses Bluetooth."""

import re

import pytest

from harness.pages import block
from harness.stock import keyboard, readme, sensor

# The first test also waits for all builds.
pytestmark = [pytest.mark.vm, pytest.mark.release("stock-import"), pytest.mark.timeout(5400)]

NAMESPACE = "bluetooth-system"
PROGRAMS = ("bleak", "habluetooth")


@pytest.fixture
def installed(stock):
    """The node's own bluetoothd has paired the pad, and has served both programs."""
    if not stock.containers(NAMESPACE):
        if stock.gamepad("address") not in stock.type("sudo find /var/lib/bluetooth -name info"):
            keyboard.pair_with_node(stock, stock.gamepad, "bredr")
            stock.gamepad("wait_usable")
        for how in PROGRAMS:
            sensor.read(stock, how)
        readme.install(stock, block("docs/start/host-bus.md", "Switch it on"), imports=True)
    return stock


@pytest.fixture
def playing(installed):
    wake_gamepad(installed)
    if "player" not in installed.containers("default"):
        readme.start_player(installed)
    return installed


def peripheral(node, device):
    return node.kubectl.get("peripheral", device("address").lower().replace(":", "-"))


def wake_gamepad(node):
    def is_claimable():
        status = peripheral(node, node.gamepad)["status"]
        return status["connected"] and "joystick" in status.get("inputs", ())

    node.type("sudo kubectl wait adapters --all --for=condition=Ready --timeout=5m")
    if node.gamepad("usable") == "False":
        node.gamepad("wake")
        node.gamepad("wait_usable")
    node.wait("the gamepad is connected", is_claimable)


def test_the_pad_plays_in_a_pod_and_the_keyboard_types_on_the_node_without_a_pairing(playing):
    readme.press(playing)
    keyboard.wake(playing)
    playing.wait(
        "its mirror exists", lambda: peripheral(playing, playing.keyboard)["status"].get("inputs")
    )
    keyboard.type_a_key(playing)
    assert playing.kubectl.get("pairingrequests", "-A")["items"] == []
    assert playing.run("systemctl is-active bluetooth")[1] == "inactive"


@pytest.mark.parametrize("how", PROGRAMS)
def test_a_program_of_the_node_reads_the_sensor_while_the_pod_plays(playing, how):
    with sensor.reading(playing, how):
        playing.wait("it scans", lambda: "Discovering: yes" in playing.type("bluetoothctl show"))
        readme.press(playing)
    readme.press(playing)


def test_the_media_bus_has_bluetoothd_and_no_other_service_of_the_node(installed):
    bus = "--bus=unix:path=/run/bluetooth.liken.sh/dbus/system_bus_socket"
    call = f"dbus-send {bus} --print-reply --dest={{}} / org.freedesktop.DBus.{{}}".format
    assert "org.bluez.Media1" in installed.type(
        call("org.bluez", "ObjectManager.GetManagedObjects")
    )
    assert "ServiceUnknown" in installed.run(call("org.freedesktop.systemd1", "Peer.Ping"))[1]


def test_a_sensor_that_needs_a_bond_is_paired_and_is_no_broken_controller(installed):
    address = installed.sensor("address")
    installed.sensor("advertise")
    said = installed.type(f"sudo kubectl bluetooth pair {address}")
    assert "not an input device" in " ".join(said.split())
    sensor.read(installed, "private")
    assert re.search(
        rf"{address} +(paired|connected)", installed.type("sudo kubectl bluetooth list")
    )
    assert "node's system bus" in " ".join(
        installed.type("sudo kubectl bluetooth doctor --all").split()
    )


@pytest.mark.parametrize(
    "commands",
    [
        "systemctl restart dbus",
        "systemctl stop dbus.socket dbus; systemctl enable dbus-broker; systemctl start dbus.socket dbus",
        "systemctl restart dbus-broker",
    ],
    ids=["dbus-daemon", "from one to the other", "dbus-broker"],
)
def test_the_pad_and_the_sensor_work_after_a_restart_of_the_bus(playing, commands):
    def bluetoothd():
        return playing.containers(NAMESPACE)["bluetoothd"]

    before, player = bluetoothd()["restartCount"], playing.containers("default")["player"]
    playing.gamepad("sleep")
    playing.type(f"sudo sh -ec '{commands}'")
    playing.wait("a new bluetoothd", lambda: bluetoothd()["restartCount"] > before)
    playing.wait(
        "the radio is on", lambda: "Powered: yes" in playing.run("timeout 20 bluetoothctl show")[1]
    )
    wake_gamepad(playing)
    readme.press(playing)
    sensor.read(playing, "bleak")
    assert playing.containers("default")["player"]["containerID"] == player["containerID"]
    assert ("broker" in playing.type("ps -eo comm")) == ("broker" in commands)


def test_after_undo_the_nodes_own_bluetoothd_has_the_keys_and_is_left_alone(playing):
    playing.type("sudo kubectl delete -f player.yaml")
    before = playing.containers(NAMESPACE)["operator"]["restartCount"]
    # As on an agent, whose kubelet starts the containers again.
    playing.type("sudo KUBECONFIG=/dev/null ./install undo")
    assert playing.type("systemctl is-active bluetooth") == "active"

    def is_cut_off():
        (adapter,) = playing.kubectl.get("adapters")["items"]
        is_new = playing.containers(NAMESPACE)["operator"]["restartCount"] > before
        return is_new and "./install undo has given" in str(adapter["status"])

    playing.wait("the new operator does not reach the node's bluetoothd", is_cut_off)
    keyboard.wake(playing)
    keyboard.type_a_key(playing)
