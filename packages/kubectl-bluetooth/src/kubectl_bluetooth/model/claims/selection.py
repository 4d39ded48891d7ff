"""Reconstructs the arguments of `kubectl bluetooth use` from the claim template that it created.

Nothing stores these arguments. They are derived from the template's requests and parameters.
"""

from __future__ import annotations

import shlex
from dataclasses import dataclass

from ..objects import GROUP, Object, parse_address
from ..ownership import RESERVED_FOR
from ..snapshot import devices_of, options, requests
from ..workloads import Workload
from .selector_mismatch import AVAILABLE, compared_with

DEVICE_CLASS = "bluetooth-input"
# The value of the claim parameter `order` with which the players can change.
SWITCHED_ON = "switchedOn"
# The word in the claim parameter `discovery` that numbers the files jsN from 0.
JS0 = "js0"
# Marks a template for `use --fixed-order`, because a stored `order: paired` alone does not show it.
FIXED_ORDER_ANNOTATION = f"{GROUP}/fixed-order"


@dataclass(frozen=True)
class Selection:
    """The controllers and options that a user has selected with `kubectl bluetooth use`."""

    # The names or addresses of specific controllers.
    named: tuple[str, ...] = ()
    # The largest number of gamepads that the workload gets in addition to the named controllers.
    players: int = 0
    # The preset that adds one unnamed controller: "kiosk" for a remote or a keyboard, and "reader"
    # for any controller. Empty if there is no such request.
    any_other: str = ""
    # Whether the claim uses the parameters of the preset "reader".
    is_reader: bool = False
    device_class: str = DEVICE_CLASS
    wake_press: bool = True
    hidraw: bool = False
    # Whether named gamepads have the parameters of the preset "kiosk" instead of "game".
    is_kiosk: bool = False
    # After how many seconds a controller that is off ends the pod; 0 for never.
    end_after: int = 0
    # Whether the user has asked that the gamepads keep their players.
    fixed_order: bool = False
    js0: bool = False

    @classmethod
    def of(cls, template: Object) -> Selection:
        """Reconstruct the controllers and options that a user gave to `kubectl bluetooth use`.

        They are derived from `template`, the ResourceClaimTemplate that the command has created.
        """
        devices = devices_of(template)
        named: list[str] = []
        players = 0
        any_other = ""
        device_class = DEVICE_CLASS
        end_after = 0
        for request in requests(devices):
            option = options(request)[0]
            selectors = [selector["cel"]["expression"] for selector in option.get("selectors", ())]
            device_class = option["deviceClassName"]
            for toleration in option.get("tolerations", ()):
                end_after = toleration.get("tolerationSeconds", end_after)
            if "firstAvailable" in request:
                players = option.get("count", 1)
            elif name := compared_with("name", selectors) or compared_with("address", selectors):
                named.append(name)
            else:
                own = {text for text in selectors if RESERVED_FOR not in text}
                any_other = "kiosk" if own - {AVAILABLE} else "reader"
        blocks = [
            config.get("opaque", {}).get("parameters", {}) for config in devices.get("config", ())
        ]
        is_reader = any(block.get("discovery") == ["names"] for block in blocks)
        # The preset "game" always turns the wake press off, so its blocks, which contain
        # `feedback`, do not show whether the user gave --no-wake-press.
        wake_press = all(
            block.get("wakePress", True) for block in blocks if "feedback" not in block
        )
        hidraw = any("hidraw" in block.get("discovery", ()) for block in blocks)
        is_kiosk = any(
            "joydev" in block.get("discovery", ()) and "feedback" not in block for block in blocks
        )
        return cls(
            tuple(named),
            players,
            any_other,
            is_reader,
            device_class,
            wake_press,
            hidraw,
            is_kiosk,
            end_after,
            FIXED_ORDER_ANNOTATION in template.get("metadata", {}).get("annotations", {}),
            any(JS0 in block.get("discovery", ()) for block in blocks),
        )

    def __str__(self) -> str:
        gamepads = {0: "", 1: "any one gamepad"}.get(self.players, f"up to {self.players} gamepads")
        others = {"kiosk": "any one remote or keyboard", "reader": "any one controller"}
        named = (text if parse_address(text) == text else f'"{text}"' for text in self.named)
        return " and ".join(filter(None, (*named, gamepads, others.get(self.any_other))))

    @property
    def settings(self) -> dict[str, list[str]]:
        """The options of `use` besides --players that are not defaults, with their values."""
        found = {}
        if self.is_reader:
            found["--preset"] = ["reader"]
        elif self.is_kiosk or self.any_other:
            found["--preset"] = [self.any_other or "kiosk"]
        if self.device_class != DEVICE_CLASS:
            found["--class"] = [self.device_class]
        if not self.wake_press:
            found["--no-wake-press"] = []
        if self.hidraw:
            found["--hidraw"] = []
        if self.fixed_order:
            found["--fixed-order"] = []
        if self.js0:
            found["--js0"] = []
        if self.end_after:
            minutes, seconds = divmod(self.end_after, 60)
            found["--end-after"] = [f"{self.end_after}s" if seconds else f"{minutes}m"]
        return found

    def command(self, workload: Workload, *more: str) -> str:
        """Return the `kubectl bluetooth use` command line that gives a workload these controllers.

        `more` lists further options for the command.
        """
        words = []
        if self.players:
            words += ["--players", str(self.players)]
        for option, values in self.settings.items():
            words += [option, *values]
        words += more
        if any(text.startswith("-") for text in self.named):
            words.append("--")
        return f"{workload.use} {shlex.join([*words, *self.named])}".rstrip()
