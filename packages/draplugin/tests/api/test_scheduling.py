"""What the real scheduler makes of the devices that SlicePublisher publishes."""

import asyncio
from dataclasses import dataclass

import pytest
from draplugin import Api, Capacity, Device, SlicePublisher
from draplugin._cli import main
from draplugin.kube import DEVICECLASSES, NODES, PODS, RESOURCECLAIMS

from harness.cluster import controlplane
from harness.waiting import until

pytestmark = pytest.mark.api


@pytest.fixture(scope="module")
def api():
    gates = {"DRAListTypeAttributes": True, "DRANodeAllocatableResources": True}
    with controlplane.start(feature_gates=gates) as cluster:
        yield cluster.kubeconfig


@dataclass
class Pods:
    api: Api
    namespace: str
    driver: str

    async def create(self, name, limits=None, constraints=(), with_pod=True, **request):
        metadata = {"name": name, "namespace": self.namespace}
        container = {"name": "main", "image": "none", "resources": {"limits": limits or {}}}
        spec = {"containers": [container], "tolerations": [{"operator": "Exists"}]}
        if not limits:
            requests = [{"name": "r", "exactly": {"deviceClassName": self.driver, **request}}]
            devices = {"requests": requests, "constraints": list(constraints)}
            await self.api.create(
                RESOURCECLAIMS, {"metadata": metadata, "spec": {"devices": devices}}
            )
            spec["resourceClaims"] = [{"name": "c", "resourceClaimName": name}]
            container["resources"]["claims"] = [{"name": "c"}]
        if with_pod:
            await self.api.create(PODS, {"metadata": metadata, "spec": spec})

    async def get(self, name, resource=PODS):
        return await self.api.get(resource, name, self.namespace)

    async def bound(self, name):
        await until(
            lambda: self.get(name), f"{name} is bound", accept=lambda pod: "nodeName" in pod["spec"]
        )

    async def results(self, name):
        claim = await until(
            lambda: self.get(name, RESOURCECLAIMS), accept=lambda it: "allocation" in it["status"]
        )
        return claim["status"]["allocation"]["devices"]["results"]

    async def run(self, name, **request):
        await self.create(name, **request)
        await self.bound(name)
        return await self.results(name)

    async def refused(self, name, **request):
        await self.create(name, **request)
        await until(
            lambda: self.get(name), accept=lambda pod: "cannot allocate" in str(pod["status"])
        )


@pytest.fixture
async def pods(client, namespace, driver, node):
    # The server refuses a slice with a feature that the node's kubelet has not declared.
    status = {
        "capacity": {"pods": "9", "cpu": "4"},
        "declaredFeatures": ["DRANodeAllocatableResources"],
    }
    await client.patch(NODES, node, {"status": status}, subresource="status")
    spec = {
        "selectors": [{"cel": {"expression": f'device.driver == "{driver}"'}}],
        "extendedResourceName": f"{driver}/gpu",
    }
    await client.create(DEVICECLASSES, {"metadata": {"name": driver}, "spec": spec})
    return Pods(client, namespace, driver)


@pytest.fixture
async def slices(client, driver, node):
    async with SlicePublisher(client, driver, node) as publisher:
        yield publisher
    assert (publisher.publication.omissions, publisher.publication.dropped_fields) == ((), set())


@pytest.fixture
def explained(api, namespace, capsys):
    async def explain(name, kind="pod"):
        await asyncio.to_thread(
            main, ["explain", kind, name, "-n", namespace, f"--kubeconfig={api}"]
        )
        return "".join(capsys.readouterr())

    return explain


async def test_a_whole_gpu_is_not_allocated_beside_its_partitions(pods, slices, explained):
    sizes = {"half-1": "40Gi", "half-2": "40Gi", "whole": "80Gi"}
    counters = {f"gpu-{n}": {"memory": "81920Mi"} for n in range(9)}
    devices = [
        Device(name, consumes_counters={"gpu-8": {"memory": size}}) for name, size in sizes.items()
    ]
    assert (await slices.publish(devices, counters=counters)).slices == 3
    assert [it["device"] for it in await pods.run("a", count=2)] == ["half-1", "half-2"]
    await pods.refused("b")
    assert "in use  by the claim of another partition" in await explained("b")


@pytest.mark.parametrize("count", [3, 4])
async def test_explain_suggests_as_many_partitions_as_their_counters_allow(
    pods, slices, explained, count
):
    sizes = {"whole": "2", "half-1": "1", "half-2": "1"}
    devices = [Device(name, consumes_counters={"gpu": {"cores": n}}) for name, n in sizes.items()]
    await slices.publish(devices, counters={"gpu": {"cores": "2"}})
    await pods.refused("a", count=count)
    assert "request at most 2 devices in request r: more partitions" in await explained("a")
    await pods.run("b", count=2)


