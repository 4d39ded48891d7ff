"""What each key of `./dev demo -- --keep` does with the emulated controllers."""

from __future__ import annotations

import pytest

from demo import keys
from harness.bluetooth.controllers import ControllerError


class Recorded:
    """A controller that records its commands."""

    address = "AA"

    def __init__(self, name, calls, connected):
        self.name, self.calls = name, calls
        self.connected = self.usable = connected

    def __getattr__(self, command):
        async def record(*arguments):
            self.calls.append(" ".join([self.name, command, *map(str, arguments)]))

        return record


def controls(calls, connected=True):
    async def start(name):
        calls.append(f"{name} start")
        return Recorded(name, calls, connected)

    return keys.Controls("dualsense", Recorded("dualsense", calls, connected), start)


@pytest.mark.parametrize(
    ("typed", "connected", "expected"),
    [
        ("1", True, ["dualsense tap BTN_SOUTH"]),
        ("1", False, []),
        ("s", True, ["dualsense sleep"]),
        ("w", False, ["dualsense wake"]),
        ("wg", True, []),
        ("p", True, ["dualsense sleep", "dualsense wait_connected False", "dualsense advertise"]),
        ("r2", True, ["dualsense sleep", "remote start", "remote tap KEY_UP"]),
        ("rgr", True, ["dualsense sleep", "remote start", "remote sleep", "dualsense sleep"]),
    ],
)
async def test_a_key_acts_on_the_selected_controller(typed, connected, expected):
    calls = []
    operated = controls(calls, connected)
    for key in typed:
        await operated.handle(key)
    assert calls == expected


async def test_an_unknown_key_prints_the_keys():
    assert await controls([]).handle("?") == keys.HELP


async def test_a_command_that_the_controller_refuses_does_not_end_the_demo():
    class NeverPaired(Recorded):
        async def wake(self):
            raise ControllerError("the controller was never paired")

    operated = keys.Controls("dualsense", NeverPaired("dualsense", [], False), None)
    assert (await operated.handle("w")).startswith("the controller was never paired\nPress")
