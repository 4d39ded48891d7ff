"""Mounts the relay's in-use file into each container that gets a device file.

A container keeps its access to a device number, even if the kernel gives that number to another
device, such as the node's next keyboard. So the relay does not end while a container has this empty
file mounted (see `uinputrelay._handover.in_use`).
"""

from __future__ import annotations

from draplugin import Mount, PreparedClaim
from uinputrelay import Observed

# In the root folder, no volume of the pod can be above the mount. A read-only volume would refuse
# the mount point, and one with bidirectional propagation would copy the mount to the node.
IN_USE_PATH = "/.bluetooth.liken.sh-in-use"
_OPTIONS = ("ro", "nosuid", "nodev", "noexec", "bind")


def in_use_mounts(relay: Observed | None) -> tuple[Mount, ...]:
    """Return the mount of the in-use file, or no mount if the relay does not announce that file.

    The file's existence does not decide, because a relay that waits for its end has deleted it. No
    further container may start then.
    """
    if relay is None or not relay.in_use_file:
        return ()
    return (Mount(relay.in_use_file, IN_USE_PATH, _OPTIONS),)


def lacks_in_use_file(claim: PreparedClaim) -> bool:
    """Return whether the containers of a claim have device files, but not the in-use file."""
    return any(
        all(mount.container_path != IN_USE_PATH for mount in device.mounts)
        for device in claim.devices
        if device.device_nodes
    )
