"""The strengths of the motors follow from the effects, by the rules of the kernel's ff-memless.c."""

from math import inf

import pytest
from evdev import ff
from hypothesis import given
from hypothesis import strategies as st
from inputid import codes
from uinputrelay._feedback.effects import FULL, OFF, SIZE, Effect, Effects
from uinputrelay._feedback.requests import effect_of

ON = (4000, 2000)
ENDLESS, SHORT = Effect(*ON), Effect(*ON, delay=250, length=500)
SHAPED = Effect(4000, 4000, 0, 2000, 500, 8000, 1000, 0)


def playing(*effects, times=1):
    table = Effects()
    for number, effect in enumerate(effects):
        table.upload(number, effect, 0)
        table.handle(number, times, 0)
    return table


@pytest.mark.parametrize(
    ("effect", "times", "now", "strengths", "lasts"),
    [
        (ENDLESS, 1, 0, ON, inf),
        (ENDLESS, 1, 1e6, ON, inf),
        (ENDLESS._replace(delay=500), 1, 0.25, OFF, 0.25),
        (SHORT, 1, 0, OFF, 0.25),
        (SHORT, 1, 0.25, ON, 0.5),
        (SHORT, 1, 0.75, OFF, inf),
        (SHORT, 2, 0.75, OFF, 0.25),
        (SHORT, 2, 1.25, ON, 0.25),
        (SHORT, 2, 1.5, OFF, inf),
        (SHAPED, 1, 0, (8000, 8000), 0),
        (SHAPED, 1, 0.25, (6000, 6000), 0),
        (SHAPED, 1, 0.75, (4000, 4000), 0.25),
        (SHAPED, 1, 1.5, (2000, 2000), 0),
    ],
)
def test_an_effect_has_its_delay_length_and_envelope(effect, times, now, strengths, lasts):
    assert playing(effect, times=times).strengths(now) == (strengths, lasts)


def test_effects_add_up_and_the_gain_scales_them():
    table = playing(Effect(FULL, 1000), Effect(FULL, 2000))
    assert table.strengths(0)[0] == (FULL, 3000)
    table.handle(codes.FF_GAIN, FULL // 3, 0)
    assert table.strengths(0)[0] == (2 * FULL // 3, 1000)


@pytest.mark.parametrize(("now", "strengths"), [(0.5, (1, 2)), (0.75, OFF)])
def test_an_update_restarts_an_effect_unless_it_has_ended(now, strengths):
    table = playing(SHORT)
    table.upload(0, Effect(1, 2, length=500), now)
    assert table.strengths(now + 0.375)[0] == strengths


def test_an_effect_with_the_number_of_an_erased_one_waits_for_its_play():
    table = playing(ENDLESS)
    table.erase(0)
    table.upload(0, ENDLESS, 0)
    assert table.strengths(0) == (OFF, inf)


WORDS = st.integers(0, FULL)
EVENTS = st.tuples(
    st.sampled_from([0, 1, 15, 16, codes.FF_GAIN, FULL]), st.integers(-(2**31), 2**31)
)


@given(st.lists(st.builds(Effect, *[WORDS] * 8), max_size=16), st.lists(EVENTS), st.floats(0, 1e7))
def test_no_effect_or_event_gives_a_strength_out_of_range(effects, events, now):
    table = playing(*effects)
    for code, value in events:
        table.handle(code, value, 0)
    strengths, lasts = table.strengths(now)
    assert all(0 <= strength <= FULL for strength in strengths)
    assert lasts >= 0
    assert Effects.from_bytes(table.to_bytes()) == Effects(table.uploaded, table.gain)


def test_the_table_that_a_later_relay_reads_keeps_its_format():
    stored = bytes.fromhex("0080" + "00" * 17 + "01a00fd007fa00f401").ljust(274, b"\0")
    assert Effects.from_bytes(stored) == Effects({1: SHORT}, 0x8000)
    assert Effects.from_bytes(bytes(SIZE - 1)) == Effects()


def test_a_wave_drives_both_motors_with_twice_its_magnitude():
    raw = ff.Effect(codes.FF_PERIODIC, ff_replay=ff.Replay(length=2000, delay=5))
    shape = ff.Envelope(500, FULL, 1000, 10)
    raw.u.ff_periodic_effect = ff.Periodic(codes.FF_SINE, magnitude=-2000, envelope=shape)
    assert effect_of(raw) == Effect(4000, 4000, 5, 2000, 500, FULL, 1000, 20)
