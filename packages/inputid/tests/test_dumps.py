"""Device descriptions from bug reports: /proc/bus/input/devices, evemu and libinput record."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from inputid import Capabilities, classes, dumps, properties

from .devices import bits

# A Fire TV remote on a Raspberry Pi, from a bug report of a Home Assistant integration.
PROC_64 = """\
I: Bus=0005 Vendor=0171 Product=0421 Version=0037
N: Name="AR Keyboard"
P: Phys=e4:5f:01:f1:3a:ca
S: Sysfs=/devices/virtual/misc/uhid/0005:0171:0421.0003/input/input4
U: Uniq=18:bf:1c:29:2c:b4
H: Handlers=sysrq kbd event4 \n\
B: PROP=0
B: EV=10001f
B: KEY=306ff 0 0 483ffff17aff32d bfd4444600000000 1 130ff38b17c007 ffff7bfad9415fff \
febeffdfffefffff fffffffffffffffe
B: REL=1040
B: ABS=100000000
B: MSC=10

I: Bus=0005 Vendor=0171 Product=0421 Version=0037
N: Name="AR"
P: Phys=e4:5f:01:f1:3a:ca
S: Sysfs=/devices/virtual/misc/uhid/0005:0171:0421.0003/input/input5
U: Uniq=18:bf:1c:29:2c:b4
H: Handlers=event5 \n\
B: PROP=0
B: EV=100001
"""

# The same kinds of nodes as a 32-bit kernel prints them.
PROC_32 = """\
I: Bus=0019 Vendor=0000 Product=0001 Version=0000
N: Name="Power Button"
H: Handlers=kbd event0
B: PROP=0
B: EV=3
B: KEY=100000 0 0 0

I: Bus=0003 Vendor=045e Product=028e Version=0114
N: Name="Microsoft X-Box 360 pad"
H: Handlers=event1 js0
B: PROP=0
B: EV=20000b
B: KEY=7cdb0000 0 0 0 0 0 0 0 0 0
B: ABS=3003f
B: FF=1 7030000 0 0

I: Bus=0011 Vendor=0001 Product=0001 Version=ab41
N: Name="AT Translated Set 2 keyboard"
H: Handlers=sysrq kbd event2
B: PROP=0
B: EV=120013
B: KEY=4 2000000 3803078 f800d001 feffffdf ffefffff ffffffff fffffffe
B: MSC=10
B: LED=7
"""

EVEMU = """\
# EVEMU 1.2
# Kernel: 3.16.2
# Input device name: "SynPS/2 Synaptics TouchPad"
N: SynPS/2 Synaptics TouchPad
I: 0011 0002 0007 01b1
P: 09 00 00 00 00 00 00 00
B: 00 0b 00 00 00 00 00 00 00
B: 01 00 00 00 00 00 00 00 00
B: 01 00 00 00 00 00 00 00 00
B: 01 00 00 00 00 00 00 00 00
B: 01 00 00 00 00 00 00 00 00
B: 01 03 00 03 00 00 00 00 00
B: 01 20 64 00 00 00 00 00 00
B: 01 00 00 00 00 00 00 00 00
B: 02 00 00 00 00 00 00 00 00
B: 03 03 00 00 11 00 80 60 02
B: 14 00 00 00 00 00 00 00 00
A: 00 1472 5498 0 0 69
A: 01 1408 4560 0 0 100
A: 18 0 255 0 0 0
################################
#      Waiting for events      #
################################
E: 0.000001 0003 0039 0123	# EV_ABS / ABS_MT_TRACKING_ID   123
"""

LIBINPUT = """\
# libinput record
version: 1
ndevices: 2
libinput:
  version: "1.28.1"
  git: "unknown"
system:
  os: "debian:13"
devices:
- node: /dev/input/event9
  evdev:
    # Name: ETPS/2 Elantech Touchpad
    # ID: bus 0x11 vendor 0x2 product 0xe version 0
    # Size in mm: 99x66
    # Supported Events:
    # Event type 0 (EV_SYN)
    # Event type 1 (EV_KEY)
    #   Event code 272 (BTN_LEFT)
    name: "ETPS/2 Elantech: Touchpad"
    id: [17, 2, 14, 0]
    codes:
      0: [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14] # EV_SYN
      1: [272, 325, 330,
          333, 334, 335] # EV_KEY
      3: [0, 1, 24, 28, 47, 48, 53, 54, 57, 58] # EV_ABS
      20: [0, 1] # EV_REP
    absinfo:
      0: [0, 3097, 0, 0, 31]
      1: [0, 2119, 0, 0, 32]
      24: [0, 255, 0, 0, 0]
    properties: [0, 2]
  hid: [
    12, 3 ]
  udev:
    properties:
    - ID_INPUT=1
    - ID_INPUT_MOUSE=1
  quirks:
  events:
  - evdev:
    - [  0, 471994,   2,   1,       1] # EV_REL / REL_Y                     1
    - [  0, 472003,   0,   0,       0] # ------------ SYN_REPORT (0) ---------- +4ms
