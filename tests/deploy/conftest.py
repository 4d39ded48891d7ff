"""Fixtures: a separate control plane with deploy/crds.yaml and deploy/install-liken.yaml applied.

The tests of the operator use the shared control plane of the test run. There the admission policies
would refuse objects that these tests create on purpose.
"""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Iterator, Mapping
from typing import Any

import pytest

from harness.cluster import controlplane
from harness.cluster.client import DRY_RUN, ApiClient, Object
from harness.cluster.controlplane import ControlPlane
from harness.cluster.namespace import create_namespace
from harness.cluster.plugin import binaries
from tools import manifests
from tools.manifests import CRDS, INSTALL, INSTALL_LIKEN

# The older versions are off by default since 1.34, but a cluster can enable them, and the policies have
# to apply there too.
VERSIONS = ("v1", "v1beta2", "v1beta1")
PODS = "/api/v1/namespaces/bluetooth-system/pods"
APPLY = ("apply", "--server-side", "--validate=strict")
ACCOUNT = "system:serviceaccount:bluetooth-system:bluetooth-operator"


@pytest.fixture(scope="package")
def control_plane(pytestconfig: pytest.Config) -> Iterator[ControlPlane]:
    """A control plane that serves all versions of resource.k8s.io."""
    older = {f"resource.k8s.io/{version}": True for version in VERSIONS[1:]}
    with controlplane.start(binaries=binaries(pytestconfig), runtime_config=older) as running:
        yield running


@pytest.fixture(scope="package")
def deployed(control_plane: ControlPlane) -> ControlPlane:
    """The control plane with the variant for liken installed. It already serves the new kinds."""
    create_namespace(control_plane.kubectl)
    control_plane.kubectl(*APPLY, "-f", str(CRDS), "-f", str(INSTALL_LIKEN), timeout=120)
    kinds = ("adapters", "peripherals", "pairingrequests")
    names = [f"crd/{kind}.bluetooth.liken.sh" for kind in kinds]
    control_plane.kubectl("wait", "--for=condition=Established", "--timeout=60s", *names)
    return control_plane


@pytest.fixture(scope="package")
def client(deployed: ControlPlane) -> ApiClient:
    """A client with admin rights. All admission policies are already in force."""
    api = ApiClient(deployed.kubeconfig)
    invalid = {"config": [{"opaque": {"driver": "bluetooth.liken.sh", "parameters": {"a": 1}}}]}
    _wait_until_denied(api, "deviceclasses", "DeviceClass", invalid)
    pool = {"name": "all", "generation": 1, "resourceSliceCount": 1}
    foreign = {"driver": "bluetooth.liken.sh", "allNodes": True, "pool": pool}
    impersonate = {"Impersonate-User": ACCOUNT}
    _wait_until_denied(api, "resourceslices", "ResourceSlice", foreign, impersonate)
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "probe"}}
    path = f"/api/v1/namespaces/bluetooth-system/secrets{DRY_RUN}"
    api.post_until(_is_denied_by_policy, path, secret, impersonate)
    return api


@pytest.fixture(scope="module")
def operator(client: ApiClient) -> Iterator[ApiClient]:
    """A client with the token of the operator's pod on the node `here`. Neither of them runs."""
    node = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "here"}}
    client.create("/api/v1/nodes", node)
    pod: Object = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "operator-here"},
        "spec": manifests.pod(INSTALL, "bluetooth-operator") | {"nodeName": "here"},
    }
    created = client.create(PODS, pod)
    yield client.as_account("bluetooth-system", "bluetooth-operator", created)
    client.delete(f"{PODS}/operator-here")
    client.delete("/api/v1/nodes/here")


def _wait_until_denied(
    client: ApiClient,
    plural: str,
    kind: str,
    spec: Mapping[str, Any],
    headers: Mapping[str, str] | None = None,
) -> None:
    """Wait until an admission policy refuses this object."""
    body = {
        "apiVersion": "resource.k8s.io/v1",
        "kind": kind,
        "metadata": {"name": "probe"},
        "spec": spec,
    }
    path = f"/apis/resource.k8s.io/v1/{plural}{DRY_RUN}"
    client.post_until(_is_denied_by_policy, path, body, headers)


def _is_denied_by_policy(error: str | None) -> bool:
    return "ValidatingAdmissionPolicy" in str(error)


@pytest.fixture
def plugin(kubectl, tmp_path):
    """Runs the plugin in a folder. With `writes`, it is killed after so many of them."""
    (tmp_path / "bin").mkdir()
    (tmp_path / "bin/kubectl").write_text(f"""#!/bin/sh
{kubectl.program} "$@" || exit
case $1 in get | wait | version | annotate) ;; *)
    echo >>writes; [ "$(wc -l <writes)" != "$WRITES" ] || kill -KILL $PPID ;; esac
""")
    (tmp_path / "bin/kubectl").chmod(0o755)

    def run(*arguments, status=0, writes=0, stdin=""):
        (tmp_path / "writes").write_text("")
        variables = {
            "KUBECONFIG": str(kubectl.kubeconfig),
            "HOME": str(tmp_path),
            "WRITES": str(writes),
        }
        done = subprocess.run(
            [sys.executable, "-m", "kubectl_bluetooth", *arguments],
            cwd=tmp_path,
            env=variables | {"PATH": f"{tmp_path}/bin:{os.environ['PATH']}"},
            input=stdin,
            capture_output=True,
            text=True,
        )
        assert done.returncode == status, done.stdout + done.stderr
        return done.stdout + done.stderr

    return run
