"""Deploy the example driver to a real API server, and run it with its own service account."""

from __future__ import annotations

import importlib.util
import json
from collections.abc import AsyncIterator, Iterator
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest
import yaml
from draplugin.conformance.harness import DriverFactory, Harness, eventually, start_harness
from draplugin.kube import EVENTS, RESOURCESLICES, Api
from draplugin.testing import PrepareFailed

if TYPE_CHECKING:
    from harness.cluster.kubectl import Kubectl

pytestmark = pytest.mark.api
EXAMPLE = Path(__file__).parents[2] / "examples" / "fortune-driver"
NAMESPACE = "fortune"
# The kinds that start no pods.
APPLIED = {"Namespace", "ServiceAccount", "ClusterRole", "ClusterRoleBinding", "DeviceClass"}


def documents() -> list[dict[str, Any]]:
    return list(yaml.safe_load_all((EXAMPLE / "deploy.yaml").read_text()))


def make() -> DriverFactory:
    spec = importlib.util.spec_from_file_location("fortune", EXAMPLE / "fortune_driver.py")
    assert spec is not None
    assert spec.loader is not None
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    found: DriverFactory = module.make
    return found


@pytest.fixture
def deployed(kubectl: Kubectl) -> Iterator[Kubectl]:
    """Apply the manifests; those that would start pods only as a dry run."""
    applied = []
    for document in documents():
        dry = [] if document["kind"] in APPLIED else ["--dry-run=server"]
        kubectl("apply", "--validate=strict", *dry, "-f", "-", stdin=json.dumps(document))
        if not dry:
            applied.append((document["kind"], document["metadata"]["name"]))
    yield kubectl
    for kind, name in reversed(applied):
        namespace = [] if kind != "ServiceAccount" else ["-n", NAMESPACE]
        kubectl("delete", kind, name, "--wait=false", *namespace)


@pytest.fixture
async def harness(
    deployed: Kubectl, api: Path, client: Api, tmp_path: Path, kubelet_root: Path
) -> AsyncIterator[Harness]:
    """A harness whose driver uses the token of the example's service account."""
    token = deployed("create", "token", "fortune-driver", "-n", NAMESPACE).strip()
    kubeconfig = with_token(api, token, tmp_path / "account")
    async with start_harness(kubeconfig, kubelet_root, make(), client) as harness:
        yield harness


def with_token(kubeconfig: Path, token: str, target: Path) -> Path:
    config = json.loads(kubeconfig.read_text())
    config["users"] = [{"name": config["users"][0]["name"], "user": {"token": token}}]
    target.write_text(json.dumps(config))
    return target


async def test_the_service_account_of_the_example_has_all_permissions(
    harness: Harness, caplog: pytest.LogCaptureFixture
) -> None:
    admin = harness.admin
    async with harness.running() as driver:
        (slice_,) = await harness.published()
        assert [owner["name"] for owner in slice_["metadata"]["ownerReferences"]] == [harness.node]
        first, second = [await harness.create_claim(driver) for _ in range(2)]
        await harness.kubelet.prepare(driver, first)
        with pytest.raises(PrepareFailed, match="still prepared for claim"):
            await harness.kubelet.prepare(driver, second)

        async def has_event() -> bool:
            events = await admin.list(EVENTS, "default")
            return second.uid in [event["regarding"].get("uid") for event in events]

        await eventually(has_event, "no event about the refused claim was created")
        await harness.kubelet.unprepare(driver, first)
        await admin.delete(RESOURCESLICES, slice_["metadata"]["name"])
        await eventually(harness.slices, "the deleted slice was not created again")
    assert "orbidden" not in caplog.text
    assert "without an owner" not in caplog.text
