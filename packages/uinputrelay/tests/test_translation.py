"""Which gamepads can feed each other's mirrors, and what their events become."""

from dataclasses import replace
from itertools import permutations

import pytest
from uinputrelay import AbsInfo, can_exchange, has_analog_triggers, has_common_layout
from uinputrelay._forwarding.translation import translation
from uinputrelay._kernel.ioctls import decode
from uinputrelay._kernel.state import State
from uinputrelay._mirrors.layouts import layout_of

from . import gamepads
from .gamepads import COMMON, DUALSENSE, DUALSHOCK, M30, SWITCH, X_INPUT, XBOX, XBOX_ONE
from .pipes import raw

KEY, ABS, SYN = 1, 3, (0, 0, 0)
CLONE = replace(DUALSENSE, vendor=0x1234)


def named(gamepad, *names):
    return [replace(gamepad, name=name) for name in names]


PAIRS = {
    "two makers": (DUALSENSE, XBOX, True),
    "two of an unknown model": (CLONE, CLONE, True),
    "two Switch Pro": (SWITCH, SWITCH, True),
    "a Switch Pro": (SWITCH, DUALSENSE, True),
    "a Switch Pro under hid-generic": (replace(SWITCH, types=XBOX.types), DUALSENSE, False),
    "a clone of it with another name": (replace(SWITCH, name="Lic Pro Controller"), SWITCH, False),
    "known codes with unknown ids": (CLONE, DUALSENSE, False),
    "equal codes with other ids": (CLONE, replace(CLONE, product=1), False),
    "known ids under hid-generic": (gamepads.GENERIC_DUALSENSE, DUALSENSE, False),
    "known ids under xpadneo": (gamepads.XPADNEO, XBOX, False),
    "an M30 and a DualSense": (M30, DUALSENSE, False),
    "an M30 and the model whose ids it has": (M30, X_INPUT, False),
    "two M30": (M30, replace(M30, name="8Bitdo M30 gamepad"), True),
    "an M30 and an arcade stick": (M30, replace(M30, name="8Bitdo NES30 Arcade(x)"), False),
    "an unknown clone of an Xbox pad": (replace(XBOX, name="Fight Stick"), XBOX, False),
    "an unknown clone of a DualShock": (replace(DUALSHOCK, name="Fight Stick"), DUALSHOCK, False),
    "two models with one unknown id": (*named(CLONE, "PG-9076", "PG-9021"), False),
    "two Stadia controllers": (*named(CLONE, "StadiaJJPL-fc51", "StadiaNT2K-2088"), True),
    "two GameSir": (*named(CLONE, "Gamesir-G5_1A2B", "Gamesir-G5_03FF"), True),
    "an axis without a range": (
        replace(XBOX, absinfo={**XBOX.absinfo, 0: AbsInfo(0, 0, 0)}),
        DUALSENSE,
        False,
    ),
}


@pytest.mark.parametrize(("one", "other", "expected"), PAIRS.values(), ids=PAIRS)
def test_only_known_or_equal_gamepads_are_exchanged(one, other, expected):
    assert can_exchange(one, other) is can_exchange(other, one) is expected


@pytest.mark.parametrize(
    "gamepad",
    [
        *named(DUALSENSE, "Wireless Controller", "DualSense Edge Wireless Controller"),
        *named(DUALSHOCK, "Sony Interactive Entertainment Wireless Controller"),
        *named(XBOX, "Xbox Wireless Controller 4416226D773F", "bluez-hog-device"),
        *named(X_INPUT, "Xbox Wireless Controller", "GuliKit Controller XW"),
        *named(X_INPUT, "8Bitdo SF30 Pro", "8Bitdo SN30 Pro", "8BitDo Pro 2"),
        *named(SWITCH, "Nintendo Switch Pro Controller", "Nintendo Co., Ltd. Pro Controller"),
    ],
    ids=lambda gamepad: gamepad.name,
)
def test_a_translated_model_is_recognised_by_each_of_its_names(gamepad):
    assert has_common_layout(gamepad)


def test_the_switch_pro_is_the_only_common_model_without_analog_triggers():
    assert [pad for pad in (*COMMON, M30) if not has_analog_triggers(pad)] == [SWITCH, M30]


@pytest.mark.parametrize("pair", [(XBOX, XBOX), (SWITCH, SWITCH), (DUALSENSE, DUALSHOCK)])
def test_events_that_mean_the_same_are_not_translated(pair):
    assert translation(*pair) is None


