"""Derives what a Peripheral shows about its loan: `status.guest` and the condition Guest."""

from __future__ import annotations

from bluezclient import Address

from ...kinds.conditions import Condition, condition
from ...kinds.peripheral import MAX_PODS, GuestStatus, Peripheral
from ...kinds.reasons import Reason
from ...world import World
from .loans import Loan, loan_of, verdicts
from .player_numbers import player_of

GUEST = "Guest"


def guest_status(world: World, peripheral: Peripheral) -> GuestStatus | None:
    """Return the claim to which a gamepad is lent and the pods of that claim, or None."""
    loan = loan_of(world, peripheral.address)
    if loan is None:
        return None
    if world.allocated is None:
        return peripheral.status.guest  # no other loan can exist until the claims are listed
    pods = (pod for claim in world.allocated if claim.ref == loan.claim for pod in claim.pods)
    return GuestStatus(str(loan.claim), tuple(sorted(pods)[:MAX_PODS]))


def guest_condition(world: World, address: Address) -> Condition | None:
    """Return the condition Guest of a free gamepad, or None if no claim here takes guests."""
    verdict = verdicts(world).get(address)
    if verdict is None:
        return None
    if not isinstance(verdict, Loan):
        return condition(GUEST, None if verdict.reason == Reason.PENDING else False, *verdict)
    claim = verdict.claim
    if not world.relay_state(address).guest:
        message = f"The gamepad is lent to claim {claim}, but the relay has not confirmed that yet."
        return condition(GUEST, None, Reason.PENDING, message)
    if player := player_of(world, address):
        message = f"The gamepad is player {player} in claim {claim}, as a guest."
        return condition(GUEST, True, Reason.PLAYING, message)
    if world.relay_state(address).can_join:
        message = f"Press a button, and the gamepad takes a free player of claim {claim}."
        return condition(GUEST, True, Reason.READY, message)
    message = (
        f"Every player that the gamepad could take in claim {claim} is taken. Switch another"
        " gamepad off, and then press a button."
    )
    return condition(GUEST, True, Reason.WAITING, message)
