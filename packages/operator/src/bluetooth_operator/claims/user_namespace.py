"""Makes the device files of a claim usable in a pod with `hostUsers: false`."""

from __future__ import annotations

from dataclasses import replace

from draplugin import Mount, Prepared

from .. import names

BY_NUMBER = "/dev/char"


def for_user_namespace(device: Prepared) -> Prepared:
    """Return a prepared device whose nodes a pod with a user namespace can open.

    In a user namespace, the runtime mounts the host's node with the same path, which only root may
    open (runc, issue 2121). So the relay's openable copy of each node is mounted at that path
    instead. The device nodes are still needed for access through the device cgroup. They move to
    /dev/char, where udev keeps a link to each node on the host.
    """
    numbered = [(f"{node.major}:{node.minor}", node) for node in device.device_nodes]
    mounts = (
        Mount(f"{names.OPENABLE_NODES}/{number}", node.path, ("ro", "nosuid", "bind"))
        for number, node in numbered
    )
    nodes = {number: replace(node, path=f"{BY_NUMBER}/{number}") for number, node in numbered}
    return replace(device, device_nodes=tuple(nodes.values()), mounts=(*device.mounts, *mounts))
