"""What `kubectl bluetooth use` says about the order of the players."""

from __future__ import annotations

from collections.abc import Iterator

from ...model.claims.selection import SWITCHED_ON
from ...model.forecast.matching import can_get
from ...model.kinds.claims import Template
from ...model.state.cluster import ClusterState


def notes(now: ClusterState, template: Template) -> Iterator[str]:
    """Yield what a user should know if a claim template lets the players change."""
    devices = template.devices
    orders = (block.order for block in devices.config)
    if SWITCHED_ON not in orders:
        return
    yield (
        "A gamepad gets the lowest free player number at its first press."
        ' "kubectl bluetooth player" changes it.'
    )
    gamepads = [
        controller
        for controller in now.controllers
        if controller.attributes.get("inputKind") == "gamepad" and can_get(now, devices, controller)
    ]
    for gamepad in gamepads:
        if len(gamepads) > 1 and not gamepad.attributes.get("commonLayout"):
            yield f"{gamepad} changes players only with gamepads of its own model."
