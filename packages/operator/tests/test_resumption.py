"""A restarted operator opens the HID channels that an interrupted pairing has left closed."""

from __future__ import annotations

from dataclasses import replace

import pytest
from bluetooth_operator.plan.actions import OpenInput
from bluetooth_operator.plan.plan import plan
from uinputrelay import Observed, PeripheralState

from .conftest import PAD, RADIO, Build, mirror, observed, pad, radio
from .test_pairing_requests import open_request, status_of

HID_OVER_GATT = "00001812-0000-1000-8000-00805f9b34fb"


def interrupted(build, spec=None, phase="Open", **changes):
    request = open_request(build, PAD.colons, peripheral=PAD.dashes)
    request["status"]["phase"] = phase
    peripheral = build.paired_peripheral() | build.peripheral_object(**(spec or {}))
    bond = build.stored()
    facts = {
        "device": pad(connected=False),
        "relay": observed(),
        "cluster": build.cluster(requests=[request], bonds=[bond], peripherals=[peripheral]),
        "bond_files": {(RADIO, PAD): bond.files},
    }
    return build.world(**(facts | changes))


def openings(world):
    return [action for action in plan(world).actions if isinstance(action, OpenInput)]


OPENED = {
    "the link has ended": {},
    "the link still exists": {"device": pad()},
    "it is not trusted yet": {"device": pad(trusted=False)},
    "it has mirrors from an earlier pairing": {"relay": observed(mirror(connected=False))},
    "an earlier pairing was finished": {"finished_pairings": {PAD: "uid-earlier"}},
}
LEFT_ALONE = {
    "it has input": {"device": pad(), "relay": observed(mirror())},
    "the request has ended": {"phase": "Paired"},
    "the pairing still runs": {"windows": Build().window(approved=PAD, bonding=PAD)},
    "it is an LE device": {"device": pad(uuids=frozenset({HID_OVER_GATT}))},
    "it is blocked": {"spec": {"trusted": False}},
    "it is being unpaired": {"spec": {"deleting": True}},
    "it is on a cable": {"relay": Observed((PeripheralState(PAD.colons, on_usb=True),))},
    "the radio is off": {"adapter": radio(powered=False)},
}


@pytest.mark.parametrize("changes", OPENED.values(), ids=OPENED)
def test_the_request_is_paired_only_after_one_attempt_to_open_hid(build, changes):
    world = interrupted(build, **changes)
    assert openings(world) == [OpenInput(RADIO, PAD, "uid-pad")]
    assert status_of(world).phase == "Open"
    finished = replace(world, finished_pairings={PAD: "uid-pad"})
    assert openings(finished) == []
    assert status_of(finished).phase == "Paired"


@pytest.mark.parametrize("changes", LEFT_ALONE.values(), ids=LEFT_ALONE)
def test_no_other_device_is_called(build, changes):
    assert openings(interrupted(build, **changes)) == []
