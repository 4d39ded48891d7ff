"""The samples that each release has written open whole, and what cannot be read is left alone."""

from __future__ import annotations

import asyncio
import json
import os
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest
from bluetooth_operator import names
from bluetooth_operator.bonds.encryption import KeyFileError, Keyring
from bluetooth_operator.bonds.ledger_file import LedgerFile
from bluetooth_operator.claims.parameters import AxisFilter, Parameters
from bluetooth_operator.claims.prepared import DeliveredNode, prepared_controllers
from bluetooth_operator.kinds.adapter import Adapter
from bluetooth_operator.kinds.bond_secret import StoredBond, parse_secret
from bluetooth_operator.kinds.json_conversion import render
from bluetooth_operator.kinds.lease import parse_lease
from bluetooth_operator.kinds.ledger import Ledger, PairingRecord, StoredPairing, digests
from bluetooth_operator.kinds.pairing_request import PairingRequest
from bluetooth_operator.kinds.peripheral import Peripheral
from bluetooth_operator.plan.actions import RepairStatus, SaveBond, UpdateClaimNodes, WriteStatus
from bluetooth_operator.plan.plan import plan
from draplugin import cdi
from inputid import Capabilities
from kubectl_bluetooth.model.kinds.pairing_requests import Request
from uinputrelay import (
    Axis,
    DesiredNode,
    DesiredPeripheral,
    DesiredState,
    Engine,
    InvalidValueError,
    Observed,
    PeripheralState,
    ReservedNumber,
    Snapshot,
)
from uinputrelay import (
    _protocol as protocol,
)
from uinputrelay._daemon import Daemon
from uinputrelay._engine import kept as _kept
from uinputrelay._handover.memory_file import memory_file
from uinputrelay._handover.store import DescriptorStore, Kept
from uinputrelay._inputs import addresses
from uinputrelay._model import MirrorId

from tools.compatibility import layers, samples
from tools.compatibility.values import CLAIM, ENDING_CLAIM, FILES, GAMEPAD, NODE, PAD, RADIO

from .conftest import FORMAT_2, PREVIOUS, SAMPLES, Samples

# Claims and reserved numbers refer to it, so it must never be computed in another way.
FINGERPRINT = "eb6331364f2f8969747f437ae62b13ff"
PARAMETERS = Parameters(frozenset({"joystick"}), {"ABS_X": AxisFilter(4, 8)})


class Data(Samples):
    """A copy of the samples of one version. Format 1 lacks some files and some members."""

    def __init__(self, folder: Path) -> None:
        super().__init__(folder)
        self.is_format_1 = any(folder.glob("cdi/*.releasing"))
        self.snapshot = GAMEPAD if self.is_format_1 else samples.SNAPSHOT
        self.store = cdi.Store(folder / "cdi", names.CDI_KIND)

    @property
    def desired(self) -> DesiredState:
        node = DesiredNode(self.snapshot, None)
        pad = DesiredPeripheral(PAD.colons, RADIO.colons, (node,), {0: Axis(4, 8)}, True, True)
        return DesiredState((pad,), (ReservedNumber(13, 73, PAD.colons, FINGERPRINT),))


@pytest.fixture(params=SAMPLES)
def data(request, tmp_path) -> Data:
    return Data.of(request.param, tmp_path)


@pytest.fixture(params=FORMAT_2)
def since_format_2(request, tmp_path) -> Data:
    return Data.of(request.param, tmp_path)


@pytest.fixture
def newest(newest) -> Data:
    return Data(newest.folder)


def world_with(store: cdi.Store, **mirror):
    """The node of the samples with the claims of a store, and with changes of its mirror."""
    relay = Observed((PeripheralState(PAD.colons, (replace(samples.MIRROR, **mirror),)),))
    prepared, corrupt = (
        tuple(prepared_controllers(store.claims())),
        tuple(map(str, store.corrupt_files().values())),
    )
    return replace(samples.world(), relay=relay, prepared=prepared, corrupt_files=corrupt)


def is_evicted(world) -> bool:
    return names.TAINT_NODE_MOVED in [taint.key for taint in plan(world).devices[0].taints]


def actions(world, kind):
    return [action for action in plan(world).actions if isinstance(action, kind)]


def test_a_secret_has_its_keys_snapshots_and_owner(data) -> None:
    owner = () if data.is_format_1 else ("games", "request-uid")
    bond = parse_secret(data.json("secret"))
    assert (bond, bond.refusal) == (StoredBond(RADIO, PAD, FILES, (data.snapshot,), *owner), "")


def test_an_encrypted_secret_opens_with_its_key_file(since_format_2) -> None:
    keyring = Keyring.read(since_format_2.folder / "keys")
    assert (keyring.current, list(keyring.keys)) == ("new", ["new", "old"])
    assert keyring.parse(since_format_2.json("secret-encrypted")) == replace(
        samples.BOND, key="new"
    )