EVENTS = {
    "square is X": (DUALSENSE, XBOX, (KEY, 308, 1), [(KEY, 307, 1)]),
    "Y is the triangle": (XBOX, DUALSENSE, (KEY, 308, 0), [(KEY, 307, 0)]),
    "the right stick": (DUALSENSE, XBOX, (ABS, 3, 255), [(ABS, 2, 65535)]),
    "a stick at rest": (XBOX, DUALSENSE, (ABS, 0, 32768), [(ABS, 0, 128)]),
    "above the range": (DUALSENSE, XBOX, (ABS, 0, 2**31 - 1), [(ABS, 0, 65535)]),
    "below the range": (XBOX, DUALSENSE, (ABS, 1, -(2**31)), [(ABS, 1, 0)]),
    "the d-pad": (X_INPUT, XBOX, (ABS, 17, -1), [(ABS, 17, -1)]),
    "a light pull": (XBOX, DUALSENSE, (ABS, 10, 200), [(ABS, 2, 50), (KEY, 312, 0)]),
    "a full pull": (XBOX, DUALSENSE, (ABS, 9, 1023), [(ABS, 5, 255), (KEY, 313, 1)]),
    "a trigger's button is not a stick's": (DUALSENSE, X_INPUT, (KEY, 312, 1), []),
    "Nintendo's Y is Microsoft's X": (SWITCH, XBOX, (KEY, 308, 1), [(KEY, 307, 1)]),
    "a signed stick at rest": (SWITCH, DUALSENSE, (ABS, 3, 0), [(ABS, 3, 128)]),
    "to a signed stick at rest": (XBOX, SWITCH, (ABS, 2, 32768), [(ABS, 3, 0)]),
    "ZL is a full pull": (SWITCH, DUALSENSE, (KEY, 312, 1), [(ABS, 2, 255), (KEY, 312, 1)]),
    "ZR is released": (SWITCH, XBOX, (KEY, 313, 0), [(ABS, 9, 0)]),
    "less than half a pull is not ZL": (DUALSENSE, SWITCH, (ABS, 2, 127), [(KEY, 312, 0)]),
    "half a pull is ZL": (DUALSENSE, SWITCH, (ABS, 2, 128), [(KEY, 312, 1)]),
    "Capture is lost": (SWITCH, XBOX, (KEY, 309, 1), []),
    "Share is lost": (XBOX, DUALSENSE, (KEY, 167, 1), []),
    "View of the Xbox One S": (XBOX_ONE, X_INPUT, (KEY, 158, 1), [(KEY, 310, 1)]),
    "its second code of Home": (XBOX_ONE, X_INPUT, (KEY, 316, 1), [(KEY, 139, 1)]),
}


@pytest.mark.parametrize(("gamepad", "mirror", "event", "expected"), EVENTS.values(), ids=EVENTS)
def test_a_control_arrives_as_the_same_control(gamepad, mirror, event, expected):
    assert decode(translation(gamepad, mirror).events(raw(event, SYN))) == [*expected, SYN]


@pytest.mark.parametrize(("gamepad", "mirror"), list(permutations(COMMON, 2)))
def test_each_model_can_feed_each_mirror_and_finds_its_state_there(gamepad, mirror):
    assert has_common_layout(gamepad)
    assert can_exchange(gamepad, mirror)
    if (between := translation(gamepad, mirror)) is None:
        return
    for rule in between.rules:
        kind, code, value = rule.apply(rule.source.high)
        assert code in mirror.codes(kind)
        shown = State(keys=frozenset({code})) if kind == KEY else State(axes={code: value})
        own = between.state_of_gamepad(shown)
        moved = {code: value for code, value in own.axes.items() if value}
        if kind == KEY and code in layout_of(mirror).trigger_buttons and mirror is not SWITCH:
            assert (own.keys, moved) == (set(), {}), "the trigger's axis has its state"
        elif rule.source.kind == ABS:
            assert moved == {rule.source.code: rule.source.high}
        else:
            assert len(own.keys) == 1


def test_a_released_button_of_the_mirror_is_a_trigger_at_rest():
    """Otherwise a trigger that is held while the gamepad changes its player would be lost."""
    assert translation(XBOX, SWITCH).state_of_gamepad(State()) == State(axes={10: 0, 9: 0})
