"""Executing each action against a fake API server, a fake bluetoothd and real CDI files."""

from __future__ import annotations

import json
from collections.abc import AsyncIterator, Callable
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from bluetooth_operator import names
from bluetooth_operator.act.action_handler import ActionHandler
from bluetooth_operator.act.bluez.blocking import HID_OVER_GATT
from bluetooth_operator.claims.parameters import Parameters
from bluetooth_operator.claims.prepared import prepared_controllers
from bluetooth_operator.kinds.adapter import AdapterStatus
from bluetooth_operator.kinds.bond_secret import StoredBond, secret_manifest
from bluetooth_operator.kinds.metadata import Metadata
from bluetooth_operator.kinds.pairing_request import PairingRequestStatus
from bluetooth_operator.kinds.resources import ADAPTERS, PAIRINGREQUESTS, PERIPHERALS
from bluetooth_operator.plan.actions import (
    Action,
    Adopt,
    Call,
    CheckUninstall,
    Delete,
    Disconnect,
    NoAnswer,
    OpenInput,
    Reconnect,
    RemoveFinalizer,
    SaveBond,
    SetAdapterAlias,
    SetBlocked,
    SetDeviceAlias,
    SetPairable,
    SetPowered,
    SetTrusted,
    Unpair,
    UpdateClaimNodes,
    WriteStatus,
)
from bluetooth_operator.plan.events import Event
from bluetooth_operator.world import Uninstall, WindowState
from bluezclient import Address, Client
from bluezclient.testing import FakeBluez, LoopbackBroker
from draplugin import Prepared
from draplugin.driver.cdi import Store
from draplugin.kube import SECRETS, NotFound

from .fakes import FakeApi
from .wiring import action_handler

RADIO, PAD = Address("04:4A:69:66:92:27"), Address("A0:AB:51:33:B7:12")
OTHER_RADIO = Address("04:4A:69:66:92:28")


@pytest.fixture
def api() -> FakeApi:
    return FakeApi()


@pytest.fixture
def store(tmp_path: Path) -> Store:
    return Store(tmp_path, names.CDI_KIND)


@pytest.fixture
async def bluez(broker: LoopbackBroker, fake_bluez: FakeBluez) -> AsyncIterator[Client]:
    """Two radios with a bond of the same device on each."""
    for index, address in enumerate((RADIO, OTHER_RADIO)):
        fake_bluez.add_device(fake_bluez.add_adapter(address, index), PAD, Connected=True)
    async with Client.open(connect=broker.connect) as client:
        await client.until(lambda state: len(state.devices) == 2, 30)
        yield client


@pytest.fixture
def handler(api: FakeApi, bluez: Client, store: Store) -> ActionHandler:
    async def update_claim(uid: str, change: Callable[[Prepared], Prepared]) -> bool:
        return store.rewrite(uid, change)

    return action_handler(api, bluez, update_claim, None, None, "bluetooth-system")


