"""`./install` takes no keyboard and no program's Bluetooth from a node without consent."""

import os

import pytest

from harness.shared.terminal import Terminal

pytestmark = [pytest.mark.api, pytest.mark.timeout(900)]

SCANNING = 'a{oa{sa{sv}}} 1 "/org/bluez/hci0" 1 "org.bluez.Adapter1" 1 "Discovering" b true'


@pytest.fixture
def scanning(node):
    node.program("busctl", f"echo '{SCANNING}'")
    node.program("docker", '[ "$1" != build ]')  # ends the installation right after its decisions
    return node


@pytest.mark.ci
def test_install_node_does_not_strand_a_keyboard(node):
    info = "[General]\nClass=0x002540\n[LinkKey]\n"
    node.write("var/lib/bluetooth/04:4A:69:66:92:27/A0:00:00:00:00:02/info", info)
    assert "add --disconnect keyboards" in node.fail("./install node --yes")
    assert (node.bluetooth(), node.calls("docker build")) == ({"active", "blocked"}, [])


@pytest.mark.ci
@pytest.mark.parametrize(
    ("command", "remedy"),
    [("./install", "--with host-bus"), ("./install node --yes", "--disconnect programs")],
)
def test_a_script_does_not_end_the_bluetooth_of_a_program(scanning, command, remedy):
    assert f"add {remedy}" in scanning.fail(command)
    assert (scanning.bluetooth(), scanning.calls("docker build")) == ({"active", "blocked"}, [])
    assert "Building" in scanning.run(f"{command} {remedy}").stdout


def test_a_terminal_gets_a_question_about_the_program(scanning):
    with Terminal(*scanning.command("./install"), environment=os.environ, timeout=600) as terminal:
        terminal.expect("it is scanning.*Continue")
        terminal.press("\n")
        assert terminal.finish() == 1
    assert scanning.calls("docker build") == []


def test_a_prepared_node_is_never_refused(scanning):
    scanning.write("etc/modules-load.d/bluetooth.liken.sh.conf")
    assert "Building" in scanning.run("./install node").stdout


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ("--disconnect mice", "needs keyboards, programs"),
        ("--import --no-import", "either --import or --no-import"),
        ("node --no-import", "imports nothing"),
    ],
)
def test_a_wrong_option_is_refused(node, options, message):
    assert message in node.fail(f"./install {options}")
