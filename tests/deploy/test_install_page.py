"""The commands that install and uninstall with kubectl, run on a control plane of their own.

No operator runs here, so the objects have no finalizers.
"""

from __future__ import annotations

import re
import shlex
from pathlib import Path

import pytest

from harness.cluster.kubectl import Kubectl, KubectlError
from harness.pages import ROOT, block
from tools.manifests import KUBECTL_PAGE, UNINSTALL_PAGE

pytestmark = pytest.mark.api

BOND = "secret/bluetooth-bond-a0-ab-51-33-b7-12"
PAD = "peripheral/a0-ab-51-33-b7-12"


def commands(page: Path, heading: str) -> list[list[str]]:
    """Return the arguments of the first kubectl commands under a heading of a page."""
    text = block(page, heading, containing="kubectl")
    found = re.findall(r"^kubectl (.+?)(?: &&)?$", text, re.MULTILINE)
    assert found
    return [shlex.split(command.replace("NODE", "here")) for command in found]


@pytest.fixture
def kubectl(empty_cluster, monkeypatch: pytest.MonkeyPatch) -> Kubectl:
    """kubectl for an empty cluster with one node, in the root folder of the repository."""
    monkeypatch.chdir(ROOT)
    empty_cluster.kubectl.apply({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "here"}})
    return empty_cluster.kubectl


def install(kubectl: Kubectl) -> None:
    label = commands(KUBECTL_PAGE, "Prepare the nodes")
    for command in label + commands(KUBECTL_PAGE, "With kubectl"):
        first, _, otherwise = shlex.join(command).partition(" '||' kubectl ")
        try:
            kubectl(*shlex.split(first))
        except KubectlError:
            if not otherwise:
                raise
            kubectl(*shlex.split(otherwise))
    assert kubectl.get("deviceclass", "bluetooth-input")


def read_every_kind(kubectl: Kubectl) -> None:
    """Wait until the API server has a cache of each kind, as it has while an operator runs.

    Otherwise its first attempt to delete a kind fails. If the next one has a conflict, it tries again
    only after up to five minutes (Kubernetes 1.37, CRDFinalizer.sync in crd_finalizer.go).
    """
    # A list in chunks does not wait for the cache.
    kubectl("get", "adapters,peripherals,pairingrequests", "-A", "--chunk-size=0")


def uninstall(kubectl: Kubectl, heading: str) -> None:
    for command in commands(UNINSTALL_PAGE, heading):
        kubectl(*command, timeout=120)


def remaining(kubectl: Kubectl) -> str:
    kinds = "namespaces,crd,daemonsets,clusterroles,clusterrolebindings,validatingadmissionpolicies"
    names = kubectl("get", kinds, "-A", "-o", "name").splitlines()
    return "\n".join(name for name in names if "bluetooth" in name or "uinputrelay" in name)


def test_a_cluster_can_be_left_with_the_pairings_or_without_anything(kubectl: Kubectl) -> None:
    install(kubectl)
    name = PAD.split("/")[1]
    kind = {"apiVersion": "bluetooth.liken.sh/v1alpha1", "kind": "Peripheral"}
    kubectl.apply(kind | {"metadata": {"name": name}, "spec": {}})
    kubectl("create", "secret", "generic", BOND.split("/")[1], "-n", "bluetooth-system")

    uninstall(kubectl, "Keep the pairings")
    assert "daemonset" not in remaining(kubectl)
    install(kubectl)
    kubectl("get", BOND, PAD, "-n", "bluetooth-system")

    read_every_kind(kubectl)
    uninstall(kubectl, "Delete everything")
    assert remaining(kubectl) == ""
