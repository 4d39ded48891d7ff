"""Large or many objects of a tenant cost the operator little memory, and linear time."""

import asyncio
import pickle
import sys

import pytest
from bluetooth_operator.kinds.pairing_request import PairingRequest
from bluetooth_operator.plan.plan import plan
from draplugin.kube import Api


def test_the_operator_keeps_little_of_a_large_request(build):
    raw = build.request_object()
    many = {f"example.com/key-{number}": "x" * 60 for number in range(2000)}
    large = {"kubectl.kubernetes.io/last-applied-configuration": '"device":' + "x" * 200_000}
    raw["metadata"] |= {"labels": many, "annotations": many | large, "finalizers": list(many)}
    assert len(pickle.dumps(PairingRequest.parse(raw))) < 2000


@pytest.mark.looptime
async def test_the_kinds_that_tenants_write_are_listed_in_small_pages(node, monkeypatch):
    limits = {}
    call = Api._call

    async def record(api, method, resource, *arguments, query=(), **options):
        if limit := dict(query).get("limit"):
            limits[resource.kind] = int(limit)
        return await call(api, method, resource, *arguments, query=query, **options)

    monkeypatch.setattr(Api, "_call", record)
    await node.run(asyncio.sleep(5), kill_at=None)
    assert (limits["PairingRequest"], limits["ResourceClaim"], limits["Secret"]) == (10, 10, 500)


def calls_of_one_pass(build, count):
    requests = [build.request_object() for _ in range(count)]
    for number, request in enumerate(requests):
        request["metadata"] |= {"name": f"request-{number}", "uid": f"uid-{number}"}
    world = build.world(cluster=build.cluster(adapters=[build.adapter_object()], requests=requests))
    calls = []
    sys.setprofile(lambda _frame, event, _argument: calls.append(event))
    try:
        actions = plan(world).actions
    finally:
        sys.setprofile(None)
    assert len(actions) >= count
    return len(calls)


def test_a_pass_is_linear_in_the_number_of_requests(build):
    assert calls_of_one_pass(build, 200) < 4.2 * calls_of_one_pass(build, 50)
