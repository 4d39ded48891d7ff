"""Notices when the last claim of a device ends, even if its Peripheral never showed that claim."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from bluezclient import Address
from uinputrelay import Observed

from ..claims.prepared import PreparedController
from ..kinds.metadata import parse_address
from ..kinds.resource_claim import AllocatedClaim


class Releases:
    """Remembers when each device was last released by all of its claims, and when it was lent."""

    def __init__(self) -> None:
        self._claimed: set[Address] = set()
        self._times: dict[Address, float] = {}
        self._guests: set[Address] = set()
        self._last_lent: dict[Address, float] = {}

    def observe(
        self,
        prepared: Iterable[PreparedController],
        allocated: Iterable[AllocatedClaim],
        now: float,
    ) -> Mapping[Address, float]:
        """Return the time of each release that this process has seen, by device."""
        devices = (allocation.device for claim in allocated for allocation in claim.allocations)
        claimed = {record.address for record in prepared}
        claimed.update(filter(None, map(parse_address, devices)))
        self._times = self._times | dict.fromkeys(self._claimed - claimed, now)
        self._claimed = claimed
        return self._times

    def observe_guests(self, relay: Observed | None, now: float) -> Mapping[Address, float]:
        """Return when the loan of each gamepad has ended, or `now` while the relay reports it."""
        states = relay.peripherals if relay else ()
        guests = {Address(state.address) for state in states if state.guest}
        self._last_lent = self._last_lent | dict.fromkeys(self._guests | guests, now)
        self._guests = guests
        return self._last_lent
