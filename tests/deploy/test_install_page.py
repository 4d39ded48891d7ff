"""The manual's commands that install and uninstall with kubectl, on a cluster without an operator."""

import json

import pytest
import yaml

from harness.cluster.kubectl import KubectlError
from harness.cluster.namespace import ANNOTATIONS, LABELS, NAMESPACE
from harness.pages import ROOT, block
from harness.waiting import wait_until
from tools.manifests import KUBECTL_PAGE, UNINSTALL_PAGE

pytestmark = [pytest.mark.api, pytest.mark.timeout(600)]

PAD, RADIO = "a0-ab-51-33-b7-12", "04-4a-69-66-92-27"
LABEL = "bluetooth.liken.sh/radio"
KEY = ("secret", f"bluetooth-bond-{PAD}", f"--namespace={NAMESPACE}")
KEEP_THE_PAIRINGS = block(UNINSTALL_PAGE, "Keep the pairings", containing="kubectl")
DELETE_EVERYTHING = block(UNINSTALL_PAGE, "Delete everything")


@pytest.fixture
def kubectl(empty_cluster):
    return with_labelled_node(empty_cluster.kubectl)


def with_labelled_node(kubectl):
    kubectl.apply({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "here"}})
    kubectl.shell(block(KUBECTL_PAGE, "Prepare the nodes").replace("NODE", "here"))
    return kubectl


def install(kubectl):
    for heading in ("Create the namespace", "With kubectl"):
        kubectl.shell(block(KUBECTL_PAGE, heading), ROOT)


def pair_and_play(kubectl):
    """Create what the operator stores for a pad that a pod uses, and wait for the policies.

    The API server looks for new kinds every 30 seconds. Its watch of a deleted kind has a back-off
    of up to a minute.
    """
    kubectl("wait", "--for=condition=Established", "crd", "--all")
    kubectl("create", KEY[0], "generic", *KEY[1:])
    for kind, name in (("Adapter", RADIO), ("Peripheral", PAD)):
        metadata = {"name": name, "finalizers": ["bluetooth.liken.sh/test"]}
        head = {"apiVersion": "bluetooth.liken.sh/v1alpha1", "kind": kind}
        kubectl.apply(head | {"metadata": metadata, "spec": {}})
    status = {"node": "here", "operatorNamespace": NAMESPACE, "claims": ["default/game"]}
    patch = json.dumps({"status": status})
    kubectl("patch", "peripheral", PAD, "--subresource=status", "--type=merge", "-p", patch)
    wait_until(lambda: label_refusal(kubectl), "a refusal", seconds=120, interval=1)


def refusal(kubectl, *arguments):
    """Return why the API server would refuse a command, or "" if it would not."""
    try:
        kubectl(*arguments, "--dry-run=server")
    except KubectlError as error:
        return error.stderr
    return ""


def label_refusal(kubectl):
    return refusal(kubectl, "label", "node", "here", f"{LABEL}-")


def remaining(kubectl):
    kinds = (
        "namespaces,crds,daemonsets,deviceclasses,clusterroles,clusterrolebindings,"
        "validatingadmissionpolicies,validatingadmissionpolicybindings"
    )
    names = kubectl("get", kinds, "-A", "-o", "name").splitlines()
    ours = [name for name in names if "bluetooth" in name or "uinputrelay" in name]
    return "\n".join(ours + kubectl("get", "nodes", "-l", LABEL, "-o", "name").split())


def assert_namespace_is_prepared(metadata):
    assert metadata["labels"].items() >= LABELS.items()
    assert metadata["annotations"].items() >= ANNOTATIONS.items()
    assert "deletionTimestamp" not in metadata


@pytest.mark.quick
def test_the_commands_and_the_manifest_for_the_namespace_agree(kubectl):
    for _ in ("a new namespace", "an existing one"):
        kubectl.shell(block(KUBECTL_PAGE, "Create the namespace"))
        assert_namespace_is_prepared(kubectl.get("namespace", NAMESPACE)["metadata"])
    manifest = yaml.safe_load(block(KUBECTL_PAGE, "With Flux or Argo CD", "yaml"))
    assert_namespace_is_prepared(manifest["metadata"])


def test_a_cluster_can_be_left_with_the_pairings_or_without_anything(kubectl):
    for _ in ("the first installation", "the policies work again with new CRDs"):
        kubectl("label", "node", "here", f"{LABEL}=true")
        install(kubectl)
        pair_and_play(kubectl)

        kubectl.shell(KEEP_THE_PAIRINGS, ROOT)
        assert "daemonset" not in remaining(kubectl)
        assert "contains the keys" in refusal(kubectl, "delete", "namespace", NAMESPACE)
        kubectl("get", *KEY)
        kubectl("get", "peripheral", PAD)

        kubectl.shell(DELETE_EVERYTHING)
        assert remaining(kubectl) == ""
    kubectl.shell(DELETE_EVERYTHING)


@pytest.mark.ci
def test_deleting_both_files_keeps_the_keys_and_everything_can_be_deleted_afterwards(kubectl):
    install(kubectl)
    pair_and_play(kubectl)
    both = "kubectl delete -f deploy/crds.yaml -f deploy/install.yaml --ignore-not-found"
    for _ in range(2):
        kubectl.shell(f"{both} --wait=false", ROOT)
    assert_namespace_is_prepared(kubectl.get("namespace", NAMESPACE)["metadata"])
    kubectl("get", *KEY)

    # Two CRDs now wait for finalizers, and the third is gone.
    kubectl.shell(DELETE_EVERYTHING)
    assert remaining(kubectl) == ""


@pytest.mark.ci
def test_everything_is_deleted_although_a_deleted_policy_refuses_for_a_moment(kubectl):
    """The API server can miss the deletion of a Peripheral, and reloads its policies once a second.

    To make that certain, these copies refuse without a Peripheral, and stay until the commands pause.
    """
    kubectl.shell(block(KUBECTL_PAGE, "Create the namespace"))
    for document in yaml.safe_load_all((ROOT / "deploy/crds/removal.yaml").read_text()):
        for field in ("paramKind", "paramRef", "matchConditions", "variables"):
            document["spec"].pop(field, None)
        if "validations" in document["spec"]:
            document["spec"]["validations"] = [{"expression": "false"}]
        kubectl.apply(document)
    wait_until(lambda: label_refusal(kubectl), "the refusal for the label")
    assert "denied" in refusal(kubectl, "delete", "namespace", NAMESPACE)

    late_deletion = """sleep() {
        kubectl delete validatingadmissionpolicybindings,validatingadmissionpolicies --all
        command sleep "$1"
    }
    """
    kubectl.shell(late_deletion + DELETE_EVERYTHING)
    assert remaining(kubectl) == ""


def test_nothing_is_deleted_while_a_relay_waits(kubectl):
    install(kubectl)
    kubectl.shell(KEEP_THE_PAIRINGS, ROOT)
    labels = "--labels=app.kubernetes.io/part-of=bluetooth.liken.sh"
    kubectl("run", "waiting-relay", "--image=uinputrelay", labels, "-n", NAMESPACE)
    before = remaining(kubectl)
    with pytest.raises(KubectlError, match=r"timed out.*waiting-relay"):
        kubectl.shell(DELETE_EVERYTHING.replace("--timeout=2m", "--timeout=5s"))
    assert remaining(kubectl) == before
