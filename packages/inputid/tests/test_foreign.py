"""Mappings as python-evdev and pyudev give them. tests/lab has the libraries themselves."""

import pytest

from inputid import Capabilities, classes

INFO = (0, 0, 255, 0, 0, 0)
KEYS = "3000000000000 0 0 0 0"


@pytest.mark.parametrize(
    "mapping",
    [
        {0: [0, 1, 3], 1: [304, 305], 3: [(0, INFO), (1, INFO)]},
        {1: [304, 305], 3: [0, 1]},
        {
            ("EV_KEY", 1): [(("BTN_A", "BTN_SOUTH"), 304), ("BTN_B", 305)],
            ("EV_ABS", 3): [(("ABS_X", 0), INFO), ("ABS_Y", 1)],
        },
        {"EV": "b", "KEY": KEYS, "ABS": "3", "NAME": "Pad"},
        {
            "capabilities/ev": b"b",
            "capabilities/key": KEYS.encode(),
            "capabilities/abs": b"3",
            "capabilities/rel": None,
        },
    ],
)
def test_each_form_gives_the_gamepad(mapping):
    assert Capabilities.from_mapping(mapping).replace(x=None, y=None) == Capabilities(
        ev=11, key=3 << 304, abs=3
    )
    assert classes(mapping) == ("joystick",)


def test_keys_of_the_json_form_and_of_sysfs_can_be_mixed():
    assert classes({"ev": "b", "abs": "3", "key": KEYS, "properties": "40"}) == ("accelerometer",)
    mixed = Capabilities.from_mapping({"EV": "b", "capabilities/key": KEYS, "vendor": 1})
    assert mixed == Capabilities(ev=11, key=3 << 304, vendor=1)


def test_the_property_product_has_the_ids():
    assert Capabilities.from_attributes({"EV": "1", "PRODUCT": "5/54c/ce6/8100"}).to_mapping()[
        "id"
    ] == [5, 0x54C, 0xCE6, 0x8100]


@pytest.mark.parametrize("read", [Capabilities.from_mapping, Capabilities.from_attributes, classes])
def test_a_filled_mapping_without_a_known_key_is_an_error_and_an_empty_one_is_none(read):
    with pytest.raises(ValueError, match="no key names a capability: DEVNAME"):
        read({"DEVNAME": "/dev/input/event3"})
    assert read({}) in (Capabilities(), ())


def test_a_path_in_place_of_a_device_names_the_right_function():
    with pytest.raises(TypeError, match="from_node"):
        classes("/dev/input/event3")
