"""Which claims can be prepared at the same time."""

from __future__ import annotations

import pytest
from draplugin import Allocation, Claim, Prepared, PreparedClaim, Refused
from draplugin.driver._overlap import refuse_overlap

from .builders import DRIVER, NODE, ref


def new_claim(
    number: int, device: str = "a", share: str | None = None, admin: bool = False
) -> Claim:
    reference = ref(number)
    allocation = Allocation("r", DRIVER, NODE, device, admin, share_id=share)
    return Claim(reference.namespace, reference.name, reference.uid, (allocation,))


def prepared_claim(
    number: int, device: str = "a", share: str | None = None, admin: bool = False, pool: str = NODE
) -> PreparedClaim:
    prepared = Prepared(device, pool, share_id=share, admin_access=admin)
    return PreparedClaim(ref(number), (prepared,))


@pytest.mark.parametrize(
    ("claim", "prepared"),
    [
        pytest.param(new_claim(1), prepared_claim(1), id="its own device again"),
        pytest.param(new_claim(1), prepared_claim(2, "b"), id="another device"),
        pytest.param(new_claim(1), prepared_claim(2, pool="other"), id="same name in another pool"),
        pytest.param(
            new_claim(1, admin=True), prepared_claim(2), id="admin access beside an owner"
        ),
        pytest.param(new_claim(1), prepared_claim(2, admin=True), id="owner beside admin access"),
        pytest.param(new_claim(1, share="s"), prepared_claim(2, share="t"), id="two shares"),
    ],
)
def test_claims_that_do_not_conflict(claim: Claim, prepared: PreparedClaim) -> None:
    refuse_overlap(claim, {prepared.ref: prepared.devices})


@pytest.mark.parametrize(
    ("claim", "prepared"),
    [
        pytest.param(new_claim(1), prepared_claim(2), id="the whole device twice"),
        pytest.param(new_claim(1, share="s"), prepared_claim(2, share="s"), id="one share twice"),
        pytest.param(new_claim(1, share="s"), prepared_claim(2), id="a share of a whole device"),
        pytest.param(new_claim(1), prepared_claim(2, share="s"), id="the whole of a shared device"),
    ],
)
def test_claims_that_conflict(claim: Claim, prepared: PreparedClaim) -> None:
    with pytest.raises(Refused, match=r"device a of pool node-1 is still prepared for .*claim-2"):
        refuse_overlap(claim, {prepared.ref: prepared.devices})
