"""Which of the operator's commands the helper in bluetoothd's image passes to the kernel.

The commands are those of BlueZ's doc/mgmt-protocol.rst.
"""

import os
import socket
import struct
import subprocess

import pytest

from harness.containers.sandbox import IMAGE

pytestmark = pytest.mark.lab

TAKE_DOWN = 0xFF01
ALLOWED = {0x14, 0x33, 0x34, 0x35, 0x4F, 0x50, TAKE_DOWN}
NO_RADIO = 0x7FFF  # the kernel answers each command for it with an error


@pytest.fixture
def path(tmp_path):
    program, path = tmp_path / "le-commands", tmp_path / "socket"
    subprocess.run(["gcc", "-o", program, IMAGE / "le-commands.c"], check=True)
    with subprocess.Popen([program, path], start_new_session=True) as parent:
        assert parent.wait() == 0
    yield path
    os.killpg(parent.pid, 9)


def reply(path, packet):
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as connection:
        connection.connect(str(path))
        connection.send(packet)
        return connection.recv(64)


def test_only_seven_commands_reach_the_kernel_and_only_from_root(path):
    assert path.stat().st_mode & 0o077 == 0
    assert reply(path, b"\x33\0") == b""
    codes = (*range(0x100), 0x133, 0xFF00, TAKE_DOWN, 0xFF02)
    assert {code for code in codes if reply(path, struct.pack("<3H", code, NO_RADIO, 0))} == ALLOWED
