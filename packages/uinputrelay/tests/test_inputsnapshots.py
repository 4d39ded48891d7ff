"""The time at which the snapshot of an input node is read."""

from __future__ import annotations

from dataclasses import replace

import pytest
from uinputrelay import AbsInfo, Snapshot
from uinputrelay._inputs import snapshots
from uinputrelay._inputs.discovery import InputNode
from uinputrelay._inputs.snapshots import UDEV_TIMEOUT, InputSnapshots
from uinputrelay._inputs.source import Identity

NODE = InputNode("input1", "/dev/input/event1", 65, "Pad", "", "", 1, settled=True)
UNSETTLED = replace(NODE, settled=False)
PAD = Snapshot("Pad", 5, 1, 2, 3)


class Recorder:
    """Snapshots with a clock that the test sets, and a record of calls."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.now = 0.0
        self.delays: list[float] = []
        self.paths: list[str] = []
        self.snapshots = InputSnapshots(self.delays.append, lambda: self.now)
        monkeypatch.setattr(snapshots, "snapshot_of", self.read)

    def read(self, path: str, _: Identity) -> Snapshot:
        self.paths.append(path)
        return PAD


@pytest.fixture
def recorder(monkeypatch: pytest.MonkeyPatch) -> Recorder:
    return Recorder(monkeypatch)


def test_a_snapshot_is_read_once(recorder: Recorder) -> None:
    for _ in range(2):
        recorder.snapshots.set_existing([NODE])
        assert recorder.snapshots.get(NODE) == PAD
    assert recorder.paths == [NODE.path]


def test_a_snapshot_is_read_again_after_the_node_was_absent(recorder: Recorder) -> None:
    for nodes in ([NODE], [], [NODE]):
        recorder.snapshots.set_existing(nodes)
        assert [recorder.snapshots.get(node) for node in nodes] == [PAD for _ in nodes]
    assert recorder.paths == [NODE.path, NODE.path]


def test_a_snapshot_waits_for_udev_until_the_timeout(recorder: Recorder) -> None:
    recorder.snapshots.set_existing([UNSETTLED])
    assert recorder.snapshots.get(UNSETTLED) is None
    assert recorder.delays == [UDEV_TIMEOUT]
    recorder.now = UDEV_TIMEOUT
    recorder.snapshots.set_existing([UNSETTLED])
    assert recorder.snapshots.get(UNSETTLED) == PAD


@pytest.mark.parametrize(("known", "early"), [(PAD, PAD), (replace(PAD, name="Other"), None)])
def test_only_a_known_node_does_not_wait_for_udev(recorder, known, early):
    recorder.snapshots.set_existing([UNSETTLED])
    assert recorder.snapshots.get(UNSETTLED, {known.fingerprint}) == early
    assert recorder.snapshots.get(NODE, {known.fingerprint}) == PAD
    assert recorder.snapshots.take_changed() == set()


def test_a_known_node_that_udev_changes_is_reported_once(recorder, monkeypatch):
    recorder.snapshots.set_existing([UNSETTLED])
    recorder.snapshots.get(UNSETTLED, {PAD.fingerprint})
    remapped = replace(PAD, types={1: (30,)})
    monkeypatch.setattr(snapshots, "snapshot_of", lambda *_: remapped)
    assert recorder.snapshots.get(NODE, {PAD.fingerprint}) == remapped
    assert [recorder.snapshots.take_changed() for _ in range(2)] == [{NODE.sysfs_path}, set()]


@pytest.mark.parametrize(("maximum", "changed"), [(255, set()), (200, {NODE.sysfs_path})])
def test_a_node_is_read_again_when_udev_has_finished_with_it(
    recorder: Recorder, monkeypatch: pytest.MonkeyPatch, maximum: int, changed: set[str]
) -> None:
    """Meanwhile the relay has set a fuzz, and a player holds the stick."""
    first, later, expected = (
        replace(PAD, absinfo={0: AbsInfo(*axis)})
        for axis in ((128, 0, 255), (9, 0, maximum, 4), (128, 0, maximum))
    )
    monkeypatch.setattr(snapshots, "snapshot_of", lambda *_: later if recorder.now else first)
    recorder.snapshots.set_existing([NODE])
    recorder.snapshots.get(NODE)
    recorder.snapshots.read_again([NODE.sysfs_path, "another"])
    assert (recorder.snapshots.get(NODE), recorder.delays) == (first, [snapshots.SETTLE])
    recorder.now = snapshots.SETTLE
    assert (recorder.snapshots.get(NODE), recorder.snapshots.take_changed()) == (expected, changed)


WITH_RUMBLE = replace(PAD, types={21: (80,)})
# The age of the node, what a second reading finds, and the snapshot that counts afterwards.
SECOND_READINGS = {
    "the driver has added rumble": (2.0, WITH_RUMBLE, WITH_RUMBLE),
    "udev is still changing its keys": (2.0, replace(PAD, types={1: (30,)}), PAD),
    "an old node is left alone": (UDEV_TIMEOUT, WITH_RUMBLE, PAD),
}


@pytest.mark.parametrize(
    ("age", "later", "expected"), SECOND_READINGS.values(), ids=SECOND_READINGS
)
def test_an_unknown_node_is_read_again_in_case_it_was_incomplete(
    recorder, monkeypatch, age, later, expected
):
    known = {WITH_RUMBLE.fingerprint}
    recorder.snapshots.set_existing([NODE])
    assert recorder.snapshots.get(NODE, known) == PAD
    recorder.now = age
    monkeypatch.setattr(snapshots, "snapshot_of", lambda *_: later)
    assert recorder.snapshots.get(NODE, known) == expected
    assert bool(recorder.snapshots.take_changed()) == (expected != PAD)
