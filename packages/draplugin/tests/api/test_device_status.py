"""The status of devices, written by a pod with the permissions that the README lists."""

import json
from contextlib import asynccontextmanager
from dataclasses import replace
from pathlib import Path

import pytest
from draplugin import Api, Plugin, cdi
from draplugin.conformance.harness import start_harness
from draplugin.kube import PODS, RESOURCECLAIMS

from harness.waiting import until

from ..driver import Fortune
from .test_example import with_token

pytestmark = pytest.mark.api


def documented_rules(driver):
    table = (Path(__file__).parents[2] / "README.md").read_text().partition("## Permissions")[2]
    for row in [line for line in table.splitlines() if line.startswith("| ")][1:]:
        _, what, verbs, *_ = row.split("|")
        group, _, resource = what.split(",")[0].strip().rpartition(" ")
        yield {
            "apiGroups": [group],
            "resources": [resource],
            "verbs": verbs.strip().split(", "),
            "resourceNames": [driver] * ("resourceNames" in what),
        }


@pytest.fixture
def prepared(api, kubectl, namespace, driver, kubelet_root, tmp_path):
    @asynccontextmanager
    async def run(rules, parameters=None):
        role = {
            "apiVersion": "rbac.authorization.k8s.io/v1",
            "kind": "ClusterRole",
            "metadata": {"name": driver},
            "rules": rules,
        }
        kubectl("create", "-f-", stdin=json.dumps(role))
        kubectl(
            "create",
            "clusterrolebinding",
            driver,
            f"--clusterrole={driver}",
            f"--serviceaccount={namespace}:default",
        )
        async with start_harness(api, kubelet_root, None) as node:
            spec = {"nodeName": node.node, "containers": [{"name": "a", "image": "none"}]}
            await node.admin.create(
                PODS, {"metadata": {"name": "driver", "namespace": namespace}, "spec": spec}
            )
            token = kubectl(
                "create",
                "token",
                "default",
                "-n",
                namespace,
                "--bound-object-kind=Pod",
                "--bound-object-name=driver",
            )
            handler, store = Fortune(), cdi.Store(tmp_path / "cdi", f"{driver}/tty")
            handler.status = {"data": {"tty": 0}}
            own = await Api.connect(with_token(api, token.strip(), tmp_path / "account"))
            async with (
                own,
                Plugin(replace(node.environment, api=own), driver, handler, store) as plugin,
            ):
                await node.kubelet.registered(driver)
                claim = await node.create_claim(driver, ("pool", "a"), parameters=parameters)
                await node.kubelet.prepare(driver, claim)
                yield plugin, claim

    return run


async def test_it_is_written_and_follows_an_update(prepared, driver, client):
    async def data():
        status = (await client.get(RESOURCECLAIMS, claim.name, claim.namespace))["status"]
        return [entry["data"] for entry in status.get("devices", ())]

    async with prepared([*documented_rules(driver)]) as (plugin, claim):
        assert await until(data) == [{"tty": 0}]
        await plugin.update_claim(
            claim.uid, lambda device: replace(device, status={"data": {"tty": 1}})
        )
        await until(data, accept=lambda it: it == [{"tty": 1}])


@pytest.mark.parametrize(
    "parameters",
    [{"baud": 9600}, {"stop": 1, "baud": 9600}, {"owner": "Zoë & <Bo>\u2028"}],
    ids=["one key", "unsorted keys", "special characters"],
)
@pytest.mark.quick
async def test_it_is_written_to_a_claim_with_parameters_that_draplugin_has_created(
    prepared, driver, client, caplog, parameters
):
    async def devices():
        assert "cannot write" not in caplog.text
        return (await client.get(RESOURCECLAIMS, claim.name, claim.namespace))["status"].get(
            "devices"
        )

    async with prepared([*documented_rules(driver)], parameters) as (_, claim):
        assert [entry["data"] for entry in await until(devices)] == [{"tty": 0}]


async def test_the_log_names_a_missing_permission(prepared, driver, caplog):
    async with prepared([rule for rule in documented_rules(driver) if not rule["resourceNames"]]):
        await until(lambda: "device status is disabled" in caplog.text)
