"""What draplugin stores for other drivers opens whole."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from draplugin import ClaimRef, Hook, NetDevice, NodeEnvironment, UndoLog, cdi
from draplugin.driver.slices import _ownership as ownership

from .conftest import for_each

pytestmark = for_each("drivers")

DRIVER = "lamps.example.com"
CLAIM = ClaimRef("games", "lamp", "claim-uid")


@pytest.fixture
def root(stored) -> Path:
    return stored.folder / "drivers"


def test_an_undo_log_has_its_entries_and_its_marker(root) -> None:
    entries = UndoLog(NodeEnvironment(None, "node-1", root), DRIVER).entries(CLAIM)
    assert list(entries.items()) == [("dimmer", {"level": 3, "timer": None}), ("colour", "white")]
    stored = json.loads((root / "plugins" / DRIVER / "claim-uid.undo.json").read_text())
    assert stored["format"] == 2


def test_a_cdi_file_has_its_hooks_groups_and_network_devices(root) -> None:
    (device,) = cdi.Store(root / "cdi", f"{DRIVER}/lamp").devices(CLAIM.uid)
    hook = Hook("createContainer", "/opt/setup", ("setup", "desk"), {"LEVEL": "3"}, 5)
    assert device.hooks == (hook,)
    assert device.additional_gids == (20,)
    assert device.net_devices == (NetDevice("can0", "bus"),)


@pytest.mark.parametrize(("name", "value"), [("asked", "asked"), ("answered", "0a1b2c3d4e5f-7")])
def test_a_slice_has_its_owner_and_its_question_or_answer(root, name, value) -> None:
    slice_ = json.loads((root / "slices.json").read_text())[name]
    assert slice_["metadata"]["labels"] == {f"{DRIVER}/pool-owner": "usb"}
    assert slice_["metadata"]["annotations"] == {f"{DRIVER}/in-use": value}
    assert ownership.owner_of(slice_) == "usb"
    assert ownership.is_asked(slice_) == (name == "asked")
    slice_["metadata"]["resourceVersion"] = "1"
    assert ownership.observe(None, slice_, 0, at_start=False).is_deletable == (name == "answered")
