"""Restores, late watches and a broken node, with three operators on a real API server and etcd."""

import asyncio
import shutil
from functools import partial

import pytest
from bluetooth_operator.kinds.resources import ADAPTERS, PERIPHERALS
from draplugin.kube import SECRETS

from harness.cluster import controlplane
from harness.cluster.plugin import binaries
from harness.scenario.system import install
from tools.manifests import CRDS

from ..simulation.fleet import until
from . import test_fleet
from .conftest import clean
from .test_fleet import PATIENCE, allocate, settle
from .test_kubectl_bluetooth import INSTALLED, Plugin

pytestmark = [pytest.mark.api, pytest.mark.timeout(600)]
s = test_fleet.s


@pytest.fixture(scope="module")
def control_plane(pytestconfig):
    """Not the shared one, whose other tests must not see it go back."""
    with controlplane.start(binaries=binaries(pytestconfig)) as running:
        yield running


@pytest.fixture
def plugin(api, tmp_path):
    return Plugin(INSTALLED, api, tmp_path)


def message(s, type_):
    return s.fleet.condition("Adapter", s.radio.dashes, type_).get("message", "")


async def test_a_late_watch_removes_no_new_bond(s):
    s.other.network.lag = lambda query: 0.5 * ("labelSelector" in query)
    await s.fleet.pair(s.other_radio, s.pad)
    await settle(s)
    s.check_pad_works()
    assert "RemoveDevice" not in {call.member for call in s.other.bluetoothd.calls}


async def test_a_radio_leaves_a_node_whose_bluetoothd_does_not_start(s):
    await s.home.stop_bluetoothd()
    assert await until(lambda: s.adapter_reasons()[-1] == "BluetoothUnavailable", PATIENCE)
    s.fleet.move(s.radio, s.other)
    assert await until(lambda: s.fleet.is_usable(s.pad), PATIENCE)


async def test_a_request_names_the_node_on_which_a_pad_is_in_use(s):
    await s.home.kubelet.prepare(await allocate(s))
    request = s.fleet.request(s.other_radio, None)
    s.other.bluetoothd.peers[0].in_range = True

    def nodes():
        return [
            it.get("usedOn") for it in s.fleet.status("PairingRequest", request).get("seen", ())
        ]

    assert await until(lambda: nodes() == [s.home.name], PATIENCE)


async def test_a_sharing_and_a_reservation_outlast_the_crds(s, kubectl):
    spec = {"sharedWithNode": True, "reservedFor": "work"}
    s.server.update(PERIPHERALS, s.name, spec=spec)
    await settle(s)
    uid = s.server.stored["Peripheral", s.name]["metadata"]["uid"]
    for node in s.fleet.nodes:
        await node.delete_pod()
    for name in kubectl("get", "adapters,peripherals", "-oname").split():
        kubectl("patch", name, "--type=merge", '--patch={"metadata": {"finalizers": null}}')
    kubectl("delete", "crd", "-l", "app.kubernetes.io/part-of=bluetooth.liken.sh")
    install(kubectl)
    for watch in s.server.watches:
        watch.relist()
    await s.fleet.begin()

    def created():
        return s.server.stored.get(("Peripheral", s.name), {}).get("metadata", {}).get("uid", uid)

    assert await until(lambda: created() != uid, PATIENCE)
    assert spec.items() <= s.server.stored["Peripheral", s.name]["spec"].items()


@pytest.mark.parametrize("way", ["after the install", "before the install", "Secrets first"])
async def test_a_backup_keeps_a_block_and_the_settings(s, plugin, kubectl, tmp_path, way):
    file, radio = str(tmp_path / "pads.json"), {"alias": "Nintendo", "privacy": "device"}
    s.server.update(ADAPTERS, s.radio.dashes, spec=radio)
    s.server.update(PERIPHERALS, s.name, spec={"trusted": False, "alias": "Sofa"})
    await settle(s)
    identity = ("Secret", f"bluetooth-identity-{s.radio.dashes}")
    key, objects = s.server.stored[identity]["data"], s.fleet.backup()
    await plugin("backup", file)
    for node in s.fleet.nodes:
        await node.delete_pod()
    await clean(s.api)
    was_usable = []
    s.home.bluetoothd.changed = lambda: was_usable.append(s.fleet.is_usable(s.pad))

    if way == "before the install":
        kubectl("delete", "crd", "-l", "app.kubernetes.io/part-of=bluetooth.liken.sh")
        await plugin("restore", "--yes", file)
        kubectl("apply", "--server-side", "-f", str(CRDS))
        kubectl("wait", "--for=condition=Established", "crd", "--all")
        install(kubectl)
        for watch in s.server.watches:
            watch.relist()
    await s.fleet.begin()
    if way == "Secrets first":
        for resource, body in (it for it in objects if it[0] is SECRETS):
            await s.api.create(
                resource, body | {"metadata": body["metadata"] | {"namespace": "bluetooth-system"}}
            )
        assert await until(lambda: s.reason() == "NotTrusted", PATIENCE)
    if way != "before the install":
        await plugin("restore", "--yes", file)
    assert await until(lambda: s.reason() == "NotTrusted", PATIENCE)
    await settle(s)

    stored = s.server.stored
    assert not any(was_usable)
    assert radio.items() <= stored["Adapter", s.radio.dashes]["spec"].items()
    assert (stored["Peripheral", s.name]["spec"]["alias"], stored[identity]["data"]) == (
        "Sofa",
        key,
    )
    assert await plugin("restore", file) == ""
    s.fleet.move(s.radio, s.other)
    assert await until(
        lambda: s.fleet.status("Peripheral", s.name)["node"] == s.other.name, PATIENCE
    )
    s.server.update(PERIPHERALS, s.name, spec={"trusted": True})
    assert await until(lambda: s.fleet.is_usable(s.pad), PATIENCE)


