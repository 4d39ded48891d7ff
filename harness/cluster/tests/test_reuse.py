"""The next user of the reused control plane finds nothing of the previous one."""

import pytest

from harness.cluster.namespace import create_namespace
from tools.manifests import CRDS, INSTALL

pytestmark = pytest.mark.api

KINDS = "namespaces,nodes,crds,clusterroles,validatingadmissionpolicies"


def with_finalizer(api_version, kind, name, **fields):
    metadata = {"name": name, "finalizers": ["example.com/never-removed"]}
    return {"apiVersion": api_version, "kind": kind, "metadata": metadata, **fields}


def test_an_installation_with_keys_and_finalizers_is_gone(reused_control_plane):
    with reused_control_plane.lend() as first:
        before = first.kubectl("get", KINDS, "--output=name")
        create_namespace(first.kubectl)
        first.kubectl("apply", "--server-side", "-f", str(CRDS), "-f", str(INSTALL))
        first.kubectl("wait", "--for=condition=Established", "crd", "--all")
        first.kubectl.apply(
            with_finalizer("v1", "Node", "sofa"),
            with_finalizer("v1", "Secret", "key"),
            with_finalizer(
                "bluetooth.liken.sh/v1alpha1", "Peripheral", "a0-ab-51-33-b7-12", spec={}
            ),
        )
    with reused_control_plane.lend() as second:
        assert second is first
        assert second.kubectl("get", KINDS, "--output=name") == before
        assert second.kubectl.get("secrets,daemonsets", "--all-namespaces")["items"] == []
        second.kubectl("apply", "--server-side", "-f", str(CRDS))
        second.kubectl("wait", "--for=condition=Established", "crd", "--all")
        assert second.kubectl.get("peripherals")["items"] == []


def test_it_is_not_emptied_while_somebody_uses_it(reused_control_plane):
    with reused_control_plane.lend(), pytest.raises(AssertionError, match="still using"):
        reused_control_plane.lend().__enter__()
