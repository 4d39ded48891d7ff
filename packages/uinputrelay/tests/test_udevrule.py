"""The text of the udev rule, and when its file is written."""

from __future__ import annotations

import logging
from pathlib import Path

import pytest
from uinputrelay._mirrors.udevrule import UdevRule, digest, rule

ADDRESS = "A0:AB:51:33:B7:12"


def test_the_exceptions_come_before_the_condition_for_all_bluetooth_devices() -> None:
    lines = rule("relay", [ADDRESS]).splitlines()
    exception = (
        'KERNELS=="0005:*", ATTRS{uevent}=="*HID_UNIQ=a0:ab:51:33:b7:12*", GOTO="uinputrelay_end"'
    )
    (general,) = (line for line in lines if "0005:*" in line and "uinputrelay_hide" in line)
    assert lines.index(exception) < lines.index(general)
    assert exception not in rule("relay")


def test_the_digest_depends_on_the_prefix_but_not_on_the_exceptions() -> None:
    assert digest("relay") != digest("other")
    assert digest("relay") in rule("relay")
    assert digest("relay") in rule("relay", [ADDRESS])


@pytest.fixture
def control(tmp_path: Path) -> Path:
    path = tmp_path / "control"
    path.touch()
    return path


def test_the_file_has_the_present_exceptions(tmp_path: Path, control: Path) -> None:
    path = tmp_path / "rules.d" / "72-relay.rules"
    udev_rule = UdevRule(path, "relay", control)
    for shared in ([], [ADDRESS], []):
        udev_rule.set_shared(shared)
        assert path.read_text() == rule("relay", shared)
    assert list(path.parent.iterdir()) == [path]


def test_without_udev_nothing_is_written(tmp_path: Path) -> None:
    udev_rule = UdevRule(tmp_path / "72-relay.rules", "relay", tmp_path / "control")
    udev_rule.install()
    udev_rule.set_shared([ADDRESS])
    assert list(tmp_path.iterdir()) == []


def test_a_file_that_cannot_be_written_is_logged(
    tmp_path: Path, control: Path, caplog: pytest.LogCaptureFixture
) -> None:
    caplog.set_level(logging.WARNING)
    UdevRule(control / "rules.d" / "72-relay.rules", "relay", control).set_shared([])
    assert "cannot write the udev rule" in caplog.text
