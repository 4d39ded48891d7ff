"""The program of the pad-reader image: prints the events of all input devices in the container.

It prints one line for each event:

    reading /dev/input/event4 Wireless Controller
    /dev/input/event4 BTN_SOUTH 1
    /dev/input/event4 ABS_HAT0X -1
    gone /dev/input/event4

For keys and buttons, 1 means pressed and 0 released. Sticks, motion and touch send events all the time
and are only printed with `--all`. The program exits with status 1 if there is no device, or when the
last one has disappeared.
"""

from __future__ import annotations

import selectors
import signal
import sys
from pathlib import Path
from typing import TypeAlias

import evdev
from evdev import ecodes

Node: TypeAlias = "evdev.InputDevice[str]"

# Names of ranges. In input-event-codes.h they have the code of the first key in the range.
_RANGES = {
    "BTN_MISC",
    "BTN_MOUSE",
    "BTN_JOYSTICK",
    "BTN_GAMEPAD",
    "BTN_DIGI",
    "BTN_WHEEL",
    "BTN_TRIGGER_HAPPY",
    "KEY_MIN_INTERESTING",
}
_FIRST_HAT = ecodes.ABS_HAT0X
_LAST_HAT = ecodes.ABS_HAT3Y


def code_name(event_type: int, code: int) -> str:
    """Return the name of an event code; if there are several, the longest: BTN_SOUTH, not BTN_A."""
    names = ecodes.bytype[event_type].get(code, f"{ecodes.EV[event_type]}_{code:#x}")
    if isinstance(names, str):
        return names
    return max((name for name in names if name not in _RANGES), key=len)


def is_printed(event_type: int, code: int, print_all: bool) -> bool:
    """Return whether to print an event."""
    if event_type == ecodes.EV_KEY:
        return True
    is_hat = event_type == ecodes.EV_ABS and _FIRST_HAT <= code <= _LAST_HAT
    return is_hat or (print_all and event_type != ecodes.EV_SYN)


def open_all() -> dict[str, Node]:
    """Open all event nodes and print their names."""
    nodes: dict[str, Node] = {}
    for path in sorted(
        map(str, Path("/dev/input").glob("event*")), key=lambda path: (len(path), path)
    ):
        device: Node = evdev.InputDevice(path)
        nodes[path] = device
        print(f"reading {path} {device.name}")
    return nodes


def print_events(device: Node, path: str, print_all: bool) -> bool:
    """Print the pending events of a node. Return False if the node has disappeared."""
    try:
        for event in device.read():
            if is_printed(event.type, event.code, print_all):
                print(f"{path} {code_name(event.type, event.code)} {event.value}")
    except OSError as error:
        print(f"gone {path}: {error.strerror}")
        return False
    return True


def main() -> int:
    """Print events until the last node has disappeared."""
    # Process 1 of a container ignores signals without a handler.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    selector = selectors.DefaultSelector()
    nodes = open_all()
    for path, node in nodes.items():
        selector.register(node, selectors.EVENT_READ, path)
    if not selector.get_map():
        print("this container has no input device")
    while selector.get_map():
        for key, _ in selector.select():
            if not print_events(nodes[key.data], key.data, "--all" in sys.argv):
                selector.unregister(key.fileobj)
    return 1


if __name__ == "__main__":
    sys.exit(main())
