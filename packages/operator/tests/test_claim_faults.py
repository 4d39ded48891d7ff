"""A claim that makes the plan raise an exception loses its settings, and all else goes on."""

from contextlib import nullcontext
from dataclasses import replace

import pytest
from bluetooth_operator.claims.guests import GuestOption
from bluetooth_operator.claims.parameters import Parameters
from bluetooth_operator.loop import Loop
from bluetooth_operator.plan.actions import BluezCall
from bluetooth_operator.plan.claims.faults import despite_faults
from bluetooth_operator.plan.plan import plan

from .test_loans import ASLEEP, BLUE, FRIEND, RED, SECOND_GAME, allocated, claimed, household

# Each of these has a value of a wrong type, which stands for a bug in the code that reads it.
BAD_OPTION = GuestOption("pads", (None,), (ASLEEP,))
BAD_AXES = Parameters(inputs=frozenset({"joystick"}), axes={"ABS_X": None})
BAD_TOLERATION = replace(ASLEEP, toleration_seconds="soon")
CHESS = allocated(SECOND_GAME, BLUE.dashes)
BAD_CHESS = replace(
    CHESS, allocations=(replace(*CHESS.allocations, tolerations=(BAD_TOLERATION,)),)
)
BLUE_PAD = claimed(BLUE, SECOND_GAME, guest_options=())
FAULTS = {
    "a selector": {"prepared": (claimed(), claimed(BLUE, SECOND_GAME, BAD_OPTION))},
    "a parameter": {"prepared": (claimed(), replace(BLUE_PAD, parameters=BAD_AXES))},
    "a toleration": {"prepared": (claimed(), BLUE_PAD), "allocated": (BAD_CHESS,)},
}


def entries(decided):
    return {entry.address: entry for entry in decided.relay.peripherals}


@pytest.mark.parametrize("fault", FAULTS.values(), ids=FAULTS)
def test_the_other_claim_keeps_its_guest_and_the_faulty_claim_keeps_its_gamepad(fault):
    decided, faults = despite_faults(plan, household(**fault))
    assert list(faults) == [SECOND_GAME]
    assert entries(decided)[FRIEND.colons].guest
    assert entries(decided)[RED.colons].rumble
    assert all(node.types != frozenset() for node in entries(decided)[BLUE.colons].nodes)
    assert BLUE.colons in [number.address for number in decided.relay.reserved]


def test_a_faulty_claim_gets_no_further_inputs():
    healthy = replace(BLUE_PAD, parameters=replace(BAD_AXES, axes={}))
    expected = plan(household(prepared=(claimed(), healthy)))
    assert despite_faults(plan, household(**FAULTS["a parameter"]))[0] == expected


def test_a_device_is_blocked_and_the_log_names_the_claim_once(caplog):
    world = household(spec={"trusted": False}, **FAULTS["a parameter"])
    plans = []
    loop = Loop(lambda: world, plans.append, nullcontext, plan)
    loop._pass()
    loop._pass()
    healthy = household(spec={"trusted": False}, prepared=(claimed(), BLUE_PAD))
    blocking = [action for action in plan(healthy).actions if isinstance(action, BluezCall)]
    assert blocking
    assert all(action in plans[1].actions for action in blocking)
    (record,) = caplog.records
    assert f"claim {SECOND_GAME} causes an error" in record.message
    assert record.exc_info


def test_an_error_that_no_claim_causes_fails_the_pass():
    with pytest.raises(ZeroDivisionError):
        despite_faults(lambda _: 1 / 0, household())
