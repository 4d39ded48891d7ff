"""Capabilities read from sysfs directories, device nodes and file descriptors."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from inputid import Capabilities, NotAnInputDeviceError, classes
from inputid._sources import IDS, NATIVE_WORD_BITS


def copied(tmp_path: Path, **attributes: str) -> Path:
    """Write a copy of a sysfs directory with these attributes and return its path."""
    directory = tmp_path / "input3"
    for name, text in attributes.items():
        parent = "id" if name in IDS else "capabilities"
        file = directory / (name if name in ("properties", "uevent") else f"{parent}/{name}")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
    return directory


def test_a_copied_directory_is_read(tmp_path: Path) -> None:
    directory = copied(
        tmp_path,
        ev="b\n",
        key="7cdb000000000000 0 0 0 0\n",
        abs="3003f\n",
        properties="0\n",
        bustype="0003\n",
        vendor="045e\n",
    )
    gamepad = Capabilities.from_sysfs(directory)
    assert gamepad == Capabilities(ev=0xB, key=0x7CDB << 304, abs=0x3003F, bustype=3, vendor=0x45E)
    assert classes(gamepad) == ("joystick",)


def test_a_copied_event_directory_finds_its_parent_by_path_or_by_link(tmp_path: Path) -> None:
    directory = copied(tmp_path, ev="3\n", key="10000000000000 0\n")
    event = directory / "event7"
    event.mkdir()
    linked_event = tmp_path / "event9"
    linked_event.mkdir()
    (linked_event / "device").symlink_to(directory)
    assert Capabilities.from_sysfs(event) == Capabilities.from_sysfs(linked_event)
    assert classes(Capabilities.from_sysfs(event)) == ("key",)


def test_the_device_nodes_of_this_machine_are_not_opened_for_a_copy(tmp_path: Path) -> None:
    event = copied(tmp_path, ev="b\n", abs="3\n") / "event0"
    event.mkdir()
    (event / "uevent").write_text("DEVNAME=null\n")
    (event / "dev").write_text("1:3\n")
    assert Capabilities.from_sysfs(event).x is None


def test_a_missing_attribute_is_empty(tmp_path: Path) -> None:
    assert Capabilities.from_sysfs(copied(tmp_path, ev="")) == Capabilities()


def test_an_attribute_that_is_a_directory_is_empty(tmp_path: Path) -> None:
    directory = copied(tmp_path, ev="3\n")
    (directory / "capabilities" / "key").mkdir()
    assert Capabilities.from_sysfs(directory) == Capabilities(ev=3)


def test_an_attribute_with_binary_data_is_empty(tmp_path: Path) -> None:
    directory = copied(tmp_path, ev="3\n")
    (directory / "capabilities" / "key").write_bytes(b"\xff\xfe\x80")
    assert Capabilities.from_sysfs(directory) == Capabilities(ev=3)


WORDS = [
    # The bitmap of a power button on a 32-bit machine equals that of a webcam on a 64-bit machine.
    ("the power button", "MODALIAS=input:b0019v0000p0001e0000-e0,1,k74,ramlsfw\n", 116),
    ("the webcam", "MODALIAS=input:b0003v04F2pB604e0027-e0,1,kD4,ramlsfw\n", 212),
    ("a modalias without keys", "MODALIAS=input:b0003v04F2pB604e0027-e0,1,kramlsfw\n", 212),
    ("no modalias", "PRODUCT=19/0/1/0\n", 212),
]


@pytest.mark.parametrize(("uevent", "code"), [row[1:] for row in WORDS], ids=[r[0] for r in WORDS])
def test_the_modalias_decides_the_word_size_of_a_copy(
    tmp_path: Path, uevent: str, code: int
) -> None:
    directory = copied(tmp_path, ev="3\n", key="100000 0 0 0\n", uevent=uevent)
    assert Capabilities.from_sysfs(directory).key == 1 << code


def test_word_bits_sets_the_word_size_of_a_copy(tmp_path: Path) -> None:
    directory = copied(tmp_path, ev="3\n", key="100000 0 0 0\n")
    assert Capabilities.from_sysfs(directory, word_bits=32).key == 1 << 116
    assert Capabilities.from_sysfs(directory, word_bits=64).key == 1 << 212


def test_the_native_word_size_is_32_or_64() -> None:
    assert NATIVE_WORD_BITS in (32, 64)


def test_a_directory_without_capabilities_is_no_input_device(tmp_path: Path) -> None:
    with pytest.raises(NotAnInputDeviceError, match="capabilities/ev"):
        Capabilities.from_sysfs(tmp_path)


def test_a_missing_path_raises_file_not_found(tmp_path: Path) -> None:
    with pytest.raises(FileNotFoundError):
        Capabilities.from_sysfs(tmp_path / "input3")
    with pytest.raises(FileNotFoundError):
        Capabilities.from_node(tmp_path / "event3")


def test_other_device_nodes_and_files_are_refused(tmp_path: Path) -> None:
    with pytest.raises(NotAnInputDeviceError, match="not an evdev node"):
        Capabilities.from_node("/dev/null")
    (tmp_path / "event3").touch()
    with pytest.raises(NotAnInputDeviceError, match="not a device node"):
        Capabilities.from_node(tmp_path / "event3")


def test_a_pipe_is_refused() -> None:
    reader, writer = os.pipe()
    try:
        with pytest.raises(NotAnInputDeviceError):
            Capabilities.from_fd(reader)
    finally:
        os.close(reader)
        os.close(writer)


def test_a_closed_descriptor_raises_os_error() -> None:
    reader, writer = os.pipe()
    os.close(reader)
    os.close(writer)
    with pytest.raises(OSError, match="descriptor"):
        Capabilities.from_fd(reader)