BOND = StoredBond(RADIO, PAD, {"info": b"keys"})
SECRET = secret_manifest(BOND, "bluetooth-system")
KNOWN = Metadata("x", uid="u", finalizers=("f", "other"), resource_version="5")
NEW, OVER = {"resourceVersion": "1"}, {"uid": "u", "resourceVersion": "5"}
API_CALLS: dict[str, tuple[Action, tuple[str, str, Any]]] = {
    "adopt": (
        Adopt(PERIPHERALS, PAD.dashes, "f", {"a": "b"}, KNOWN.version),
        (
            "apply", "Peripheral",
            {
                "metadata": {
                    "name": PAD.dashes, "labels": {"a": "b"}, "finalizers": ["f"], **OVER,
                    "annotations": {
                        "argocd.argoproj.io/sync-options": "Prune=false,Delete=false",
                        "kustomize.toolkit.fluxcd.io/prune": "disabled",
                    },
                },
                "spec": {},
            },
        ),
    ),
    "status of a cluster-wide object": (
        WriteStatus(ADAPTERS, KNOWN, AdapterStatus(node="n")),
        (
            "apply_status", "Adapter",
            {
                "metadata": {"name": "x", **OVER},
                "status": {"node": "n", "powered": False, "observedGeneration": 0},
            },
        ),
    ),
    "status of a namespaced object": (
        WriteStatus(PAIRINGREQUESTS, replace(KNOWN, namespace="games"), PairingRequestStatus(phase="Open")),
        (
            "apply_status", "PairingRequest",
            {
                "metadata": {"name": "x", "namespace": "games", **OVER},
                "status": {"phase": "Open", "observedGeneration": 0},
            },
        ),
    ),
    "bond": (
        SaveBond(BOND),
        ("apply", "Secret", {**SECRET, "metadata": SECRET["metadata"] | NEW}),
    ),
    "delete": (Delete(SECRETS, "s", "ns", "uid"), ("delete", "Secret", ("s", "ns", "uid"))),
    "finalizer": (
        RemoveFinalizer(ADAPTERS, KNOWN, "f"),
        ("patch", "Adapter", ("x", {"metadata": {"finalizers": ["other"], "resourceVersion": "5"}})),
    ),
}  # fmt: skip


@pytest.mark.parametrize(("action", "call"), API_CALLS.values(), ids=API_CALLS)
async def test_a_call_to_the_api_server(
    handler: ActionHandler, api: FakeApi, action: Action, call: tuple[str, str, Any]
) -> None:
    await handler.execute(action)
    assert api.calls == [call]


async def test_removing_the_finalizer_of_a_missing_object_is_no_error(
    handler: ActionHandler, api: FakeApi
) -> None:
    api.errors["patch"] = [NotFound("gone")]
    await handler.execute(RemoveFinalizer(ADAPTERS, KNOWN, "f"))


@pytest.mark.parametrize(
    ("deleted", "active"),
    [
        ("", False),
        ("adapters.bluetooth.liken.sh", True),
        ("peripherals.bluetooth.liken.sh", True),
        ("bluetooth-system", True),
    ],
)
async def test_the_operator_is_uninstalled_while_a_kind_or_its_namespace_is_deleted(
    handler: ActionHandler, api: FakeApi, deleted: str, active: bool
) -> None:
    crds = ("adapters.bluetooth.liken.sh", "peripherals.bluetooth.liken.sh")
    for kind, name in (
        *(("CustomResourceDefinition", crd) for crd in crds),
        ("Namespace", "bluetooth-system"),
    ):
        time = {"deletionTimestamp": "2027-01-15T08:00:00Z"} if name == deleted else {}
        api.objects[kind, name] = {"metadata": {"name": name, **time}}
    await handler.execute(CheckUninstall(frozenset({"uid"})))
    assert handler.uninstall == Uninstall(frozenset({"uid"}), active)


async def test_the_operator_is_uninstalled_if_a_kind_is_gone(
    handler: ActionHandler, api: FakeApi
) -> None:
    """Without controllers the kind Peripheral is gone at once, and that of the Adapters waits."""
    crd = "adapters.bluetooth.liken.sh"
    api.objects["CustomResourceDefinition", crd] = {"metadata": {"name": crd}}
    await handler.execute(CheckUninstall(frozenset({"uid"})))
    assert handler.uninstall.active


