"""Run the example driver with a real kubelet and containerd, and restart each of them."""

from __future__ import annotations

import asyncio
import contextlib
import os
import signal
import sys
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from functools import partial
from pathlib import Path

import pytest
from draplugin import (
    Device,
    Hook,
    NetDevice,
    NodeEnvironment,
    Plugin,
    Prepared,
    SlicePublisher,
    cdi,
)
from draplugin.kube import (
    DEVICECLASSES,
    PODS,
    RESOURCECLAIMS,
    RESOURCECLAIMTEMPLATES,
    RESOURCESLICES,
    Api,
    Object,
)

from harness.cluster.kubectl import Kubectl
from harness.cluster.node import images
from harness.cluster.node.runner import Node
from harness.waiting import until

pytestmark = [pytest.mark.cluster, pytest.mark.timeout(1800)]

DRIVER = "fortune.example.com"
EXAMPLE = Path(__file__).parents[2] / "examples" / "fortune-driver" / "fortune_driver.py"
CDI = Path("/var/run/cdi")
# Seconds; a busy emulated machine has needed four minutes to start a pod.
TIMEOUT = 400.0
# Runs the example driver with logging.
RUN = """
import logging, runpy, sys
logging.basicConfig(level=logging.INFO, filename=sys.argv[1], format="%(message)s")
runpy.run_path(sys.argv[2], run_name="__main__")
"""


eventually = partial(until, seconds=TIMEOUT, interval=0.3)


class Lab:
    """A node with a namespace for the test's pods."""

    def __init__(self, node: Node, api: Api, namespace: str, kubectl: Kubectl, log: Path) -> None:
        self.node, self.api, self.namespace, self.kubectl = node, api, namespace, kubectl
        self.log = log

    @asynccontextmanager
    async def driver(self, pod_uid: str | None = None) -> AsyncIterator[asyncio.subprocess.Process]:
        """Run the driver; yield its process when it is registered, and terminate it at the end."""
        environment = {
            **os.environ,
            "NODE_NAME": self.node.name,
            "KUBECONFIG": str(self.node.kubeconfig),
            **({"POD_UID": pod_uid} if pod_uid else {}),
        }
        registered = self.count_logged("is registered")
        process = await asyncio.create_subprocess_exec(
            sys.executable, "-c", RUN, str(self.log), str(EXAMPLE), env=environment
        )
        try:
            await eventually(lambda: self.logged_since("is registered", registered), "registration")
            yield process
        finally:
            with contextlib.suppress(ProcessLookupError):
                process.send_signal(signal.SIGTERM)
            await process.wait()

    def count_logged(self, *words: str) -> int:
        """Return the number of lines in the driver's log that contain all the words."""
        lines = self.log.read_text().splitlines() if self.log.exists() else []
        return sum(all(word in line for word in words) for line in lines)

    async def logged_since(self, words: str, before: int) -> bool:
        return self.count_logged(words) > before

    def count_calls(self, uid: str) -> tuple[int, int]:
        """Return how often the claim was prepared and unprepared."""
        return self.count_logged(uid, ": prepared in"), self.count_logged(uid, "unprepared in")

    async def slices(self) -> dict[str, int]:
        """Return the number of devices in each of the driver's slices, by UID."""
        found = await self.api.list(RESOURCESLICES, field_selector=f"spec.driver={DRIVER}")
        return {s["metadata"]["uid"]: len(s["spec"].get("devices") or ()) for s in found}

    async def logs(self, name: str) -> str:
        return await asyncio.to_thread(self.kubectl, "logs", name, "-n", self.namespace)

    async def start_pod(self, name: str, command: str = "env | grep ^FORTUNE") -> str:
        """Create a pod with a cookie, wait until it runs, and return the UID of its claim."""
        await self.create_pod(name, command)
        await eventually(lambda: self.is_running(name), f"start of pod {name}")
        return str((await self.claim_of(name))["metadata"]["uid"])

    async def create_pod(self, name: str, command: str) -> None:
        container = {
            "name": "main",
            "image": images.BUSYBOX,
            "command": ["sh", "-c", f"{command}; exec sleep 3600"],
            "resources": {"claims": [{"name": "cookie"}]},
        }
        spec = {
            "restartPolicy": "Never",
            "terminationGracePeriodSeconds": 1,
            "containers": [container],
            "resourceClaims": [{"name": "cookie", "resourceClaimTemplateName": "cookie"}],
        }
        metadata = {"name": name, "namespace": self.namespace}
        await self.api.create(PODS, {"metadata": metadata, "spec": spec})

    async def is_running(self, name: str) -> bool:
        return bool((await self.get_pod(name))["status"]["phase"] == "Running")

    async def get_pod(self, name: str) -> Object:
        return await self.api.get(PODS, name, self.namespace)

    async def claim_of(self, name: str) -> Object:
        (status,) = (await self.get_pod(name))["status"]["resourceClaimStatuses"]
        return await self.api.get(RESOURCECLAIMS, status["resourceClaimName"], self.namespace)

    async def delete_pod(self, name: str) -> None:
        """Delete the pod and wait until it no longer exists, which is after unprepare.

        Pods are deleted one after the other, because an emulated machine needs minutes to stop three
        at once.
        """
        await self.api.delete(PODS, name, self.namespace)

        async def gone() -> bool:
            return name not in [
                p["metadata"]["name"] for p in await self.api.list(PODS, self.namespace)
            ]

        await eventually(gone, f"deletion of pod {name}")

    def prepared_uids(self) -> list[str]:
        """Return the UIDs of all claims with a CDI file."""
        return sorted(p.name.removeprefix(f"{DRIVER}-")[:-5] for p in CDI.glob(f"{DRIVER}-*.json"))


