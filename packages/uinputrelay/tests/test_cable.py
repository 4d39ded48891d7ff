"""Devices on USB: their addresses in sysfs, and which mirrors they may feed."""

from dataclasses import replace

import pytest
from uinputrelay import DesiredNode, DesiredPeripheral, Snapshot
from uinputrelay.inputs._cable import addresses_on_usb, as_on_radio

FILES = {
    "0003:054C:0CE6.0001/uevent": b"HID_NAME=\xff\nHID_UNIQ=a0:ab:51:33:b7:01\n",
    "0003:057E:2009.0002/uevent": b"HID_UNIQ=000000000001\n",
    "0003:057E:2009.0002/input/input7/uniq": b"A0:AB:51:33:B7:02\n",
    "0005:054C:0CE6.0003/uevent": b"HID_UNIQ=a0:ab:51:33:b7:03\n",
    "0003:1234:5678.0004/unplugged": b"",
}


def test_only_usb_devices_count_with_or_without_input_nodes(tmp_path):
    for name, content in FILES.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_bytes(content)
    assert addresses_on_usb(tmp_path) == {"A0:AB:51:33:B7:01", "A0:AB:51:33:B7:02", "000000000001"}


PAD = Snapshot("Pad", 5, 0x054C, 0x0CE6, 1, types={1: (304, 305)})
TYPING = replace(PAD, types={1: (30, 304, 305)})


@pytest.mark.parametrize(
    ("listed", "wired", "is_fed"),
    [
        (PAD, replace(PAD, name="Sony Pad", bus=3, version=0x111), True),
        (PAD, replace(PAD, bus=3, product=1), False),
        (PAD, replace(TYPING, bus=3), False),
        (TYPING, replace(TYPING, bus=3), False),
    ],
    ids=["the same node", "another product", "more keys", "a node that types"],
)
def test_a_usb_node_feeds_only_an_equal_mirror_that_cannot_type(listed, wired, is_fed):
    peripheral = DesiredPeripheral("A0:AB:51:33:B7:01", nodes=(DesiredNode(listed),))
    assert as_on_radio(wired, peripheral) == (listed if is_fed else None)
