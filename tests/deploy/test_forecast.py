"""The real scheduler does what the forecast says, in generated households.

HOUSEHOLD=SEED repeats one household. Each disagreement that was found is also a row in
packages/kubectl-bluetooth/tests/kubectl_plugin/test_forecast.py.
"""

import os
import random
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

import pytest
from kubectl_bluetooth.model.claims.single_claim import device_class
from kubectl_bluetooth.model.forecast.forecast import forecast
from kubectl_bluetooth.model.forecast.gains import playable
from kubectl_bluetooth.model.forecast.turn import Restart, Start, Stop, to_play, to_restart
from kubectl_bluetooth.model.programs.program import allocated_to, program_of
from kubectl_bluetooth.model.workloads import Workload

from harness.cluster import controlplane
from harness.cluster.client import ApiClient
from harness.cluster.households import Household
from harness.cluster.plugin import binaries
from tools.manifests import CRDS

from .conftest import APPLY

pytestmark = [pytest.mark.api, pytest.mark.timeout(1800)]


@pytest.fixture(scope="module", params=["with taints", "without taints"])
def api(request, pytestconfig):
    gates = {"DRADeviceTaints": False, "DRADeviceTaintRules": False}
    if pytestconfig.getoption("kubernetes") == "1.34":
        if request.param == "with taints":
            pytest.skip("Kubernetes 1.34 has to run without device taints")
        # Its taints are off already, and it refuses the gate DRADeviceTaintRules as unknown.
        gates = {}
    options = {"feature_gates": gates} if request.param == "without taints" else {}
    with controlplane.start(binaries=binaries(pytestconfig), **options) as running:
        running.kubectl(*APPLY, "-f", str(CRDS), timeout=120)
        running.kubectl("wait", "--for=condition=Established", "crd", "--all")
        client = ApiClient(running.kubeconfig)
        client.create("/apis/resource.k8s.io/v1/deviceclasses", device_class())
        yield client


def names(controllers):
    return sorted(controller.name for controller in controllers)


def ask(cluster, workload):
    return forecast(cluster, program_of(cluster, workload))


def start(house, workload, stopped):
    """Stop these programs in their order, and return the cluster after a new start of `workload`.

    The waiting programs get every chance to take a controller in between.
    """
    for other in dict.fromkeys((*stopped, workload)):
        house.scale(other.name, 0)
        house.settle()
    house.scale(workload.name, 1)
    return house.settle()


def carry_out(house, turn):
    """Return what the program gets by the steps, and check that against their outcome."""
    stopped = [move.workload for move in turn.moves if isinstance(move, Stop)]
    after = start(house, turn.workload, stopped)
    got = allocated_to(after, program_of(after, turn.workload))
    expected = {node: names(found) for node, found in turn.outcome.by_node.items()}
    assert names(got) in expected.values() if expected else got == [], (turn.moves, expected)
    return got


def check_page(now, workload):
    """The page reads no pods, quotas and volumes. Without the last two, it plans as the plugin."""

    def answer(cluster):
        found = ask(cluster, workload)
        if found.obstacle is not None:
            return "refused"
        gains = [names(gain.controllers) for gain in found.gains]
        turn = to_play(cluster, found)
        changes = [
            type(move).__name__ + str(move.workload)
            for move in turn.moves
            if isinstance(move, Stop | Start | Restart)
        ]
        return gains, changes, names(turn.outcome.controllers)

    common = replace(now, quotas={}, volume_claims={}, volumes={})
    on_page = replace(common, pods={}, events=(), is_partial=True)
    assert answer(on_page) == answer(common), workload


def check_restart(house, workload):
    now = house.settle()
    found = ask(now, workload)
    check_page(now, workload)
    if not found.has:
        return
    got = carry_out(house, to_restart(now, found))
    if got and got[0].node == found.has[0].node:
        has_gained = len(playable(now, got)) > len(playable(now, found.has))
        assert bool(found.gains) == has_gained, found.gains


def check_quota(house, now, workload):
    """The quota refuses the claim, even after the stops that would be enough without the quota."""
    unlimited = ask(replace(now, quotas={}), workload).best
    for other in (*unlimited.holders, *unlimited.rivals, workload):
        house.scale(other.name, 0)
    house.decided_pods()
    assert house.exceeds_quota(workload.name)


def check_switch(house, workload):
    now = house.settle()
    found = ask(now, workload)
    if found.obstacle is not None and "quota" in found.obstacle.text:
        check_quota(house, now, workload)
        return
    if found.obstacle is not None:
        after = start(house, workload, now.workloads)
        got = allocated_to(after, program_of(after, workload))
        # The scheduler may choose a node whose controllers all have a fault.
        assert all(map(after.fault_of, got)), found.obstacle
        return
    turn = to_play(now, found)
    got = carry_out(house, turn) if turn.starts else found.has
    assert got, "the program still waits"
    check_screen(house, now, turn, got[0].node)


def check_screen(house, now, turn, node):
    """Of the programs with its screen, only this one goes on running on the planned node."""
    screen = house.screens.get(turn.workload.name)
    if not screen or list(turn.outcome.by_node)[:1] != [node]:
        return  # the scheduler has chosen another of the possible nodes
    for other in set(now.workloads) - {turn.workload, *turn.stopped_others}:
        nodes = {pod.spec.node_name for pod in program_of(now, other).pods}
        assert house.screens.get(other.name) != screen or node not in nodes, turn.moves


def check(api, seed):
    house = Household(api, seed)
    try:
        with house.lived_in():
            workloads = [Workload(house.name, "deployment", name) for name in house.wishes]
            for workload in workloads:
                check_restart(house, workload)
            for workload in house.dice.sample(workloads, 2):
                check_switch(house, workload)
    except AssertionError as error:
        return f"{house}\n{error}"
    return ""


def compare(api, count):
    first = random.randrange(10**9)
    seeds = (
        [int(os.environ["HOUSEHOLD"])] if "HOUSEHOLD" in os.environ else range(first, first + count)
    )
    print(f"The seeds of the households: {seeds}")
    with ThreadPoolExecutor(4) as pool:
        disagreements = list(filter(None, pool.map(lambda seed: check(api, seed), seeds)))
    assert not disagreements, "\n\n".join(disagreements)


def test_a_few_households(api):
    compare(api, 10)


@pytest.mark.release("large-numbers")
def test_many_households(api):
    compare(api, 60)
