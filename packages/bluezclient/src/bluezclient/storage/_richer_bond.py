"""Merges two copies of a bond, such as the one on disk and a backup, so that nothing is lost.

A copy can be incomplete: bluetoothd writes a new bond in steps, and after a failed restore or a
disk error, parts that are in the backup are missing on disk.
"""

from __future__ import annotations

import hashlib
from collections.abc import Mapping

from bluezclient.storage._bond import CACHE, INFO, Bond
from bluezclient.storage._keyfile import KeyFileError, parse_key_file, with_lost_sections
from bluezclient.storage._old_groups import with_new_names


def richer_bond(new: Bond, old: Bond) -> Bond:
    """Return `old` with everything that `new` adds or changes; both are bonds of the same device.

    A new pairing replaces everything. Within one pairing, nothing is dropped: a file, or a section
    of `info` or `cache`, that only `old` has is kept byte for byte. If `new` adds nothing, or if
    bluetoothd could not load it, the result equals `old`.
    """
    if not new.usable:
        return old
    if not same_pairing(new, old):
        return new
    files = {**old.files, **new.files}
    for name in {INFO, CACHE} & new.files.keys() & old.files.keys():
        files[name] = with_lost_sections(new.files[name], old.files[name])
    merged = Bond(new.adapter, new.device, files)
    is_poorer = set(merged.missing) - set(old.missing) or old.key_groups - merged.key_groups
    return old if is_poorer else merged


def same_pairing(a: Bond, b: Bond) -> bool:
    """Return whether two bonds are from the same pairing, even if one of them has lost a key.

    They then have at least one key in common, and no different keys. Bonds without keys, of devices
    that were paired by cable, are always the same. The identity resolving key does not count,
    because a device keeps it when it is paired again.
    """
    return same_digests(key_digests(a), key_digests(b))


def key_digests(bond: Bond) -> dict[str, str]:
    """Return a digest of each key by its group. They identify a pairing and reveal no key."""
    groups = bond.key_groups
    keys = {name: key for name, key in _keys(bond).items() if name in groups}
    return {name: hashlib.sha256(key.encode()).hexdigest()[:32] for name, key in keys.items()}


def same_digests(a: Mapping[str, str], b: Mapping[str, str]) -> bool:
    """Return whether two results of `key_digests` are from the same pairing; see `same_pairing`."""
    common = a.keys() & b.keys()
    return all(a[name] == b[name] for name in common) and (bool(common) or not (a or b))


def same_keys(a: Bond, b: Bond) -> bool:
    """Return whether two bonds contain exactly the same keys, and so are from the same pairing."""
    return _keys(a) == _keys(b)


def _keys(bond: Bond) -> dict[str, str]:
    """Return the keys in `info` by group, or {} if it cannot be parsed."""
    try:
        info = with_new_names(parse_key_file(bond.files.get(INFO, b"")))
    except KeyFileError:
        return {}
    return {name: group["Key"] for name, group in info.items() if "Key" in group}
