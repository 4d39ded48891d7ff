"""Hooks, groups and network devices in CDI files, and variables that two devices set."""

from __future__ import annotations

import json
from contextlib import nullcontext
from dataclasses import replace

import pytest
from draplugin import DeviceNode, Hook, Mount, NetDevice, Prepared, cdi
from draplugin.testing import PrepareFailed

from .builders import DRIVER, claim_object, claim_path, ref
from .driver import Fortune, make

SETUP = Hook("createContainer", "/opt/setup", ["setup", "a b"], {"LEVEL": "a=b"}, timeout=5)
SETUP_JSON = {
    "hookName": "createContainer",
    "path": "/opt/setup",
    "args": ["setup", "a b"],
    "env": ["LEVEL=a=b"],
    "timeout": 5,
}
BUS_JSON = {"hostInterfaceName": "can0", "name": "bus"}


@pytest.mark.parametrize(
    ("fields", "edits", "version"),
    [
        ({"hooks": [SETUP]}, {"hooks": [SETUP_JSON]}, "0.6.0"),
        (
            {"hooks": [Hook("poststop", "/end")]},
            {"hooks": [{"hookName": "poststop", "path": "/end"}]},
            "0.6.0",
        ),
        ({"additional_gids": [20, 44]}, {"additionalGids": [20, 44]}, "0.7.0"),
        ({"net_devices": [NetDevice("can0", "bus")]}, {"netDevices": [BUS_JSON]}, "1.1.0"),
        (
            {"additional_gids": [20], "net_devices": [NetDevice("can0", "bus")]},
            {"additionalGids": [20], "netDevices": [BUS_JSON]},
            "1.1.0",
        ),
    ],
)
def test_an_edit_is_written_with_the_oldest_version_that_has_it(store, fields, edits, version):
    device = Prepared("desk", "node-1", **fields)
    store.write(ref(), [Prepared("plain", "node-1"), device])
    spec = json.loads(store.path(ref().uid).read_text())
    assert (spec["cdiVersion"], spec["devices"][1]["containerEdits"]) == (version, edits)
    assert store.devices(ref().uid)[1] == device
    assert store.ids(ref().uid, device)


@pytest.mark.parametrize(
    ("fields", "message"),
    [
        ({"hooks": [Hook("start", "/a")]}, "'start' is not the name of a hook; accepted: prestart"),
        ({"hooks": [Hook("poststop", "a")]}, "must be absolute"),
        ({"hooks": [Hook("poststop", "/a", timeout=0)]}, "must be greater than 0"),
        ({"hooks": [Hook("poststop", "/a", env={"A=": "b"})]}, "needs a plain name"),
        ({"additional_gids": [0]}, "group 0 is not between 1 and 4294967295"),
        ({"additional_gids": [2**32]}, "is not between"),
        ({"net_devices": [NetDevice("can0", "")]}, "has no name"),
        ({"net_devices": [NetDevice("a", "x"), NetDevice("b", "x")]}, "the same name"),
        ({"net_devices": [NetDevice("a", "x"), NetDevice("a", "y")]}, "the same name"),
    ],
)
def test_an_edit_that_a_container_runtime_rejects_is_not_written(store, fields, message):
    with pytest.raises(cdi.CdiError, match=message):
        store.write(ref(), [Prepared("desk", "node-1", **fields)])
    assert list(store.prepared()) == []


@pytest.mark.parametrize(
    "create",
    [
        lambda: Prepared("desk", "node-1", additional_gids=["dialout"]),
        lambda: Prepared("desk", "node-1", hooks=["/opt/setup"]),
        lambda: Hook("poststop", "/a", args="a b"),
        lambda: Hook("poststop", "/a", env=["A=b"]),
        lambda: NetDevice("can0", 0),
    ],
)
def test_a_wrong_type_is_refused_where_the_value_is_created(create):
    with pytest.raises(TypeError):
        create()