def test_a_snapshot_has_its_content_and_its_fingerprint(data) -> None:
    snapshot = Snapshot.from_json(data.text("snapshot"))
    assert (snapshot, snapshot.fingerprint) == (data.snapshot, FINGERPRINT)


def test_capabilities_have_their_content(data) -> None:
    members = {
        "ev": [0, 1, 3],
        "key": [304, 305, 307, 308],
        "abs": [0, 1],
        "id": [5, 0x1209, 1, 0x8100],
    }
    expected = Capabilities.from_mapping({**members, "x": [0, 255, 0], "y": [0, 255, 0]})
    assert Capabilities.from_json(data.text("capabilities")) == expected


def test_the_record_of_a_claim_has_its_parameters_and_nodes(data) -> None:
    (claimed,) = prepared_controllers(data.store.claims())
    node = DeliveredNode(13, 73, FINGERPRINT, "" if data.is_format_1 else "boot/input31")
    assert (claimed.claim, claimed.address, claimed.problem) == (CLAIM, PAD, "")
    assert (claimed.parameters, claimed.nodes, claimed.numbers) == (PARAMETERS, (node,), {(13, 73)})


def test_a_claim_keeps_its_number_and_is_evicted_only_if_its_mirror_has_moved(data) -> None:
    same, moved = world_with(data.store), world_with(data.store, minor=75)
    assert (is_evicted(same), is_evicted(moved)) == (False, True)
    assert plan(moved).relay.reserved == data.desired.reserved
    assert plan(moved).relay.peripherals[0].axes == {0: Axis(4, 8)}


def test_a_claim_that_was_being_unprepared_has_its_device_until_that_is_finished(data) -> None:
    assert [claim.ref for claim in data.store.prepared()] == [CLAIM, ENDING_CLAIM]
    data.store.begin_unprepare(ENDING_CLAIM.uid)
    data.store.finish_unprepare(ENDING_CLAIM.uid)
    assert list(data.store.directory.iterdir()) == [data.store.path(CLAIM.uid)]


@pytest.mark.parametrize("kind", [Adapter, Peripheral, PairingRequest])
def test_an_object_has_every_member_of_its_spec_and_status(data, kind) -> None:
    raw = data.json(kind.__name__.lower())
    parsed, status = kind.parse(raw), dict(raw["status"])
    if isinstance(status.get("passkey"), str):
        status["passkey"] = {"digits": "012345"}
    assert render(parsed.status) == status
    assert raw["spec"].items() <= render(parsed.spec).items()


def test_the_plugin_shows_the_passkey_of_a_request(data) -> None:
    assert Request.parse(data.json("pairingrequest")).digits == "012345"


def test_a_lease_names_the_radios_of_its_node(since_format_2) -> None:
    lease = parse_lease(since_format_2.json("lease"))
    assert (lease.name, lease.radios) == (NODE, {RADIO})
    assert lease.renewed == "2026-09-21T14:13:20.000000Z"


def test_a_ledger_has_its_pairings_and_its_tickets(data) -> None:
    """A node without the file has an empty ledger."""
    ledger, keys = LedgerFile(data.folder).value, digests(samples.BOND.files)
    if not (data.folder / "ledger.json").exists():
        assert ledger == Ledger()
    else:
        owner = "games" if b'"games"' in data.text("ledger") else ""
        assert ledger.stored == {(RADIO, PAD): StoredPairing(keys, 0, owner)}
        assert ledger.pairing_records == {
            (RADIO, PAD): PairingRecord("u", "bluetooth-system", 7, True, {PAD: keys})
        }


def test_the_lease_of_format_1_elected_a_leader_and_is_not_taken_for_a_node() -> None:
    lease = json.loads(SAMPLES[layers.FORMAT_1]["lease.json"])
    assert names.OPERATOR_LABEL not in lease["metadata"].get("labels", {}).items()


def test_a_request_to_the_relay_has_its_desired_state(since_format_2) -> None:
    assert protocol.read_request(since_format_2.text("request")) == since_format_2.desired


def test_a_response_of_the_relay_has_its_observed_state(since_format_2) -> None:
    assert protocol.read_response(since_format_2.text("response")) == samples.OBSERVED


def test_a_response_has_every_member_that_a_client_of_the_previous_release_reads() -> None:
    def members(line):
        observed = json.loads(line)["observed"]
        return {*observed, *observed["peripherals"][0]["nodes"][0]}

    # These repeat other members under the names of format 1. A client prefers the others.
    repeated = {"wish", "real", "wakeups", "held_back"}
    needed = members(layers.samples_of(PREVIOUS)["response.json"]) - repeated
    assert needed <= members(protocol.observed_line(samples.OBSERVED))


