"""Gives a pod the media bus of a radio: a socket through which it reaches bluetoothd for sound."""

from __future__ import annotations

from draplugin import Allocation, Mount, Prepared, Refused

from ... import names
from ...kinds.reasons import Reason
from ...plan.claims.resource_slice import devices
from ...world import World


def media_bus(world: World, allocation: Allocation) -> Prepared:
    """Return the mount and the variable with which a container reaches bluetoothd's D-Bus.

    Raises Refused if this node does not offer the allocated media bus.
    """
    if allocation.device not in {device.name for device in devices(world)}:
        message = f"Node {world.node} has no radio for {allocation.device!r}."
        raise Refused(message, Reason.NO_ADAPTER)
    return Prepared(
        device=allocation.device,
        pool=allocation.pool,
        requests=(allocation.request,),
        mounts=(Mount(host_path=names.BUS_DIRECTORY, container_path=names.BUS_DIRECTORY),),
        env={"DBUS_SYSTEM_BUS_ADDRESS": f"unix:path={names.BUS_SOCKET}"},
    )
