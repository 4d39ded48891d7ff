"""Socket paths within the length limit, and replacing the sockets of other instances."""

from __future__ import annotations

import os
import socket
import string
import uuid
from pathlib import Path

import pytest
from draplugin.driver._environment import KUBELET_ROOT
from draplugin.driver._sockets import (
    MAX_PATH_BYTES,
    SocketPaths,
    SocketPathTooLong,
    check_driver_name,
    hidden_path,
    is_listening,
    move_into_place,
    remove_stale_sockets,
    socket_paths,
)
from draplugin.driver._wire import SocketServer
from hypothesis import given
from hypothesis import strategies as st

LETTERS = string.ascii_lowercase + string.digits
driver_names = st.integers(1, 63).flatmap(lambda n: st.text(LETTERS, min_size=n, max_size=n))
uids = st.uuids().map(str)


def names(driver: str, uid: str | None) -> SocketPaths:
    return socket_paths(
        driver, KUBELET_ROOT / "plugins" / driver, KUBELET_ROOT / "plugins_registry", uid
    )


@given(driver_names, st.none() | uids)
def test_socket_paths_fit_for_all_driver_names(driver: str, uid: str | None) -> None:
    found = names(driver, uid)
    assert len(os.fsencode(found.registration)) <= MAX_PATH_BYTES
    assert len(os.fsencode(found.dra)) <= MAX_PATH_BYTES
    assert found.registration.name.endswith("-reg.sock")
    assert not found.registration.name.startswith(".")


@given(driver_names, uids, uids)
def test_socket_paths_are_deterministic_and_differ_between_pods(
    driver: str, one: str, other: str
) -> None:
    assert names(driver, one) == names(driver, one)
    if one != other:
        assert names(driver, one).registration != names(driver, other).registration
        assert names(driver, one).dra != names(driver, other).dra


@given(driver_names, driver_names, uids)
def test_two_drivers_never_share_a_registration_socket(a: str, b: str, uid: str) -> None:
    if a != b:
        assert names(a, uid).registration != names(b, uid).registration


def test_socket_paths_without_a_pod_uid() -> None:
    found = names("a.example.com", None)
    assert found.registration == KUBELET_ROOT / "plugins_registry" / "a.example.com-reg.sock"
    assert found.dra == KUBELET_ROOT / "plugins" / "a.example.com" / "dra.sock"


def test_socket_paths_contain_the_pod_uid_if_it_fits() -> None:
    uid = str(uuid.UUID(int=7))
    found = names("a.example.com", uid)
    assert found.registration.name == f"a.example.com-{uid}-reg.sock"
    assert found.dra.name == f"dra-{uid}.sock"


def test_the_kernel_accepts_paths_up_to_the_limit(tmp_path: Path) -> None:
    room = MAX_PATH_BYTES - len(os.fsencode(tmp_path)) - 1
    with socket.socket(socket.AF_UNIX) as probe:
        probe.bind(str(tmp_path / ("x" * room)))
    with socket.socket(socket.AF_UNIX) as probe, pytest.raises(OSError, match="too long"):
        probe.bind(str(tmp_path / ("x" * (room + 1))))


def test_the_error_says_by_how_much_a_directory_is_too_long() -> None:
    deep = Path("/" + "d" * 100)
    with pytest.raises(SocketPathTooLong, match=r"is 15 bytes too long .*limit 107"):
        socket_paths("driver-name", deep, deep)


@pytest.mark.parametrize("name", ["", "A", "a..b", "-a", "a-", "a_b", "a/b", "x" * 64, "a\n", "ä"])
def test_an_invalid_driver_name_is_rejected(name: str) -> None:
    with pytest.raises(ValueError, match="DNS subdomain"):
        check_driver_name(name)


def listening(path: Path) -> socket.socket:
    server = socket.socket(socket.AF_UNIX)
    server.bind(str(path))
    server.listen()
    return server


def contents(directory: Path) -> list[str]:
    return sorted(path.name for path in directory.iterdir())


def create_stale_socket(path: Path) -> None:
    listening(path).close()


def test_a_replaced_socket_is_not_removed_by_the_old_server(kubelet_root: Path) -> None:
    target = kubelet_root / "dra.sock"
    hidden = hidden_path(target)
    with listening(hidden):
        old = move_into_place(hidden, target)
        successor = hidden_path(target)
        with listening(successor):
            new = move_into_place(successor, target)
            assert not old.remove()
            assert target.is_socket()
            assert new.remove()
            assert not target.exists()


def test_hidden_paths_are_random_and_start_with_a_dot(kubelet_root: Path) -> None:
    hidden_names = {hidden_path(kubelet_root / "dra.sock").name for _ in range(50)}
    assert len(hidden_names) == 50
    assert all(name.startswith(".") for name in hidden_names)


def test_only_stale_sockets_of_this_driver_are_removed(kubelet_root: Path) -> None:
    registry, plugins = kubelet_root / "r", kubelet_root / "p"
    registry.mkdir()
    plugins.mkdir()
    uid = str(uuid.UUID(int=1))
    own = [registry / "d.x-reg.sock", registry / f"d.x-{uid}-reg.sock", plugins / "dra.sock"]
    own += [plugins / f"dra-{uid}.sock", plugins / ".dab12z9"]
    foreign = [registry / "other-reg.sock", registry / f"d.x-y-{uid}-reg.sock"]
    for path in (*own, *foreign):
        create_stale_socket(path)
    (plugins / "data.json").write_text("{}")
    assert sorted(remove_stale_sockets("d.x", plugins, registry)) == sorted(own)
    assert all(path.exists() for path in foreign)
    assert (plugins / "data.json").exists()


@pytest.mark.parametrize("length", [20, 40, 50])
def test_stale_sockets_with_shortened_names_are_removed(kubelet_root: Path, length: int) -> None:
    """Names with a long driver name contain a hash instead of the UID."""
    driver, uid = "d" * length, str(uuid.UUID(int=1))
    # These paths are as long as the kubelet's directories.
    registry = kubelet_root / "r".ljust(33 - len(str(kubelet_root)), "r")
    plugins = kubelet_root / "p".ljust(24 - len(str(kubelet_root)), "p") / driver
    for directory in (registry, plugins):
        directory.mkdir(parents=True)
    names = socket_paths(driver, plugins, registry, uid)
    for path in (names.registration, names.dra):
        create_stale_socket(path)
    assert sorted(remove_stale_sockets(driver, plugins, registry)) == sorted(
        [names.registration, names.dra]
    )


async def test_a_server_can_use_the_longest_possible_path(kubelet_root: Path) -> None:
    directory = kubelet_root / ("d" * (MAX_PATH_BYTES - len(str(kubelet_root)) - len("//dra.sock")))
    directory.mkdir()
    path = directory / "dra.sock"
    assert len(str(path)) == MAX_PATH_BYTES
    server = SocketServer([])
    await server.start(path)
    assert is_listening(path)
    await server.stop(0)
    assert contents(directory) == []


async def test_a_failed_start_leaves_no_socket(kubelet_root: Path) -> None:
    (kubelet_root / "dra.sock").mkdir()
    server = SocketServer([])
    with pytest.raises(IsADirectoryError, match="is a directory; remove it"):
        await server.start(kubelet_root / "dra.sock")
    assert contents(kubelet_root) == ["dra.sock"]


def test_sockets_that_accept_connections_are_not_removed(kubelet_root: Path) -> None:
    live = kubelet_root / "d.x-reg.sock"
    with listening(live):
        assert remove_stale_sockets("d.x", kubelet_root, kubelet_root) == []
        assert live.exists()
