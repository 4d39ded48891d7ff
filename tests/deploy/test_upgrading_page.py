"""The manual's update from 0.7.0 and its rollback, with kubectl and Helm and without an operator."""

import re

import pytest

from harness.cluster.namespace import NAMESPACE
from harness.pages import ROOT, block, section
from harness.waiting import wait_until
from tools import conda
from tools.images.earlier import check_out, releases
from tools.manifests import KUBECTL_PAGE, UNINSTALL_PAGE

from .test_install_page import (
    DELETE_EVERYTHING,
    KEY,
    assert_namespace_is_prepared,
    label_refusal,
    pair_and_play,
    refusal,
    remaining,
    with_labelled_node,
)

pytestmark = [pytest.mark.api, pytest.mark.timeout(900)]

PAGE = "docs/how-to/upgrading.md"
OBSOLETE = "validatingadmissionpolicybinding.admissionregistration.k8s.io/uninstall."
WITH_HELM = block(PAGE, "With Helm").strip()
WITH_KUSTOMIZE = block(PAGE, "With kubectl")
WITH_FILES = block(KUBECTL_PAGE, "With kubectl")
CLIENT_SIDE = WITH_FILES.replace(" --server-side", "")
FORCED = WITH_KUSTOMIZE.replace("--server-side", "--server-side --force-conflicts")


@pytest.fixture
def kubectl(empty_cluster):
    return with_labelled_node(empty_cluster.kubectl)


@pytest.fixture(scope="module")
def earlier(tmp_path_factory):
    folder = tmp_path_factory.mktemp("earlier")
    check_out(releases()["0.7.0"], folder)
    return folder


@pytest.fixture(params=["helm", "helm 3"])
def with_helm(request):
    """Returns shell commands in which the word helm calls this release of Helm."""
    program = conda.program(request.param)
    return lambda commands: re.sub(r"^helm ", f"{program} ", commands, flags=re.MULTILINE)


def pods(kubectl):
    items = kubectl.get("daemonsets", "-n", NAMESPACE)["items"]
    return [item["spec"]["template"] for item in items]


def relay_refusal(kubectl):
    return refusal(kubectl, "delete", "daemonset/uinputrelay", "-n", NAMESPACE)


def assert_keys_are_protected(kubectl):
    kubectl("get", *KEY)
    assert_namespace_is_prepared(kubectl.get("namespace", NAMESPACE)["metadata"])
    assert "contains the keys" in refusal(kubectl, "delete", "namespace", NAMESPACE)


def assert_rolled_back(kubectl):
    wait_until(lambda: relay_refusal(kubectl), "the refusal of 0.7.0")
    assert_keys_are_protected(kubectl)


def assert_updated(kubectl):
    """The API server reads a changed policy only after a moment."""
    wait_until(lambda: relay_refusal(kubectl), "no refusal", accept="".__eq__)
    assert "claim default/game still has" in label_refusal(kubectl)
    assert_keys_are_protected(kubectl)


@pytest.mark.parametrize(
    ("first", "later"),
    [
        pytest.param(WITH_FILES, WITH_KUSTOMIZE, id="as in the manual"),
        pytest.param(CLIENT_SIDE, CLIENT_SIDE, id="client-side"),
        pytest.param(CLIENT_SIDE, FORCED, id="client-side at first"),
    ],
)
def test_kubectl_updates_and_rolls_back(kubectl, earlier, first, later):
    kubectl.shell(first, earlier)
    kubectl.shell(later, earlier)
    pair_and_play(kubectl)
    before = (pods(kubectl), remaining(kubectl))

    kubectl.shell(later, ROOT)
    assert pods(kubectl) != before[0]
    assert_updated(kubectl)

    kubectl.shell(later, earlier)
    assert (pods(kubectl), remaining(kubectl)) == before
    assert_rolled_back(kubectl)


def test_helm_updates_rolls_back_and_uninstalls_under_a_pod(kubectl, earlier, with_helm):
    def install(clone, tag):
        kubectl.shell(with_helm(WITH_HELM.replace("TAG", tag)), clone)

    kubectl.shell(block(KUBECTL_PAGE, "Create the namespace"))
    install(earlier, "earlier")
    pair_and_play(kubectl)
    selectors = '--patch={"spec": {"selectors": [{"cel": {"expression": "false"}}]}}'
    kubectl("patch", "deviceclass/bluetooth-input", "--type=merge", selectors)

    def installed():
        return pods(kubectl), remaining(kubectl), kubectl.get("deviceclass", "bluetooth-input")

    before = installed()
    assert OBSOLETE in remaining(kubectl)

    install(ROOT, "later")
    assert_updated(kubectl)
    assert not re.search(f"{OBSOLETE}|/helm-", remaining(kubectl))

    install(earlier, "earlier")
    assert installed() == before
    assert_rolled_back(kubectl)

    install(ROOT, "later")
    assert_updated(kubectl)
    kubectl.shell(with_helm(block(UNINSTALL_PAGE, "Keep the pairings", containing="helm")))
    assert pods(kubectl) == []
    assert_keys_are_protected(kubectl)
    kubectl.shell(DELETE_EVERYTHING)
    assert remaining(kubectl) == ""


def test_helm_installs_into_another_namespace_with_the_option_of_the_manual(kubectl, with_helm):
    text = section("docs/how-to/backup.md", "Move the keys to another namespace")
    (option,) = re.findall(r"With Helm, add `(\S+)`", text)
    install = block(KUBECTL_PAGE, "Create the namespace") + block(KUBECTL_PAGE, "With Helm").strip()
    kubectl.shell(with_helm(f"{install} --set web.enabled=true"), ROOT)
    pair_and_play(kubectl)
    kubectl.shell(with_helm(block(UNINSTALL_PAGE, "Keep the pairings", containing="helm")))

    again = with_helm(f"{install.replace(NAMESPACE, 'pads')} --set web.enabled=true")
    kubectl.shell(f"{again} {option}", ROOT)
    kubectl.shell(again, ROOT)  # a later update needs no option
    assert len(kubectl.get("daemonsets", "-n", "pads")["items"]) == 2
    assert_keys_are_protected(kubectl)
