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

from .bond_secret import IDENTITY_FILE, StoredBond, identity_key

BondKey = tuple[Address, Address]  # of the radio and of the device
Digests = Mapping[str, str]


def digests(files: Mapping[str, bytes]) -> Digests:
    """Return what identifies the pairing of a bond's files, or the identity key of a radio."""
    if "info" not in files and (key := identity_key(files.get(IDENTITY_FILE, b""))):
        return {IDENTITY_FILE: hashlib.sha256(key).hexdigest()[:32]}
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
class StoredPairing:
    """The keys of a pairing, and the number and the namespace of its ticket, if they are known."""

    keys: Digests
    number: int = 0
    namespace: str = ""
    # A user has blocked the device. If its key has to be held, the block is held with it.
    is_blocked: bool = False


@dataclass(frozen=True, slots=True)
class PairingRecord:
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

    `pairing_records` has the last attempt to pair each device, until its bond is stored.
    `identities` has an entry for each radio whose identity key the operator has written.
    """

    stored: Mapping[BondKey, StoredPairing] = field(default_factory=dict)
    pairing_records: Mapping[BondKey, PairingRecord] = field(default_factory=dict)
    identities: Mapping[Address, StoredPairing] = field(default_factory=dict)

    def pairing_of(self, key: BondKey) -> StoredPairing | None:
        """Return the entry of a bond, or of an identity key if the device address is zero."""
        return self.identities.get(key[0]) if key[1] == Address.ZERO else self.stored.get(key)

    @property
    def bonds(self) -> frozenset[BondKey]:
        """All that have an entry."""
        return frozenset((*self.stored, *self.pairing_records))

    def without(self, bond: BondKey) -> Ledger:
        """The ledger after the files of a bond were removed."""
        stored = {key: pairing for key, pairing in self.stored.items() if key != bond}
        pairing_records = {
            key: pairing_record
            for key, pairing_record in self.pairing_records.items()
            if key != bond
        }
        return replace(self, stored=stored, pairing_records=pairing_records)

    def with_restored(self, bonds: Iterable[StoredBond]) -> Ledger:
        """The ledger after these bonds were written to the disk."""
        restored = {
            (bond.adapter, bond.device): StoredPairing(
                digests(bond.files), bond.pairing, bond.namespace, bond.is_blocked
            )
            for bond in bonds
        }
        pairing_records = {
            key: pairing_record
            for key, pairing_record in self.pairing_records.items()
            if key not in restored
        }
        return replace(self, stored={**self.stored, **restored}, pairing_records=pairing_records)

    def with_pairing_record(self, key: BondKey, pairing_record: PairingRecord) -> Ledger:
        """The ledger with this ticket instead of an earlier one for the same bond."""
        return replace(self, pairing_records={**self.pairing_records, key: pairing_record})
