"""Watching a gamepad for idleness reads none of the nodes that a game usually leaves unclaimed."""

import pytest
from inputid import codes
from uinputrelay import AbsInfo, Snapshot
from uinputrelay._forwarding import use


def node(keys, props=()):
    axes = {code: AbsInfo(0, 0, 255) for code in (codes.ABS_X, codes.ABS_Y)}
    types = {codes.EV_SYN: (), codes.EV_KEY: keys, codes.EV_ABS: tuple(axes)}
    return Snapshot("Node", 5, 1, 2, 3, props=props, types=types, absinfo=axes)


@pytest.mark.parametrize(
    ("snapshot", "types"),
    [
        (node((codes.BTN_SOUTH,)), use.TYPES),
        (node((), (codes.INPUT_PROP_ACCELEROMETER,)), frozenset()),
        (node((codes.BTN_LEFT, codes.BTN_TOOL_FINGER, codes.BTN_TOUCH)), frozenset()),
    ],
    ids=["buttons and sticks", "motion sensors", "touchpad"],
)
def test_only_a_node_whose_use_polling_could_miss_is_read(snapshot, types):
    assert use.counted_types(snapshot) == types
