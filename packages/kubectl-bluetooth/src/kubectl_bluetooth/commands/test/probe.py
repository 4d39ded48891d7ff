"""The program in the pod of `kubectl bluetooth test`. It prints input events as lines of JSON.

The plugin passes this file as text to the pod's Python, so it has to run in the operator's image of
every release.
"""

from __future__ import annotations

import fcntl
import importlib
import json
import os
import select
import signal
import struct
import sys
import time
from collections.abc import Iterator
from contextlib import suppress
from functools import cache
from pathlib import Path
from typing import Any

inputid = importlib.import_module("inputid")  # installed in the image, but not with the plugin

# From linux/input.h, on a 64-bit kernel.
EVENT = struct.Struct("llHHi")
EFFECT = struct.Struct("HhH4xHH2xHH28x")
EV_KEY = 1
EV_REL = 2
EV_ABS = 3
EV_FF = 0x15
FF_RUMBLE = 0x50
KEY_UNKNOWN = 240
EVIOCGNAME = 0x81004506
EVIOCGABS = 0x80184540
EVIOCSFF = 0x40304580
# From linux/hidraw.h, for the feature report with the calibration of the motion sensors.
CALIBRATION = b"\x05".ljust(41, b"\0")
# The relay answers with these values, or their negatives, until the gamepad has given its own.
IDEAL_CALIBRATION = (0,) * 3 + (8640,) * 6 + (540,) * 2 + (8192,) * 6
HIDIOCGFEATURE = 0xC0004807 | len(CALIBRATION) << 16
# The input reports on Bluetooth, from drivers/hid/hid-playstation.c. For each report number: the
# offsets of the gyroscope, which the accelerometer follows, and of the first finger.
DUALSENSE = 0x31
DUALSHOCK = 0x11
OFFSETS = {DUALSENSE: (17, 34), DUALSHOCK: (15, 37)}
DUALSHOCK_TOUCH_SAMPLES = 35  # the offset of their number
REPORT_SIZE = 78
NO_FINGER = 0x80
STEPS_PER_DEGREE_PER_SECOND = 16
STEPS_PER_G = 8192
INTERVAL = 0.1  # seconds of input that one line of output covers
HIDDEN_KEY = "KEY_HIDDEN"
HIDDEN_INTERVAL = 5  # the least number of seconds between two presses of HIDDEN_KEY


def open_nodes() -> dict[int, Any]:
    """Open all input devices except motion sensors. Return their capabilities by descriptor."""
    nodes = {}
    for path in sorted(Path("/dev/input").glob("event*")):
        found = inputid.Capabilities.from_node(path)
        if "accelerometer" not in inputid.classes(found):
            nodes[os.open(path, os.O_RDWR if found.ff else os.O_RDONLY)] = found
    return nodes


def hardware(nodes: dict[int, Any]) -> dict[str, str]:
    """Return the controller's model and driver, the node's radios and its kernel, for the report.

    The drivers and radios come from sysfs, which every container can read.
    """
    names = [fcntl.ioctl(fd, EVIOCGNAME, bytes(256)).partition(b"\0")[0] for fd in nodes]
    name = min(names, key=len).decode(errors="replace")
    first = next(iter(nodes.values()))
    ids = f"{first.vendor:04X}:{first.product:04X}"
    radios = Path("/sys/class/bluetooth").glob("hci*")
    return {
        "model": f"{name} ({ids}, version {first.version:x})",
        "driver": uevents(Path("/sys/bus/hid/devices").glob(f"0005:{ids}.*")),
        "radio": uevents(radio / "device" for radio in radios if ":" not in radio.name),
        "kernel": f"{os.uname().release} {os.uname().machine}",
    }


def uevents(folders: Any) -> str:
    """Return the drivers and product IDs in the `uevent` files of these sysfs folders, as text."""
    found = set()
    for folder in folders:
        with suppress(OSError):
            lines = (
                line.partition("=")
                for line in (folder / "uevent").read_text(errors="replace").splitlines()
            )
            wanted = ("DRIVER", "PRODUCT", "OF_COMPATIBLE_0")
            found.add(" ".join(value for name, _, value in lines if name in wanted))
    return ", ".join(sorted(found))


def rumble(nodes: dict[int, Any]) -> str:
    """Run both motors of the first device that can rumble for one second.

    Returns "sent", "none" if no device can rumble, or the message of the error.
    """
    for fd in (fd for fd, found in nodes.items() if found.ff >> FF_RUMBLE & 1):
        try:
            effect = fcntl.ioctl(
                fd, EVIOCSFF, EFFECT.pack(FF_RUMBLE, -1, 0, 1000, 0, 0xC000, 0xC000)
            )
            os.write(fd, EVENT.pack(0, 0, EV_FF, EFFECT.unpack(effect)[1], 1))
        except OSError as error:
            return str(error)
        return "sent"
    return "none"


def positions(nodes: dict[int, Any]) -> dict[str, int]:
    """Return the position of each gamepad axis by name, in percent of its range in steps of 5."""
    axes = {}
    for fd in (fd for fd, found in nodes.items() if "joystick" in inputid.classes(found)):
        for code in (code for code in range(64) if nodes[fd].abs >> code & 1):
            value, low, high = struct.unpack("3i12x", fcntl.ioctl(fd, EVIOCGABS + code, bytes(24)))
            axes[name_of(EV_ABS, code)] = 5 * round(20 * (value - low) / (high - low or 1))
    return axes


