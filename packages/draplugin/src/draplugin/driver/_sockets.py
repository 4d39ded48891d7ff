"""The paths of the plugin's unix sockets, and how to replace a socket without an interruption.

The path of a unix socket is limited to 107 bytes (sun_path has 108, including the final NUL), while
a driver name can be 63 bytes long and the UID of a pod 36. Names that are too long are shortened
with the same hashes as in the Go helper library (kubernetes #139623, #141815, #142002).

gRPC silently replaces an existing socket at its path, and the replaced server later deletes the new
socket when it stops. A server is therefore bound to a hidden name, which the kubelet ignores, and
renamed when it accepts connections. Before a socket is deleted, its inode is compared.
"""

from __future__ import annotations

import base64
import errno
import hashlib
import os
import re
import secrets
import socket
from dataclasses import dataclass
from pathlib import Path

from draplugin.api._formats import DNS_SUBDOMAIN

MAX_PATH_BYTES = 107
# With six random characters, a hidden name is as long as `dra.sock`, so it fits in the same path.
HIDDEN_PREFIX = ".d"
_uuid = r"[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}"


class SocketPathTooLong(ValueError):  # noqa: N818 - describes the path
    """The directory's path is too long for a unix socket in it."""


@dataclass(frozen=True, slots=True)
class SocketPaths:
    """The paths of a plugin's registration socket and DRA socket."""

    registration: Path
    dra: Path


def check_driver_name(driver: str) -> str:
    """Return the driver name unchanged if it is a lower-case DNS subdomain of at most 63 bytes.

    Raises ValueError otherwise.
    """
    if len(driver) > 63 or not DNS_SUBDOMAIN.match(driver):
        raise ValueError(f"driver name {driver!r} is not a lower-case DNS subdomain of <= 63 bytes")
    return driver


def socket_paths(
    driver: str, plugins: Path, registry: Path, pod_uid: str | None = None
) -> SocketPaths:
    """Return the socket paths of one instance of a driver.

    With `pod_uid`, two instances can run during a rolling update. Raises SocketPathTooLong.
    """
    check_driver_name(driver)
    if pod_uid is None:
        registrations = [f"{driver}-reg.sock"]
        endpoints = ["dra.sock"]
    else:
        short = _digest(pod_uid, 8)
        both = f"{driver}\0{pod_uid}"
        registrations = [
            f"{driver}-{pod_uid}-reg.sock",
            f"{driver}-{short}-reg.sock",
            f"dra-{_digest(both, 16)}-reg.sock",
        ]
        endpoints = [f"dra-{pod_uid}.sock", f"dra-{short}.sock", f"d-{short}.sock"]
    return SocketPaths(_first_fitting(registry, registrations), _first_fitting(plugins, endpoints))


def _digest(text: str, size: int) -> str:
    raw = hashlib.sha256(text.encode()).digest()[:size]
    return base64.urlsafe_b64encode(raw).decode().rstrip("=")


def _first_fitting(directory: Path, names: list[str]) -> Path:
    for name in names:
        if _fits(directory / name):
            return directory / name
    shortest = min(len(os.fsencode(directory / name)) for name in names)
    raise SocketPathTooLong(
        f"{directory / names[-1]} is {shortest - MAX_PATH_BYTES} bytes too long for a unix socket "
        f"(limit {MAX_PATH_BYTES}); use a shorter directory"
    )


def _fits(path: Path) -> bool:
    return len(os.fsencode(path)) <= MAX_PATH_BYTES


def hidden_path(target: Path) -> Path:
    """Return a random hidden path in the directory of `target`; the kubelet ignores it."""
    return target.with_name(HIDDEN_PREFIX + secrets.token_hex(3))


@dataclass(frozen=True, slots=True)
class BoundSocket:
    """A socket file of this process, identified by its inode."""

    path: Path
    inode: int

    @property
    def in_place(self) -> bool:
        """Whether the file exists and was not replaced by another instance."""
        try:
            return self.path.lstat().st_ino == self.inode
        except FileNotFoundError:
            return False

    def remove(self) -> bool:
        """Delete the socket file unless it was replaced, and return whether it was deleted."""
        is_own = self.in_place
        if is_own:
            self.path.unlink(missing_ok=True)
        return is_own


def move_into_place(hidden: Path, target: Path) -> BoundSocket:
    """Rename a socket that accepts connections to its final path, replacing an existing socket."""
    if target.is_dir():
        raise IsADirectoryError(f"{target} is a directory; remove it")
    inode = hidden.lstat().st_ino
    hidden.replace(target)
    return BoundSocket(target, inode)


def remove_stale_sockets(driver: str, plugins: Path, registry: Path) -> list[Path]:
    """Delete the sockets of earlier instances that accept no connections, and return their paths.

    They remain after `kill -9`, and the kubelet would continue to connect to them.
    """
    # Names with a hashed pod UID are matched only if the whole UID does not fit into the path,
    # because what looks like a hash could be part of another driver's name.
    whole = _fits(registry / f"{driver}-{'0' * 36}-reg.sock")
    pod = _uuid if whole else rf"{_uuid}|[\w-]{{11}}"
    hidden = rf"{re.escape(HIDDEN_PREFIX)}[a-z0-9]{{6}}"
    own = re.compile(rf"({re.escape(driver)}-(({pod})-)?reg\.sock|{hidden})\Z")
    # The directory `plugins` belongs to this driver.
    paths = {*plugins.glob("*"), *(path for path in registry.glob("*") if own.match(path.name))}
    stale = [path for path in sorted(paths) if path.is_socket() and not is_listening(path)]
    for path in stale:
        path.unlink(missing_ok=True)
    return stale


def is_listening(path: Path) -> bool:
    """Return whether a server listens on the socket. If that is uncertain, return True."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as probe:
        probe.settimeout(1.0)
        try:
            probe.connect(os.fsencode(path))
        except OSError as error:
            return error.errno not in (errno.ECONNREFUSED, errno.ENOENT)
    return True
