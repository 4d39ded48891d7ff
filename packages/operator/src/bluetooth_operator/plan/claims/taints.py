"""Decides which taints a controller of this node has in the ResourceSlice."""

from __future__ import annotations

from collections.abc import Iterator

from draplugin import Taint

from ... import names
from ...world import World
from ..controllers.controller import Controller, is_reachable
from ..controllers.trust import is_untrusted
from ..controllers.unpairing import is_being_unpaired
from .eviction_after_device_change import reason_to_evict
from .input_ready import sends_nothing
from .readers import is_keyboard_of_node
from .tolerations import DISCONNECTED, EXPIRED, has_expired


def taints_of(world: World, controller: Controller) -> Iterator[Taint]:
    """Yield the taints that say whether a controller is off, unusable, or has to leave its pod."""
    mirrors = world.mirrors(controller.address)
    is_silent = sends_nothing(mirrors) or is_keyboard_of_node(world, controller.address)
    has_input = bool(mirrors) and not is_silent
    is_off = not is_reachable(world, controller)
    if is_off:
        yield DISCONNECTED
    # A pod may tolerate the taint `disconnected` forever, so that taint alone does not end its
    # claim. An unpairing therefore also sets the taint node-moved.
    unpairing = is_being_unpaired(world, controller.address)
    if is_off and has_expired(world, controller.address.dashes):
        yield EXPIRED
    elif not has_input or unpairing or is_untrusted(world, controller.address):
        yield Taint(names.TAINT_NO_INPUT_NODE, "NoSchedule")
    if unpairing or reason_to_evict(world, controller.address):
        yield Taint(names.TAINT_NODE_MOVED, "NoExecute")
