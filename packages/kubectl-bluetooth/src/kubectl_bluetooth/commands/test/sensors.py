"""Decides whether motion and touch have arrived through the hidraw device, without any I/O.

A report alone proves nothing. The relay repeats the last report of a silent gamepad, and makes one
up with all sensors at zero while it has none. So a sensor counts only after its values have changed
as they do in a moving hand.
"""

from __future__ import annotations

from dataclasses import dataclass, field

from ...cluster.kubectl import Object

# The gyroscope has to show this many degrees per second in both directions of one axis.
_TURNED = 30
# Gravity has to change by this many g on one axis, which is a tilt of about 20 degrees.
_TILTED = 0.3
_UNITS = {"gyroscope": "degrees per second", "accelerometer": "g", "touchpad": ""}


@dataclass
class Sensors:
    """The values that the pod of `kubectl bluetooth test --hidraw` has read."""

    # The latest state, as `probe.hidraw_states` yields it.
    latest: Object = field(default_factory=dict)
    # For each sensor, the lowest and the highest value of each of its axes.
    ranges: dict[str, list[tuple[float, float]]] = field(default_factory=dict)

    def read(self, state: Object) -> None:
        """Record one state of the hidraw device from the pod's output."""
        self.latest = state
        for sensor in _UNITS:
            values = state.get(sensor, ())
            if any(values):
                before = self.ranges.get(sensor) or [(value, value) for value in values]
                self.ranges[sensor] = [
                    (min(low, value), max(high, value))
                    for (low, high), value in zip(before, values, strict=True)
                ]

    @property
    def arrived(self) -> dict[str, bool]:
        """Whether each sensor has shown a movement, and the gamepad has given its calibration."""
        turns, tilts, touches = (self.ranges.get(sensor, ()) for sensor in _UNITS)
        return {
            "gyroscope": any(low <= -_TURNED and high >= _TURNED for low, high in turns),
            "accelerometer": any(high - low > _TILTED for low, high in tilts),
            "touchpad": any(low != high for low, high in touches),
            "calibration": bool(self.latest.get("calibration")),
        }

    @property
    def verdict(self) -> str:
        """The result for the report: "passed", or "failed: " and what is missing."""
        if "error" in self.latest:
            return f"failed: {self.latest['error']}"
        if "gyroscope" not in self.latest:
            return "failed: no report"
        missing = [f"no {name}" for name, has_arrived in self.arrived.items() if not has_arrived]
        return f"failed: {', '.join(missing)}" if missing else "passed"

    def screen(self) -> list[str]:
        """Return a line for each sensor, with its values and whether it has shown a movement."""
        if "gyroscope" not in self.latest:
            return [f"hidraw: {self.latest.get('error', 'no report yet')}"]
        lines = []
        for sensor, unit in _UNITS.items():
            values = " ".join(f"{value:5}" for value in self.latest[sensor]) or "no finger"
            mark = "works" if self.arrived[sensor] else "waiting"
            lines.append(f"{sensor:13} {mark:7} {values} {unit}".rstrip())
        return lines
