"""Devices on USB: their addresses in sysfs, and which mirrors they may feed."""

from dataclasses import replace
from types import SimpleNamespace

import pytest
from uinputrelay import DesiredNode, DesiredPeripheral, Snapshot
from uinputrelay._engine.cables import Cables
from uinputrelay._inputs.cable import addresses_on_usb, as_on_radio, claiming, refused_devices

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
DUALSHOCK = replace(PAD, product=0x09CC)
TYPING = replace(PAD, types={1: (30, 304, 305)})


@pytest.mark.parametrize(
    ("listed", "wired", "is_fed"),
    [
        (PAD, replace(PAD, name="Sony Pad", bus=3, version=0x111), True),
        (PAD, replace(PAD, bus=3, product=1), False),
        (DUALSHOCK, replace(DUALSHOCK, bus=3, product=0x05C4), True),
        (DUALSHOCK, replace(DUALSHOCK, bus=3, product=0x05C4, types={1: (304,)}), False),
        (DUALSHOCK, replace(DUALSHOCK, bus=3, product=0x05C4, vendor=1), False),
        (PAD, replace(DUALSHOCK, bus=3), False),
        (PAD, replace(TYPING, bus=3), False),
        (TYPING, replace(TYPING, bus=3), False),
    ],
    ids=[
        "the same node",
        "another product",
        "another id of the model",
        "that id with other buttons",
        "that id of another vendor",
        "another model",
        "more keys",
        "a node that types",
    ],
)
def test_a_usb_node_feeds_only_an_equal_mirror_that_cannot_type(listed, wired, is_fed):
    peripheral = DesiredPeripheral("A0:AB:51:33:B7:01", nodes=(DesiredNode(listed),))
    assert as_on_radio(wired, peripheral) == (listed if is_fed else None)


def test_only_the_first_usb_device_with_the_address_feeds_the_mirrors():
    address = "A0:AB:51:33:B7:01"

    def node(hid, uniq="a0:ab:51:33:b7:01"):
        return SimpleNamespace(hid=SimpleNamespace(name=hid), uniq=uniq)

    on_radio, stranger = node("0005:054C:0CE6.0001"), node("0003:054C:0CE6.0002", "other")
    first, twin = node("0003:054C:0CE6.0003"), node("0003:054C:0CE6.0004")
    assert claiming(address, [on_radio, stranger, first, twin, first]) == [first, first]


def test_only_a_device_with_the_address_and_without_a_driver_is_probed_again(tmp_path):
    for name, uniq in (("refused", "aa:01"), ("bound", "aa:01"), ("stranger", "aa:02")):
        (tmp_path / name).mkdir()
        (tmp_path / name / "uevent").write_text(f"HID_UNIQ={uniq}\n")
    (tmp_path / "bound/driver").mkdir()
    assert refused_devices("AA:01", tmp_path) == [tmp_path / "refused"]


@pytest.mark.parametrize(("is_allowed", "is_used"), [(True, True), (False, False)])
def test_a_cable_is_used_only_if_it_is_allowed(is_allowed, is_used):
    address = "A0:AB:51:33:B7:01"
    wired = SimpleNamespace(hid=SimpleNamespace(name="0003:054C:0CE6.0003"), uniq=address)
    found = SimpleNamespace(snapshot=PAD, _replace=lambda snapshot: snapshot)
    peripheral = DesiredPeripheral(address, nodes=(DesiredNode(PAD),), cable=is_allowed)
    cables = Cables({}, hides=False)
    cables.choose([peripheral], [wired], lambda *_: found)
    assert cables.is_used(address) is is_used
