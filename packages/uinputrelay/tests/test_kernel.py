"""The ioctl numbers and struct layouts of a 64-bit kernel."""

from __future__ import annotations

import errno
import os

import pytest
from hypothesis import given
from hypothesis import strategies as st
from inputid import codes
from uinputrelay._kernel import ioctls

# The numbers that gcc computes from linux/input.h and linux/uinput.h (generic ioctl encoding).
NUMBERS = {
    "EVIOCGID": (ioctls.EVIOCGID, 0x80084502),
    "EVIOCSMASK": (ioctls.EVIOCSMASK, 0x40104593),
    "EVIOCSCLOCKID": (ioctls.EVIOCSCLOCKID, 0x400445A0),
    "UI_DEV_CREATE": (ioctls.UI_DEV_CREATE, 0x5501),
    "UI_DEV_DESTROY": (ioctls.UI_DEV_DESTROY, 0x5502),
    "UI_DEV_SETUP": (ioctls.UI_DEV_SETUP, 0x405C5503),
    "UI_ABS_SETUP": (ioctls.UI_ABS_SETUP, 0x401C5504),
    "UI_SET_EVBIT": (ioctls.UI_SET_EVBIT, 0x40045564),
    "UI_SET_KEYBIT": (ioctls.UI_SET_CODE[codes.EV_KEY], 0x40045565),
    "UI_SET_SWBIT": (ioctls.UI_SET_CODE[codes.EV_SW], 0x4004556D),
    "UI_SET_PHYS": (ioctls.UI_SET_PHYS, 0x4008556C),
    "UI_SET_PROPBIT": (ioctls.UI_SET_PROPBIT, 0x4004556E),
}


@pytest.mark.parametrize(("number", "expected"), NUMBERS.values(), ids=NUMBERS)
def test_request_number_of(number: int, expected: int) -> None:
    assert number == expected


def test_an_event_has_24_bytes() -> None:
    assert ioctls.EVENT_SIZE == 24


EVENT = st.tuples(
    st.integers(0, 0x1F), st.integers(0, 0x2FF), st.integers(-(1 << 31), (1 << 31) - 1)
)


@given(st.lists(EVENT))
def test_events_survive_encoding_and_decoding(
    events: list[tuple[int, int, int]],
) -> None:
    assert ioctls.decode(ioctls.encode(events)) == events


@given(st.frozensets(st.integers(0, 0x2FF)))
def test_set_bits_are_listed_in_order(bits: frozenset[int]) -> None:
    assert list(ioctls.set_bits(sum(1 << bit for bit in bits))) == sorted(bits)


def test_an_error_names_the_ioctl_that_failed() -> None:
    """QEMU, which runs this test on arm64, gives another reason than the kernel."""
    with open("/dev/null") as null, pytest.raises(OSError) as error:  # noqa: PTH123, PT011
        ioctls.absinfo(null.fileno(), 3)
    number = error.value.errno
    assert number in (errno.ENOTTY, errno.ENOSYS)
    assert error.value.strerror == f"EVIOCGABS(0x3): {os.strerror(number)}"
