"""Classify input devices as udev does (ID_INPUT_*), without udev, its database or root.

``classes(Capabilities.from_node("/dev/input/event3"))`` returns, for example, ``("joystick",)``.
"""

from __future__ import annotations

from .capabilities import Capabilities
from .eventtypes import event_types
from .names import AXES, code_of, name_of
from .props import classes_in, properties
from .rules import CLASSES, Rule, Step, classes, explain
from .sources import NotAnInputDeviceError

__all__ = [
    "AXES",
    "CLASSES",
    "Capabilities",
    "NotAnInputDeviceError",
    "Rule",
    "Step",
    "classes",
    "classes_in",
    "code_of",
    "event_types",
    "explain",
    "name_of",
    "properties",
]

__version__ = "0.7.0"
