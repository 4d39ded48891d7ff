"""Find free ports for servers that cannot take over an open socket."""

from __future__ import annotations

import random
import socket

# Below Linux's default range for outgoing connections (32768-60999), so that no client on this
# machine uses a port before the server does.
_RANGE = range(20000, 32000)


def free(count: int) -> list[int]:
    """Return `count` different ports that are free on the loopback address."""
    ports: list[int] = []
    for port in random.SystemRandom().sample(_RANGE, len(_RANGE)):
        if _is_free(port):
            ports.append(port)
        if len(ports) == count:
            return ports
    raise OSError(f"fewer than {count} ports are free between {_RANGE.start} and {_RANGE.stop}")


def _is_free(port: int) -> bool:
    with socket.socket() as probe:
        # Set SO_REUSEADDR as Go's servers do, so that a port with old connections in TIME_WAIT
        # counts as free.
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind(("127.0.0.1", port))
        except OSError:
            return False
    return True
