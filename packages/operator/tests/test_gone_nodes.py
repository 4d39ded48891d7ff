"""The leader acts only for radios whose operator is gone, and never lets an unpaired key return."""

import pytest
from bluetooth_operator.plan.actions import FinishUnpairing, IfAbandoned
from bluetooth_operator.plan.gone_nodes import leader
from bluetooth_operator.world import Uninstall

from .bond_worlds import OTHER_RADIO
from .conftest import PAD, RADIO, recorded_approval

ALONE = {"node-1": frozenset()}
APPROVED = {"device": PAD.colons, "phase": "Open", "conditions": recorded_approval()}


def actions(build, *, deleting=False, request=None, operators=ALONE, **changes):
    """What the leader on node-1 does, if the radio was last seen on node-2."""
    cluster = build.cluster(
        adapters=[build.adapter_object(node="node-2", powered=True)],
        peripherals=[build.peripheral_object(deleting)],
        requests=[] if request is None else [build.request_object(**request)],
    )
    return list(leader(build.world(adapter=None, cluster=cluster, operators=operators, **changes)))


@pytest.mark.parametrize(
    ("facts", "is_finished"),
    [
        ({}, True),
        ({"deleting": False}, False),
        ({"uninstall": Uninstall()}, False),
        ({"request": APPROVED}, False),
        ({"request": APPROVED | {"phase": "Failed"}}, True),
        ({"request": APPROVED | {"conditions": []}}, True),
        ({"request": APPROVED | {"device": OTHER_RADIO.colons}}, True),
        ({"request": APPROVED | {"adapter": OTHER_RADIO.dashes}}, True),
    ],
)
def test_the_key_of_a_gone_node_is_deleted_once_no_request_could_store_it_again(
    build, facts, is_finished
):
    planned = actions(build, **{"deleting": True} | facts)
    assert any(isinstance(it.action, FinishUnpairing) for it in planned) is is_finished


def test_each_action_is_checked_against_the_leases_first(build):
    planned = actions(build, request=APPROVED)
    assert {(type(it), it.adapter, it.node) for it in planned} == {(IfAbandoned, RADIO, "node-2")}
    assert {it.action.resource.kind for it in planned} == {
        "Adapter",
        "Peripheral",
        "PairingRequest",
    }


@pytest.mark.parametrize("operators", [None, ALONE | {"node-2": frozenset()}])
def test_nothing_is_done_without_the_lead_or_for_a_node_that_has_an_operator(build, operators):
    assert actions(build, deleting=True, request=APPROVED, operators=operators) == []


@pytest.mark.parametrize(("radios", "is_answered"), [((), True), ((OTHER_RADIO,), False)])
def test_a_request_for_a_radio_without_an_adapter_is_left_to_a_node_that_has_it(
    build, radios, is_answered
):
    operators = ALONE | {"node-2": frozenset(radios)}
    assert (
        bool(actions(build, request={"adapter": OTHER_RADIO.dashes}, operators=operators))
        is is_answered
    )


@pytest.mark.parametrize(("deleting", "phase"), [(True, "Failed"), (False, "Open")])
def test_unpairing_ends_the_open_request_of_a_gone_node(build, deleting, phase):
    # The device advertised a private address, so only the status has its own.
    request = APPROVED | {"device": OTHER_RADIO.colons, "peripheral": PAD.dashes}
    planned = (it.action for it in actions(build, deleting=deleting, request=request))
    assert [it.status.phase for it in planned if it.resource.kind == "PairingRequest"] == [phase]


def test_only_the_leader_refuses_a_request_for_an_unknown_radio(build):
    assert actions(build, request={"adapter": OTHER_RADIO.dashes}, operators=None) == []


def test_the_leader_reports_its_namespace_for_a_gone_node_so_that_an_old_one_can_be_deleted(build):
    planned = (it.action for it in actions(build))
    (write,) = (it for it in planned if it.resource.kind == "Peripheral")
    assert write.status.operator_namespace == "bluetooth-system"
