"""Run the example with network printers on two nodes, with the real API server and scheduler.

Each program is a process with its own service account. Each node has a fake kubelet.
"""

import asyncio
import contextlib
import json
import os
import re
import sys
from functools import partial
from pathlib import Path

import pytest
import yaml
from draplugin import ClaimRef
from draplugin.kube import DEVICECLASSES, NODES, PODS, RESOURCECLAIMS
from draplugin.testing import FakeKubelet, PrepareFailed

from harness.waiting import until

from .slices import pool_uids, slices_of
from .test_example import with_token

pytestmark = pytest.mark.api
EXAMPLE = Path(__file__).parents[2] / "examples" / "printer-driver"
DRIVER = "printers.example.com"
FLOORS = {"downstairs": "1", "upstairs": "2"}
# The kinds that start no pods.
APPLIED = {"Namespace", "ServiceAccount", "ClusterRole", "ClusterRoleBinding", "DeviceClass"}
FACTORY = """
from contextlib import asynccontextmanager
from pathlib import Path

from printer_driver import plugin, publisher, read_printers

FILE = Path("printers.json").absolute()


@asynccontextmanager
async def make(environment):
    async with publisher(environment.api, read_printers(FILE)), plugin(environment, FILE):
        yield
"""


@pytest.fixture
async def accounts(kubectl, api, tmp_path):
    """Apply the manifests, and yield a kubeconfig for each service account."""
    documents = list(yaml.safe_load_all((EXAMPLE / "deploy.yaml").read_text()))
    applied = yaml.safe_dump_all(it for it in documents if it["kind"] in APPLIED)
    kubectl("apply", "--validate=strict", "-f", "-", stdin=applied)
    await until(lambda: "default" in kubectl("get", "serviceaccounts", "-n", "printers"))
    kubectl("apply", "--validate=strict", "--dry-run=server", "-f", str(EXAMPLE / "deploy.yaml"))
    kubeconfigs = {}
    for program in ("publisher", "plugin"):
        token = kubectl("create", "token", f"printer-{program}", "-n", "printers").strip()
        kubeconfigs[program] = with_token(api, token, tmp_path / program)
    yield kubeconfigs
    # The namespace stays, because the next test could create nothing in it while it is deleted.
    others = yaml.safe_dump_all(it for it in documents if it["kind"] in APPLIED - {"Namespace"})
    kubectl("delete", "--ignore-not-found", "-f", "-", stdin=others)
    kubectl("delete", "resourceslices", f"--field-selector=spec.driver={DRIVER}")


@pytest.fixture
async def nodes(client):
    for name, floor in FLOORS.items():
        labels = {f"{DRIVER}/floor": floor, "name": name}
        await client.create(NODES, {"metadata": {"name": name, "labels": labels}})
        status = {"status": {"capacity": {"pods": "9"}}}
        await client.patch(NODES, name, status, subresource="status")
    yield list(FLOORS)
    for name in FLOORS:
        await client.delete(NODES, name)


@pytest.fixture
async def start(tmp_path):
    """Start a program of the example, and return the file with its log."""
    processes = []

    async def start(*arguments, **variables):
        log = tmp_path / f"{len(processes)}.log"
        variables["PRINTERS"] = tmp_path / "printers.json"
        environment = os.environ | {name: str(value) for name, value in variables.items()}
        with log.open("w") as file:
            command = (sys.executable, EXAMPLE / "printer_driver.py", *arguments)
            process = await asyncio.create_subprocess_exec(*command, env=environment, stderr=file)
        processes.append(process)
        return log

    yield start
    for process in processes:
        with contextlib.suppress(ProcessLookupError):
            process.terminate()
    for process in processes:
        await process.wait()


async def schedule(client, namespace, name, printer, node=None, claim_name=None, stamp=None):
    """Create a pod with a claim for the printer, which can run only on `node` if that is given.

    With `claim_name`, the pod shares that existing claim.
    """
    metadata = {"name": name, "namespace": namespace}
    selector = {"cel": {"expression": f'device.attributes["{DRIVER}"].name == "{printer}"'}}
    request = {
        "name": "letters",
        "exactly": {"deviceClassName": "printer", "selectors": [selector]},
    }
    claim = {"metadata": metadata, "spec": {"devices": {"requests": [request]}}}
    if stamp:
        opaque = {"driver": DRIVER, "parameters": {"stamp": stamp}}
        claim["spec"]["devices"]["config"] = [{"opaque": opaque}]
    if claim_name is None:
        await client.create(RESOURCECLAIMS, claim)
    spec = {
        "containers": [{"name": "main", "image": "none", "resources": {"claims": [{"name": "c"}]}}],
        "resourceClaims": [{"name": "c", "resourceClaimName": claim_name or name}],
        "tolerations": [{"operator": "Exists"}],
        "nodeSelector": {"name": node} if node else {},
    }
    await client.create(PODS, {"metadata": metadata, "spec": spec})


