"""A fuzz or a flat for one model does not silence the axis of another model."""

import pytest
from uinputrelay import Axis, DesiredNode, DesiredPeripheral, DesiredState

from .gamepads import DUALSENSE, XBOX
from .test_plan import planned

X, Z, GAS, HAT0X = 0, 2, 9, 16
SETTINGS = {
    "the zone of an Xbox pad": (XBOX, X, Axis(flat=3300), Axis(flat=3300)),
    "that zone on a DualSense": (DUALSENSE, X, Axis(4, 3300), Axis(4, None)),
    "a zone that the stick can just leave": (DUALSENSE, X, Axis(flat=126), Axis(flat=126)),
    "a zone that reaches one end": (DUALSENSE, X, Axis(flat=127), Axis()),
    "a trigger with the code of a stick": (DUALSENSE, Z, Axis(flat=3300), Axis()),
    "a trigger with a shorter range": (XBOX, GAS, Axis(flat=3300), Axis()),
    "a hat": (XBOX, HAT0X, Axis(1, 1), Axis()),
    "no filter on a hat": (XBOX, HAT0X, Axis(0, 0), Axis(0, 0)),
    "the fuzz of an Xbox pad": (DUALSENSE, X, Axis(1000, 13), Axis(None, 13)),
}


@pytest.mark.parametrize(("gamepad", "code", "asked", "applied"), SETTINGS.values(), ids=SETTINGS)
def test_only_what_fits_the_axis_is_applied(gamepad, code, asked, applied):
    pad = DesiredPeripheral("AA", None, (DesiredNode(gamepad, None),), axes={code: asked})
    (node,) = planned(DesiredState((pad,)), snapshots=[gamepad]).nodes.values()
    assert node.target.axes == {code: applied}
