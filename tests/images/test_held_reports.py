"""Which reports the patched bluetoothd holds until the relay has grabbed a device."""

import ctypes
import re
import shutil
import subprocess
from dataclasses import replace

import pytest

from harness.bluetooth.controllers import layout, reports
from harness.bluetooth.controllers.reports import MEDIA, TYPING
from harness.containers.sandbox import IMAGE

pytestmark = pytest.mark.skipif(not shutil.which("gcc"), reason="needs gcc")

PRELUDE = """
#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#define ARRAY_SIZE(array) (sizeof(array) / sizeof((array)[0]))
"""
GAMEPAD = reports.IPEGA[0]
JOYSTICK = replace(GAMEPAD, application=(layout.DESKTOP, 0x04))
VENDORS = layout.Report(9, (layout.axis(layout.VENDOR, 1, 16),))
# An empty physical collection. Many descriptors put the axes of a stick into one.
STICK = layout.Field(0, items=bytes.fromhex("0901a100c0"))


def described(*inputs):
    return layout.descriptor(inputs)


def containing(outer, *fields):
    return replace(outer, fields=(*outer.fields, *fields))


def nested(inner):
    return layout.Field(0, items=described(inner))


CASES = {
    "a keyboard": (described(TYPING, MEDIA, VENDORS), {1, 2}),
    "a long descriptor": (described(*reports.LONG_KEYBOARD), {1, 2}),
    "a gamepad after the keys": (described(TYPING, MEDIA, GAMEPAD), {1, 2}),
    "a gamepad before the keys": (described(GAMEPAD, TYPING, MEDIA), {1, 2}),
    "a joystick between the keys": (described(TYPING, JOYSTICK, MEDIA), {1, 2}),
    "keys after a gamepad with a stick": (described(containing(GAMEPAD, STICK), TYPING), {1}),
    "a gamepad": (described(*reports.XBOX_SERIES), set()),
    "keys in a gamepad's report": (described(containing(GAMEPAD, STICK, *TYPING.fields)), set()),
    "keys in a gamepad's collection": (described(containing(GAMEPAD, nested(MEDIA))), set()),
    "one report, keys first": (described(TYPING, replace(GAMEPAD, number=1), MEDIA), {2}),
    "one report, keys last": (described(replace(GAMEPAD, number=1), TYPING), set()),
    "an item that is cut off": (described(TYPING) + b"\x06\x00", set()),
}


@pytest.fixture(scope="module")
def find_keys(tmp_path_factory):
    """The function `hold_find_keys` of the patch, compiled by itself."""
    patch = (IMAGE / "bluez/patches/40-first-keys.patch").read_text()
    added = "".join(re.findall(r"^\+(.*\n)", patch, re.MULTILINE))
    source = re.search(r"^static (bool hold_find_keys\(.*?^})", added, re.MULTILINE | re.DOTALL)[1]
    library = tmp_path_factory.mktemp("patch") / "keys.so"
    command = ["gcc", "-Wall", "-Werror", "-shared", "-fPIC", "-xc", "-o", library, "-"]
    subprocess.run(command, input=PRELUDE + source, text=True, check=True)
    function = ctypes.CDLL(library).hold_find_keys
    function.restype = ctypes.c_bool
    return function


@pytest.mark.parametrize(("descriptor", "expected"), CASES.values(), ids=CASES)
def test_reports_with_keys_are_held_unless_they_are_a_gamepads_own(find_keys, descriptor, expected):
    has_keys = (ctypes.c_bool * 256)()
    holds = find_keys(has_keys, descriptor, ctypes.c_size_t(len(descriptor)))
    assert holds == bool(expected)
    if holds:
        assert {number for number in range(256) if has_keys[number]} == expected
