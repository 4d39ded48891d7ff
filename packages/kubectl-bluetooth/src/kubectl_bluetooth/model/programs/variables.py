"""The environment variables that `kubectl bluetooth use` sets in the container with the claim.

An annotation of the workload records that `use` has set a variable, so that a value of the user is
never changed or removed.
"""

from __future__ import annotations

from typing import NamedTuple

from ..kinds.metadata import Object
from ..kinds.pods import Container
from ..kinds.workloads import WorkloadObject
from ..names import GROUP


class Variable(NamedTuple):
    """A variable with the value that `use` gives it."""

    name: str
    value: str
    # The annotation of a workload that names the container in which `use` has set the variable.
    annotation: str

    @property
    def entry(self) -> Object:
        """The variable as an entry of a container's `env`."""
        return {"name": self.name, "value": self.value}

    @property
    def removal(self) -> Object:
        """The entry of a strategic merge patch that removes the variable."""
        return {"name": self.name, "$patch": "delete"}

    def is_set_in(self, container: Container) -> bool:
        """Return whether a container sets the variable to the value that `use` gives it."""
        return container.env.get(self.name) == self.value

    def container_in(self, item: WorkloadObject | None) -> str:
        """Return the container of a workload in which `use` has set the variable; empty if none.

        A variable whose value somebody has changed since then belongs to that user.
        """
        if item is None:
            return ""
        name = item.annotations.get(self.annotation, "")
        is_unchanged = any(
            container.name == name and self.is_set_in(container)
            for container in item.template.spec.running_containers
        )
        return name if is_unchanged else ""


# `diagnosis.privilege` explains why a privileged container needs this variable.
SDL = Variable("SDL_JOYSTICK_HIDAPI", "0", f"{GROUP}/sdl-hidapi-off")
# Proton ignores the evdev device of a DualSense or a DualShock 4, and waits for its hidraw device
# (is_hidraw_enabled in Wine's dlls/winebus.sys/main.c). It cannot use the hidraw device of a claim
# either, so a game needs the variable with --hidraw too.
PROTON = Variable("PROTON_DISABLE_HIDRAW", "1", f"{GROUP}/proton-hidraw-off")
