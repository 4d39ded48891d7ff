"""The serial example with its own service account and policy, and with imitated sticks."""

import json
import runpy
from functools import partial
from pathlib import Path

import aiohttp
import pytest
import yaml
from draplugin.conformance.harness import start_harness
from draplugin.kube import RESOURCESLICES, Api, ApiError

from harness.waiting import until

from .test_example import with_token

pytestmark = pytest.mark.api
EXAMPLE = Path(__file__).parents[2] / "examples/serial-driver"
DRIVER = "serial.example.com"


@pytest.fixture
def example():
    """Return the example's global names. Two sticks are plugged in."""
    names = runpy.run_path(str(EXAMPLE / "serial_driver.py"))["make"].__wrapped__.__globals__
    names["plugged"] = {name: names["Stick"](f"/dev/tty-{name}", "1", {}) for name in "ab"}
    names["scan"] = names["plugged"].copy
    return names


async def test_each_stick_has_the_name_of_its_request_and_a_health(example, api, kubelet_root):
    async with start_harness(api, kubelet_root, example["make"]) as node, node.running():
        claim = await node.create_claim(DRIVER, request="stick", devices=["a", "b"])
        await node.kubelet.prepare(DRIVER, claim)
        paths = [edits["deviceNodes"][0]["path"] for edits in node.cdi_edits().values()]
        assert sorted(paths) == ["/dev/stick", "/dev/stick-2"]
        del example["plugged"]["b"]
        store = example["cdi"].Store(node.environment.cdi_dir, f"{DRIVER}/tty")
        reports = await anext(example["Sticks"](store, node.node).health())
        assert {it.device: it.healthy for it in reports} == {"a": True, "b": False}


async def test_the_probe_fails_when_the_sockets_are_gone(example, api, kubelet_root):
    async with start_harness(api, kubelet_root, example["make"]) as node:
        async with example["make"](node.environment) as plugin:
            runner = await example["answer_probes"](plugin, 0)
            port = next(address[1] for address in runner.addresses if len(address) == 2)
            async with aiohttp.request("GET", f"http://127.0.0.1:{port}") as response:
                assert response.status == 200
        async with aiohttp.request("GET", f"http://127.0.0.1:{port}") as response:
            assert response.status == 503
        await runner.cleanup()


async def test_the_policy_limits_the_driver_to_its_own_slices(kubectl, api, node, tmp_path):
    documents = yaml.safe_load_all((EXAMPLE / "deploy.yaml").read_text())
    without_pods = [it for it in documents if it["apiVersion"] != "apps/v1"]
    manifests = json.dumps({"apiVersion": "v1", "kind": "List", "items": without_pods})
    kubectl("apply", "-f-", stdin=manifests)
    bound = ("--bound-object-kind=Node", f"--bound-object-name={node}")
    token = kubectl("create", "token", "serial-driver", "-n", "serial", *bound).strip()

    async def is_refused(driver, node_name):
        pool = {"name": node_name, "generation": 1, "resourceSliceCount": 1}
        spec = {"driver": driver, "nodeName": node_name, "pool": pool}
        try:
            created = await client.create(
                RESOURCESLICES, {"metadata": {"generateName": "serial-"}, "spec": spec}
            )
        except ApiError as error:
            return "its own slices" in str(error)
        kubectl("delete", "resourceslice", created["metadata"]["name"])
        return False

    try:
        kubeconfig = with_token(api, token, tmp_path / "account")
        async with await Api.connect(kubeconfig, manager="test") as client:
            await until(partial(is_refused, DRIVER, "another-node"), "the policy is in force")
            assert await is_refused("other.example.com", node)
            assert not await is_refused(DRIVER, node)
    finally:
        kubectl("delete", "--wait=false", "-f-", stdin=manifests)
