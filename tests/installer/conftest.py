"""A node for `./install`. harness.scenario.installer says what is not real."""

import subprocess

import pytest

from harness.cluster.node import store
from harness.scenario.installer import InstallerNode
from harness.vm import root


@pytest.fixture(scope="module")
def kubectl(reused_control_plane):
    if subprocess.run(["unshare", "--mount", "true"], check=False).returncode:
        pytest.skip("only root can make the mount namespace that protects this computer")
    with reused_control_plane.lend() as running:
        yield running.kubectl


@pytest.fixture
def node(kubectl, tmp_path):
    tree = root.build().tree
    with store.containerd(tree, tmp_path / "containerd") as address:
        made = InstallerNode(tmp_path, kubectl, [*root.on_host(tree, "ctr"), "-a", address])
        made.set_up()
        yield made
    kinds = "daemonsets,deployments,pods,resourceclaims,deviceclasses,secrets,nodes"
    kubectl("delete", kinds, "--all", "-A", "--force", "--wait=false")
    for name in ("bluetooth-installer", "bluetooth-web"):
        kubectl("delete", "configmaps", "-A", f"--field-selector=metadata.name={name}")
    kubectl("annotate", "crds", "--all", "bluetooth.liken.sh/installer-namespace-")
