"""A claim keeps its hidraw device, and a Peripheral its cable."""

from __future__ import annotations

import os
from contextlib import closing
from dataclasses import replace

import pytest
from bluetooth_operator import names
from bluetooth_operator.claims.prepared import prepared_controllers
from bluetooth_operator.kinds.bond_secret import parse_secret
from bluetooth_operator.kinds.peripheral import Peripheral
from draplugin import cdi
from kubectl_bluetooth.cluster.stored_keys import Objects
from kubectl_bluetooth.commands.keys.restore_plan import Restore
from kubectl_bluetooth.model.claims.selection import Selection
from kubectl_bluetooth.model.kinds import peripherals
from kubectl_bluetooth.model.kinds.claims import Template
from uinputrelay import ReservedNumber
from uinputrelay import _protocol as protocol
from uinputrelay._handover.memory_file import memory_file
from uinputrelay._handover.store import DescriptorStore, Kept
from uinputrelay._hidraw.mirror import HidrawMirror
from uinputrelay._hidraw.requests import Requests

from tools.compatibility.samples.hidraw_and_cable import (
    EFFECTS,
    HIDRAW,
    MIRROR,
    OBSERVED,
    hidraw_devices,
)
from tools.compatibility.values import PAD

from .conftest import for_each


@for_each("cdi-hidraw")
def test_a_claim_keeps_its_device_and_is_evicted_only_if_that_is_gone(stored) -> None:
    (claim,) = cdi.Store(stored.folder / "cdi-hidraw", names.CDI_KIND).claims()
    (claimed,) = prepared_controllers([claim])
    assert [node.path for node in claim.devices[0].device_nodes][-1] == "/dev/hidraw32"
    assert (claimed.parameters.discovery, claimed.numbers) == ({"hidraw"}, {(13, 73), (241, 32)})
    assert [claimed.moved([MIRROR], state) for state in (HIDRAW, None)] == [False, True]


@for_each("cdi-hidraw")
def test_the_messages_of_the_relay_have_the_device_and_the_cable(stored) -> None:
    desired = protocol.read_request((stored.folder / "request-hidraw.json").read_bytes())
    assert [(pad.hidraw, pad.cable) for pad in desired.peripherals] == [(True, True)]
    assert ReservedNumber(241, 32, PAD.colons, "hidraw") in desired.reserved
    observed = protocol.read_response((stored.folder / "response-hidraw.json").read_bytes())
    assert observed == OBSERVED


@pytest.fixture
def inherited(monkeypatch):
    """Makes the store of a relay that has received a handover. Only the records are real."""

    def inherit(handover) -> DescriptorStore:
        memory = memory_file("sample")
        os.write(memory, bytes.fromhex(handover["effects"]["hex"]))
        kept = {}
        for kind, fd in (("mirror", os.eventfd(0)), ("effects", memory)):
            name, _, record = handover[kind]["packet"].partition("\0")
            kept[name] = Kept(fd, record.encode())
        return DescriptorStore(inherited=kept)

    monkeypatch.setattr(HidrawMirror, "_run", lambda _: None)
    monkeypatch.setattr(Requests, "_run", lambda _: None)
    return inherit


@for_each("cdi-hidraw")
def test_a_handover_has_the_open_device_and_its_effects(stored, inherited) -> None:
    store = inherited(stored.json("handover-hidraw"))
    assert list(store.inherited) == [
        f"mirror hidraw/{PAD.colons}",
        f"effects of hidraw/{PAD.colons}",
    ]
    with closing(hidraw_devices(store)) as devices:
        assert devices.state(PAD.colons) == replace(HIDRAW, reserved=False)
        requests = devices._served[PAD.colons].mirror._requests
        # After a restart, lights and triggers return, but the motors (bytes 2 and 3) stay off.
        without_motors = EFFECTS[:2] + bytes(2) + EFFECTS[4:]
        assert without_motors != EFFECTS
        assert (requests.is_open, requests.effects) == (True, without_motors)
    assert store.inherited == {}


@pytest.mark.parametrize(
    ("old", "new", "reason"),
    [
        ('"format": 2', '"format": 3', "hidraw: has format 3"),
        ('"product": 3302', '"product": 1', "1"),
        ('"minor": 32', '"minor": "x"', "hidraw: Expected `int`, got `str` - at `$.minor`"),
    ],
    ids=["a later format", "an unknown model", "a damaged number"],
)
def test_a_device_whose_record_cannot_be_read_is_reported_and_given_up(
    newest, inherited, caplog, old, new, reason
) -> None:
    handover = newest.json("handover-hidraw")
    handover["mirror"]["packet"] = handover["mirror"]["packet"].replace(old, new)
    store = inherited(handover)
    with closing(hidraw_devices(store)) as devices:
        assert (devices.state(PAD.colons), store.inherited) == (None, {})
    assert f"cannot continue with the hidraw device: {reason}" in caplog.text


@for_each("cdi-hidraw")
def test_a_secret_has_the_feature_reports(stored) -> None:
    (snapshot,) = parse_secret(stored.json("secret-features")).snapshots
    assert snapshot.features == {5: b"\x05\xab\xcd"}


@for_each("cdi-hidraw")
def test_the_operator_and_the_plugin_read_the_cable_of_a_peripheral(stored) -> None:
    item = stored.json("peripheral-cable")
    shown = peripherals.Peripheral.parse(item)
    assert Peripheral.parse(item).spec.use_cable
    assert (shown.may_use_cable, shown.is_connected_by_cable) == (True, True)


@for_each("cdi-hidraw")
def test_a_restore_allows_the_cable_of_an_unedited_peripheral_and_says_so(stored) -> None:
    (saved,) = stored.json("backup-cable")
    present = saved | {"spec": saved["spec"] | {"useCable": False}}
    backup, cluster = (Objects({}, {PAD.dashes: item}, {}) for item in (saved, present))
    (step,) = Restore(backup, cluster).plan()
    assert (step.body["spec"], step.text.endswith("useCable=true")) == ({"useCable": True}, True)


@for_each("cdi-hidraw")
def test_the_option_of_use_is_read_back_from_its_template(stored) -> None:
    template = Template.parse(stored.json("use-hidraw")[1])
    assert Selection.of(template) == Selection(players=2, hidraw=True)


@for_each("peripheral.json")
def test_a_peripheral_without_the_field_uses_no_cable(stored) -> None:
    assert Peripheral.parse(stored.json("peripheral")).spec.use_cable is False