async def node_of(client, namespace, name):
    pod = await until(
        lambda: client.get(PODS, name, namespace), accept=lambda it: "nodeName" in it["spec"]
    )
    return pod["spec"]["nodeName"]


async def print_with(variables, text):
    host, _, port = variables["PRINTER_LETTERS"].rpartition(":")
    reader, writer = await asyncio.open_connection(host, int(port))
    with contextlib.closing(writer):
        writer.write(f"{text}\n".encode())
        return (await reader.readline()).decode()


def prepared_variables(cdi_dir, uid):
    (file,) = cdi_dir.glob(f"*{uid}.json")
    (device,) = json.loads(file.read_text())["devices"]
    return dict(entry.split("=", 1) for entry in device["containerEdits"]["env"])


@pytest.mark.timeout(300)
async def test_pods_on_two_nodes_reach_the_printers_of_their_claims(
    client, namespace, accounts, nodes, start, kubelet_root, tmp_path
):
    printers = {"lobby": {}, "office": {"floor": "2"}}
    logs = {name: await start("printer", "127.0.0.1", PORT=0) for name in printers}
    for name, log in logs.items():
        text = await until(log.read_text, accept=lambda it: "listening" in it)
        printers[name]["address"] = f"127.0.0.1:{text.split()[-1]}"
    (tmp_path / "printers.json").write_text(json.dumps(printers))
    driver_logs = [await start("publisher", KUBECONFIG=accounts["publisher"])]
    async with contextlib.AsyncExitStack() as stack:
        kubelets = {}
        for node in nodes:
            root = kubelet_root / node[0]
            kubelets[node] = await stack.enter_async_context(FakeKubelet(root))
            variables = {"NODE_NAME": node, "KUBELET_ROOT": root, "CDI_DIR": tmp_path / node}
            driver_logs.append(await start("plugin", KUBECONFIG=accounts["plugin"], **variables))
        for kubelet in kubelets.values():
            await kubelet.registered(DRIVER, 60)
        await until(lambda: pool_uids(client, DRIVER), accept=lambda it: len(it) == 2)

        await schedule(client, namespace, "wrong-floor", "office", "downstairs")
        await until(
            lambda: client.get(PODS, "wrong-floor", namespace),
            accept=lambda pod: "cannot allocate" in str(pod["status"]),
        )
        table = [
            ("a", "office", None, "upstairs"),
            ("b", "lobby", "downstairs", "downstairs"),
            ("c", "lobby", "upstairs", "upstairs"),
        ]
        for pod, printer, pinned, node in table:
            await schedule(client, namespace, pod, printer, pinned)
            assert await node_of(client, namespace, pod) == node
            uid = (await client.get(RESOURCECLAIMS, pod, namespace))["metadata"]["uid"]
            claim = ClaimRef(namespace, pod, uid)
            await kubelets[node].prepare(DRIVER, claim)
            variables = prepared_variables(tmp_path / node, uid)
            assert await print_with(variables, f"from {pod}") == f"printed: from {pod}\n"
            assert f"from {pod}" in logs[printer].read_text()
            await kubelets[node].unprepare(DRIVER, claim)
            await client.patch(
                PODS, pod, {"status": {"phase": "Succeeded"}}, namespace, subresource="status"
            )
        assert "nodeName" not in (await client.get(PODS, "wrong-floor", namespace))["spec"]
    assert "orbidden" not in "".join(log.read_text() for log in driver_logs)
    await client.delete(DEVICECLASSES, "printer")
    await until(lambda: slices_of(client, DRIVER), accept=lambda slices: not slices, seconds=60)


async def header_of(printers):
    host, _, port = printers["lobby"]["address"].rpartition(":")
    reader, writer = await asyncio.open_connection(host, int(port))
    with contextlib.closing(writer):
        writer.write(b"@get\n")
        return (await reader.readline()).decode().strip()


async def succeed(client, namespace, pod):
    ended = {"status": {"phase": "Succeeded"}}
    await client.patch(PODS, pod, ended, namespace, subresource="status")