class Variables(Fortune):
    ENV = {"a": {"PIN": "1111"}, "b": {"PIN": "2222"}, "c": {"PIN": "1111"}, "d": {"OTHER": "3"}}  # noqa: RUF012

    async def prepare(self, claim):
        return [Prepared(a.device, a.pool, env=self.ENV[a.device]) for a in claim.allocations]


@pytest.mark.parametrize(
    ("pods", "named"),
    [
        ([["ab"]], "a of claim default/claim-0 and b of claim default/claim-0"),
        ([["a", "b"]], "a of claim default/claim-0 and b of claim default/claim-1"),
        ([["ac"]], None),
        ([["ad"]], None),
        ([["a"], ["bd"]], None),
    ],
    ids=["one claim", "two claims of a pod", "the same value", "other names", "two pods"],
)
async def test_two_values_for_one_variable_of_a_pod_get_a_warning(
    store, server, kubelet, caplog, pods, named
):
    """A pod is a list of claims, and a claim is a string with one letter for each device."""
    references = map(ref, range(9))
    async with make(Variables(), store, server.api(), kubelet):
        await kubelet.registered(DRIVER)
        for pod in pods:
            claims = {next(references): devices for devices in pod}
            for claim, devices in claims.items():
                server.set_object(claim_path(claim), claim_object(claim, *devices))
            await kubelet.prepare(DRIVER, *claims)
    warnings = [record.message for record in caplog.records if record.levelname == "WARNING"]
    expected = (
        f"the devices {named} set the environment variable PIN to different values; a container "
        "that uses both devices gets only one of the values"
    )
    assert warnings == ([expected] if named else [])


def stick(name, request, path, host_path):
    return Prepared(name, "pool", (request,), (DeviceNode(path, host_path),))


def mounted(device, host_path):
    return replace(device, mounts=(Mount(host_path, "/dev/stick"),))


@pytest.mark.parametrize(
    ("second", "is_refused", "has_warning"),
    [
        (stick("b", "one", "/dev/stick", "/dev/ttyUSB1"), True, True),
        (stick("b", "two", "/dev/stick", "/dev/ttyUSB1"), False, True),
        (stick("b", "one", "/dev/stick", "/dev/ttyUSB0"), False, False),
        (stick("b", "one", "/dev/other", "/dev/ttyUSB1"), False, False),
        (mounted(stick("b", "one", "/dev/other", None), "/dev/ttyUSB1"), True, True),
        (mounted(stick("b", "two", "/dev/other", None), "/dev/ttyUSB1"), False, True),
        (mounted(stick("b", "one", "/dev/other", None), "/dev/ttyUSB0"), False, False),
        (mounted(stick("b", "one", "/dev/stick", "/dev/ttyUSB1"), "/dev/ttyUSB0"), False, False),
    ],
    ids=[
        "one request",
        "two requests",
        "a file that both devices need",
        "two paths",
        "a mount in one request",
        "a mount in another request",
        "a mount of the same file",
        "a mount that covers the device's own file",
    ],
)
async def test_one_path_never_leads_to_two_devices_without_a_word(
    store, server, kubelet, caplog, second, is_refused, has_warning
):
    class Sticks(Variables):
        async def prepare(self, claim):
            both = zip(
                (stick("a", "one", "/dev/stick", "/dev/ttyUSB0"), second),
                claim.allocations,
                strict=True,
            )
            return [replace(device, pool=allocation.pool) for device, allocation in both]

    async with make(Sticks(), store, server.api(), kubelet):
        await kubelet.registered(DRIVER)
        server.set_object(claim_path(ref(0)), claim_object(ref(0), "a", "b"))
        refusal = pytest.raises(PrepareFailed, match="a and b would both be /dev/stick")
        with refusal if is_refused else nullcontext():
            await kubelet.prepare(DRIVER, ref(0))
    assert ("/dev/stick" in caplog.text) == has_warning
