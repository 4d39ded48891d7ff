"""A cluster without RBAC, as MicroK8s is by default, in which only some nodes have a radio."""

import json
import os
import subprocess
import sys
from collections.abc import Iterator

import pytest

from harness.cluster import components, controlplane
from harness.cluster.controlplane import ControlPlane
from harness.cluster.kubectl import Kubectl
from harness.cluster.namespace import create_namespace
from harness.cluster.plugin import binaries
from harness.waiting import wait_until
from tools.manifests import CRDS, DEPLOY

from .conftest import APPLY

pytestmark = [pytest.mark.api, pytest.mark.timeout(600)]

REMEDY = "sudo microk8s enable rbac"
WEB = "--namespace=bluetooth-web"


@pytest.fixture(scope="module")
def cluster(
    pytestconfig: pytest.Config, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[ControlPlane]:
    """Start an API server that allows everything, and install the operator with the page."""
    folder = tmp_path_factory.mktemp("manifests").resolve()
    deploy = os.path.relpath(DEPLOY, folder)
    overlay = {"resources": [f"{deploy}/base"], "components": [f"{deploy}/components/web"]}
    (folder / "kustomization.yaml").write_text(json.dumps(overlay))
    usual = components.api_server

    def without_rbac(*arguments):
        return [flag.replace("=Node,RBAC", "=AlwaysAllow") for flag in usual(*arguments)]

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(components, "api_server", without_rbac)
        running = controlplane.start(binaries=binaries(pytestconfig))
    with running:
        create_namespace(running.kubectl)
        running.kubectl(*APPLY, "-f", str(CRDS), timeout=120)
        running.kubectl(*APPLY, "-k", str(folder), timeout=120)
        yield running


@pytest.fixture
def kubectl(cluster: ControlPlane) -> Kubectl:
    return cluster.kubectl


def test_the_page_does_not_start_and_names_the_remedy(cluster):
    account = cluster.user_kubeconfig("system:serviceaccount:bluetooth-web:bluetooth-web")
    options = ("--listen=127.0.0.1:0", f"--kubeconfig={account}")
    command = [sys.executable, "-m", "bluetooth_web", *options]
    done = subprocess.run(command, capture_output=True, text=True, timeout=120)
    assert done.returncode == 1
    assert REMEDY in done.stderr


def test_doctor_names_the_remedy_and_does_not_call_the_policies_effective(plugin):
    said = plugin("doctor", status=3)
    assert REMEDY in said
    assert "policies are in force" not in said


def add_node(kubectl: Kubectl, name: str, *taints: str, has_radio: bool) -> None:
    labels = {"kubernetes.io/os": "linux", "kubernetes.io/hostname": name}
    room = {"cpu": "4", "memory": "4Gi", "pods": "110"}
    status = {"allocatable": room, "conditions": [{"type": "Ready", "status": "True"}]}
    metadata = {"name": name, "labels": labels}
    node = {"apiVersion": "v1", "kind": "Node", "metadata": metadata, "status": status}
    kubectl("create", "-f", "-", stdin=json.dumps(node))
    kubectl("patch", "node", name, "--type=merge", '-p={"spec": {"taints": []}}')
    if taints:
        kubectl("taint", "node", name, *taints)
    if has_radio:
        kubectl("label", "node", name, "bluetooth.liken.sh/radio=true")


def nodes_of_the_page(kubectl: Kubectl) -> list[str]:
    def placed() -> list[str]:
        return kubectl("get", "pods", WEB, "-o=jsonpath={.items[*].spec.nodeName}").split()

    return wait_until(placed, "the page has a node", seconds=120)


def test_the_page_runs_only_where_its_image_is_whatever_happens_to_that_node(kubectl):
    add_node(kubectl, "plain", has_radio=False)
    add_node(
        kubectl, "server", "CriticalAddonsOnly=true:NoExecute", "kiosk:NoSchedule", has_radio=True
    )
    assert nodes_of_the_page(kubectl) == ["server"]

    # Without a kubelet, only a grace period of 0 ends a pod.
    kubectl("drain", "server", "--ignore-daemonsets", "--disable-eviction", "--grace-period=0")
    assert nodes_of_the_page(kubectl) == ["server"]

    add_node(kubectl, "kitchen", has_radio=True)
    kubectl("taint", "node", "server", "node.kubernetes.io/unreachable:NoExecute")
    kubectl("delete", "pods", "--all", WEB, "--force")
    assert nodes_of_the_page(kubectl) == ["kitchen"]
