"""An eviction makes one new pod: the operator with its own account, the scheduler and the controllers."""

import time
from contextlib import AsyncExitStack
from functools import partial

import pytest
from bluetooth_operator import names
from bluetooth_operator.kinds.resources import PERIPHERALS
from draplugin import ClaimRef
from draplugin.kube import DEVICECLASSES, PODS, RESOURCECLAIMS, RESOURCESLICES, Resource

from harness import waiting
from harness.cluster import standin
from harness.cluster.client import ApiClient

from ..simulation.server import now
from . import test_fleet

pytestmark = [pytest.mark.api, pytest.mark.timeout(240)]
s = test_fleet.s

DEPLOYMENTS = Resource("apps", "v1", "deployments", "Deployment")
TEMPLATES = Resource("resource.k8s.io", "v1", "resourceclaimtemplates", "ResourceClaimTemplate")
FOR_EVER = {"key": names.TAINT_DISCONNECTED, "operator": "Exists", "effect": "NoExecute"}
LIMITED = {**FOR_EVER, "tolerationSeconds": 5}


async def deploy(api, namespace, kind, tolerations):
    request = {"name": "pad", "exactly": {"deviceClassName": "storms", "tolerations": tolerations}}
    spec, labels = {"devices": {"requests": [request]}}, {"app": "game"}
    metadata = {"name": "game", "namespace": namespace}
    await api.apply(
        kind, {"metadata": metadata, "spec": {"spec": spec} if kind is TEMPLATES else spec}
    )
    pod = {
        "tolerations": [{"operator": "Exists"}],
        "containers": [{"name": "game", "image": "game"}],
        "resourceClaims": [{"name": "pad", f"r{kind.kind[1:]}Name": "game"}],
    }
    template = {"metadata": {"labels": labels}, "spec": pod}
    spec = {"selector": {"matchLabels": labels}, "template": template}
    await api.apply(DEPLOYMENTS, {"metadata": metadata, "spec": spec})


@pytest.mark.parametrize(
    ("kind", "tolerations", "cause"),
    [
        (TEMPLATES, [LIMITED], "sleep"),
        (RESOURCECLAIMS, [FOR_EVER], "unpair"),
        (RESOURCECLAIMS, [LIMITED], "sleep"),
        (RESOURCECLAIMS, [], "sleep"),
        (TEMPLATES, [{**LIMITED, "effect": ""}], "sleep"),
    ],
    ids=lambda value: getattr(value, "kind", str(value)),
)
async def test_the_second_pod_waits_until_the_pad_returns(
    s, api, namespace, kind, tolerations, cause
):
    client = ApiClient(api)
    s.home.clock_error = time.time() - now()  # the API server gives the taints their times
    standin.ready_node(client, s.home.name)
    selector = {"cel": {"expression": f'has(device.attributes["{names.DRIVER}"].joystick)'}}
    await s.api.apply(
        DEVICECLASSES, {"metadata": {"name": "storms"}, "spec": {"selectors": [selector]}}
    )

    async def wait_for(phase):
        async def look():
            pods, claims = [await s.api.list(it, namespace) for it in (PODS, RESOURCECLAIMS)]
            is_allocated = any("allocation" in claim["status"] for claim in claims)
            return [(it["status"]["phase"], "nodeName" in it["spec"]) for it in pods], is_allocated

        is_placed = phase == "Running"
        await waiting.until(
            look, phase, accept=([(phase, is_placed)], is_placed).__eq__, seconds=90
        )

    async with AsyncExitStack() as stack:
        stack.push_async_callback(s.api.delete, DEVICECLASSES, "storms")
        seen = stack.enter_context(standin.kubelets(client, namespace))
        pods = partial(s.api.list, PODS, namespace)
        stack.push_async_callback(waiting.until, pods, "no pod", accept=[].__eq__)
        stack.push_async_callback(s.api.delete, DEPLOYMENTS, "game", namespace)
        await deploy(s.api, namespace, kind, tolerations)
        await wait_for("Running")
        if cause == "unpair":
            (claim,) = await s.api.list(RESOURCECLAIMS, namespace)
            ref = ClaimRef(namespace, "game", claim["metadata"]["uid"])
            await s.home.kubelet.prepare(ref)
            await s.api.delete(PERIPHERALS, s.name)
            await wait_for("Pending")
            await s.home.kubelet.unprepare(ref)
            await waiting.until(lambda: not s.fleet.has_peripheral(s.pad), "no Peripheral")
            await s.fleet.pair(s.radio, s.pad)
        else:
            s.fleet.sleep(s.pad)
            await wait_for("Pending")
            s.fleet.wake(s.pad)
        await wait_for("Running")
        assert len(seen) == 2


async def test_without_an_effect_a_restarted_program_gets_its_sleeping_pad_only_from_1_38(
    s, api, namespace
):
    client = ApiClient(api)
    s.home.clock_error = time.time() - now()
    standin.ready_node(client, s.home.name)
    selector = {"cel": {"expression": f'has(device.attributes["{names.DRIVER}"].joystick)'}}
    await s.api.apply(
        DEVICECLASSES, {"metadata": {"name": "storms"}, "spec": {"selectors": [selector]}}
    )
    pods = partial(s.api.list, PODS, namespace)

    async def new_pod(phase, old=""):
        def is_it(found):
            return [(it["status"]["phase"], it["metadata"]["name"] != old) for it in found] == [
                (phase, True)
            ]

        (pod,) = await waiting.until(pods, phase, accept=is_it, seconds=90)
        return pod["metadata"]["name"]

    async with AsyncExitStack() as stack:
        stack.push_async_callback(s.api.delete, DEVICECLASSES, "storms")
        stack.enter_context(standin.kubelets(client, namespace))
        stack.push_async_callback(waiting.until, pods, "no pod", accept=[].__eq__)
        stack.push_async_callback(s.api.delete, DEPLOYMENTS, "game", namespace)
        await deploy(s.api, namespace, TEMPLATES, [{**FOR_EVER, "effect": ""}])
        first = await new_pod("Running")
        s.fleet.sleep(s.pad)
        if await s.api.server_version() < (1, 38):
            await new_pod("Pending", first)
            return

        async def taints():
            slices = await s.api.list(RESOURCESLICES)
            devices = (it for found in slices for it in found["spec"].get("devices", ()))
            return [taint["key"] for it in devices for taint in it.get("taints", ())]

        await waiting.until(taints, "a taint", accept=lambda keys: FOR_EVER["key"] in keys)
        await s.api.delete(PODS, first, namespace)
        await new_pod("Running", first)
        assert names.TAINT_NO_INPUT_NODE not in await taints()
