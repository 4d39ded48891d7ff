"""A radio is named "Nintendo" from the approval of a Switch controller until it is unpaired."""

import pytest
from bluetooth_operator.plan.actions import SetAdapterAlias
from bluetooth_operator.plan.plan import plan

from .conftest import PAD, RADIO
from .test_pairing_requests import open_request

DEFAULT = "BlueZ 5.87"
NEW = {"paired": False, "bonded": False, "connected": False}


def world_of(build, *, alias="", current=DEFAULT, device=None, **objects):
    adapter = build.adapter_object() | {"spec": {"alias": alias}}
    cluster = build.cluster(adapters=[adapter], **objects)
    radio = build.radio(name=DEFAULT, alias=current)
    return build.world(cluster=cluster, adapter=radio, device=device)


def new_names(world):
    return [action.alias for action in plan(world).actions if isinstance(action, SetAdapterAlias)]


@pytest.mark.parametrize(
    ("device", "is_renamed"),
    [
        ({"name": "Pro Controller"}, True),
        ({"name": "Joy-Con (L)"}, True),
        ({"name": None}, True),
        ({"name": None, "class_of_device": 0x240404}, False),
        ({"name": "DualSense Wireless Controller"}, False),
    ],
    ids=str,
)
def test_an_approval_renames_the_radio(build, device, is_renamed):
    pad = build.pad(**NEW, **device)
    world = world_of(build, device=pad, requests=[open_request(build, PAD.colons)])
    assert new_names(world) == ["Nintendo"] * is_renamed


@pytest.mark.parametrize(
    ("approved", "status", "names"),
    [
        (PAD.colons, {}, []),
        ("", {}, [""]),
        ("11:22:33:44:55:66", {}, [""]),
        (PAD.colons, {"phase": "Expired", "finishedAt": "2027-01-15T07:59:59Z"}, [""]),
    ],
    ids=["between two attempts", "only seen", "another is approved", "never paired"],
)
def test_the_name_lasts_as_long_as_the_approval(build, approved, status, names):
    seen = [{"address": PAD.colons, "name": "Pro Controller"}]
    request = open_request(build, approved, seen=seen)
    request["status"] |= status
    assert new_names(world_of(build, current="Nintendo", requests=[request])) == names


def test_the_name_lasts_until_the_controller_is_unpaired(build):
    pad = build.pad(name="Gamepad", modalias="usb:v057Ep2009d0001")
    assert new_names(world_of(build, device=pad, bonds=[build.stored()])) == ["Nintendo"]
    assert new_names(world_of(build, current="Nintendo")) == [""]


def test_the_name_stays_while_the_bond_is_only_in_its_secret(build):
    bond = build.stored(files={"info": b"[General]\nName=Joy-Con (R)\n"})
    assert not new_names(world_of(build, current="Nintendo", bonds=[bond]))


@pytest.mark.parametrize("alias", ["", "Den"])
def test_the_name_of_the_administrator_is_kept_and_delays_no_pairing(build, alias):
    pad = build.pad(**NEW, name="Pro Controller")
    world = world_of(build, alias=alias, device=pad, requests=[open_request(build, PAD.colons)])
    assert new_names(world) == [alias or "Nintendo"]
    (window,) = plan(world).windows
    assert (window.adapter, window.has_chosen_name) == (RADIO, bool(alias))