@pytest.fixture
async def lab(
    node: Node, api: Path, namespace: str, kubectl: Kubectl, tmp_path: Path
) -> AsyncIterator[Lab]:
    template = {"requests": [{"name": "cookie", "exactly": {"deviceClassName": "fortune"}}]}
    selector = {"cel": {"expression": f'device.driver == "{DRIVER}"'}}
    async with await Api.connect(api) as client:
        await client.apply(
            DEVICECLASSES, {"metadata": {"name": "fortune"}, "spec": {"selectors": [selector]}}
        )
        await client.create(
            RESOURCECLAIMTEMPLATES,
            {
                "metadata": {"name": "cookie", "namespace": namespace},
                "spec": {"spec": {"devices": template}},
            },
        )
        yield Lab(node, client, namespace, kubectl, tmp_path / "driver.log")
        for slice_ in await client.list(RESOURCESLICES, field_selector=f"spec.driver={DRIVER}"):
            await client.delete(RESOURCESLICES, slice_["metadata"]["name"])


async def test_a_pod_gets_its_device_and_the_claim_is_unprepared_at_its_end(lab: Lab) -> None:
    async with lab.driver():
        uid = await lab.start_pod("reader")
        claim = await lab.claim_of("reader")
        (result,) = claim["status"]["allocation"]["devices"]["results"]
        number = result["device"].removeprefix("cookie-")
        output = await eventually(lambda: lab.logs("reader"), "output of the container")
        assert output.startswith(f"FORTUNE_{number}=")
        assert lab.prepared_uids() == [uid]
        await lab.delete_pod("reader")
        assert lab.prepared_uids() == []
        assert lab.count_calls(uid) == (1, 1)


async def test_claims_are_prepared_once_across_restarts_of_the_driver(lab: Lab) -> None:
    async with lab.driver():
        first = await lab.start_pod("first")
    assert lab.prepared_uids() == [first], "the CDI file of a running pod was deleted"
    async with lab.driver() as process:
        second = await lab.start_pod("second")
        process.kill()
        await process.wait()
    assert lab.prepared_uids() == sorted([first, second])
    async with lab.driver():
        third = await lab.start_pod("third")
        for name in ("first", "second", "third"):
            await lab.delete_pod(name)
    assert lab.prepared_uids() == []
    for uid in (first, second, third):
        assert lab.count_calls(uid) == (1, 1)
    assert list((await lab.slices()).values()) == [3]