- node: /dev/input/event3
  evdev:
    name: "Power Button"
    id: [25, 0, 1, 0]
    codes:
      0: [0, 1] # EV_SYN
      1: [116] # EV_KEY
    properties: []
  events:
"""

EVTEST = """\
Select the device event number [0-15]: 3
Input driver version is 1.0.1
Input device ID: bus 0x11 vendor 0x2 product 0x7 version 0x1b1
Input device name: "Touchpad"
Supported events:
  Event type 0 (EV_SYN)
  Event type 1 (EV_KEY)
    Event code 272 (BTN_LEFT)
    Event code 325 (F)
    Event code 330 (?)
  Event type 3 (EV_ABS)
    Event code 0 (ABS_X)
      Value      7
      Min       -5
      Max     5498
      Resolution      69
    Event code 1 (ABS_Y)
      Value      0
      Min        0
      Max     4560
  Event type 17 (EV_LED)
    Event code 0 (LED_NUML) state 1
Key repeat handling:
  Repeat type 20 (EV_REP)
    Repeat code 0 (REP_DELAY)
      Value    250
Properties:
  Property type 0 (INPUT_PROP_POINTER)
Testing ... (interrupt to exit)
Event: time 1.5, type 1 (EV_KEY), code 272 (BTN_LEFT), value 1
"""


def classes_by_name(text: str, word_bits: int | None = None) -> list[tuple[str, str]]:
    return [(d.name, " ".join(classes(d.capabilities))) for d in dumps.read(text, word_bits)]


def test_proc_of_a_64_bit_machine() -> None:
    assert classes_by_name(PROC_64) == [("AR Keyboard", "key keyboard"), ("AR", "")]


def test_proc_contains_the_paths_of_a_device() -> None:
    remote = dumps.read(PROC_64)[0]
    assert remote.node == "/dev/input/event4"
    assert remote.devpath.endswith("/0005:0171:0421.0003/input/input4")
    assert remote.capabilities.bustype == 5
    assert remote.capabilities.product == 0x421
    assert remote.capabilities.rel == bits("6 c")


def test_proc_of_a_32_bit_machine_is_recognised_by_its_keyboard() -> None:
    assert classes_by_name(PROC_32) == [
        ("Power Button", "key"),
        ("Microsoft X-Box 360 pad", "joystick"),
        ("AT Translated Set 2 keyboard", "key keyboard"),
    ]
    assert dumps.read(PROC_32)[0].capabilities.key == 1 << 116


def test_word_bits_decides_where_a_32_bit_dump_is_ambiguous() -> None:
    gamepad = PROC_32.split("\n\n")[1].replace("\nB: FF=1 7030000 0 0", "")
    assert classes_by_name(gamepad, 32) == [("Microsoft X-Box 360 pad", "joystick")]
    assert classes_by_name(gamepad, 64) == [("Microsoft X-Box 360 pad", "joystick key")]
    assert classes_by_name(gamepad) == classes_by_name(gamepad, 32)
    assert "the word size 32 is a guess" in dumps.read(gamepad)[0].guess
    certain = [*dumps.read(gamepad, 32), *dumps.read(PROC_32), *dumps.read(PROC_64)]
    assert not any(device.guess for device in certain)


def test_proc_without_empty_lines_between_devices() -> None:
    assert classes_by_name(PROC_64.replace("\n\n", "\n")) == classes_by_name(PROC_64)


def test_proc_with_windows_line_ends_and_a_byte_order_mark() -> None:
    assert classes_by_name("\ufeff" + PROC_64.replace("\n", "\r\n")) == classes_by_name(PROC_64)


def test_evemu_describes_a_device_and_its_size() -> None:
    (touchpad,) = dumps.read(EVEMU)
    assert touchpad.name == "SynPS/2 Synaptics TouchPad"
    assert touchpad.capabilities == Capabilities(
        ev=0xB,
        key=bits("100-101 110-111 145 14a 14d-14e"),
        abs=bits("0-1 18 1c 2f 35-36 39"),
        props=bits("0 3"),
        bustype=0x11,
        vendor=2,
        product=7,
        version=0x1B1,
        x=(1472, 5498, 69),
        y=(1408, 4560, 100),
    )
    assert properties(touchpad.capabilities)["ID_INPUT_WIDTH_MM"] == "58"


def test_evemu_before_1_1_has_no_resolution() -> None:
    old = EVEMU.replace(" 0 0 69\n", " 0 0\n").replace(" 0 0 100\n", " 0 0\n")
    (touchpad,) = dumps.read(old)
    assert touchpad.capabilities.x == (1472, 5498, 0)
    assert properties(touchpad.capabilities) == {"ID_INPUT": "1", "ID_INPUT_TOUCHPAD": "1"}


def test_several_evemu_descriptions_in_one_file() -> None:
    second = "N: wheel\nI: 0003 0001 0001 0001\nB: 00 05\nB: 02 00 01\n"
    assert classes_by_name(EVEMU + second) == [
        ("SynPS/2 Synaptics TouchPad", "touchpad"),
        ("wheel", "key"),
    ]


def test_libinput_record_is_read_without_its_events() -> None:
    touchpad, button = dumps.read(LIBINPUT)
    assert (touchpad.name, touchpad.node) == ("ETPS/2 Elantech: Touchpad", "/dev/input/event9")
    assert touchpad.capabilities == Capabilities(
        ev=bits("0-1 3 14"),
        key=bits("110 145 14a 14d-14f"),
        abs=bits("0-1 18 1c 2f-30 35-36 39-3a"),
        props=bits("0 2"),
        bustype=17,
        vendor=2,
        product=14,
        x=(0, 3097, 31),
        y=(0, 2119, 32),
    )
    assert list(properties(touchpad.capabilities).values()) == ["1", "1", "99", "66"]
    assert (button.name, classes(button.capabilities)) == ("Power Button", ("key",))
    assert button.capabilities.x is None


def test_a_missing_axis_reads_as_zeros_as_in_the_kernel() -> None:
    (device,) = dumps.read(EVEMU.replace("A: 01 1408 4560 0 0 100\n", ""))
    assert device.capabilities.y == (0, 0, 0)


def test_evemu_has_the_types_of_its_bitmaps_whatever_its_first_bitmap_says() -> None:
    keys = "B: 01 00 00 00 00 00 00 00 00\n" * 4 + "B: 01 00 00 07 00 00 00 00 00\n"
    mouse = f"N: mouse\nB: 00 0b 00 00 00 00 00 00 00\n{keys}B: 02 03\nB: 03 00\n"
    assert classes_by_name(mouse) == [("mouse", "mouse")]


def test_evtest_describes_a_device_and_its_size() -> None:
    (touchpad,) = dumps.read(EVTEST)
    assert touchpad.name == "Touchpad"
    assert touchpad.capabilities == Capabilities(
        ev=bits("0-1 3 11 14"),
        key=bits("110 145 14a"),
        abs=3,
        led=1,
        props=1,
        bustype=0x11,
        vendor=2,
        product=7,
        version=0x1B1,
        x=(-5, 5498, 69),
        y=(0, 4560, 0),
    )
    assert len(dumps.read(EVTEST * 2)) == 2


def each_line(change):
    return lambda text: "\n".join(change(n, line) for n, line in enumerate(text.splitlines(), 1))


PASTES = {
    "indented": each_line(lambda _, line: f"    {line}"),
    "with tabs": each_line(lambda _, line: f"\t{line}\t"),
    "quoted twice": each_line(lambda _, line: f"> > {line}"),
    "with empty lines": each_line(lambda _, line: f"{line}\n"),
    "coloured": each_line(lambda _, line: f"\x1b[01;31m\x1b[K{line}\x1b[m"),
    "from a forum": lambda text: text.replace(" ", "\xa0").replace('"', "&quot;"),
    "in a report": lambda text: f"My pad: dead.\n```\n$ sudo it\n{text}```\nThanks!\n",
    "from Windows": lambda text: dumps.decode(text.replace("\n", "\r\n").encode("utf-8-sig")),
}


def described(text):
    return [(device.name, device.capabilities) for device in dumps.read(text)]


@pytest.mark.parametrize("paste", PASTES)
@pytest.mark.parametrize("text", [PROC_64, EVEMU, LIBINPUT, EVTEST], ids=range(4))
def test_a_pasted_dump_has_the_devices_of_the_clean_one(text, paste) -> None:
    assert described(PASTES[paste](text)) == described(text)


@pytest.mark.parametrize("encoding", ["utf-16", "utf-16-le", "utf-16-be"])
@pytest.mark.parametrize("text", [PROC_64, EVEMU, LIBINPUT, EVTEST], ids=range(4))
def test_a_dump_in_utf_16_is_refused_with_that_cause(text, encoding) -> None:
    with pytest.raises(dumps.DumpError, match="is not text in UTF-8"):
        dumps.read(dumps.decode(text.encode(encoding)))


@pytest.mark.parametrize("prefix", ["{}-", "{}:", "{:6}\t", "/proc/bus/input/devices-{}-"])
def test_the_prefixes_of_grep_and_cat_are_ignored(prefix) -> None:
    numbered = each_line(lambda number, line: prefix.format(number) + line)
    assert described(numbered(PROC_64)) == described(PROC_64)


def test_grep_leaves_out_the_first_line_of_each_device() -> None:
    found = "\n".join("--" if line[:2] == "I:" else line for line in PROC_64.splitlines())
    assert classes_by_name(found) == classes_by_name(PROC_64)


INVALID = [
    ("udevadm", "P: /devices/x\nN: input/event1\nE: ID_INPUT=1", "line 1: .* the bitmaps are in"),
    ("proc cut off", PROC_64.partition("B: REL")[0], "line 9: B: REL= is missing"),
    ("proc without bitmaps", PROC_64.partition("B: PROP")[0], "line 6: B: EV= is missing"),
    ("proc shortened", PROC_64.replace(" 1 130ff", " ... 130ff"), "line 9: not a bitmap"),
    ("proc wrapped", PROC_64.replace(" febe", "\nfebe"), "line 10: a wrapped"),
    ("proc with a gap", PROC_64.replace("B: PROP=0", "[...]"), "line 7: unknown text"),
    ("proc of two machines", PROC_64 + PROC_32, "line .*: not a bitmap of a machine with 64"),
    ("evtest cut off", EVTEST.partition("  Event type 3")[0], "line 2: incomplete description"),
    ("evtest with a gap", EVTEST.replace("Event code 325 (F)", "..."), "line 9: unknown text"),
    ("evemu cut off", EVEMU.partition("B: 02")[0], "line 4: incomplete description"),
    ("evemu with a gap", EVEMU.replace("B: 02", "...\nB: 02"), "line 15: unknown text"),
    ("libinput cut off", LIBINPUT.partition("    absinfo")[0], "line 10: incomplete description"),
    ("empty text", "", "is empty"),
    ("another format", "hello\nworld\n", "neither .* 'hello'"),
    ("evemu without a name", "# EVEMU 1.2\nB: 00 0b\n", "without a name"),
    ("evemu with an invalid byte", "N: x\nB: 01 zz\n", "not a number in 'B: 01 zz'"),
    ("evemu with an axis beyond 32 bits", "N: x\nA: 00 0 4294967296 0 0 1\n", "32 bits"),
    ("libinput without a device", "devices:\nevdev:\n", "without a device"),
    (
        "libinput with text instead of a list",
        "devices:\n- node: /dev/x\n  evdev:\n    codes:\n      1: all\n",
        "not a list of numbers in '1: all'",
    ),
    (
        "libinput with an incomplete axis",
        "devices:\n- node: /dev/x\n  evdev:\n    absinfo:\n      0: [0, 1]\n",
        "5 numbers expected",
    ),
    (
        "libinput with an unfinished list",
        "devices:\n- node: /dev/x\n  evdev:\n    codes:\n      1: [1, 2\n",
        "not a list of numbers",
    ),
]


@pytest.mark.parametrize(
    ("text", "message"), [row[1:] for row in INVALID], ids=[row[0] for row in INVALID]
)
def test_the_error_for_an_invalid_dump_is_one_line(text: str, message: str) -> None:
    with pytest.raises(dumps.DumpError, match=message) as error:
        dumps.read(text)
    assert "\n" not in str(error.value)


fragments = st.sampled_from(
    [line + "\n" for line in (PROC_64 + EVEMU + LIBINPUT + EVTEST).splitlines()]
    + ["[", "]", "\n", "B: ", "A: 00", "- node:\n", "  evdev:\n", "zz", "\0", "é", "-1", ":"]
)


@given(st.lists(fragments, max_size=30).map("".join))
def test_any_mixture_of_dumps_is_read_or_refused(text: str) -> None:
    try:
        devices = dumps.read(text)
    except dumps.DumpError:
        return
    for device in devices:
        assert Capabilities.from_json(device.capabilities.to_json()) == device.capabilities


def test_a_dump_in_which_each_line_is_a_device_is_refused_before_it_fills_the_memory() -> None:
    with pytest.raises(dumps.DumpError, match="more than 10,000 devices"):
        dumps.read("B: EV=1\n" * 10_001)