@cache
def name_of(kind: int, code: int) -> str:
    """Return the kernel's name for an event code of the event type `kind`.

    Where a code also begins a range, the result names the button and not the range: BTN_SOUTH
    instead of BTN_GAMEPAD.
    """
    name: str = inputid.name_of(kind, code)
    return {"BTN_GAMEPAD": "BTN_SOUTH", "BTN_MOUSE": "BTN_LEFT"}.get(name, name)


def events(nodes: dict[int, Any]) -> list[tuple[int, int, int]]:
    """Read input events for `INTERVAL` seconds, and return each as (type, code, value)."""
    end = time.monotonic() + INTERVAL
    data = b""
    while (left := end - time.monotonic()) > 0:
        for fd in select.select(list(nodes), [], [], left)[0]:
            data += os.read(fd, 256 * EVENT.size)
    return [event[2:] for event in EVENT.iter_unpack(data)]


def sensors(report: bytes) -> dict[str, object]:
    """Return the motion and the finger in an input report of the hidraw device, or else nothing.

    The gyroscope is in degrees per second, and the accelerometer in g. Both are uncalibrated, and
    rounded so that the noise of a resting gamepad does not fill the output.
    """
    if len(report) != REPORT_SIZE or report[0] not in OFFSETS:
        return {}
    motion, finger = OFFSETS[report[0]]
    steps = struct.unpack_from("<6h", report, motion)
    position = int.from_bytes(report[finger + 1 : finger + 4], "little")
    has_sample = report[0] == DUALSENSE or report[DUALSHOCK_TOUCH_SAMPLES] > 0
    is_touched = has_sample and not report[finger] & NO_FINGER
    return {
        "gyroscope": [10 * round(step / STEPS_PER_DEGREE_PER_SECOND / 10) for step in steps[:3]],
        "accelerometer": [round(10 * step / STEPS_PER_G) / 10 for step in steps[3:]],
        "touchpad": [position & 0xFFF, position >> 12] if is_touched else [],
    }


def has_calibration(fd: int) -> bool:
    """Return whether the hidraw device has the calibration of the real gamepad, as games need."""
    report = bytearray(CALIBRATION)
    try:
        size = fcntl.ioctl(fd, HIDIOCGFEATURE, report)
    except OSError:
        return False
    return size == len(CALIBRATION) and is_measured(bytes(report))


def is_measured(calibration: bytes) -> bool:
    """Return whether a calibration report is neither empty nor the relay's substitute."""
    values = tuple(abs(value) for value in struct.unpack_from("<17h", calibration, 1))
    return any(values) and values != IDEAL_CALIBRATION


def hidraw_states(folder: Path) -> Iterator[dict[str, object]]:
    """Yield the latest sensor values of the hidraw device in a folder, or an error, forever."""
    problem = "the pod has no hidraw device"
    for path in folder.glob("hidraw*"):
        try:
            fd = os.open(path, os.O_RDWR | os.O_NONBLOCK)
            state: dict[str, object] = {"calibration": False}
            while True:
                # The relay may still be copying it from the gamepad.
                state = state | {"calibration": state["calibration"] or has_calibration(fd)}
                with suppress(BlockingIOError):
                    while report := os.read(fd, REPORT_SIZE):
                        state = state | sensors(report)
                yield state
        except OSError as error:
            problem = str(error)
    while True:
        yield {"error": problem}


class KeyHider:
    """Removes the keys of keyboards and remotes from the output, which is going into a log.

    The test only has to learn that some key works. So a press appears as `HIDDEN_KEY`, and too
    rarely to reveal the length or the rhythm of a password. Buttons stay as they are.
    """

    def __init__(self) -> None:
        self._silent_until = float("-inf")

    def hide(self, keys: list[tuple[str, int]], now: float) -> list[tuple[str, int]]:
        """Return the names and values that may be logged for the key events at the time `now`."""
        buttons = [(name, value) for name, value in keys if name.startswith("BTN_")]
        is_key_pressed = any(value and not name.startswith("BTN_") for name, value in keys)
        if not is_key_pressed or now < self._silent_until:
            return buttons
        self._silent_until = now + HIDDEN_INTERVAL
        return [*buttons, (HIDDEN_KEY, 1), (HIDDEN_KEY, 0)]


def main() -> None:
    """Print the controller's hardware, and then its input as lines of JSON, until the pod ends.

    The controller rumbles at the first button press, because the user is then holding it. With the
    argument --hidraw, the lines also contain the sensors of the hidraw device. With --hide-keys,
    they do not reveal what is typed.
    """
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    nodes = open_nodes()
    if not nodes:
        sys.exit("The pod has no device file. The container runtime may ignore CDI.")
    print(json.dumps({"hardware": hardware(nodes)}))
    has_rumbled = False
    last = None
    hider = KeyHider()
    hidraw = hidraw_states(Path("/dev"))
    while True:
        read = events(nodes)
        # KEY_UNKNOWN is the wake press, which the relay sends after the controller has slept.
        keys = [
            (name_of(kind, code), value)
            for kind, code, value in read
            if kind == EV_KEY and code != KEY_UNKNOWN and value < 2
        ]
        if "--hide-keys" in sys.argv:
            keys = hider.hide(keys, time.monotonic())
        state = {"axes": positions(nodes), "pointer": any(event[0] == EV_REL for event in read)}
        if "--hidraw" in sys.argv:
            state["hidraw"] = next(hidraw)
        if keys or state != last:
            print(json.dumps({"keys": keys, **state}))
        last = state
        if keys and not has_rumbled:
            has_rumbled = True
            print(json.dumps({"rumble": rumble(nodes), "hardware": hardware(nodes)}))


if __name__ == "__main__":
    main()
