"""The mirror of a keyboard: its readers receive every event, and the host's console receives none."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from contextlib import closing
from dataclasses import replace
from pathlib import Path

import pytest
from inputid import codes
from uinputrelay import AbsInfo, Snapshot
from uinputrelay._kernel import ioctls
from uinputrelay._mirrors import keyboard
from uinputrelay._mirrors.keyboard import HidMirror, continue_mirror, create_mirror
from uinputrelay._mirrors.spec import mirror_spec
from uinputrelay._mirrors.uinput import Mirror

from .devices import (
    KEY_A,
    KEY_B,
    OTHER,
    SYN,
    Bench,
    Plug,
    Read,
    desired,
    key,
    keyboard_and_mouse,
    motion,
    wait_typed,
)

pytestmark = pytest.mark.lab
KEYBOARD = keyboard_and_mouse()
PHYS = "lab.test/keyboard"


def handlers(path: str) -> set[str]:
    """Return the parts of the kernel that receive the events of an input node."""
    event = Path(path).name
    blocks = Path("/proc/bus/input/devices").read_text().split("\n\n")
    (found,) = (block for block in blocks if re.search(rf"^H:.*\b{event}\b", block, re.MULTILINE))
    return set(re.findall(r"\S+", found.partition("Handlers=")[2].partition("\n")[0])) - {event}


@pytest.mark.ci
@pytest.mark.qemu("the virtual console")
def test_only_readers_receive_the_keys_of_a_claimed_keyboard(
    bench: Bench, plug: Plug, read: Read, terminal: int
) -> None:
    bench.apply(replace(desired(KEYBOARD), exclusive=True))
    source = plug(KEYBOARD)
    (node,) = bench.wait_connected()
    reader = read(node.path or "")
    events = [key(KEY_A, 1), SYN, key(KEY_A, 2), SYN, motion(0, -3), SYN, key(KEY_A, 0), SYN]
    source.emit(*events)
    bench.step_until_idle()
    assert reader.events() == events
    wired = plug(KEYBOARD, OTHER)
    wired.emit(key(KEY_B, 1), SYN, key(KEY_B, 0), SYN)
    assert wait_typed(terminal, b"b") == b"b"


@pytest.mark.qemu("the virtual console")
def test_the_kernel_does_not_connect_the_mirror_with_its_console() -> None:
    spec = mirror_spec(KEYBOARD)
    with closing(create_mirror(spec, PHYS)) as mirror:
        assert handlers(mirror.path) & {"kbd", "sysrq", "leds"} == set()
    with closing(Mirror(spec, PHYS)) as exact:
        assert handlers(exact.path) >= {"kbd", "sysrq"}


AIR_REMOTE = Snapshot(
    "Air remote", 5, 1, 2, 3,
    types={0: (), 1: (28, 172, 352, 0x2FF), 2: (0, 1, 6, 8, 9, 11, 12), 3: (0, 1, 8, 32, 40), 4: (4,), 17: (0,)},
    absinfo={code: AbsInfo(3, -5, 300, 0, 2, 7) for code in (0, 1, 8, 32, 40)},
)  # fmt: skip


def test_the_mirror_has_all_keys_and_the_common_axes(read: Read) -> None:
    spec = mirror_spec(AIR_REMOTE)
    with closing(create_mirror(spec, PHYS)) as mirror:
        found = read(mirror.path).snapshot()
    assert found.types == {
        0: (), 1: (28, 172, 240, 352, 0x2FF), 2: (0, 1, 6, 8, 9, 11, 12), 3: (0, 1, 8, 32, 40), 4: (4,),
    }  # fmt: skip
    assert found.absinfo == spec.absinfo
    assert (found.name, found.vendor, found.product, found.version) == ("Air remote", 1, 2, 3)
    assert (spec.is_hid, spec.differences) == (True, ())


@pytest.fixture(params=[Mirror, HidMirror], ids=["of an earlier release", "of this release"])
def earlier(request: pytest.FixtureRequest) -> Iterator[Mirror]:
    """The mirror of a keyboard that another process has created."""
    mirror: Mirror = request.param(mirror_spec(KEYBOARD), PHYS)
    yield mirror
    mirror.close()


def test_another_process_can_continue_with_the_mirror(earlier: Mirror, read: Read) -> None:
    reader = read(earlier.path)
    sysname = earlier.device.rpartition("/")[2]
    mirror = continue_mirror(mirror_spec(KEYBOARD), PHYS, os.dup(earlier.owner), sysname)
    os.write(mirror.fd, ioctls.encode([key(KEY_A, 1), SYN]))
    assert (mirror.device, mirror.path) == (earlier.device, earlier.path)
    assert reader.events() == [key(KEY_A, 1), SYN]
    assert mirror.state().keys == {KEY_A}
    mirror.destroy()


def test_a_grab_by_a_reader_does_not_stop_the_relay(read: Read) -> None:
    with closing(create_mirror(mirror_spec(KEYBOARD), PHYS)) as mirror:
        reader = read(mirror.path)
        ioctls.set_grab(reader.fd, True)
        os.write(mirror.fd, ioctls.encode([key(codes.KEY_ENTER, 1), SYN]))
        assert reader.events() == [key(codes.KEY_ENTER, 1), SYN]


def test_a_mirror_and_its_replacement_are_not_confused(read: Read) -> None:
    """The relay creates the new one before it destroys the old one."""
    for _ in range(5):
        old, new = (create_mirror(mirror_spec(KEYBOARD), PHYS) for _ in range(2))
        assert old.device != new.device
        old.destroy()
        reader = read(new.path)
        os.write(new.fd, ioctls.encode([key(KEY_A, 1), SYN]))
        assert reader.events() == [key(KEY_A, 1), SYN]
        new.destroy()


def test_each_mirror_of_a_device_has_its_address_as_uniq(read: Read) -> None:
    for index in range(2):
        with closing(create_mirror(mirror_spec(KEYBOARD), f"lab/{OTHER}/{index}")) as mirror:
            assert ioctls.uniq(read(mirror.path).fd) == OTHER.lower()


@pytest.mark.parametrize("is_random", [True, False])
def test_a_mirror_with_the_random_uniq_of_0_2_0_is_outdated(is_random: bool) -> None:
    spec, phys = mirror_spec(KEYBOARD), f"lab/{OTHER}/0"
    with pytest.MonkeyPatch.context() as patch:
        if is_random:
            patch.setattr(keyboard, "_uniq", lambda _: "b2030ec2853e6b4d")
        earlier = create_mirror(spec, phys)
    with closing(earlier):
        sysname = earlier.device.rpartition("/")[2]
        with closing(continue_mirror(spec, phys, os.dup(earlier.owner), sysname)) as mirror:
            assert mirror.is_outdated is is_random
