"""The guards that keep an outdated copy or a restore from destroying a key or lifting a block."""

import base64
from dataclasses import replace
from unittest import mock

import pytest
from bluetooth_operator import names
from bluetooth_operator.kinds.bond_secret import parse_secret, secret_name
from bluetooth_operator.kinds.metadata import Version
from bluetooth_operator.kinds.resources import PERIPHERALS
from bluetooth_operator.plan.actions import Adopt, ObservedVersions, RemoveFiles
from bluetooth_operator.plan.controllers.trust import is_untrusted
from draplugin.kube import Conflict

from .conftest import PAD, RADIO
from .fakes import FakeApi
from .wiring import action_handler

REMOVAL = RemoveFiles(
    RADIO, PAD, ObservedVersions(PAD, Version(), ("", False), "n", frozenset({"r"}))
)


def lease(receipts):
    return {"metadata": {"name": "n", "annotations": {names.RECEIPTS_ANNOTATION: receipts}}}


def actor_with(objects, device=None):
    api, bluez, storage = FakeApi(), mock.Mock(), mock.Mock()
    api.objects, api.create = {("Lease", "n"): lease("r"), **objects}, mock.AsyncMock()
    bluez.state.device.return_value = device
    return action_handler(api, bluez, None, storage, None, "system"), api, storage


@pytest.mark.parametrize("kind", ["Secret", "Peripheral", "Lease"])
async def test_no_key_is_removed_if_the_server_differs_from_the_copies(build, kind):
    name, found = {
        "Secret": (secret_name(PAD), build.secret()),
        "Peripheral": (PAD.dashes, build.peripheral_object()),
        "Lease": ("n", lease("")),
    }[kind]
    handler, _, storage = actor_with({(kind, name): found})
    with pytest.raises(Conflict):
        await handler.execute(REMOVAL)
    assert not storage.remove.called


@pytest.mark.parametrize("is_loaded", [False, True])
async def test_files_are_removed_unless_bluetoothd_has_loaded_them_meanwhile(build, is_loaded):
    handler, _, storage = actor_with({}, build.pad() if is_loaded else None)
    await handler.execute(REMOVAL)
    assert storage.remove.called is not is_loaded


@pytest.mark.parametrize(("marker", "is_blocked"), [(None, True), ("false", False), ("true", True)])
def test_without_a_peripheral_the_secret_blocks_even_without_the_annotation(
    build, marker, is_blocked
):
    secret = build.secret(info=b"[General]\nBlocked=true\n")
    secret["metadata"]["annotations"] = {names.BLOCKED_ANNOTATION: marker} if marker else {}
    cluster = replace(build.cluster(peripherals=[]), bonds={PAD: parse_secret(secret)})
    assert is_untrusted(build.world(cluster=cluster), PAD) is is_blocked


@pytest.mark.parametrize(("marker", "is_used"), [("2", True), ("99", False)])
async def test_restored_settings_are_deleted_only_when_they_were_used(marker, is_used):
    name = f"{secret_name(PAD)}-spec"
    saved = b'{"metadata": {"labels": {}, "annotations": {}}, "spec": {"alias": "Sofa"}}'
    metadata = {"name": name, "annotations": {names.FORMAT_ANNOTATION: marker}}
    secret = {"metadata": metadata, "data": {"object": base64.b64encode(saved)}}
    handler, api, _ = actor_with({("Secret", name): secret})
    await handler.execute(Adopt(PERIPHERALS, PAD.dashes, "f"))
    assert ("alias" in api.create.call_args.args[1]["spec"]) is is_used
    assert any(verb == "delete" for verb, *_ in api.calls) is is_used
