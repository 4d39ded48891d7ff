"""What a node knows about the origin of the keys that its bluetoothd has.

The ledger is a file beside the keys and lasts as long as they do. It has digests and no key.
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from functools import lru_cache

from bluezclient import Address
from bluezclient.storage import Bond, key_digests

from .bond_secret import StoredBond

BondKey = tuple[Address, Address]  # of the radio and of the device
Digests = Mapping[str, str]


def digests(files: Mapping[str, bytes]) -> Digests:
    """What identifies the pairing that these files of a bond are from."""
    return _digests(files.get("info", b""))


@lru_cache(maxsize=1024)
def _digests(info: bytes) -> Digests:
    return key_digests(Bond(Address.ZERO, Address.ZERO, {"info": info}))


def receipt(key: BondKey, keys: Digests, *, is_held: bool = False) -> str:
    """What a node lists in its Lease when it has seen a key in a Secret.

    A restore of the datastore takes the Lease back together with the Secrets. So a receipt whose
    Secret is gone shows that somebody has deleted it.
    """
    words = (*map(str, key), *(digest for _, digest in sorted(keys.items())), str(is_held))
    return hashlib.sha256(" ".join(words).encode()).hexdigest()[:12]


@dataclass(frozen=True, slots=True)
class Pairing:
    """The keys of a pairing, and the number and the namespace of its ticket, if they are known."""

    keys: Digests
    number: int = 0
    namespace: str = ""


@dataclass(frozen=True, slots=True)
class Ticket:
    """Taken just before a device is paired for the `request` with this UID.

    `number` orders all pairings of the cluster without a clock: it is the API server's resource
    version at that instant. `had_secret`: the device had a Secret then, with the number `over`.
    `before` are the bonds that the radio had then, so any other is new.
    """

    request: str
    namespace: str
    number: int
    had_secret: bool = False
    before: Mapping[Address, Digests] = field(default_factory=dict)
    over: int = 0


@dataclass(frozen=True, slots=True)
class Ledger:
    """`stored` is the last pairing of each bond that bluetoothd and the Secret both had.

    `tickets` has the last attempt to pair each device, until its bond is stored.
    """

    stored: Mapping[BondKey, Pairing] = field(default_factory=dict)
    tickets: Mapping[BondKey, Ticket] = field(default_factory=dict)

    @property
    def bonds(self) -> frozenset[BondKey]:
        """All that have an entry."""
        return frozenset((*self.stored, *self.tickets))

    def without(self, bond: BondKey) -> Ledger:
        """The ledger after the files of a bond were removed."""
        stored = {key: pairing for key, pairing in self.stored.items() if key != bond}
        return Ledger(stored, {key: each for key, each in self.tickets.items() if key != bond})

    def with_restored(self, bonds: Iterable[StoredBond]) -> Ledger:
        """The ledger after these bonds were written to the disk."""
        restored = {
            (b.adapter, b.device): Pairing(digests(b.files), b.pairing, b.namespace) for b in bonds
        }
        tickets = {key: ticket for key, ticket in self.tickets.items() if key not in restored}
        return Ledger({**self.stored, **restored}, tickets)

    def with_ticket(self, key: BondKey, ticket: Ticket) -> Ledger:
        """The ledger with this ticket instead of an earlier one for the same bond."""
        return replace(self, tickets={**self.tickets, key: ticket})
