"""Positions near the centre of an axis, for which a claim states a flat."""

from __future__ import annotations

import pytest
from uinputrelay import AbsInfo, Snapshot
from uinputrelay._forwarding.deadzones import DeadZones, dead_zones
from uinputrelay._kernel import ioctls

X, Z, RX, HAT0X = 0, 2, 3, 16
SYN, SCAN = (0, 0, 0), (4, 4, 3)


AXES = {X: AbsInfo(127, 0, 255), Z: AbsInfo(0, 0, 255), RX: AbsInfo(0, -32768, 32767)}
PAD = Snapshot("Pad", 5, 1, 1, 1, types={0: (), 1: (304, 305), 3: tuple(AXES)}, absinfo=AXES)


ZONES = {
    "a stick": ({X: 8}, {X: (8, 128)}),
    "a stick with signed positions": ({RX: 900}, {RX: (900, 0)}),
    "a trigger, which would stick when it is half pulled": ({Z: 8}, None),
    "an axis that the node does not have": ({HAT0X: 1}, None),
    "a flat of 0": ({X: 0}, None),
}


@pytest.mark.parametrize(("flats", "zones"), ZONES.values(), ids=ZONES)
def test_only_axes_that_rest_in_the_middle_have_a_dead_zone(
    flats: dict[int, int], zones: dict[int, tuple[int, int]] | None
) -> None:
    assert dead_zones(PAD, flats) == (None if zones is None else DeadZones(zones))


@pytest.mark.parametrize(
    ("position", "reported"), [(128, 128), (120, 128), (136, 128), (119, 119), (137, 137), (0, 0)]
)
def test_a_position_within_the_flat_is_reported_as_the_centre(position: int, reported: int) -> None:
    zones = DeadZones({X: (8, 128)})
    assert zones.positions({X: position, RX: position}) == {X: reported, RX: position}
    events = [(3, X, position), (3, RX, position), SCAN, SYN]
    changed = ioctls.decode(zones.events(ioctls.encode(events)))
    assert changed == [(3, X, reported), *events[1:]]
