"""A claim that a release has prepared keeps its discovery, its rumble and its lights."""

from __future__ import annotations

import os
from types import SimpleNamespace

import pytest
import uinputrelay
from bluetooth_operator import names
from bluetooth_operator.claims.parameters import AxisFilter, Lights, Parameters
from bluetooth_operator.claims.prepared import (
    DeliveredNode,
    PreparedController,
    prepared_controllers,
)
from draplugin import cdi
from uinputrelay import Axis, DesiredNode, DesiredPeripheral, DesiredState, ReservedNumber
from uinputrelay import _protocol as protocol
from uinputrelay._engine import kept as _kept
from uinputrelay._feedback.rumble import Rumble
from uinputrelay._handover.memory_file import memory_file
from uinputrelay._handover.store import DescriptorStore, Kept
from uinputrelay._model import MirrorId

from tools.compatibility.samples import SNAPSHOT
from tools.compatibility.samples.claim_options import EFFECTS, OBSERVED
from tools.compatibility.values import CLAIM, PAD, RADIO

from .conftest import for_each

FINGERPRINT = SNAPSHOT.fingerprint


@for_each("cdi-options")
def test_the_record_has_the_options_the_joystick_and_the_folder(stored) -> None:
    parameters = Parameters(
        frozenset({"joystick"}),
        {"ABS_X": AxisFilter(4, 8)},
        discovery=frozenset({"udev", "names", "joydev"}),
        feedback=frozenset({"rumble"}),
        lights=Lights(player=2, color="#ff0040"),
    )
    event, joystick = (DeliveredNode(13, minor, FINGERPRINT, "boot/input31") for minor in (73, 2))
    claims = cdi.Store(stored.folder / "cdi-options", names.CDI_KIND).claims()
    assert list(prepared_controllers(claims)) == [
        PreparedController(CLAIM, PAD, parameters, (event,), {(13, 73)}, "", (joystick,), "pad")
    ]


@for_each("cdi-places")
def test_the_record_has_the_place_and_the_numbers_of_mounted_nodes(stored) -> None:
    (claimed,) = prepared_controllers(
        cdi.Store(stored.folder / "cdi-places", names.CDI_KIND).claims()
    )
    assert (claimed.parameters.order, claimed.parameters.host_users) == ("connected", False)
    assert (claimed.place, claimed.folder, claimed.numbered_folder) == (0, "pad", "pad-1")
    assert (claimed.numbers, [node.minor for node in claimed.joysticks]) == ({(13, 73)}, [2])


@for_each("cdi-options")
def test_the_cdi_file_has_the_nodes_and_the_entries_for_udev(stored) -> None:
    (claim,) = cdi.Store(stored.folder / "cdi-options", names.CDI_KIND).claims()
    (device,) = claim.devices
    fixed_name = "/dev/input/by-request/pad/js"
    (file,) = stored.folder.glob("cdi-options/*.json")
    optional = {fixed_name: 2} if f'"{fixed_name}"' in file.read_text() else {}
    assert {node.path: node.minor for node in device.device_nodes} == {
        **optional,
        "/dev/input/event9": 73,
        "/dev/input/js2": 2,
        "/dev/input/by-request/pad/joystick": 73,
    }
    files = (mount for mount in device.mounts if mount.type != "tmpfs")
    entries = {mount.container_path: stored.folder / mount.host_path for mount in files}
    assert list(entries) == ["/run/udev/data/c13:73", "/run/udev/data/c13:2"]
    assert all("E:ID_INPUT_JOYSTICK=1\n" in entry.read_text() for entry in entries.values())


@for_each("cdi-options")
def test_a_request_to_the_relay_has_rumble_lights_and_the_reserved_joystick(stored) -> None:
    pad = DesiredPeripheral(
        *(PAD.colons, RADIO.colons, (DesiredNode(SNAPSHOT, None),), {0: Axis(4, 8)}),
        awake=True,
        exclusive=True,
        last_disconnection="12.5",
        rumble=True,
        lights=uinputrelay.Lights(player=2, color="#ff0040"),
    )
    event, joystick = (ReservedNumber(13, minor, PAD.colons, FINGERPRINT) for minor in (73, 2))
    desired = protocol.read_request((stored.folder / "request-options.json").read_bytes())
    assert desired == DesiredState((pad,), (event,), reserved_joysticks=(joystick,))


@for_each("cdi-options")
def test_a_response_of_the_relay_has_rumble_and_the_joystick(stored) -> None:
    line = (stored.folder / "response-options.json").read_bytes()
    assert protocol.read_response(line) == OBSERVED


@pytest.fixture
def inherited(monkeypatch):
    """Makes the store of a relay that has received a handover. Only the records are real."""

    def continue_mirror(spec, phys, fd, name):
        os.close(fd)
        return SimpleNamespace(reader=-1)

    def inherit(handover) -> DescriptorStore:
        kept = {}
        for sent in handover.values():
            name, _, record = sent["packet"].partition("\0")
            kept[name] = Kept(memory_file("sample"), record.encode())
            os.write(kept[name].fd, bytes.fromhex(sent["hex"]))
        return DescriptorStore(inherited=kept)

    monkeypatch.setattr(_kept, "continue_mirror", continue_mirror)
    monkeypatch.setattr(Rumble, "_run", lambda _: None)
    return inherit


@for_each("cdi-options")
def test_a_handover_has_the_mirror_that_rumbles_and_its_effects(stored, inherited) -> None:
    store = inherited(stored.json("handover-rumble"))
    (kept,) = _kept.KeptMirrors(store, "relay").restore()
    kept.rumble.stop()
    assert (kept.mirror_id, kept.index) == (MirrorId(PAD.colons, FINGERPRINT), 1)
    assert (kept.snapshot, kept.rumble._effects, store.inherited) == (SNAPSHOT, EFFECTS, {})


@for_each("cdi-options")
def test_a_mirror_is_continued_before_its_first_effect(stored, inherited) -> None:
    handover = stored.json("handover-rumble")
    handover["effects"]["hex"] = ""
    (kept,) = _kept.KeptMirrors(inherited(handover), "relay").restore()
    kept.rumble.stop()
    assert kept.rumble._effects.uploaded == {}


@pytest.mark.parametrize(
    ("member", "change", "reason"),
    [
        ("packet", lambda text: text.replace('"format": 2', '"format": 3'), "has format 3"),
        ("hex", lambda text: text[:20], "expected 274 bytes, got 10"),
    ],
    ids=["a later format", "a part of the file"],
)
def test_effects_that_cannot_be_read_are_reported_and_not_written(
    newest, inherited, caplog, member, change, reason
) -> None:
    handover = newest.json("handover-rumble")
    effects = handover["effects"]
    effects[member] = change(effects[member])
    store = inherited(handover)
    with os.fdopen(os.dup(store.inherited["effects of mirror boot/input31"].fd), "rb") as file:
        assert list(_kept.KeptMirrors(store, "relay").restore()) == []
        assert os.pread(file.fileno(), 1024, 0).hex() == effects["hex"]
    assert f"cannot continue with a mirror: effects: {reason}" in caplog.text
    assert store.inherited == {}