async def test_a_rolling_update_does_not_interrupt_the_service(lab: Lab) -> None:
    old_uid, new_uid = (f"00000000-0000-4000-8000-00000000000{n}" for n in (1, 2))
    async with lab.driver(old_uid) as old:
        before = await lab.start_pod("before")
        async with lab.driver(new_uid):
            during = await lab.start_pod("during")
            old.terminate()
            await eventually(lambda: _gone(old_uid), "deletion of the old instance's sockets")
            after = await lab.start_pod("after")
            for name in ("before", "during", "after"):
                await lab.delete_pod(name)
    for uid in (before, during, after):
        assert lab.count_calls(uid) == (1, 1)
    assert lab.prepared_uids() == []


async def test_restarts_of_kubelet_and_containerd_do_not_affect_a_running_pod(
    lab: Lab,
) -> None:
    async with lab.driver():
        uid = await lab.start_pod("stays")
        content = (CDI / f"{DRIVER}-{uid}.json").read_bytes()
        container = (await lab.get_pod("stays"))["status"]["containerStatuses"][0]["containerID"]
        registered, deleted_slices = lab.count_logged("is registered"), await lab.slices()
        await asyncio.to_thread(lab.node.restart_containerd)
        await asyncio.to_thread(lab.node.restart_kubelet)
        await eventually(
            lambda: lab.logged_since("is registered", registered),
            "registration with the restarted kubelet",
        )

        async def published() -> bool:
            slices = await lab.slices()
            return list(slices.values()) == [3] and slices.keys().isdisjoint(deleted_slices)

        await eventually(published, "new slice after the kubelet has deleted the old one")
        after = (await lab.get_pod("stays"))["status"]["containerStatuses"][0]
        assert (after["containerID"], after["restartCount"]) == (container, 0)
        assert (CDI / f"{DRIVER}-{uid}.json").read_bytes() == content
        other = await lab.start_pod("other")
        assert lab.prepared_uids() == sorted([uid, other])
        await lab.delete_pod("stays")
        await lab.delete_pod("other")
        assert lab.prepared_uids() == []
        assert (lab.count_calls(uid), lab.count_calls(other)) == ((1, 1), (1, 1))


class WithEdits:
    """Adds a hook and a group. The pod `network` also gets a network device."""

    def __init__(self, output: Path) -> None:
        self.output = output

    async def prepare(self, claim):
        script = f'echo "$WORD $1" > {self.output}'
        hook = Hook("createRuntime", "/bin/sh", ["sh", "-c", script, "sh", "ran"], {"WORD": "it"})
        network = [NetDevice("cookie0", "bus")] if claim.name.startswith("network") else []
        (allocation,) = claim.allocations
        edits = {"hooks": [hook], "additional_gids": [4321], "net_devices": network}
        return [Prepared(allocation.device, allocation.pool, **edits)]

    async def unprepare(self, ref):
        pass


async def test_containerd_runs_a_hook_adds_a_group_and_refuses_only_an_unknown_edit(
    lab: Lab, tmp_path: Path
) -> None:
    """The lab's containerd does not know CDI 1.1.0, which network devices need."""

    async def refusal() -> str:
        statuses = (await lab.get_pod("network"))["status"].get("containerStatuses") or [{}]
        return statuses[0].get("state", {}).get("waiting", {}).get("message", "")

    environment = NodeEnvironment(lab.api, lab.node.name)
    store = cdi.Store(CDI, f"{DRIVER}/cookie")
    async with (
        Plugin(environment, DRIVER, WithEdits(tmp_path / "hook"), store),
        SlicePublisher(lab.api, DRIVER, lab.node.name) as slices,
    ):
        await slices.publish([Device("cookie-1"), Device("cookie-2")])
        await lab.create_pod("network", "true")
        assert "unresolvable CDI devices" in await eventually(refusal, "containerd's refusal")
        await lab.start_pod("member", "id -G")
        groups = await eventually(lambda: lab.logs("member"), "output of the container")
        assert "4321" in groups.split()
        assert (tmp_path / "hook").read_text() == "it ran\n"
        await lab.delete_pod("network")
        await lab.delete_pod("member")


async def _gone(pod_uid: str) -> bool:
    registry = Path("/var/lib/kubelet/plugins_registry")
    return not (registry / f"{DRIVER}-{pod_uid}-reg.sock").exists()
