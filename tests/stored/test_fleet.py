"""A node reads the leader and the number of a pairing that a node with another release wrote."""

from __future__ import annotations

from dataclasses import replace

from bluetooth_operator import names
from bluetooth_operator.kinds.bond_secret import parse_secret
from bluetooth_operator.kinds.lease import parse_lease

from tools.compatibility.samples import BOND
from tools.compatibility.values import NODE

from .conftest import for_each

pytestmark = for_each("lease-leader.json")


def test_the_leaders_lease_has_its_name_and_its_holder(stored) -> None:
    lease = parse_lease(stored.json("lease-leader"))
    assert (lease.name, lease.holder, lease.radios) == (names.LEADER_LEASE, NODE, set())
    assert lease.renewed == "2026-09-21T14:13:20.000000Z"


def test_a_secret_has_the_number_of_its_pairing(stored) -> None:
    assert parse_secret(stored.json("secret-numbered")) == replace(BOND, pairing=7)
