"""What a relay and its parent process exchange, on real sockets."""

from __future__ import annotations

import os
import socket
import tempfile
import threading
from collections.abc import Iterator

import pytest
from uinputrelay._handover.store import DescriptorStore, Kept, receive, send


@pytest.fixture
def connection() -> Iterator[tuple[socket.socket, socket.socket]]:
    ours, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    ours.settimeout(10)
    with ours, theirs:
        yield ours, theirs


@pytest.fixture
def parent(connection: tuple[socket.socket, socket.socket]) -> socket.socket:
    """The connection of the parent process to the relay that has ``store``."""
    return connection[0]


@pytest.fixture
def store(connection: tuple[socket.socket, socket.socket]) -> DescriptorStore:
    return DescriptorStore(connection[1])


def _received(channel: socket.socket) -> tuple[str, Kept]:
    packet = receive(channel)
    assert packet is not None
    name, kept = packet
    assert kept is not None
    return name, kept


def test_the_parent_gets_a_duplicate_with_its_name_and_record(
    parent: socket.socket, store: DescriptorStore
) -> None:
    out, into = os.pipe()
    store.keep("mirror 7", out, b"a record\0with NUL")
    os.close(out)
    name, kept = _received(parent)
    os.write(into, b"event")
    assert (name, kept.record, os.read(kept.fd, 9)) == ("mirror 7", b"a record\0with NUL", b"event")
    store.forget("mirror 7")
    assert receive(parent) == ("mirror 7", None)
    os.close(kept.fd)
    os.close(into)


def test_data_can_be_larger_than_a_packet(parent: socket.socket, store: DescriptorStore) -> None:
    data = os.urandom(1 << 20)
    store.keep_data("state", data)
    next_store = DescriptorStore(None, dict([_received(parent)]))
    assert next_store.take_data("state") == data
    assert next_store.take_data("state") == b""


def test_a_socket_is_created_once(parent: socket.socket, store: DescriptorStore) -> None:
    with store.socket("clients", lambda: socket.socket(socket.AF_UNIX)) as created:
        created.bind(b"\0" + os.urandom(8))
        with DescriptorStore(None, dict([_received(parent)])).socket(
            "clients", pytest.fail
        ) as kept:
            assert kept.getsockname() == created.getsockname()


def test_a_relay_whose_parent_has_ended_continues_to_its_own_end(
    parent: socket.socket, store: DescriptorStore
) -> None:
    parent.close()
    store.report_alive()
    store.forget("mirror 7")


@pytest.fixture
def listener() -> Iterator[socket.socket]:
    with (
        tempfile.TemporaryDirectory(prefix="relay-", dir="/tmp") as folder,
        socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as listening,
    ):
        listening.bind(f"{folder}/handoff")
        listening.listen()
        yield listening


def test_nothing_is_taken_over_if_the_running_relay_ends_before_it_has_sent_all(
    listener: socket.socket,
) -> None:
    def send_one() -> None:
        with listener.accept()[0] as successor:
            send(successor, "mirror 7", Kept(0))

    thread = threading.Thread(target=send_one)
    thread.start()
    store = DescriptorStore()
    store.take_over(listener.getsockname())
    thread.join()
    assert store.inherited == {}


@pytest.mark.parametrize("exists", [True, False])
def test_nothing_is_taken_over_without_a_running_relay(exists: bool) -> None:
    with tempfile.TemporaryDirectory(prefix="relay-", dir="/tmp") as folder:
        path = f"{folder}/handoff"
        if exists:
            with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as ended:
                ended.bind(path)
        store = DescriptorStore()
        store.take_over(path)
    assert store.inherited == {}