BLUEZ_CALLS: dict[str, tuple[Action, str]] = {
    "power": (SetPowered(OTHER_RADIO, False), "hci1.Set(org.bluez.Adapter1, Powered, False)"),
    "pairable": (SetPairable(OTHER_RADIO, False), "hci1.Set(org.bluez.Adapter1, Pairable, False)"),
    "adapter alias": (SetAdapterAlias(OTHER_RADIO, "x"), "hci1.Set(org.bluez.Adapter1, Alias, x)"),
    "trusted": (SetTrusted(OTHER_RADIO, PAD, False), "{}.Set(org.bluez.Device1, Trusted, False)"),
    "blocked": (SetBlocked(OTHER_RADIO, PAD, True), "{}.Set(org.bluez.Device1, Blocked, True)"),
    "device alias": (SetDeviceAlias(OTHER_RADIO, PAD, "x"), "{}.Set(org.bluez.Device1, Alias, x)"),
    "disconnect": (Disconnect(OTHER_RADIO, PAD), "{}.Disconnect()"),
    "unpair": (Unpair(OTHER_RADIO, PAD), "hci1.RemoveDevice(/org/bluez/hci1/{})"),
}


@pytest.mark.parametrize(("action", "call"), BLUEZ_CALLS.values(), ids=BLUEZ_CALLS)
async def test_a_call_to_bluetoothd_reaches_the_right_radio(
    handler: ActionHandler, fake_bluez: FakeBluez, action: Action, call: str
) -> None:
    fake_bluez.calls.clear()
    await handler.execute(action)
    (made,) = (made for made in fake_bluez.calls if made.member != "Get")
    assert str(made) == call.format(PAD.path_segment)
    assert made.path.startswith("/org/bluez/hci1")


async def test_a_device_that_is_off_does_not_answer(
    handler: ActionHandler, fake_bluez: FakeBluez
) -> None:
    fake_bluez.fail_next("Connect", "Failed", "br-connection-page-timeout")
    with pytest.raises(NoAnswer):
        await handler.execute(Call(RADIO, PAD))


@pytest.mark.parametrize(("mode", "call"), [("device", []), ("any", ["Connect"])])
async def test_a_device_is_disconnected_and_called_unless_it_connects_by_itself(
    handler: ActionHandler, bluez: Client, fake_bluez: FakeBluez, mode: str, call: list[str]
) -> None:
    path = f"/org/bluez/hci0/{PAD.path_segment}"
    fake_bluez.announce(path, {"org.bluez.Input1": {"ReconnectMode": mode}})
    await bluez.until(lambda state: state.devices[path].reconnect_mode == mode, 30)
    fake_bluez.connect_device(path)
    fake_bluez.calls.clear()
    await handler.execute(Reconnect(RADIO, PAD))
    assert [call.member for call in fake_bluez.calls] == ["Disconnect", *call]


@pytest.mark.parametrize("is_off", [False, True])
async def test_one_call_finishes_an_interrupted_pairing(handler, bluez, fake_bluez, is_off):
    path = f"/org/bluez/hci0/{PAD.path_segment}"
    fake_bluez.announce(path, {"org.bluez.Input1": {"ReconnectMode": "device"}})
    await bluez.until(lambda state: state.devices[path].reconnect_mode == "device", 30)
    if is_off:
        fake_bluez.fail_next("Connect", "Failed", "br-connection-page-timeout")
    fake_bluez.calls.clear()
    await handler.execute(OpenInput(RADIO, PAD, "uid"))
    assert [call.member for call in fake_bluez.calls] == ["Connect"]
    assert handler.finished_pairings.observe({}) == {PAD: "uid"}


async def test_an_uninterrupted_pairing_stays_finished_after_its_window_has_closed(handler):
    assert handler.finished_pairings.observe({"uid": WindowState(approved=PAD)}) == {}
    handler.finished_pairings.observe({"uid": WindowState(paired=PAD)})
    assert handler.finished_pairings.observe({}) == {PAD: "uid"}


async def test_an_le_input_device_is_untrusted_and_disconnected_before_it_is_blocked(
    handler: ActionHandler, bluez: Client, fake_bluez: FakeBluez
) -> None:
    path = f"/org/bluez/hci0/{PAD.path_segment}"
    fake_bluez.change(path, "org.bluez.Device1", UUIDs=[HID_OVER_GATT])
    await bluez.until(lambda state: bool(state.devices[path].uuids), 30)
    fake_bluez.calls.clear()
    await handler.execute(SetBlocked(RADIO, PAD, True))
    made = [call.arguments[1:] or call.member for call in fake_bluez.calls if call.member != "Get"]
    assert made == [("Trusted", False), "Disconnect", ("Blocked", True)]


