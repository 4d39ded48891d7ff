"""A reserved number of a node jsN is only assigned to its own mirror."""

import subprocess
from contextlib import ExitStack

import pytest
from uinputrelay import DesiredState, ReservedNumber
from uinputrelay._mirrors.numbers import used_minors

from .devices import ADDRESS, OTHER, Source, desired, gamepad

pytestmark = pytest.mark.lab

PAD = gamepad()
FIRST, SECOND = desired(PAD), desired(PAD, address=OTHER)


@pytest.fixture(autouse=True)
def joydev():
    subprocess.run(["modprobe", "joydev"], check=True)


def _numbers(bench, address):
    (node,) = bench.nodes(address)
    return node.minor, node.joystick


def _reserving(numbers, *peripherals):
    event, joystick = (ReservedNumber(13, minor, ADDRESS, PAD.fingerprint) for minor in numbers)
    return DesiredState(peripherals, (event,), reserved_joysticks=(joystick,))


@pytest.mark.parametrize("order", [(FIRST, SECOND), (SECOND, FIRST)], ids=["first", "second"])
def test_a_gamepad_has_both_numbers_after_a_restart_in_another_order(bench, order):
    bench.apply(*order)
    before = _numbers(bench, ADDRESS)
    bench.restart()
    bench.engine.apply(_reserving(before, *reversed(order)))
    assert _numbers(bench, ADDRESS) == before
    assert _numbers(bench, OTHER)[1] not in (None, before[1])


def test_no_other_device_gets_the_number_while_its_mirror_is_missing(bench, plug):
    bench.apply(FIRST)
    before = _numbers(bench, ADDRESS)
    bench.restart()
    bench.engine.apply(_reserving(before, SECOND))
    assert plug(PAD, "STRANGER").joystick != before[1] != _numbers(bench, OTHER)[1]
    bench.engine.apply(_reserving(before, SECOND, FIRST))
    assert _numbers(bench, ADDRESS) == before
    bench.engine.apply(_reserving(before, SECOND))
    assert before[1] in used_minors()
    bench.apply(SECOND)
    assert before[1] not in used_minors()


def test_the_number_of_a_seventeenth_joystick_stays_occupied_too(bench):
    with ExitStack() as others:
        while set(range(16)) - used_minors():
            others.callback(Source(PAD, "STRANGER").unplug)
        bench.apply(FIRST)
        before = _numbers(bench, ADDRESS)
        assert before[1] >= 256
        bench.restart()
        bench.engine.apply(_reserving(before, SECOND))
        assert before[1] not in _numbers(bench, OTHER)
        assert before[1] in bench.engine.observe().placeholders