@pytest.mark.ci
async def test_a_key_that_a_user_has_replaced_is_not_written_back(s, plugin, tmp_path):
    file, old = str(tmp_path / "pads.json"), s.pad.key
    await plugin("backup", file)
    await s.fleet.pair(s.radio, s.pad)
    assert f"--replace {s.name}" in await plugin("restore", "--yes", file)
    await settle(s)
    s.check_pad_works()
    await plugin("restore", "--yes", "--replace", s.name, file)
    assert await until(lambda: list(s.home.bluetoothd.keys.values()) == [old], PATIENCE)
    assert (s.fleet.stored_key(s.pad), s.fleet.held()) == (old, {})


class Etcd:
    """Takes and restores one snapshot of the real datastore."""

    def __init__(self, story, control_plane, snapshot):
        self.story = story
        self.control_plane = control_plane
        self.snapshot = snapshot

    async def take_snapshot(self):
        await self._while_stopped(partial(shutil.copytree, dst=self.snapshot))

    async def restore_snapshot(self):
        def put_back(folder):
            shutil.rmtree(folder)
            shutil.copytree(self.snapshot, folder)

        await self._while_stopped(put_back)

    async def _while_stopped(self, change):
        await asyncio.to_thread(self.control_plane.with_datastore, change)
        for watch in self.story.server.watches:
            watch.relist()
        await settle(self.story)


@pytest.fixture
def etcd(s, control_plane, tmp_path):
    return Etcd(s, control_plane, tmp_path / "snapshot")


async def test_a_snapshot_of_etcd_loses_no_key_also_twice(s, etcd, plugin):
    _, new, revoked = s.fleet.pads
    await s.fleet.pair(s.radio, revoked)
    await etcd.take_snapshot()
    assert message(s, "DatastoreRestored") == ""
    s.server.delete(PERIPHERALS, revoked.address.dashes)
    for pad in (new, s.pad):
        await s.fleet.pair(s.radio, pad)
    for _ in range(2):
        await etcd.restore_snapshot()
        assert await until(lambda: new.address.dashes in message(s, "HeldKeys"), PATIENCE)
        await settle(s)
        s.check_pad_works()
        assert (list(s.fleet.held().values()), s.fleet.is_usable(new)) == ([new.key], False)
        assert f"again: {revoked.address.dashes}." in message(s, "DatastoreRestored")

    assert f"adopt {new.address.dashes}" in await plugin("doctor", status=3)
    await plugin("adopt", new.address.colons)
    assert await until(lambda: s.fleet.is_usable(new) and not message(s, "HeldKeys"), PATIENCE)


async def test_a_snapshot_with_a_waiting_unpairing_and_without_privacy_loses_no_key(s, etcd):
    identity = s.home.bluetoothd.root / s.radio.colons / "identity"
    claim = await allocate(s)
    await s.home.kubelet.prepare(claim)
    s.server.delete(PERIPHERALS, s.name)  # The unpairing waits for the claim.
    await settle(s)
    await etcd.take_snapshot()
    await s.home.kubelet.unprepare(claim, 15)
    assert await until(lambda: not s.fleet.has_peripheral(s.pad), PATIENCE)
    s.server.update(ADAPTERS, s.radio.dashes, spec={"privacy": "device"})
    assert await until(identity.exists, PATIENCE)
    await settle(s)
    await s.fleet.pair(s.radio, s.pad)
    await settle(s)
    key = identity.read_bytes()

    await etcd.restore_snapshot()
    assert await until(lambda: "privacy" in message(s, "DatastoreRestored"), PATIENCE)
    assert await until(lambda: s.name in message(s, "HeldKeys"), PATIENCE)
    s.server.update(ADAPTERS, s.radio.dashes, spec={"privacy": "device"})
    assert await until(lambda: s.fleet.identity_in_use(s.radio), PATIENCE)
    await settle(s)
    assert list(s.fleet.held().values()) == [s.pad.key]
    assert s.fleet.identity_in_use(s.radio) == key
    assert list(s.fleet.stored_identities().values()) == [key]