async def test_the_events_about_a_change_follow_its_status(
    handler: ActionHandler, api: FakeApi
) -> None:
    metadata, status = Metadata("pad", "games", "1"), PairingRequestStatus(phase="Open")
    action = WriteStatus(PAIRINGREQUESTS, metadata, status, (Event("Paired", "It is paired."),))
    api.errors["apply_status"] = [NotFound("it was deleted")]
    with pytest.raises(NotFound):
        await handler.execute(action)
    assert api.events == []
    await handler.execute(action)
    event = {"reason": "Paired", "note": "It is paired.", "type": "Normal"}
    assert api.events == [("pad", event)]


async def test_a_prepared_claim_gets_the_present_mirrors_and_keeps_its_parameters(
    handler: ActionHandler, api: FakeApi, store: Store, build: Any
) -> None:
    claim = build.prepared_claim(nodes=[build.mirror(number=7)])
    store.write(claim.ref, claim.devices)
    (claimed,) = prepared_controllers(store.prepared())
    now = (build.mirror(number=9), build.mirror(build.remote_node, 10))
    await handler.execute(UpdateClaimNodes(claimed, now, why="The relay was restarted."))
    note = "The relay was restarted. The pod has the old device files and is evicted."
    assert api.events == [
        (claim.ref.name, {"reason": "NodeMoved", "note": note, "type": "Warning"})
    ]
    (updated,) = prepared_controllers(store.prepared())
    assert updated.numbers == {(13, 73), (13, 74)}
    assert updated.parameters == claimed.parameters
    # The running container still has the old node, so the claim stays tainted until its release.
    assert [node.minor for node in updated.nodes] == [71, 73, 74]
    assert updated.moved(now)
    assert not updated.outdated(now)
    cdi = json.loads(store.path(claim.ref.uid).read_text())
    nodes = cdi["devices"][0]["containerEdits"]["deviceNodes"]
    assert [node["path"] for node in nodes] == ["/dev/input/event9", "/dev/input/event10"]


async def test_the_entries_names_and_joystick_of_a_claim_follow_its_new_nodes(
    handler: ActionHandler, store: Store, build: Any
) -> None:
    handler._cdi = store.directory
    asked = Parameters(discovery=frozenset({"udev", "names", "joydev"}))
    claim = build.prepared_claim("c1", asked, [build.mirror(number=7)])
    recorded = {**claim.devices[0].annotations, "folder": "pad", "joysticks": '[[13, 0, "f", ""]]'}
    store.write(claim.ref, [replace(claim.devices[0], annotations=recorded)])
    (claimed,) = prepared_controllers(store.prepared())
    await handler.execute(UpdateClaimNodes(claimed, (build.mirror(number=9, joystick=3),)))
    (device,) = store.read("c1").devices
    assert [
        (node.path.removeprefix("/dev/input/"), node.minor) for node in device.device_nodes
    ] == [
        ("event9", 73),
        ("js3", 3),
        ("by-request/pad/joystick", 73),
        ("by-request/pad/js", 3),
    ]
    assert [mount.container_path.rpartition("/")[2] for mount in device.mounts] == [
        "c13:73",
        "c13:3",
        "by-request",
    ]
    (updated,) = prepared_controllers(store.prepared())
    assert ([node.minor for node in updated.joysticks], updated.folder) == ([0, 3], "pad")


async def test_a_claim_that_was_released_meanwhile_is_not_written_again(
    handler: ActionHandler, store: Store, build: Any
) -> None:
    claimed = build.claim(nodes=[build.mirror(number=7)])
    await handler.execute(UpdateClaimNodes(claimed, (build.mirror(number=9),)))
    assert list(store.prepared()) == []
