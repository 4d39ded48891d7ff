"""A new radio follows the privacy of the others, and no radio with bonds changes by itself."""

from dataclasses import replace

import pytest
from bluetooth_operator.names import FOLLOWED_PRIVACY_ANNOTATION
from bluetooth_operator.plan.keys.privacy import desired, records
from bluetooth_operator.plan.pairing.approval import approved_device
from bluetooth_operator.world import Privacy

from .bond_worlds import OTHER_RADIO
from .conftest import PAD, RADIO, recorded_approval


def two_radios(build, first="device", privacy="", followed="", has_bond=False, requests=()):
    """Return a World in which the first radio has the mode `first`. The rest is about the second."""
    radios = {it.dashes: build.radio(path=it.dashes, address=it) for it in (OTHER_RADIO, RADIO)}
    old = build.adapter_object() | {"spec": {"privacy": first}}
    old["metadata"]["name"] = OTHER_RADIO.dashes
    new = build.adapter_object() | {"spec": {"privacy": privacy}}
    new["metadata"]["annotations"][FOLLOWED_PRIVACY_ANNOTATION] = followed
    bonds = [build.stored()] * has_bond
    cluster = build.cluster(adapters=[old, new], peripherals=[], bonds=bonds, requests=requests)
    applied = Privacy("device", frozenset({RADIO, OTHER_RADIO}))
    world = build.world(cluster=cluster, privacy=applied)
    return replace(world, bluez=replace(world.bluez, adapters=radios))


# The facts of the second radio -> the mode of both radios, and the annotations that are written.
CASES = {
    "it is new": ({}, "device", ["device"]),
    "it has followed, and has a bond now": ({"followed": "device", "has_bond": True}, "device", []),
    "it was paired without privacy": ({"has_bond": True}, "off", []),
    "a user switches it off": ({"privacy": "off", "followed": "device"}, "off", []),
    "a user sets the same mode": ({"privacy": "device", "followed": "device"}, "device", [None]),
    "the first radio changes its mode": ({"first": "network", "followed": "device"}, "network", ["network"]),
    "the first radio loses its mode": ({"first": "", "followed": "device"}, "device", ["device"]),
}  # fmt: skip


@pytest.mark.parametrize(("facts", "mode", "written"), CASES.values(), ids=CASES)
def test_the_mode_of_two_radios(build, facts, mode, written):
    world = two_radios(build, **facts)
    assert desired(world).mode == mode
    assert [action.value for action in records(world)] == written


@pytest.mark.parametrize("text", ["on", "Device", "device ", "device\n[Policy]\nAutoEnable=true"])
def test_an_annotation_that_is_not_a_mode_never_reaches_the_settings_of_bluetoothd(build, text):
    assert desired(two_radios(build, first="", followed=text)) == Privacy()


@pytest.mark.parametrize(("followed", "approved"), [("", None), ("device", PAD)])
def test_the_first_pairing_waits_until_the_followed_mode_is_recorded(build, followed, approved):
    request = build.request_object(PAD.colons, phase="Open", conditions=recorded_approval())
    world = two_radios(build, followed=followed, requests=[request])
    assert approved_device(world, *world.objects.requests) == approved


def test_privacy_does_not_change_while_the_adapter_of_a_radio_is_unread(build):
    world = two_radios(build, first="", privacy="device")
    adapters = {OTHER_RADIO: world.objects.adapters[OTHER_RADIO]}
    cluster = replace(world.cluster, adapters=adapters, radios=frozenset(adapters))
    assert desired(replace(world, cluster=cluster)) == world.privacy


def test_an_adapter_with_a_malformed_spec_is_not_recorded_as_a_follower(build):
    assert list(records(two_radios(build, privacy=False))) == []
