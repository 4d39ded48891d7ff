"""The addresses of devices on USB, as each driver shows them in sysfs."""

from uinputrelay.inputs._cable import addresses_on_usb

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