@pytest.mark.parametrize(
    ("kind", "values", "fits"),
    [
        ("matchAttribute", [[1, 2], [2, 3]], True),
        ("matchAttribute", [[1, 2], 2], True),
        ("matchAttribute", [[1], [True]], False),
        ("matchAttribute", [[1, 2], [2, 3], [1, 3]], False),
        ("distinctAttribute", [[1, 2], [2, 3]], False),
        ("distinctAttribute", [[1, 2], 3], True),
    ],
)
async def test_explain_and_the_scheduler_compare_lists_as_sets(
    pods, slices, explained, driver, kind, values, fits
):
    await slices.publish([Device(f"d{n}", {"x": value}) for n, value in enumerate(values)])
    request = {"constraints": [{kind: f"{driver}/x"}], "count": len(values)}
    await pods.create("alone", with_pod=False, **request)
    assert ("relax the constraint" in await explained("alone", "claim")) != fits
    await (pods.run if fits else pods.refused)("a", **request)


async def test_claims_get_the_default_of_a_capacity_or_the_next_valid_amount(pods, slices):
    capacity = {
        "vfs": Capacity("100", default="1", valid_values=["1"]),
        "rate": Capacity("100G", default="1G", minimum="1G", maximum="50G", step="1G"),
    }
    await slices.publish([Device("nic", capacity=capacity, allow_multiple_allocations=True)])
    results = await pods.run("a") + await pods.run("b", capacity={"requests": {"rate": "1500M"}})
    assert [it["consumedCapacity"] for it in results] == [
        {"vfs": "1", "rate": "1G"},
        {"vfs": "1", "rate": "2G"},
    ]


async def test_a_capacity_with_the_drivers_domain_can_be_requested_and_counts_for_the_node(
    pods, slices, driver
):
    name = f"{driver}/cpu"
    of_node = {"cpu": {"mapping": {"capacityKey": name, "capacityMultiplier": "1"}}}
    await slices.publish(
        [
            Device(
                "numa",
                capacity={name: "4"},
                allow_multiple_allocations=True,
                node_allocatable_resources=of_node,
            )
        ]
    )
    (result,) = await pods.run("a", capacity={"requests": {name: "2"}})
    assert result["consumedCapacity"] == {name: "2"}
    assert (await pods.get("a"))["status"]["nodeAllocatableResourceClaimStatuses"]


async def test_a_pod_is_bound_when_the_binding_condition_is_true(pods, slices, client, namespace):
    await slices.publish(
        [
            Device(
                "gpu",
                binds_to_node=True,
                binding_conditions=["Attached"],
                binding_failure_conditions=["Failed"],
            )
        ]
    )
    await pods.create("a")
    (result,) = await pods.results("a")
    assert result["bindingConditions"] == ["Attached"]
    assert "nodeName" not in (await pods.get("a"))["spec"]
    condition = {
        "type": "Attached",
        "status": "True",
        "reason": "Done",
        "message": "",
        "lastTransitionTime": "2026-01-01T00:00:00Z",
    }
    entry = {key: result[key] for key in ("driver", "pool", "device")} | {"conditions": [condition]}
    await client.apply_status(
        RESOURCECLAIMS,
        {"metadata": {"name": "a", "namespace": namespace}, "status": {"devices": [entry]}},
    )
    await pods.bound("a")


async def test_a_selector_finds_a_value_in_a_list(pods, slices, driver):
    await slices.publish(
        [Device("a-slow", {"bauds": [9600]}), Device("b-fast", {"bauds": (9600, 115200)})]
    )
    (result,) = await pods.run(
        "a", selectors=[{"cel": {"expression": f'115200 in device.attributes["{driver}"].bauds'}}]
    )
    assert result["device"] == "b-fast"


async def test_a_claim_gets_devices_of_two_pools(pods, slices, client, driver, node):
    async with SlicePublisher(client, driver, node, f"{node}/hub", f"{node}-hub") as second:
        await asyncio.gather(slices.publish([Device("a")]), second.publish([Device("a")]))
        assert {it["pool"] for it in await pods.run("a", count=2)} == {node, f"{node}/hub"}


async def test_explain_follows_an_extended_resource(pods, slices, driver, node, explained):
    await slices.publish([Device("gpu")])
    await pods.create("a", limits={f"{driver}/gpu": "1"})
    await pods.bound("a")
    await pods.refused("b", limits={f"deviceclass.resource.kubernetes.io/{driver}": "1"})
    assert f"is allocated: {driver}/{node}/gpu" in await explained("a")
    assert f"wait until claim {pods.namespace}/a-extended-resources" in await explained("b")