async def test_the_relay_confirms_a_request_with_the_digest_that_the_previous_release_expects(
    tmp_path,
) -> None:
    ready, path = asyncio.Event(), str(tmp_path / "s")
    serving = asyncio.create_task(Daemon(Engine(uinput="/nonexistent"), path).serve(ready))
    await ready.wait()
    reader, writer = await asyncio.open_unix_connection(path)
    writer.write(layers.samples_of(PREVIOUS)["request.json"])
    while not (observed := json.loads(await reader.readline())["observed"])["peripherals"]:
        pass
    writer.close()
    serving.cancel()
    await asyncio.wait([serving])
    assert observed["desired_digest"] == "264cde40b319470b"


def inherited(handover) -> DescriptorStore:
    kept = {}
    for sent in handover.values():
        name, _, record = sent["packet"].partition("\0")
        kept[name] = Kept(memory_file(name[:9]), record.encode())
        os.write(kept[name].fd, sent["content"].encode())
    return DescriptorStore(inherited=kept)


def test_a_handover_has_the_desired_state_the_mirrors_and_the_input_nodes(
    since_format_2, monkeypatch
) -> None:
    """The lab's tests continue with real devices. Here only the records are real."""
    monkeypatch.setattr(
        _kept,
        "continue_mirror",
        lambda _, phys, fd, name: os.close(fd) or SimpleNamespace(phys=phys, name=name),
    )
    monkeypatch.setattr(
        _kept, "Source", lambda *arguments: SimpleNamespace(fd=arguments[-1].fd, is_continued=True)
    )
    store, mirror_id = inherited(since_format_2.json("handover")), MirrorId(PAD.colons, FINGERPRINT)
    assert _kept.restore_desired(store) == since_format_2.desired
    (kept,) = _kept.KeptMirrors(store, "relay").restore()
    assert (kept.mirror_id, kept.index, kept.snapshot) == (mirror_id, 1, samples.SNAPSHOT)
    assert (kept.mirror.phys, kept.mirror.name) == (f"relay/{PAD.colons}/1", "input31")
    (placeholder,) = _kept.KeptMirrors(store, "relay").restore_placeholders()
    assert placeholder.phys == "relay/placeholder/74"
    inputs, node = (
        _kept.KeptInputs(store),
        SimpleNamespace(sysfs_path="/sys/devices/input8/event4", path="", identity=None),
    )
    assert inputs.attached() == {node.sysfs_path: mirror_id}
    source = inputs.open(node, mirror_id, samples.SNAPSHOT)
    os.close(source.fd)
    assert (source.is_exclusive, store.inherited) == (True, {})


def test_the_record_of_hid_devices_has_their_addresses(
    since_format_2, monkeypatch, tmp_path
) -> None:
    (tmp_path / "boot_id").write_text("BOOT\n")
    monkeypatch.setattr(addresses, "_BOOT_ID", tmp_path / "boot_id")
    assert addresses._read(since_format_2.folder / "hid-devices.json") == {
        "/sys/devices": (PAD.colons, RADIO.colons)
    }


# What cannot be read


@pytest.mark.parametrize(
    "name",
    [
        "snapshot",
        "capabilities",
        "request",
        "response",
        "hid-devices",
        "secret",
        "secret-encrypted",
        "lease",
        "lease-leader",
        "identity",
        "identity-encrypted",
        "identity-migrated",
        "secret-migrated",
        "invitation",
        "login",
    ],
)
def test_what_is_newest_has_the_marker(newest, name) -> None:
    document = newest.json(name)
    annotations = document.get("metadata", {}).get("annotations", {})
    assert int(document.get("format") or annotations[names.FORMAT_ANNOTATION]) == 2


def later(text: bytes | str) -> str:
    """Return the text with each marker raised, as a later release might write it."""
    text = text if isinstance(text, str) else text.decode()
    raised = (
        text.replace('"format":2', '"format":3')
        .replace('"format": 2', '"format": 3')
        .replace('format": "2"', 'format": "3"')
    )
    assert raised != text
    return raised


def test_snapshots_capabilities_and_key_files_of_a_later_format_are_refused(newest) -> None:
    with pytest.raises(InvalidValueError, match="has format 3"):
        Snapshot.from_json(later(newest.text("snapshot")))
    with pytest.raises(ValueError, match="format"):
        Capabilities.from_json(later(newest.text("capabilities")))
    keys = newest.folder / "keys"
    keys.write_text(f"# format 3\n{keys.read_text()}")
    with pytest.raises(KeyFileError, match="later release"):
        Keyring.read(keys)


