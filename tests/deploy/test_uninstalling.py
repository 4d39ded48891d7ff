"""Each tool uninstalls only after the claims have ended, on a real API server without an operator."""

import io
import json
import re
import shlex
import subprocess
import tarfile
from functools import partial

import pytest

from harness.cluster.kubectl import KubectlError
from harness.waiting import wait_until
from tools.manifests import CRDS, DEPLOY, INSTALL
from tools.render_manifests import CHART

from .conftest import APPLY
from .test_chart import helm
from .test_install_page import read_every_kind, remaining, uninstall

pytestmark = [pytest.mark.api, pytest.mark.timeout(600)]

PAD, NAMESPACE = "a0-ab-51-33-b7-12", "bluetooth-system"
LABEL = "bluetooth.liken.sh/radio"
IN_USE = f"claim default/game still has the controller {PAD}"
RELEASE_WITHOUT_POLICIES = "ddd73656"  # 0.6.0


def refusal(kubectl, *arguments):
    try:
        kubectl(*arguments)
    except KubectlError as error:
        return error.stderr
    return ""


def relay_refusal(kubectl, namespace=NAMESPACE):
    return refusal(kubectl, "delete", "daemonset/uinputrelay", "-n", namespace, "--dry-run=server")


def report(kubectl, **status):
    patch = json.dumps({"status": status})
    kubectl("patch", "peripheral", PAD, "--subresource=status", "--type=merge", "-p", patch)


def play(kubectl, namespace=NAMESPACE):
    """Report a claim as the operator does, and wait until the policy has seen it.

    The API server looks for new kinds every 30 seconds. Its watch of a deleted kind has a back-off
    of up to a minute.
    """
    kubectl("wait", "--for=condition=Established", "crd", "--all")
    kind = {"apiVersion": "bluetooth.liken.sh/v1alpha1", "kind": "Peripheral"}
    kubectl.apply(kind | {"metadata": {"name": PAD}, "spec": {}})
    report(kubectl, node="here", operatorNamespace=namespace, claims=["default/game"])
    wait_until(
        lambda: IN_USE in relay_refusal(kubectl, namespace), "a refusal", seconds=120, interval=1
    )


def end_claim(kubectl, namespace=NAMESPACE):
    report(kubectl, claims=None)
    wait_until(lambda: not relay_refusal(kubectl, namespace), "no refusal")


def install(kubectl, folder=DEPLOY):
    kubectl(*APPLY, "-f", str(folder / CRDS.name), "-f", str(folder / INSTALL.name))


@pytest.fixture
def kubectl(empty_cluster, monkeypatch):
    monkeypatch.chdir(DEPLOY.parent)
    metadata = {"name": "here", "labels": {LABEL: "true"}}
    empty_cluster.kubectl.apply({"apiVersion": "v1", "kind": "Node", "metadata": metadata})
    return empty_cluster.kubectl


@pytest.fixture(scope="module")
def earlier(tmp_path_factory):
    """A folder with the manifests and the chart of 0.6.0."""
    folder = tmp_path_factory.mktemp("earlier")
    command = ["git", "archive", RELEASE_WITHOUT_POLICIES, "deploy", "charts"]
    with tarfile.open(
        fileobj=io.BytesIO(subprocess.check_output(command, cwd=DEPLOY.parent))
    ) as tar:
        tar.extractall(folder, filter="data")
    return folder


def test_repeated_pruning_leaves_the_pods_and_the_refusal_helps_without_an_operator(kubectl):
    install(kubectl)
    play(kubectl)
    prune = ("delete", "-k", "deploy/base", "--ignore-not-found")
    for _ in range(3):
        said = refusal(kubectl, *prune)
        assert said.count(IN_USE) == 8, said
    # Neither the operator nor its node will ever report the end of the claim.
    kubectl("delete", "node", "here")
    assert IN_USE in relay_refusal(kubectl)
    kubectl(*shlex.split(re.search("first run: kubectl (.*)", said)[1]))
    wait_until(lambda: not relay_refusal(kubectl), "no refusal")
    kubectl(*prune)
    assert "daemonset" not in remaining(kubectl)
    assert "contains the keys" in refusal(kubectl, "delete", "namespace", NAMESPACE)


def test_the_policies_work_again_after_the_crds_were_deleted_and_created(kubectl):
    install(kubectl)
    play(kubectl)
    with pytest.raises(KubectlError, match=IN_USE):
        uninstall(kubectl, "Delete everything")
    end_claim(kubectl)
    read_every_kind(kubectl)
    kubectl("delete", "crd", "--all", timeout=120)
    assert not refusal(kubectl, "delete", "namespace", NAMESPACE, "--dry-run=server")

    for _ in ("with the same bindings", "with new bindings"):
        install(kubectl)
        play(kubectl)
        end_claim(kubectl)
        assert "contains the keys" in refusal(kubectl, "delete", "namespace", NAMESPACE)
        read_every_kind(kubectl)
        uninstall(kubectl, "Delete everything")
        assert remaining(kubectl) == ""


def test_the_release_before_the_policies_can_be_installed_and_deleted_beside_them(kubectl, earlier):
    install(kubectl)
    play(kubectl)
    install(kubectl, earlier / "deploy")

    def is_allowed():
        """The earlier CRD drops operatorNamespace, as soon as the API server uses it."""
        report(kubectl, claims=["default/game"], connected=True)
        report(kubectl, connected=False)
        return not relay_refusal(kubectl)

    wait_until(is_allowed, "no refusal")
    read_every_kind(kubectl)
    kubectl("delete", "crd", "--all", timeout=120)
    files = [f"--filename={earlier}/deploy/{path.name}" for path in (INSTALL, CRDS)]
    kubectl("delete", *files, "--ignore-not-found", timeout=120)
    kubectl("label", "node", "here", f"{LABEL}-")
    assert "namespace/" not in remaining(kubectl)


@pytest.mark.parametrize("program", ["helm", "helm 3"])
def test_a_refused_helm_uninstall_changes_nothing(kubectl, earlier, program):
    where = ("--namespace=pads", f"--kubeconfig={kubectl.kubeconfig}")
    run = partial(helm, program=program)
    run("install", "pads", earlier / "charts" / CHART.name, "--create-namespace", *where)
    run("upgrade", "pads", CHART, *where)
    run("rollback", "pads", *where)
    run("upgrade", "pads", CHART, *where)
    play(kubectl, "pads")
    before = remaining(kubectl)
    for _ in range(2):
        assert IN_USE in run("uninstall", "pads", *where, check=False).stderr
    assert remaining(kubectl) == before
    assert (
        json.loads(run("status", "pads", "-ojson", *where).stdout)["info"]["status"] == "deployed"
    )
    run("upgrade", "pads", CHART, "--set=debugLogs=true", *where)

    end_claim(kubectl, "pads")
    run("uninstall", "pads", *where)
    assert "daemonset" not in remaining(kubectl)
    assert "bluetooth-uninstall" not in kubectl("get", "configmaps", "--namespace=pads")
    assert "contains the keys" in refusal(kubectl, "delete", "namespace", "pads")
