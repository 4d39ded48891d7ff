"""How many kubectl processes the commands start, and which pods the real API server sends them."""

import pytest
from kubectl_bluetooth.__main__ import main
from kubectl_bluetooth.cluster import read_cluster
from kubectl_bluetooth.cluster.kubectl import Kubectl
from kubectl_bluetooth.cluster.lists import Kind, is_missing, list_kinds

from harness.cluster.plugin import new_namespace
from harness.waiting import wait_until

from .test_workload_diagnosis import den  # noqa: F401 - a fixture
from .test_workloads import NAMES, home, nodes, pod_with, workload  # noqa: F401 - fixtures

pytestmark = [pytest.mark.api, pytest.mark.timeout(600)]


@pytest.fixture
def answers(monkeypatch, client):
    """What each successful kubectl process of the plugin has printed.

    The namespaces of earlier tests are left out. They keep their claims until they are deleted.
    """
    ending = client.get("/api/v1/namespaces?fieldSelector=status.phase%3DTerminating")["items"]
    earlier = {f"--namespace={item['metadata']['name']}" for item in ending}
    printed = []
    run = Kubectl.run

    def recording(*arguments, **options):
        output = run(*arguments, **options)
        if earlier.isdisjoint(arguments):
            printed.append(output)
        return output

    monkeypatch.setattr(Kubectl, "run", recording)
    return printed


@pytest.fixture
def playing(den):  # noqa: F811
    """A home whose game has the gamepad."""
    metadata = {"name": NAMES["hand"]}
    den.apply(
        {
            "apiVersion": "bluetooth.liken.sh/v1alpha1",
            "kind": "Peripheral",
            "metadata": metadata,
            "spec": {},
        }
    )
    den.apply(workload())
    den.plugin("use", "game", "--container=main", "--players=1", "--timeout=0")
    den.wait_for("hand")
    return den


def test_the_commands_start_few_processes_and_get_no_unrelated_pod(
    playing, client, kubectl, answers
):
    with new_namespace(kubectl.kubeconfig) as other:
        client.create(f"/apis/apps/v1/namespaces/{other}/deployments", workload("shop"))
        path = f"/api/v1/namespaces/{other}/pods"
        (pod,) = wait_until(lambda: client.get(path)["items"], "the unrelated pod")
        game = f"game -n {playing.namespace} --dry-run"
        # The DeviceClass of liken is of another driver, so claims and slices take a process each.
        limits = {"list": 5, "doctor": 11, f"switch {game}": 6, f"use {game} --players=2": 13}
        for command, limit in limits.items():
            answers.clear()
            assert main(command.split()) == (3 if command == "doctor" else 0)
            assert len(answers) <= limit, command
            assert any('"Running"' in answer for answer in answers), command
            assert not any(pod["metadata"]["uid"] in answer for answer in answers), command


def test_doctor_finds_mistakes_in_a_namespace_without_claims(den, client):  # noqa: F811
    den.apply(pod_with({"bluetooth.liken.sh/claims": "pad"}))
    assert "pod " in den.doctor("has to be bluetooth.liken.sh/claim")["text"]
    den.kubectl("delete", "pod", "game")
    den.apply(workload(annotations={"bluetooth.liken.sh/claims": "pad"}))
    assert "deployment " in den.doctor("has to be bluetooth.liken.sh/claim")["text"]


def test_a_user_with_one_namespace_reads_it(playing, kubectl):
    reader = ("clusterrole", playing.namespace, "--verb=list")
    kubectl("create", *reader, "--resource=peripherals,deviceclasses,resourceslices")
    kubectl(
        "create",
        "clusterrolebinding",
        playing.namespace,
        f"--clusterrole={playing.namespace}",
        "--user=reader",
    )
    playing.kubectl(
        "create",
        "role",
        "reader",
        "--verb=list",
        "--resource=pods,resourceclaims,resourceclaimtemplates",
    )
    playing.kubectl("create", "rolebinding", "reader", "--role=reader", "--user=reader")
    user = Kubectl("--as=reader", f"--namespace={playing.namespace}")
    found = wait_until(
        lambda: read_cluster.read_if_used(user), "the rights", accept=lambda it: it.pods
    )
    assert [controller.claim for controller in found.controllers] == list(found.claims)
    assert {"Node", "Deployment", "ResourceQuota"} <= found.unreadable
    kubectl("delete", "clusterrole,clusterrolebinding", playing.namespace)


def test_a_kind_that_the_cluster_lacks_does_not_hide_the_others(den):  # noqa: F811
    lacking = Kind("Toaster", "toasters.resource.k8s.io")
    found = list_kinds(Kubectl(), (lacking, read_cluster.NODE))
    assert is_missing(found.errors[lacking])
    assert found.items(read_cluster.NODE)
