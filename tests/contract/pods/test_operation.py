"""Metrics and `doctor` describe a node on which the product is installed and a pod plays."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from urllib.request import urlopen

import pytest
from prometheus_client.parser import text_string_to_metric_families

from harness.cluster.node.runner import Node
from harness.scenario.installation import (
    OPERATOR,
    RELAY,
    Installation,
    container_statuses,
    wait_until_rolled_out,
)
from harness.scenario.scenario import Scenario
from harness.scenario.system import DEPLOY, NAMESPACE
from harness.scenario.waiting import until

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(1200),
]

PORT = 9477

Samples = Mapping[tuple[str, frozenset[str]], float]


async def problems(product: Installation, node: Node) -> list[str]:
    """Return the problems that `doctor` finds in the operator's pod."""
    (pod,) = await product.pods(OPERATOR)
    in_pod = ("exec", "-n", NAMESPACE, pod["metadata"]["name"], "-c", "operator", "--")
    # With a problem, doctor exits with another status than 0.
    command = ("sh", "-c", "bluetooth-operator doctor --json || true")
    findings = json.loads(await asyncio.to_thread(node.kubectl, *in_pod, *command))["findings"]
    assert {finding["status"] for finding in findings} >= {"ok", "not visible here"}
    return [finding["text"] for finding in findings if finding["status"] == "problem"]


@contextmanager
def frozen(cgroup: Path) -> Iterator[None]:
    """Stop all processes of a container, as if they hung."""
    (cgroup / "cgroup.freeze").write_text("1")
    try:
        yield
    finally:
        (cgroup / "cgroup.freeze").write_text("0")


async def read_metrics(product: Installation) -> Samples:
    """Return the value of each sample, by its name and the values of its labels."""
    (pod,) = await product.pods(OPERATOR)
    url = f"http://{pod['status']['hostIP']}:{PORT}/metrics"

    def read() -> str:
        with urlopen(url, timeout=30) as response:
            return str(response.read(), "utf-8")

    return {
        (sample.name, frozenset(sample.labels.values())): sample.value
        for family in text_string_to_metric_families(await asyncio.to_thread(read))
        for sample in family.samples
    }


async def test_doctor_finds_no_problem_on_a_node_that_works(
    gamepad: Scenario, product: Installation, node_in_guest: Node
) -> None:
    assert not await problems(product, node_in_guest)


async def test_doctor_finds_a_relay_that_hangs(
    gamepad: Scenario, product: Installation, node_in_guest: Node
) -> None:
    relay = product.cgroup(await product.container(RELAY, "relay"))
    with frozen(relay):
        (problem,) = await problems(product, node_in_guest)
    assert problem == (
        f"The relay on node {product.node} does not answer, so pods receive no input."
    )


async def test_apparmor_confines_the_player_and_lets_the_operator_use_its_bus(
    gamepad: Scenario, product: Installation
) -> None:
    """The paired gamepad shows that bluetoothd and the operator reach each other."""

    def profile(container: Mapping[str, Any]) -> str:
        process = (product.cgroup(container) / "cgroup.procs").read_text().split()[0]
        return Path("/proc", process, "attr/apparmor/current").read_text().strip()

    (player,) = container_statuses(await gamepad.start_pod())
    assert profile(player) == "cri-containerd.apparmor.d (enforce)"
    assert profile(await product.container(OPERATOR, "operator")) == "unconfined"
    await gamepad.press()
    await gamepad.end_pod()


async def test_the_metrics_show_who_uses_the_gamepad_and_how_many_events_the_pod_received(
    gamepad: Scenario, product: Installation, node_in_guest: Node
) -> None:
    """Without the Prometheus Operator, only the DaemonSet's part of deploy/monitoring is applied."""
    patch = ("--patch-file", str(DEPLOY / "monitoring/operator.yaml"))
    node_in_guest.kubectl("patch", "daemonset", OPERATOR, "-n", NAMESPACE, *patch)
    await asyncio.to_thread(wait_until_rolled_out, node_in_guest)
    await gamepad.controller.wait_connected(False)
    await gamepad.wake()
    await gamepad.start_pod()
    await gamepad.press()
    user = frozenset({gamepad.address, f"{gamepad.namespace}/pad"})
    address = frozenset({gamepad.address})
    relayed = ("bluetooth_peripheral_events_relayed_total", address)

    async def read() -> Samples:
        return await read_metrics(product)

    metrics = await until("events", read, lambda found: found.get(relayed), logs=product.logs)
    assert metrics["bluetooth_peripheral_connected", address] == 1
    assert metrics["bluetooth_peripheral_claim_info", user] == 1
    assert metrics["bluetooth_relay_up", frozenset()] == 1
    assert metrics["draplugin_registered", frozenset({"bluetooth.liken.sh"})] == 1
    await gamepad.end_pod()
