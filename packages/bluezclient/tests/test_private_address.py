"""The private addresses of a device, with the sample of the Core Specification, Vol 3 Part H D.7."""

import asyncio

import pytest
from bluezclient import Address, Client
from bluezclient._pairing.private_address import identity_key, resolves
from bluezclient.testing import Peer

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


@pytest.mark.looptime
async def test_the_key_of_the_old_bond_is_forgotten_once_the_device_is_paired_again(
    broker, fake_bluez, tmp_path
):
    private = Address("70:81:94:0D:FB:AA")
    info = tmp_path / ADAPTER.colons / DEVICE.colons / "info"
    info.parent.mkdir(parents=True)
    info.write_text(f"[IdentityResolvingKey]\nKey={KEY[::-1].hex()}\n")
    adapter = fake_bluez.add_adapter(ADAPTER)
    path = fake_bluez.add_device(adapter, DEVICE)
    async with Client.open(connect=broker.connect, storage_root=tmp_path) as client:
        async with client.pairing_window(ADAPTER) as window:
            pairing = asyncio.create_task(window.pair(DEVICE))
            fake_bluez.change(path, "org.bluez.Device1", RSSI=-50)
            await client.until(lambda state: state.device(DEVICE) is None, 10)
            fake_bluez.peers.append(Peer(private, address_type="random", identity=DEVICE))
            assert (await pairing).address == DEVICE
        await client.unpair(ADAPTER, DEVICE)
        async with client.pairing_window(ADAPTER) as window:
            await client.until(lambda state: state.device(private) is not None, 10)
            assert window.find(DEVICE) is None
