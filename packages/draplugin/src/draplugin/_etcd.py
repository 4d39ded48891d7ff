"""The command line of an etcd for tests, which listens only on unix sockets.

etcd 3.4 and 3.5, which Debian 12 and 13 ship, accept only a socket in the current directory whose
name looks like host:port (client/pkg/types/urls.go). So etcd has to start in its directory.

This module imports nothing of the package, so that a test harness can use it without loading gRPC.
"""

from __future__ import annotations

from pathlib import Path

_CLIENT_SOCKET = "etcd.sock:0"


def arguments(directory: Path) -> list[str]:
    """Return the arguments of an etcd that is started in `directory` and keeps its data there."""
    client = f"unix://{_CLIENT_SOCKET}"
    peer = "unix://peer.sock:0"
    return [
        f"--data-dir={directory}/etcd",
        # The data is not needed after a crash.
        "--unsafe-no-fsync",
        "--name=one",
        f"--listen-client-urls={client}",
        f"--advertise-client-urls={client}",
        f"--listen-peer-urls={peer}",
        f"--initial-advertise-peer-urls={peer}",
        f"--initial-cluster=one={peer}",
    ]


def url(directory: Path) -> str:
    """Return the URL with which kube-apiserver reaches the etcd in `directory`."""
    return f"unix://{directory}/{_CLIENT_SOCKET}"