def test_a_client_and_a_relay_that_cannot_understand_each_other_say_which_to_update(newest) -> None:
    with pytest.raises(protocol.MessageError, match="update the relay"):
        protocol.read_request(later(newest.text("request")).encode())
    with pytest.raises(protocol.MessageError, match="update the client"):
        protocol.read_response(later(newest.text("response")).encode())


@pytest.mark.parametrize(
    "change", [later, lambda text: text.replace("{", "[")], ids=["a later format", "not JSON"]
)
def test_a_handover_that_cannot_be_read_is_reported_and_is_no_empty_state(
    newest, change, caplog
) -> None:
    handover = newest.json("handover")
    del handover["placeholder"]
    for name, member in (("desired", "content"), ("mirror", "packet"), ("input", "packet")):
        handover[name][member] = change(handover[name][member])
    store = inherited(handover)
    assert _kept.restore_desired(store) is None
    assert list(_kept.KeptMirrors(store, "relay").restore()) == []
    assert _kept.KeptInputs(store).attached() == {}
    assert caplog.text.count("cannot continue with") == 3


UNREADABLE_SECRETS = {
    "a later format": (lambda secret: json.loads(later(json.dumps(secret))), "Update the operator."),
    "damaged snapshots": (lambda secret: {**secret, "data": {**secret["data"], "nodes.json": "e30="}}, "Remove only the entry nodes.json"),
}  # fmt: skip


@pytest.mark.parametrize(("change", "advice"), UNREADABLE_SECRETS.values(), ids=UNREADABLE_SECRETS)
def test_a_secret_that_cannot_be_read_is_reported_and_not_written(newest, change, advice) -> None:
    world = samples.world()
    cluster = replace(world.cluster, bonds={PAD: parse_secret(change(newest.json("secret")))})
    world = replace(world, cluster=cluster, bond_files={(RADIO, PAD): FILES})
    assert actions(world, SaveBond) == []
    (status,) = (
        write.status for write in actions(world, WriteStatus) if write.resource.kind == "Peripheral"
    )
    (stored,) = (condition for condition in status.conditions if condition.type == "BondStored")
    assert (stored.reason, advice in stored.message) == ("SecretUnreadable", True)


UNREADABLE_CLAIMS = {
    "a later format of the file": later,
    "a later format of the record": lambda text: text.replace('format\\": \\"2', 'format\\": \\"3'),
    "half of the file": lambda text: text[: len(text) // 2],
    "an empty file": lambda text: "",
    "no parameters": lambda text: text.replace("parameters", "other"),
    "invalid parameters": lambda text: text.replace("joystick", "other"),
    "an invalid node": lambda text: text.replace("[[13,", "[[-1,"),
}


@pytest.mark.parametrize("change", UNREADABLE_CLAIMS.values(), ids=UNREADABLE_CLAIMS)
def test_a_claim_whose_record_cannot_be_read_is_evicted_and_its_file_stays(newest, change) -> None:
    path = newest.store.path(CLAIM.uid)
    path.write_text(change(path.read_text()))
    for world in (world_with(newest.store), world_with(newest.store, minor=75)):
        assert is_evicted(world)
        assert actions(world, UpdateClaimNodes) == []
    (status,) = (
        write.status for write in actions(world, WriteStatus) if write.resource.kind == "Peripheral"
    )
    assert any("cannot be read" in condition.message for condition in status.conditions)


def test_a_corrupt_file_evicts_no_claim_that_can_be_read(newest) -> None:
    newest.store.path("other").write_text("")
    assert not is_evicted(world_with(newest.store))


def test_a_file_that_format_1_has_set_aside_is_corrupt_until_its_claim_is_unprepared(
    newest,
) -> None:
    aside = newest.store.directory / "bluetooth.liken.sh-other.json.unreadable"
    aside.write_text("{")
    assert newest.store.corrupt_files() == {"other": aside}
    newest.store.finish_unprepare("other")
    assert not aside.exists()


PAIRED = {"phase": "Paired", "peripheral": PAD.dashes, "finishedAt": "2026-09-21T14:13:10Z"}


@pytest.mark.parametrize(
    ("member", "value", "repaired"),
    [
        ("passkey", "012345", None),
        ("seen", 3, None),
        ("conditions", [7], None),
        ("phase", 1, "Paired"),
    ],
)
def test_a_member_of_the_wrong_type_costs_only_itself_and_is_repaired(
    newest, member, value, repaired
) -> None:
    raw = newest.json("pairingrequest")
    request = PairingRequest.parse({**raw, "status": {**raw["status"], **PAIRED, member: value}})
    assert (request.status.phase, request.status.message) == ("Paired", raw["status"]["message"])
    world = replace(samples.world(), cluster=replace(samples.world().cluster, requests=(request,)))
    assert plan(world).windows == ()
    assert [repair.members for repair in actions(world, RepairStatus)] == [{member: repaired}]
