"""The steps, the screen and the report of `kubectl bluetooth test`. This module does no I/O."""

from __future__ import annotations

import re
from dataclasses import dataclass, field

from ...cluster.kubectl import Object
from ...model.text import readable
from .sensors import Sensors

PROMPTS = {
    "input": "Press each button and move the sticks. Then press Enter on this computer.",
    "rumble": "Did it rumble at the first button? Press y or n.",
    "sleep": "Switch the controller off, or let it fall asleep. Press s to skip this.",
    "wake": "Switch it on, and press a button until this text changes. Press n if nothing happens.",
}
# With --hidraw, this step comes before the step "sleep".
_HIDRAW_PROMPT = (
    "Tilt the controller to the left and to the right, and slide a finger over its touchpad. Then"
    " press Enter on this computer."
)
_UNPLUG_PROMPT = "Unplug the cable, and switch the controller off. Press s to skip this."
# An axis counts as moved beyond this percentage of its range. Noise is smaller.
_MOVED = 25
# The report hides addresses, because some devices include their address in their name.
_ADDRESS = r"(?i)[0-9a-f]{2}([:_-]?[0-9a-f]{2}){5}"


@dataclass
class DeviceTest:
    """The state of an interactive controller test, with the steps input, rumble, sleep and wake."""

    # The versions and the hardware, for the report.
    facts: dict[str, str] = field(default_factory=dict)
    # The result of each step that is over, such as "passed".
    results: dict[str, str] = field(default_factory=dict)
    is_connected: bool = False
    # Each button that has been used, and whether it is down now.
    buttons: dict[str, bool] = field(default_factory=dict)
    # The current position of each axis, in percent of its range.
    axes: dict[str, int] = field(default_factory=dict)
    # The first reported position of each axis.
    rest: dict[str, int] = field(default_factory=dict)
    # The axes that have moved, and "pointer" if a pointer has.
    moved: set[str] = field(default_factory=set)
    # None unless the test has the further step "hidraw".
    sensors: Sensors | None = None
    is_connected_by_cable: bool = False

    @property
    def prompts(self) -> dict[str, str]:
        """The steps of the test in their order, each with its instruction for the user."""
        steps = list(PROMPTS.items())
        if self.sensors:
            steps.insert(list(PROMPTS).index("sleep"), ("hidraw", _HIDRAW_PROMPT))
        return dict(steps) | ({"sleep": _UNPLUG_PROMPT} if self.is_connected_by_cable else {})

    @property
    def step(self) -> str:
        """The current step of the test, such as "input"; empty at the end."""
        return next((step for step in self.prompts if step not in self.results), "")

    @property
    def has_passed(self) -> bool:
        """Whether all steps are over, and none has failed."""
        return not self.step and not any(
            result.startswith("failed") for result in self.results.values()
        )

    def read(self, line: Object) -> None:
        """Update the state of the test from one parsed JSON line of the test pod's output."""
        self.facts |= line.get("hardware", {})
        if (rumble := line.get("rumble", "sent")) != "sent":
            self.results["rumble"] = "not offered" if rumble == "none" else f"failed: {rumble}"
        for name, value in line.get("keys", ()):
            self.buttons[name] = bool(value)
            if value and self.step == "wake":
                self.results["wake"] = "passed"
        self.axes = line.get("axes", self.axes)
        self.rest = self.rest or self.axes
        self.moved |= {
            name for name, position in self.axes.items() if abs(position - self.rest[name]) > _MOVED
        }
        if line.get("pointer"):
            self.moved.add("pointer")
        if self.sensors and "hidraw" in line:
            self.sensors.read(line["hidraw"])
        if self.is_connected_by_cable and line.get("keys"):
            self.facts["cable"] = "used"

    def answer(self, key: str) -> None:
        """Finish the current step if a key that the user has pressed in the terminal answers it.

        Pass an empty string if no key was pressed, so that the step "sleep" can notice a
        disconnection.
        """
        match self.step, key.lower():
            case "input", "\n" | "\r" if self.buttons:
                self.results["input"] = "passed"
            case "input", "\n" | "\r":
                self.results = dict.fromkeys(self.prompts, "skipped")
                self.results["input"] = "failed: no button"
            case "hidraw", "\n" | "\r" if self.sensors:
                self.results["hidraw"] = self.sensors.verdict
            case "rumble", "y":
                self.results["rumble"] = "passed"
            case "rumble" | "wake", "n":
                self.results[self.step] = "failed"
            case "sleep", _ if not self.is_connected:
                self.results["sleep"] = "passed"
            case "sleep", "s":
                self.results |= {"sleep": "skipped", "wake": "skipped"}

    def screen(self) -> str:
        """Return the live display: the current prompt, the connection, the buttons and the axes."""
        names = " ".join(f"[{name}]" if is_down else name for name, is_down in self.buttons.items())
        bars = [
            f"{name:10} |{'o'.rjust(min(position, 100) // 5 + 1, '-'):-<21}|"
            for name, position in self.axes.items()
        ]
        state = "It is connected." if self.is_connected else "It is not connected."
        state = "It is connected by cable." if self.is_connected_by_cable else state
        lines = [self.prompts.get(self.step, ""), state, f"Buttons: {names or 'none yet'}", *bars]
        return "\n".join(lines + (self.sensors.screen() if self.sensors else []))

    def report(self) -> str:
        """Return the hardware and the results of the test as a text to paste into an issue.

        For privacy, the text contains no address, no alias, and only the number of keyboard keys.
        """
        named = sorted(name for name in self.buttons if name.startswith("BTN_"))
        if keys := len(self.buttons) - len(named):
            named.append(f"{keys} keys")
        rows = {
            **self.facts,
            "buttons": " ".join(named) or "none",
            "moved": " ".join(sorted(self.moved)) or "none",
            **{step: self.results.get(step, "not reached") for step in self.prompts},
        }
        lines = (f"{name + ':':12}{readable(value) or 'unknown'}" for name, value in rows.items())
        return re.sub(_ADDRESS, "ADDRESS", "\n".join(lines))
