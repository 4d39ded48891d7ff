"""The options of `use` and `claim` that decide which claim is built.

`template.devices_for` turns a Selection into a claim, and `Selection.of` reads it back from a
stored template. So the options of a workload are known whichever release has given them to it.
"""

from __future__ import annotations

import shlex
from collections.abc import Iterable
from dataclasses import dataclass

from ..devices.ownership import RESERVED_FOR
from ..kinds.claims import KEEP_ROOM, Config, Template
from ..names import GROUP, parse_address
from ..workloads import Workload
from .selector_mismatch import AVAILABLE, compared_with

DEVICE_CLASS = "bluetooth-input"
# The value of the claim parameter `order` with which the players can change.
SWITCHED_ON = "switchedOn"
# The word in the claim parameter `discovery` that numbers the files jsN from 0.
JS0 = "js0"
# These annotations of a template record the options that its spec does not always show. Other
# requests have `order: paired` too, and the preset "game" always turns the wake press off.
FIXED_ORDER_ANNOTATION = f"{GROUP}/fixed-order"
NO_WAKE_PRESS_ANNOTATION = f"{GROUP}/no-wake-press"
# The fields of a Selection that do not choose controllers, and their options.
SETTINGS = {
    "device_class": "--class",
    "wake_press": "--no-wake-press",
    "hidraw": "--hidraw",
    "fixed_order": "--fixed-order",
    "js0": "--js0",
    "end_after": "--end-after",
    "keep_room": "--keep-room",
}
# The option without which `use` keeps the earlier settings of a workload.
RESET = "--reset-options"

# The most devices that Kubernetes allocates to one claim. It accepts a request for any number.
_MOST_DEVICES = 32


