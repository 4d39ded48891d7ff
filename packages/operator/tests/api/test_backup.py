"""A backup that is restored on another cluster with kubectl alone."""

from __future__ import annotations

import asyncio
import shutil

import pytest
from bluetooth_operator.act.api.calls import ApiCalls
from bluetooth_operator.bonds.encryption import Keyring
from bluetooth_operator.kinds.bond_secret import StoredBond, secret_manifest
from bluetooth_operator.kinds.resources import ADAPTERS, PERIPHERALS
from bluetooth_operator.plan.actions import SaveBond
from draplugin.kube import SECRETS, Conflict

from harness.cluster.kubectl import Kubectl, KubectlError

from .conftest import PAD, RADIO, System, clean
from .test_operator import DEVICE, HCI0, pair, reason
from .test_restore import files, restore

pytestmark = pytest.mark.api

OBJECTS = ("adapters,peripherals",)
KEYS = ("-n", "bluetooth-system", "secrets", "--field-selector=type=bluetooth.liken.sh/bond")


def create(kubectl: Kubectl, manifest: str) -> None:
    """Create the objects of a backup, except those that the operator has already created."""
    try:
        kubectl("create", "-f", "-", stdin=manifest)
    except KubectlError as error:
        if any("AlreadyExists" not in line for line in error.stderr.strip().splitlines()):
            raise


@pytest.mark.parametrize("order", [(OBJECTS, KEYS), (KEYS, OBJECTS)], ids=["objects", "keys"])
@pytest.mark.parametrize("running", [False, True], ids=["no operator", "a running operator"])
async def test_a_restored_pad_works_without_another_pairing(
    system: System, kubectl: Kubectl, order: tuple[tuple[str, ...], ...], running: bool
) -> None:
    system.start()
    await pair(system)
    await system.stop()
    bonds = files(system.config.bluetooth)
    secret = await system.api.get(SECRETS, f"bluetooth-bond-{PAD.dashes}", system.config.namespace)
    backup = {what: kubectl("get", *what, "-o", "yaml") for what in order}

    await clean(system.api)
    shutil.rmtree(system.config.bluetooth / RADIO.colons)
    system.bluez.remove(DEVICE)
    system.bluez.peers.clear()
    if running:
        system.start()
        await system.wait_for(ADAPTERS, RADIO.dashes, lambda it: reason(it, "Ready") == "Powered")
    for what in order:
        await asyncio.to_thread(create, kubectl, backup[what])
        if running and what == KEYS:
            # Until the operator is restarted, as the page says.
            await system.wait_for(
                PERIPHERALS, PAD.dashes, lambda it: reason(it, "Ready") == "BondMissing"
            )
    await system.stop()

    # The pod starts again. bluetoothd reads the bonds that `restore` has written.
    await restore(system)
    assert files(system.config.bluetooth) == bonds
    system.bluez.add_device(HCI0, PAD, Name="Pad", Trusted=True)
    system.start()
    await system.wait_for(PERIPHERALS, PAD.dashes, lambda it: reason(it, "Ready") == "Ready")
    system.bluez.connect_device(DEVICE)
    await system.wait_for(PERIPHERALS, PAD.dashes, lambda it: it["status"]["connected"])
    restored = await system.api.get(SECRETS, secret["metadata"]["name"], system.config.namespace)
    assert restored["data"] == secret["data"]
    assert restored["metadata"]["uid"] != secret["metadata"]["uid"]
    assert "RemoveDevice" not in {call.member for call in system.bluez.calls}


async def test_a_restored_secret_can_be_read_after_the_encryption_has_ended(system: System) -> None:
    keys, namespace = {"old": bytes(32)}, system.config.namespace
    before = StoredBond(RADIO, PAD, {"info": b"a", "attributes": b"b"}, request="r", pairing=1)
    manifest = Keyring("old", keys).encrypt(before, secret_manifest(before, namespace))
    version = Keyring("old", keys).parse(await system.api.create(SECRETS, manifest)).version
    after = StoredBond(RADIO, PAD, {"info": b"c"})
    calls = ApiCalls(system.api, namespace, Keyring("", keys), None)
    await calls.execute(SaveBond(after, version))
    assert Keyring().parse(await system.api.get(SECRETS, after.name, namespace)) == after
    with pytest.raises(Conflict):
        await calls.execute(SaveBond(before, version))
