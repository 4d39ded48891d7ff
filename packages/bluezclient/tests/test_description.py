"""The description of a device, from bluetoothd and from a stored bond."""

from __future__ import annotations

import pytest
from bluezclient import Device, DeviceDescription
from hypothesis import example, given
from hypothesis import strategies as st

from .conftest import ADAPTER, PAD

BONDS = {
    "a BR/EDR gamepad": (
        (
            b"[General]\nName=Pad\nClass=0x002508\nServices=00001124-0000-1000-8000-00805f9b34fb;\n"
            b"[DeviceID]\nSource=2\nVendor=1356\nProduct=3302\nVersion=256\n"
        ),
        DeviceDescription(
            name="Pad",
            class_of_device=0x2508,
            address_type="public",
            modalias="usb:v054Cp0CE6d0100",
            icon="input-gaming",
            uuids=frozenset({"00001124-0000-1000-8000-00805f9b34fb"}),
        ),
    ),
    "an LE remote control with an alias": (
        b"[General]\nName=Remote\nAlias=TV = left\nAppearance=0x0180\nAddressType=static\n",
        DeviceDescription(
            name="TV = left", appearance=0x180, icon="remote-control", address_type="random"
        ),
    ),
    "a name that GLib escaped": (
        b"[General]\nName=\\sA\\\\B\n",
        DeviceDescription(name=r"A\B", address_type="public"),
    ),
    "malformed numbers": (
        b"[General]\nName=x\nClass=purple\n[DeviceID]\nSource=2\nVendor=x\n",
        DeviceDescription(name="x", address_type="public"),
    ),
    "an unknown source of the device ID": (
        b"[DeviceID]\nSource=3\nVendor=1\nProduct=2\nVersion=3\n",
        DeviceDescription(address_type="public"),
    ),
    "an empty file": (b"", DeviceDescription(address_type="public")),
    "not a key file": (b"\x01 no sections", DeviceDescription()),
    "a key without a value": (b"[General]\nName\n x", DeviceDescription()),
}


@pytest.mark.parametrize(("info", "expected"), BONDS.values(), ids=BONDS)
def test_from_bond(info: bytes, expected: DeviceDescription) -> None:
    assert DeviceDescription.from_bond(info) == expected


@given(st.binary(max_size=300))
def test_arbitrary_bytes_do_not_raise_an_error(info: bytes) -> None:
    DeviceDescription.from_bond(info)


LINES = st.sampled_from(
    ["[General]", "[DeviceID]", "[", "[]", "Name", "Name=", "Alias=\\", " x", "\t", "#", "=", "a=b"]
)
NUMBERS = st.builds(
    "{}={}".format,
    st.sampled_from(["Class", "Appearance", "Source", "Vendor", "Product", "Version"]),
    st.integers() | st.text(max_size=5) | st.just("9" * 5000),
)


@given(st.lists(LINES | NUMBERS | st.text(max_size=5)))
@example(["[General]", "Name", " x"])
def test_malformed_key_files_do_not_raise_an_error(lines: list[str]) -> None:
    DeviceDescription.from_bond("\n".join(lines).encode("utf-8", "replace"))


@pytest.mark.parametrize(
    ("name", "alias", "expected"),
    [
        ("Wireless Controller", "Player 1", "Player 1"),
        ("Wireless Controller", "Wireless Controller", "Wireless Controller"),
        (None, "A0-AB-51-33-B7-12", None),
    ],
)
def test_from_device_uses_the_alias_unless_it_is_the_address(
    name: str | None, alias: str, expected: str | None
) -> None:
    device = Device(
        path="/d", adapter="/a", adapter_address=ADAPTER, address=PAD, name=name, alias=alias
    )
    assert DeviceDescription.from_device(device) == DeviceDescription(
        name=expected, address_type="public"
    )