@dataclass(frozen=True)
class Selection:
    """The controllers and settings that a user selects with `use` or `claim`."""

    # The aliases or addresses of specific controllers. The claim selects each by this text.
    named: tuple[str, ...] = ()
    # The largest number of gamepads that the workload gets in addition to the named controllers.
    players: int = 0
    # "game", "kiosk" or "reader". Without a preset, the kind of each controller decides.
    preset: str = ""
    device_class: str = DEVICE_CLASS
    wake_press: bool = True
    # Whether the requests with the preset "game" also ask for the hidraw device.
    hidraw: bool = False
    # After how many seconds a controller that is off ends the pod; 0 for never.
    end_after: int = 0
    # Whether the gamepads keep the players that they have when the pod starts.
    fixed_order: bool = False
    # Whether the gamepads are /dev/input/js0, js1 and so on, instead of the node's numbers.
    js0: bool = False
    # Whether the pod has the device files of all its players, even if fewer gamepads are paired.
    keep_room: bool = False

    @classmethod
    def of(cls, template: Template) -> Selection:
        """Reconstruct the controllers and options that a user gave to `kubectl bluetooth use`.

        They are derived from `template`, the ResourceClaimTemplate that the command has created.
        """
        named: list[str] = []
        players = 0
        preset = ""
        device_class = DEVICE_CLASS
        end_after = 0
        for request in template.devices.requests:
            option = request.options[0]
            selectors = option.selectors
            device_class = option.device_class
            for toleration in option.tolerations:
                end_after = toleration.seconds or end_after
            if len(request.options) > 1:
                players = min(option.count or 1, _MOST_DEVICES)
            elif name := compared_with("name", selectors) or compared_with("address", selectors):
                named.append(name)
            else:
                own = {text for text in selectors if RESERVED_FOR not in text}
                preset = "kiosk" if own - {AVAILABLE} else "reader"
        blocks = template.devices.config
        words = {word for block in blocks for word in block.discovery}
        for block in blocks:
            if block.discovery == ("names",):
                preset = "reader"
            elif "joydev" in block.discovery and "feedback" not in block.parameters:
                preset = "kiosk"
        annotations = template.annotations
        return cls(
            tuple(named),
            players,
            preset,
            device_class,
            wake_press=not (NO_WAKE_PRESS_ANNOTATION in annotations or _lack_wake_press(blocks)),
            hidraw="hidraw" in words,
            end_after=end_after,
            fixed_order=FIXED_ORDER_ANNOTATION in annotations,
            js0=JS0 in words,
            keep_room=KEEP_ROOM in template.claim_annotations,
        )

    def __str__(self) -> str:
        gamepads = {0: "", 1: "any one gamepad"}.get(self.players, f"up to {self.players} gamepads")
        others = {"kiosk": "any one remote or keyboard", "reader": "any one controller"}
        named = (text if parse_address(text) == text else f'"{text}"' for text in self.named)
        return " and ".join(filter(None, (*named, gamepads, others.get(self.any_other))))

    @property
    def is_reader(self) -> bool:
        """Whether the claim has the parameters of the preset "reader"."""
        return self.preset == "reader"

    @property
    def any_other(self) -> str:
        """The preset, if it adds one unnamed controller; otherwise an empty string.

        That is a remote or a keyboard for "kiosk", and any controller for "reader".
        """
        adds_one = self.preset == "kiosk" or (self.is_reader and not self.players)
        return self.preset if adds_one and not self.named else ""

    @property
    def has_any_gamepads(self) -> bool:
        """Whether the claim has a request for gamepads that the user has not named."""
        return bool(self.players) or not (self.named or self.any_other)

    @property
    def guest_obstacle(self) -> str:
        """Why the claim takes no guests, as the end of a sentence; empty if it takes them."""
        if self.is_reader:
            return "--preset reader gives a program only the controllers that it starts with"
        if not self.has_any_gamepads:
            return "the claim asks for no gamepads with --players"
        if self.hidraw:
            return "with --hidraw, the game reads each gamepad directly"
        if self.fixed_order:
            return "with --fixed-order, no gamepad takes the player of another"
        if self.end_after:
            return "with --end-after, a gamepad that is off ends the pod"
        return ""

    @property
    def room_obstacle(self) -> str:
        """Why --keep-room cannot work, as the end of a sentence; empty if it can."""
        if self.guest_obstacle or self.players > 1:
            return self.guest_obstacle
        return "it needs --players 2 or more"

    @property
    def settings(self) -> list[str]:
        """The names of the fields in `SETTINGS` that do not have their default."""
        return [name for name in SETTINGS if getattr(self, name) != getattr(Selection, name)]

    def words_for(self, settings: Iterable[str]) -> list[str]:
        """Return the words of a command line that give these fields of `SETTINGS` their values."""
        words = []
        for name in settings:
            words.append(SETTINGS[name])
            if name == "device_class":
                words.append(self.device_class)
            elif name == "end_after":
                minutes, seconds = divmod(self.end_after, 60)
                words.append(f"{self.end_after}s" if seconds else f"{minutes}m")
        return words

    def command(self, workload: Workload, *more: str) -> str:
        """Return the `kubectl bluetooth use` command line that gives a workload these controllers.

        `more` lists further options for the command.
        """
        words = []
        if self.players:
            words += ["--players", str(self.players)]
        if self.preset:
            words += ["--preset", self.preset]
        # Advice changes a stored selection, and `use` refuses --keep-room if it no longer fits.
        unfit = ["keep_room"] if self.room_obstacle else []
        words += self.words_for(name for name in self.settings if name not in unfit)
        words += more
        if any(text.startswith("-") for text in self.named):
            words.append("--")
        return f"{workload.use} {shlex.join([*words, *self.named])}".rstrip()


def _lack_wake_press(blocks: Iterable[Config]) -> bool:
    """Return whether the parameters of a claim show that the user has given --no-wake-press.

    A block with the input class "key" is the preset "game", which turns that press off itself.
    """
    return any(
        block.parameters.get("wakePress") is False and "key" not in (block.inputs or ())
        for block in blocks
    )