async def consumers(client, claim):
    stored = await client.get(RESOURCECLAIMS, claim.name, claim.namespace)
    return len(stored["status"].get("reservedFor", ()))


async def start_lobby(start, tmp_path):
    log = await start("printer", "127.0.0.1", PORT=0)
    text = await until(log.read_text, accept=lambda it: "listening" in it)
    printers = {"lobby": {"address": f"127.0.0.1:{text.split()[-1]}"}}
    (tmp_path / "printers.json").write_text(json.dumps(printers))
    return printers, log


@pytest.mark.timeout(300)
async def test_no_node_resets_a_printer_that_a_pod_on_another_node_uses(
    client, namespace, accounts, nodes, start, kubelet_root, tmp_path
):
    printers, log = await start_lobby(start, tmp_path)
    await start("publisher", KUBECONFIG=accounts["publisher"])

    async def run_pod(name, node, claim_name=None, stamp=None):
        await schedule(client, namespace, name, "lobby", node, claim_name, stamp)
        assert await node_of(client, namespace, name) == node
        stored = await client.get(RESOURCECLAIMS, claim_name or name, namespace)
        claim = ClaimRef(namespace, claim_name or name, stored["metadata"]["uid"])
        await kubelets[node].prepare(DRIVER, claim)
        return claim

    end_pod = partial(succeed, client, namespace)

    async def end_last_pod(name):
        await end_pod(name)
        await until(lambda: header_of(printers), accept=lambda header: not header)

    async with contextlib.AsyncExitStack() as stack:
        kubelets = {node: FakeKubelet(kubelet_root / node[0]) for node in nodes}
        for node, kubelet in kubelets.items():
            await stack.enter_async_context(kubelet)
            folders = {"KUBELET_ROOT": kubelet_root / node[0], "CDI_DIR": tmp_path / node}
            await start("plugin", KUBECONFIG=accounts["plugin"], NODE_NAME=node, **folders)
            await kubelet.registered(DRIVER, 60)
        await until(lambda: pool_uids(client, DRIVER))

        # The pod of a node that is off is replaced. The node unprepares its claim much later.
        lost = await run_pod("lost", "downstairs")
        await end_last_pod("lost")
        replacement = await run_pod("replacement", "upstairs")
        await kubelets["downstairs"].unprepare(DRIVER, lost)
        assert await header_of(printers) == replacement.uid
        await kubelets["upstairs"].unprepare(DRIVER, replacement)
        await end_last_pod("replacement")

        # Pods on two nodes share a claim, and end one after the other.
        shared = await run_pod("first", "downstairs")
        await run_pod("second", "upstairs", "first")
        await kubelets["downstairs"].unprepare(DRIVER, shared)
        await end_pod("first")
        await until(lambda: consumers(client, shared), accept=lambda count: count == 1)
        assert await header_of(printers) == shared.uid
        await kubelets["upstairs"].unprepare(DRIVER, shared)
        await end_last_pod("second")

        # One user's wrong parameter is refused, and the next user is served.
        with pytest.raises(PrepareFailed, match="stamp"):
            await run_pod("typo", "upstairs", stamp="darft")
        await end_pod("typo")
        stamped = await run_pod("stamped", "upstairs", stamp="draft")
        await end_last_pod("stamped")
    assert re.findall("the header is now '(.*)'", log.read_text()) == [
        lost.uid,
        "",
        replacement.uid,
        "",
        shared.uid,
        "",
        f"{stamped.uid} draft",
        "",
    ]


@pytest.mark.timeout(300)
async def test_the_conformance_suite_runs_the_driver_as_it_is_deployed(
    client, api, accounts, start, tmp_path
):
    await start_lobby(start, tmp_path)
    (tmp_path / "deployed.py").write_text(FACTORY)
    suite = ("--pyargs", "draplugin.conformance", "--driver=deployed:make")
    process = await asyncio.create_subprocess_exec(
        *(sys.executable, "-m", "pytest", "-q", "-rs", *suite, f"--driver-kubeconfig={api}"),
        cwd=tmp_path,
        env=os.environ | {"PYTHONPATH": f"{tmp_path}:{EXAMPLE}"},
        stdout=asyncio.subprocess.PIPE,
    )
    output = (await process.communicate())[0].decode()
    assert process.returncode == 0, output
    assert "leaves a device alone while another node uses it" in output
    assert not await slices_of(client, DRIVER)
