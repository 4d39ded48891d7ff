"""The HID report descriptor of a mirror."""

from __future__ import annotations

from uinputrelay._mirrors.hiddescriptor import report_descriptor

# Each line is an item of HID 1.11, section 6.2.2, written by hand.
KEYBOARD_WITH_WHEEL = """
    0b 01 00 0c 00   Usage (Consumer Control)
    a2 01 00         Collection (Application)
    26 01 00           Logical Maximum (1)
    76 01 00           Report Size (1)
    96 01 00           Report Count (1)
    0b 01 00 09 00     Usage (Button 1)
    82 02 00           Input (Variable)
    07 00 ff 00 00     Usage Page (Vendor Defined)
    1a 01 00           Usage Minimum (1)
    2a 2c 01           Usage Maximum (300)
    96 2c 01           Report Count (300)
    82 02 00           Input (Variable)
    26 7f 00           Logical Maximum (127)
    76 08 00           Report Size (8)
    96 01 00           Report Count (1)
    0b 38 00 01 00     Usage (Wheel)
    82 06 00           Input (Variable, Relative)
    0b 31 00 01 00     Usage (Y)
    82 02 00           Input (Variable)
    46 07 00           Physical Maximum (7)
    c0               End Collection
"""


def test_keys_without_a_code_are_followed_by_the_axes() -> None:
    expected = "".join(
        line.strip().partition("   ")[0] for line in KEYBOARD_WITH_WHEEL.strip().splitlines()
    )
    assert report_descriptor(301, [8, 11], [1], mark=7) == bytes.fromhex(expected)
