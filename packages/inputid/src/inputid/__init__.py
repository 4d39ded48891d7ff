"""Classify input devices as udev does (ID_INPUT_*), without udev, its database or root.

``classes(Capabilities.from_node("/dev/input/event3"))`` returns, for example, ``("joystick",)``.
"""

from __future__ import annotations

from ._capabilities import Capabilities
from ._event_types import event_types
from ._names import AXES, code_of, name_of
from ._properties import classes_in, properties
from ._rules import CLASSES, Rule, Step, classes, explain
from ._sources import NotAnInputDeviceError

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

__version__ = "0.7.1"
