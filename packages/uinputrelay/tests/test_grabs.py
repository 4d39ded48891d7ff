"""The relay lets bluetoothd deliver the keys of a device only when it has all its input nodes."""

from __future__ import annotations

import errno
import os
import socket

import pytest
from uinputrelay._engine.eventloop import EventLoop
from uinputrelay._engine.kept import KeptMirrors
from uinputrelay._handover.store import DescriptorStore, receive
from uinputrelay._inputs import grabs
from uinputrelay._inputs.addresses import HidDevice, HidDevices
from uinputrelay._inputs.discovery import InputNode

ADAPTER, ADDRESS, OTHER = "04:4a:69:66:92:27", "a0:ab:51:33:b7:12", "a0:ab:51:33:b7:13"
PACKET = f"{ADAPTER} {ADDRESS}".encode()
QUESTION = grabs.Question(ADAPTER.upper(), ADDRESS.upper())
KEYBOARD = HidDevice("/hid/1", ADDRESS, ADAPTER)
STRANGERS = [HidDevice("/hid/2", OTHER, ADAPTER), HidDevice("/hid/3", ADDRESS, OTHER)]


def input_node(name, hid):
    return InputNode(name, "/dev/input/event0", 64, name, "", "", 0, settled=True, hid=hid)


@pytest.mark.parametrize(
    ("probing", "taken", "expected"),
    [
        ([], {"keys", "media"}, True),
        (STRANGERS, {"keys", "media"}, True),
        ([], {"keys"}, False),
        ([KEYBOARD], {"keys", "media"}, False),
    ],
)
def test_a_device_is_ready_after_its_probe_if_each_of_its_nodes_is_taken(probing, taken, expected):
    nodes = [input_node("keys", KEYBOARD), input_node("media", KEYBOARD)]
    nodes += [input_node("other", hid) for hid in (*STRANGERS, None)]
    assert grabs.is_ready(QUESTION, probing, nodes, taken) is expected


def test_a_device_without_input_nodes_is_not_ready():
    assert not grabs.is_ready(QUESTION, [], [], set())


def test_a_device_is_probing_whenever_no_driver_is_bound(tmp_path):
    devices = HidDevices(sysfs=tmp_path)
    properties = {"DEVPATH": "/hid/1", "HID_UNIQ": ADDRESS, "HID_PHYS": ADAPTER}
    probing = []
    for action in ("add", "change", "bind", "unbind", "bind", "unbind", "remove"):
        devices.handle({"ACTION": action, **properties})
        probing.append(any(map(QUESTION.is_about, devices.probing())))
    devices.close()
    assert probing == [True, True, False, True, False, True, False]


@pytest.fixture
def prefix():
    return f"test-{os.urandom(8).hex()}"


@pytest.fixture
def loop():
    new_loop = EventLoop(reconcile=lambda: None, on_wake=lambda: None, on_look=lambda _: None)
    yield new_loop
    new_loop.close()


@pytest.fixture
def questions(prefix, loop):
    new_questions = grabs.Questions(grabs.listen(DescriptorStore(), prefix), loop)
    yield new_questions
    new_questions.close()


@pytest.fixture
def bluetoothd(prefix, questions):
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as connection:
        connection.connect(f"\0{prefix}/grabs")
        connection.setblocking(False)
        yield connection


def ask(bluetoothd, loop, packet=PACKET):
    bluetoothd.send(packet)
    loop.step()  # accepts the connection
    loop.step()


def test_a_question_waits_until_its_device_is_ready(questions, bluetoothd, loop):
    ask(bluetoothd, loop)
    questions.answer(lambda _: False)
    assert questions.is_asked
    with pytest.raises(BlockingIOError):
        bluetoothd.recv(1)
    questions.answer(QUESTION.__eq__)
    assert (bluetoothd.recv(1), questions.is_asked) == (b"1", False)


def test_a_question_ends_with_its_connection(questions, bluetoothd, loop):
    ask(bluetoothd, loop)
    bluetoothd.close()
    loop.step()
    assert not questions.is_asked


@pytest.mark.parametrize("packet", [ADDRESS.encode(), PACKET + b"0", b"\xff" * 5000])
def test_a_packet_that_is_not_a_question_ends_the_connection(questions, bluetoothd, loop, packet):
    ask(bluetoothd, loop, packet)
    assert (bluetoothd.recv(1), questions.is_asked) == (b"", False)


def test_another_user_cannot_ask(questions, bluetoothd, loop, monkeypatch):
    user = os.geteuid()
    monkeypatch.setattr(os, "geteuid", lambda: user + 1)
    ask(bluetoothd, loop)
    assert not questions.is_asked


def test_a_relay_whose_socket_is_in_use_warns_and_runs_without_it(prefix, questions, caplog):
    assert grabs.listen(DescriptorStore(), prefix) is None
    assert f"@{prefix}/grabs" in caplog.text


def test_after_a_rollback_a_relay_that_does_not_answer_closes_the_socket(prefix):
    parent, channel = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    with parent, channel:
        grabs.listen(DescriptorStore(channel), prefix).close()
        name, kept = receive(parent)
    list(KeptMirrors(DescriptorStore(inherited={name: kept}), prefix).restore())
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as bluetoothd:
        assert bluetoothd.connect_ex(f"\0{prefix}/grabs") == errno.ECONNREFUSED
