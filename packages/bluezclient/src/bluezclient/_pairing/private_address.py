"""Recognises the private addresses of an LE device by the identity key of its bond.

Core Specification 5.4, Vol 6 Part B 1.3.2.3, and the function ah in Vol 3 Part H 2.2.2.
"""

from __future__ import annotations

from contextlib import suppress
from pathlib import Path

from bluezclient._address import Address
from bluezclient.storage import read_bond
from bluezclient.storage._keyfile import parse_key_file

_RESOLVABLE = 0b01  # the first two bits of the address
_KEY_SIZE = 16  # bytes

# The identity keys of bonds that were removed for a new pairing, by adapter and device address.
# They outlive a window, because the next window has to recognise the device if that pairing has
# failed.
RemovedKeys = dict[tuple[Address, Address], bytes | None]


def identity_key(root: Path | None, adapter: Address, device: Address) -> bytes | None:
    """Return the identity resolving key from a device's bond on disk.

    Returns None if the bond has no such key or cannot be read.
    """
    with suppress(OSError, LookupError, ValueError):
        if root is not None and (bond := read_bond(root, adapter, device)) is not None:
            key = bytes.fromhex(parse_key_file(bond.files["info"])["IdentityResolvingKey"]["Key"])
            return key[::-1] if len(key) == _KEY_SIZE else None  # the file has the last byte first
    return None


def resolves(key: bytes, address: Address) -> bool:
    """Return whether `address` is a private address of the device with this identity key."""
    # Imported only here, because it would delay the start of each program.
    from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes

    data = bytes.fromhex(address.colons.replace(":", ""))
    random = data[:3]
    checksum = data[3:]
    encryptor = Cipher(algorithms.AES(key), modes.ECB()).encryptor()  # noqa: S305 - one block
    block = encryptor.update(random.rjust(_KEY_SIZE, b"\0"))
    return random[0] >> 6 == _RESOLVABLE and block[-3:] == checksum
