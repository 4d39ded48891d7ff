"""A module gets the previous module's installation only if that has left it unchanged."""

import pytest

from harness.scenario import installation
from harness.scenario.shared_installation import SharedInstallation


def item(kind, name, uid="1", generation=1, restarts=0):
    return {
        "kind": kind,
        "metadata": {"name": name, "uid": uid, "generation": generation},
        "status": {"containerStatuses": [{"restartCount": restarts}]},
    }


DAEMONSET, POD = item("DaemonSet", "relay"), item("Pod", "relay-a")
# What a module leaves behind -> whether the next module needs a new installation.
CASES = {
    "nothing": ([DAEMONSET, POD], False),
    "a new pod": ([DAEMONSET, item("Pod", "relay-b", uid="2")], False),
    "Kubernetes' own ConfigMap": ([DAEMONSET, POD, item("ConfigMap", "kube-root-ca.crt")], False),
    "a patched DaemonSet": ([item("DaemonSet", "relay", generation=2), POD], True),
    "a replaced DaemonSet": ([item("DaemonSet", "relay", uid="2"), POD], True),
    "a deleted DaemonSet": ([POD], True),
    "a restarted container": ([DAEMONSET, item("Pod", "relay-a", restarts=1)], True),
    "a key": ([DAEMONSET, POD, item("Secret", "key")], True),
}


class FakeNode:
    def __init__(self):
        self.kubectl = self
        self.items = [DAEMONSET, POD]

    def __call__(self, *arguments, **options):
        return ""

    def get(self, *arguments):
        return {"items": self.items}


@pytest.mark.parametrize(("left", "is_installed_again"), CASES.values(), ids=CASES)
def test_a_change_leads_to_a_new_installation(left, is_installed_again, monkeypatch):
    installations = []
    monkeypatch.setattr(installation, "apply", installations.append)
    node = FakeNode()
    shared = SharedInstallation(node)
    shared.apply()
    node.items = left
    shared.keep_if_clean()
    shared.apply()
    assert len(installations) == 1 + is_installed_again
