"""Reports for a day that the datastore was restored from a snapshot, and what that has undone.

For example, a user unpairs a gamepad, and the datastore is later restored from an older snapshot.
The gamepad's Secret is then back, and the gamepad may connect again. The operator calls such a
device revived, and reports it to the user.
"""

from __future__ import annotations

import logging

from bluezclient import Address

from ..kinds.adapter import NO_PRIVACY
from ..kinds.ledger import BondKey
from ..world import Cluster, DatastoreRestore

_log = logging.getLogger(__name__)

REPORT_FOR = 24 * 3600.0  # seconds


class Restores:
    """Finds the devices that a restore of the datastore has allowed again, and lost settings.

    An older datastore snapshot can bring back an unpaired or blocked device, and can undo a radio's
    `spec.privacy`.

    A restore is noticed when the node's Lease is renewed, but a watch can show the restored objects
    before that. So the objects after a restore are compared with all states of the objects since
    the last renewal, and not only with the latest state.
    """

    def __init__(self) -> None:
        self._allowed_now: frozenset[BondKey] = frozenset()
        self._allowed_since_renewal: frozenset[BondKey] = frozenset()
        # The current `spec.privacy` of each radio that sets it. The list below contains every such
        # value that was seen since the last renewal of the Lease.
        self._privacy: dict[Address, str] = {}
        self._recent_privacy: list[tuple[Address, str]] = []
        self._is_due = False
        self._restore: DatastoreRestore | None = None

    def renewed(self, has_gone_back: bool) -> None:
        """Record that the node's Lease was read or written, and whether that revealed a restore.

        If `has_gone_back` is true, the caller has to list the objects again. `observe` then
        compares them with the earlier objects.
        """
        self._is_due |= has_gone_back
        if not self._is_due:
            self._allowed_since_renewal = self._allowed_now
            self._recent_privacy = list(self._privacy.items())

    def observe(self, cluster: Cluster | None, now: float) -> DatastoreRestore | None:
        """Return the last restore of the datastore, or None if there was none within a day.

        The result lists the devices that were unpaired or blocked before the restore and may
        connect now, and the values of `spec.privacy` that the restore has undone. While `cluster`
        is missing or stale, the previous result is returned.
        """
        if cluster is None or cluster.is_stale:
            return self._restore
        self._allowed_now = _allowed(cluster)
        known = self._restore
        at, revived = (known.at, known.revived) if known else (now - REPORT_FOR, frozenset())
        lost_privacy = self._lost_privacy(cluster)
        if self._is_due:
            at = now
            revived = revived | (self._allowed_now - self._allowed_since_renewal)
            self._is_due = False
            listed = ", ".join(sorted(str(device) for _, device in revived)) or "none"
            _log.warning(
                "the API server went back to an earlier state; devices that may connect again: %s",
                listed,
            )
        self._allowed_since_renewal &= self._allowed_now
        restore = DatastoreRestore(at, revived & self._allowed_now, lost_privacy)
        self._restore = restore if now - at < REPORT_FOR else None
        return self._restore

    def _lost_privacy(self, cluster: Cluster) -> dict[Address, str]:
        """Return each `spec.privacy` that a restore has undone and its Adapter still lacks."""
        adapters = cluster.adapters.values()
        self._privacy = {
            adapter.address: adapter.spec.privacy for adapter in adapters if adapter.spec.privacy
        }
        self._recent_privacy += self._privacy.items() - set(self._recent_privacy)
        lost = list(self._restore.lost_privacy.items()) if self._restore else []
        if self._is_due:
            lost += self._recent_privacy
        return {radio: mode for radio, mode in lost if self._privacy.get(radio, NO_PRIVACY) != mode}


def _allowed(cluster: Cluster) -> frozenset[BondKey]:
    """Return the bonds in Secrets whose device is neither blocked nor being unpaired."""
    peripherals = cluster.peripherals.values()
    barred = {
        peripheral.address
        for peripheral in peripherals
        if peripheral.metadata.deleting or not peripheral.spec.trusted
    }
    return frozenset(
        (bond.adapter, bond.device) for bond in cluster.bonds.values() if bond.device not in barred
    )
