"""Finds bonds that bluetoothd or the kernel would not load, for example hand-made or damaged ones.

Sources: BlueZ `src/adapter.c`, get_key_info, get_ltk, get_addr_type (5.87); Linux
`net/bluetooth/mgmt.c`, load_link_keys, load_long_term_keys, ltk_is_valid (b8dbe9648d69). Older
kernels reject the keys of all devices if a single one is invalid.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from bluezclient._address import Address
from bluezclient.storage._bond import (
    INFO,
    KEY,
    LINK_KEY,
    LONG_TERM_KEYS,
    Bond,
    cable_paired,
    usable_keys,
)
from bluezclient.storage._keyfile import KeyFileError, Sections, parse_key_file
from bluezclient.storage._old_groups import with_new_names

_FILE_NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9_-]{0,63}")
_KEY_GROUPS = (LINK_KEY, *LONG_TERM_KEYS, "SlaveLongTermKey", "IdentityResolvingKey")

# The lowest and the highest valid number for each property of a key. bluetoothd reads a missing or
# malformed number as 0.
_LONG_TERM_KEY = {
    "Authenticated": (0, 3),  # 4 is a debug key, which the kernel ignores
    "EncSize": (7, 16),  # octets (Core 3.H.2.3.4); the kernel clears the rest of the key
    "EDiv": (0, 2**16 - 1),
    "Rand": (0, 2**64 - 1),
}
_NUMBERS = {
    LINK_KEY: {"Type": (0, 8), "PINLength": (0, 16)},
    **dict.fromkeys(LONG_TERM_KEYS, _LONG_TERM_KEY),
}
_DEBUG_KEY = "3"
_DECIMAL = re.compile(r"[0-9]{1,20}")
_HEXADECIMAL = re.compile(r"0x[0-9A-Fa-f]{16}")


def reason_to_refuse(bond: Bond, adapter: Address) -> str | None:
    """Return why the bond must not be restored to this adapter, and what to do; None if it is fine.

    The text never contains a key.
    """
    return next(_reasons(bond, adapter), None)


def _reasons(bond: Bond, adapter: Address) -> Iterator[str]:
    if bond.adapter != adapter:
        yield f"it belongs to adapter {bond.adapter}; pair the device with {adapter}"
    for name in bond.files:
        if not _FILE_NAME.fullmatch(name):
            yield f"{name!r} is not a valid file name; remove this file from the bond"
    for defect in _defects(bond):
        yield f"{defect}; pair the device again"


def _defects(bond: Bond) -> Iterator[str]:
    try:
        info = with_new_names(parse_key_file(bond.files.get(INFO, b"")))
    except KeyFileError as error:
        yield f"info is {error}"
        return
    yield from _wrong_keys(info)
    yield from _wrong_numbers(info)
    yield from _wrong_address(info, bond.device)


def _wrong_keys(info: Sections) -> Iterator[str]:
    for group in _KEY_GROUPS:
        key = info.get(group, {}).get("Key")
        if key is not None and not KEY.fullmatch(key):
            yield f"the key in [{group}] is not 32 hexadecimal digits"
    for group in LONG_TERM_KEYS:
        if group in info and "Rand" not in info[group]:
            yield f"[{group}] has no Rand"
    if info.get(LINK_KEY, {}).get("Type") == _DEBUG_KEY:
        yield f"the key in [{LINK_KEY}] is a debug key, which the kernel ignores"
    if not (cable_paired(info) or any(usable_keys(info))):
        yield "info has no key"


def _wrong_numbers(info: Sections) -> Iterator[str]:
    for group, numbers in _NUMBERS.items():
        for name, (lowest, highest) in numbers.items():
            if group in info and not lowest <= _number(info[group].get(name, "0")) <= highest:
                yield f"{name} in [{group}] is not a number from {lowest} to {highest}"


def _number(text: str) -> int:
    """Return a number in one of the two forms that bluetoothd reads, or -1."""
    if _HEXADECIMAL.fullmatch(text):
        return int(text, 16)
    return int(text) if _DECIMAL.fullmatch(text) else -1


def _wrong_address(info: Sections, device: Address) -> Iterator[str]:
    address_type = info.get("General", {}).get("AddressType", "public")
    if address_type not in ("public", "static"):
        # bluetoothd would load the keys as if the address were public.
        yield "AddressType is neither public nor static"
    if address_type == "static" and not device.is_static_random:
        yield f"{device} is not a static random address, although AddressType is static"
    if not device:
        yield "the address of the device is zero"
