"""The watches of DeviceClasses and DeviceTaintRules, with the operator's real permissions."""

import asyncio

import pytest
from bluetooth_operator import names
from bluetooth_operator.kinds.resources import DEVICETAINTRULES
from bluetooth_operator.observe.device_policies import DevicePolicyWatch
from draplugin.kube import DEVICECLASSES, Api, NotFound

from harness.scenario.system import ACCOUNT, NAMESPACE, install
from harness.waiting import until

pytestmark = pytest.mark.api


@pytest.fixture
async def admin(api, kubectl):
    await asyncio.to_thread(install, kubectl)
    async with await Api.connect(api, manager="test") as client:
        yield client


async def policies_when(watch, accept):
    async def read():
        return watch.read(are_needed=True)

    return await until(read, "the classes and rules", accept=accept)


async def has_rules(api):
    try:
        await api.list(DEVICETAINTRULES)
    except NotFound:
        return False
    return True


async def test_the_operator_follows_the_classes_and_whichever_rules_the_cluster_has(admin):
    operator = admin.impersonating(f"system:serviceaccount:{NAMESPACE}:{ACCOUNT}")
    watch = DevicePolicyWatch(operator, "desk", lambda: None)
    metadata = {"name": "for-guests"}
    try:
        first = await policies_when(watch, lambda it: it.are_current)
        assert (first.rules, first.problem) == ((), "")
        spec = {"selectors": [{"cel": {"expression": "false"}}]}
        await admin.create(DEVICECLASSES, {"metadata": metadata, "spec": spec})
        await policies_when(watch, lambda it: it.classes.get("for-guests") == ("false",))
        if await has_rules(admin):
            selector = {"driver": names.DRIVER, "pool": "desk", "device": "a0-ab-51-33-b7-12"}
            spec = {"deviceSelector": selector, "taint": {"key": "broken", "effect": "NoExecute"}}
            await admin.create(DEVICETAINTRULES, {"metadata": metadata, "spec": spec})
            (rule,) = (await policies_when(watch, lambda it: it.rules)).rules
            assert (rule.device, rule.taint.effect) == (selector["device"], "NoExecute")
            assert rule.taint.time_added
            await admin.delete(DEVICETAINTRULES, "for-guests")
        last = await policies_when(watch, lambda it: not it.rules)
        assert last.are_current
    finally:
        await watch.stop()
        await admin.delete(DEVICECLASSES, "for-guests")
        await admin.delete(DEVICETAINTRULES, "for-guests")


async def test_without_the_permission_nothing_counts_as_listed(admin):
    watch = DevicePolicyWatch(admin.impersonating("nobody"), "desk", lambda: None)
    try:
        policies = await policies_when(watch, lambda it: "forbidden" in it.problem)
        assert (policies.classes, policies.are_listed, policies.are_current) == (None, False, False)
    finally:
        await watch.stop()
