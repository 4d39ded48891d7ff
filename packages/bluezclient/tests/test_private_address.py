"""The private addresses of a device, with the sample of the Core Specification, Vol 3 Part H D.7."""

import pytest
from bluezclient import Address
from bluezclient._pairing.private_address import identity_key, resolves

KEY = bytes.fromhex("ec0234a357c8ad05341010a60a397d9b")
ADAPTER, DEVICE = Address("04:4A:69:66:92:27"), Address("F0:F1:F2:F3:F4:F5")


@pytest.mark.parametrize(
    ("address", "is_its"), [("70:81:94:0D:FB:AA", True), ("70:81:94:0D:FB:AB", False)]
)
def test_an_address_resolves_only_with_the_right_checksum(address, is_its):
    assert resolves(KEY, Address(address)) is is_its


@pytest.mark.parametrize(
    ("info", "key"),
    [
        (f"[IdentityResolvingKey]\nKey={KEY[::-1].hex().upper()}\n", KEY),
        ("[IdentityResolvingKey]\nKey=00\n", None),
        ("[IdentityResolvingKey]\nKey=no\n", None),
        ("[General]\n", None),
        ("no key file", None),
    ],
)
def test_the_key_is_read_from_the_bond(tmp_path, info, key):
    (tmp_path / ADAPTER.colons / DEVICE.colons).mkdir(parents=True)
    (tmp_path / ADAPTER.colons / DEVICE.colons / "info").write_text(info)
    assert identity_key(tmp_path, ADAPTER, DEVICE) == key
