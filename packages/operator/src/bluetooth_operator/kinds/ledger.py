"""The ledger and the receipts, with which a node remembers where its keys came from.

Suppose that a node finds key A for a gamepad on its disk, and key B in the gamepad's Secret. The
keys do not show which is newer. The ledger records the key that the disk and the Secret last had in
common. If that is B, the key on disk has changed since, and has to be saved. If it is A, the Secret
has changed, and the pairing numbers show whether B is from a later pairing or from an old backup.
The ledger also contains a `PairingRecord` for each pairing whose key is not saved yet.

The ledger is a file beside bluetoothd's keys, and lasts as long as they do: in the operator's pod,
it survives a restart of the container and ends with the pod. It contains only digests, and never a
key.

A restore of the datastore does not change the ledger, so the ledger cannot show whether the
datastore still knows about a key. The receipts in the node's Lease show that; see `receipt`.
`plan.keys.bond_states` makes its decisions from both.
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from functools import lru_cache

from bluezclient import Address
from bluezclient.storage import Bond, key_digests

from .bond_secret import IDENTITY_FILE, StoredBond, identity_key
from .restrictions import Restrictions

# Identifies a bond: the address of the radio and the address of the device. A variable `key` of
# this type is not a cryptographic key.
BondKey = tuple[Address, Address]
# A hash of each secret key of a bond, by the name of the key's group in bluetoothd's file `info`.
Digests = Mapping[str, str]


def digests(files: Mapping[str, bytes]) -> Digests:
    """Return hashes of the secret keys in a bond's files, or in a radio's identity key file.

    The hashes identify a pairing without revealing a key. The result is empty if there is no key.
    """
    if "info" not in files and (key := identity_key(files.get(IDENTITY_FILE, b""))):
        return {IDENTITY_FILE: hashlib.sha256(key).hexdigest()[:32]}
    return _digests(files.get("info", b""))


@lru_cache(maxsize=1024)
def _digests(info: bytes) -> Digests:
    return key_digests(Bond(Address.ZERO, Address.ZERO, {"info": info}))


def receipt(key: BondKey, keys: Digests, *, is_held: bool = False) -> str:
    """Return the receipt for a key: a short hash that a node lists in its Lease.

    The node lists it after it has seen the key in a Secret. A restore of the datastore rolls back
    the Lease together with the Secrets. So if the Lease lists a receipt and the Secret is missing,
    somebody has deleted the Secret. `is_held` gives a different receipt, for a copy of the key that
    waits in a separate Secret for a user's decision.
    """
    words = (*map(str, key), *(digest for _, digest in sorted(keys.items())), str(is_held))
    return hashlib.sha256(" ".join(words).encode()).hexdigest()[:12]


@dataclass(frozen=True, slots=True)
class StoredPairing:
    """A node's record of a key that was both on its disk and in the key's Secret.

    It is an entry of the `Ledger`, and contains the key's digests and origin, but not the key.
    """

    # The digests of the key.
    keys: Digests
    # The number of the pairing that made the key (see `PairingRecord`); 0 if it is not known.
    number: int = 0
    # The namespace of the PairingRequest that made the key; empty if it is not known.
    namespace: str = ""
    # What keeps the device from pods. If the key has to be held, the held Secret keeps this.
    restrictions: Restrictions = field(default=Restrictions())


@dataclass(frozen=True, slots=True)
class PairingRecord:
    """The record that the operator writes into its ledger just before it pairs a device.

    It later shows that a key is new, for which PairingRequest the key was made, and whether that
    pairing was earlier or later than another pairing of the device.
    """

    # The UID of the PairingRequest.
    request: str
    # The namespace of the PairingRequest.
    namespace: str
    # The API server's resource version just before the pairing. It orders all pairings of the
    # cluster without a clock.
    number: int
    # Whether the device had a Secret just before the pairing.
    had_secret: bool = False
    # The key digests of the radio's bonds just before the pairing, by device. Any other key is new.
    before: Mapping[Address, Digests] = field(default_factory=dict)
    # The pairing number in the device's Secret just before the pairing; 0 without a Secret.
    over: int = 0


@dataclass(frozen=True, slots=True)
class Ledger:
    """A node's record of where its keys came from: the saved keys and the pairings in progress.

    It contains digests of the keys, and never a key itself.
    """

    # For each bond, the last key that both bluetoothd and the Secret contained.
    stored: Mapping[BondKey, StoredPairing] = field(default_factory=dict)
    # The last attempt to pair each device. A record stays at most until the new bond is saved.
    pairing_records: Mapping[BondKey, PairingRecord] = field(default_factory=dict)
    # An entry for each radio whose identity key the operator has written on this node.
    identities: Mapping[Address, StoredPairing] = field(default_factory=dict)

    def pairing_of(self, key: BondKey) -> StoredPairing | None:
        """Return the digests and origin of the last key that both this node and a Secret contained.

        `key` is the radio and device address of the bond. If the device address is zero, the entry
        for the radio's identity key is returned. Returns None if the ledger has no such entry.
        """
        return self.identities.get(key[0]) if key[1] == Address.ZERO else self.stored.get(key)

    @property
    def bonds(self) -> frozenset[BondKey]:
        """The radio and device address of each bond with a recorded key or pairing attempt."""
        return frozenset((*self.stored, *self.pairing_records))

    def without(self, bond: BondKey) -> Ledger:
        """Return a copy of the ledger that records no saved key and no pairing for this bond."""
        stored = {key: pairing for key, pairing in self.stored.items() if key != bond}
        pairing_records = {
            key: pairing_record
            for key, pairing_record in self.pairing_records.items()
            if key != bond
        }
        return replace(self, stored=stored, pairing_records=pairing_records)

    def with_restored(self, bonds: Iterable[StoredBond]) -> Ledger:
        """Return a copy of the ledger that records these bonds as both on disk and in Secrets.

        Any record of an attempt to pair these devices on these radios is dropped.
        """
        restored = {
            (bond.adapter, bond.device): StoredPairing(
                digests(bond.files), bond.pairing, bond.namespace, bond.restrictions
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
        """Return a copy of the ledger that records an attempt to pair a device.

        `key` is the address of the radio and of the device. An earlier record for them is replaced.
        """
        return replace(self, pairing_records={**self.pairing_records, key: pairing_record})
