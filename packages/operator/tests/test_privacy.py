"""When bluetoothd is restarted for `Adapter.spec.privacy`, and when a radio is switched on."""

from dataclasses import replace

import pytest
from bluetooth_operator.plan.actions import SetPowered, SetPrivacy
from bluetooth_operator.plan.keys.privacy import conflict
from bluetooth_operator.plan.plan import plan
from bluetooth_operator.plan.radios.not_ready_reasons import radio_problem
from bluetooth_operator.world import Privacy
from bluezclient import Address

RADIOS = (Address("04:4A:69:66:92:27"), Address("04:4A:69:66:92:28"))
ONE, BOTH = Privacy("device", frozenset(RADIOS[:1])), Privacy("device", frozenset(RADIOS))


def world_with(build, modes, applied):
    radios, objects = {}, []
    for address, mode in zip(RADIOS, modes, strict=False):
        radios[address.dashes] = build.radio(path=address.dashes, address=address, powered=False)
        objects.append(build.adapter_object() | {"spec": {"privacy": mode} if mode else {}})
        objects[-1]["metadata"]["name"] = address.dashes
    world = build.world(cluster=build.cluster(adapters=objects, peripherals=[]), privacy=applied)
    return replace(world, bluez=replace(world.bluez, adapters=radios))


# The modes of the radios, what bluetoothd has -> what it gets, and whether that is a conflict.
CASES = {
    "not set": ([""], Privacy(), None, False),
    "switched on": (["device"], Privacy(), ONE, False),
    "applied": (["device"], ONE, None, False),
    "switched off": (["off"], ONE, Privacy(), False),
    "a second radio needs its key": (["device", "device"], ONE, BOTH, False),
    "a radio is unplugged": (["device"], BOTH, None, False),
    "all are unplugged": ([], BOTH, None, False),
    "the radios differ": (["device", "network"], ONE, Privacy(), True),
}


@pytest.mark.parametrize(("modes", "applied", "wanted", "differ"), CASES.values(), ids=CASES)
def test_no_radio_is_switched_on_before_bluetoothd_has_the_setting(
    build, modes, applied, wanted, differ
):
    world = world_with(build, modes, applied)
    actions = [a for a in plan(world).actions if isinstance(a, SetPrivacy | SetPowered)]
    powered = [SetPowered(radio, True) for radio in RADIOS[: len(modes)]]
    assert actions == (powered if wanted is None else [SetPrivacy(wanted)])
    assert [each.reason for each in conflict(world)] == ["PrivacyConflict"] * differ


def test_a_key_that_cannot_be_read_is_the_problem_of_the_radio(build):
    failures = {SetPrivacy(ONE).target: "Secret x cannot be read"}
    world = replace(world_with(build, ["device"], Privacy()), failures=failures)
    reason, message = radio_problem(world, RADIOS[0])
    assert (reason, "Secret x cannot be read" in message) == ("BondsNotLoaded", True)
