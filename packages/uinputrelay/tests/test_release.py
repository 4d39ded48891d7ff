"""When the relay releases what is held on an input node that outlives its link."""

import pytest
from uinputrelay import DesiredPeripheral, DesiredState
from uinputrelay._inputs.release import disconnected


def state(last, awake=None):
    peripheral = DesiredPeripheral("AA", awake=awake, last_disconnection=last or "")
    return DesiredState(() if last is None else (peripheral,))


# The last disconnection before (None: the relay is new) and now, awake -> whether it releases.
CASES = {
    "the first disconnection": ("", "1", None, True),
    "the same one": ("1", "1", False, False),
    "another one, and the device is back": ("1", "2", True, True),
    "a new client that has seen none": ("1", "", True, False),
    "a new relay while the device is away": (None, "1", None, True),
    "a new relay while the device is connected": (None, "1", True, False),
}


@pytest.mark.parametrize(("before", "now", "awake", "releases"), CASES.values(), ids=CASES)
def test_each_disconnection_counts_once(before, now, awake, releases):
    sent = DesiredState.from_mapping(state(now, awake).to_mapping())
    assert disconnected(state(before), sent) == ({"AA"} if releases else set())
