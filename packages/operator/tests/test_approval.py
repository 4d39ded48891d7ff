"""Which device a namespace may pair, and what a blocked device cannot do."""

from dataclasses import replace

import pytest
from bluetooth_operator import names
from bluetooth_operator.plan.actions import Adopt, FinishUnpairing, SetBlocked, SetPowered
from bluetooth_operator.plan.claims.relay_state import desired_state
from bluetooth_operator.plan.claims.resource_slice import devices
from bluetooth_operator.plan.controllers.blocking import devices_to_block
from bluetooth_operator.plan.pairing.approval import approved_device
from bluetooth_operator.plan.pairing.open_request_limit import MAX_OPEN, has_to_wait
from bluetooth_operator.plan.pairing.window import desired_windows
from bluetooth_operator.plan.peripherals import peripherals
from bluetooth_operator.plan.radios.adapters import adapters
from bluetooth_operator.world import Uninstall
from draplugin import ClaimRef

from .bond_worlds import ELSEWHERE, ON_DISK, OTHER_RADIO, THEIRS, world_with
from .conftest import PAD, RADIO, claim, recorded_approval

OURS, OTHERS = claim(), replace(claim("c2"), claim=ClaimRef("theirs", "claim", "c2"))
KNOWN = {"files": ON_DISK, "request": "uid-earlier"}
CASES = {
    "a new device": ({"device": None}, True),
    "its own device": ({"secret": KNOWN}, True),
    "its own device, which another namespace uses": ({"secret": KNOWN, "prepared": (OTHERS,)}, True),
    "the device of another namespace": ({"secret": KNOWN | THEIRS}, False),
    "the same, although it uses it": ({"secret": KNOWN | THEIRS, "prepared": (OURS,)}, False),
    "no owner, and only it uses the device": ({"prepared": (OURS,)}, True),
    "no owner, and both use the device": ({"prepared": (OURS, OTHERS)}, False),
    "the owner is not read yet": ({"unread": True}, False),
    "the owner may have changed": ({"api_reachable": False}, False),
    "the stored key is not loaded yet": ({"secret": KNOWN, "device": None}, False),
    "it is being unpaired": ({"peripheral": RADIO, "deleting": True}, False),
    "the approval is not recorded": ({"request": {}}, False),
}  # fmt: skip


@pytest.mark.parametrize(("facts", "is_approved"), CASES.values(), ids=CASES)
def test_whether_a_request_may_pair_its_device(build, facts, is_approved):
    world = world_with(build, **{"request": {"conditions": recorded_approval()}} | facts)
    assert approved_device(world, *world.objects.requests) == (PAD if is_approved else None)


def blocked(build, **changes):
    cluster = build.cluster(peripherals=[build.peripheral_object(trusted=False)])
    return build.world(**{"device": build.pad(), "cluster": cluster} | changes)


def test_a_blocked_controller_is_not_offered_to_the_scheduler(build):
    (pad,) = (it for it in devices(blocked(build)) if it.name == PAD.dashes)
    assert [(it.key, it.effect) for it in pad.taints] == [(names.TAINT_NO_INPUT_NODE, "NoSchedule")]


@pytest.mark.parametrize(
    ("is_blocked", "action"),
    [(False, SetBlocked(RADIO, PAD, True)), (True, SetPowered(RADIO, True))],
)
def test_a_radio_is_switched_on_only_after_the_device_is_blocked(build, is_blocked, action):
    world = blocked(build, device=build.pad(blocked=is_blocked), adapter=build.radio(powered=False))
    assert [it for it in adapters(world) if isinstance(it, SetBlocked | SetPowered)] == [action]
    assert list(devices_to_block(world, OTHER_RADIO)) == []


@pytest.mark.parametrize(
    ("window", "is_unblocked"), [({}, True), ({"approved": OTHER_RADIO}, False)]
)
def test_unblocking_waits_for_a_pairing_which_its_restart_would_end(build, window, is_unblocked):
    world = build.world(device=build.pad(blocked=True), windows=build.window(**window))
    assert (SetBlocked(RADIO, PAD, False) in list(peripherals(world))) is is_unblocked


@pytest.mark.parametrize(
    ("spec", "is_grabbed"), [(None, True), ({}, True), ({"sharedWithNode": True}, False)]
)
def test_the_node_gets_the_input_of_a_device_only_if_its_peripheral_says_so(
    build, spec, is_grabbed
):
    known = [] if spec is None else [build.peripheral_object(**spec)]
    world = build.world(
        device=build.pad(), cluster=build.cluster(peripherals=known, bonds=[build.stored()])
    )
    assert [it.exclusive for it in desired_state(world).peripherals] == [is_grabbed]


OPEN = {"conditions": recorded_approval(), "windowClosesAt": "2027-01-15T08:02:00Z"}


@pytest.mark.parametrize(
    ("facts", "is_open"),
    [
        ({"device": None}, True),
        ({"request": OPEN | {"windowClosesAt": "2027-01-15T07:59:59Z"}}, False),
        ({"request": OPEN | {"phase": "Expired"}}, False),
        ({"adapter": None}, False),
        # After a restart of the operator a second pairing would remove the new key.
        ({"pairing_record": {}}, False),
    ],
)
def test_a_window_is_open_only_while_its_request_needs_it(build, facts, is_open):
    assert bool(list(desired_windows(world_with(build, **{"request": OPEN} | facts)))) is is_open


def test_a_deleted_request_opens_no_window(build):
    request = build.request_object(phase="Open", **OPEN)
    request["metadata"]["deletionTimestamp"] = "2027-01-15T08:00:00Z"
    assert list(desired_windows(build.world(cluster=build.cluster(requests=[request])))) == []


@pytest.mark.parametrize(
    ("others", "waits"),
    [
        ({"phase": "Open"}, True),
        ({"phase": "Open", "namespace": "theirs"}, False),
        ({"phase": "Open", "adapter": OTHER_RADIO.dashes}, False),
        ({"phase": "Expired"}, False),
        ({}, False),
    ],
)
def test_a_namespace_has_a_limit_of_its_own_for_open_windows(build, others, waits):
    later = [build.request_object(name=f"other-{n}", **others) for n in range(MAX_OPEN)]
    world = build.world(cluster=build.cluster(requests=[build.request_object(), *later]))
    assert has_to_wait(world, world.objects.requests[0]) is waits


@pytest.mark.parametrize(
    ("facts", "is_created"),
    [
        ({"pairing_record": {}, "request": {}}, True),
        ({"secret": {"files": ON_DISK}}, True),
        ({"secret": {"files": ON_DISK}, "unread": True}, False),
        ({"secret": ELSEWHERE, "pairing_record": {}, "request": {}}, False),
    ],
)
def test_a_peripheral_is_created_only_for_a_secret_or_an_open_request(build, facts, is_created):
    adopted = [it for it in peripherals(world_with(build, **facts)) if isinstance(it, Adopt)]
    assert [it.precondition is not None for it in adopted] == [True] * is_created


@pytest.mark.parametrize(
    ("facts", "is_finished"),
    [({}, True), ({"uninstall": Uninstall()}, False), ({"secret": ELSEWHERE}, False)],
)
def test_a_deleted_peripheral_without_a_bond_here_may_still_have_a_key(build, facts, is_finished):
    """Its whole kind may be deleted, which keeps the keys, or another radio has it."""
    world = world_with(build, device=None, peripheral=RADIO, deleting=True, **facts)
    assert any(isinstance(it, FinishUnpairing) for it in peripherals(world)) is is_finished
