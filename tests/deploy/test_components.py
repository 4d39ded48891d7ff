"""The optional components of deploy/components, applied to the real API server together with a variant."""

from __future__ import annotations

import json
import os
from collections.abc import Callable
from pathlib import Path

import pytest
import yaml

from harness.cluster.controlplane import ControlPlane
from tools import manifests
from tools.manifests import DEPLOY, Manifest

from .conftest import APPLY

pytestmark = pytest.mark.api

BASE, LIKEN = DEPLOY / "base", DEPLOY / "overlays" / "liken"
COMPONENTS = DEPLOY / "components"
Build = Callable[..., list[Manifest]]


@pytest.fixture
def build(deployed: ControlPlane, tmp_path: Path) -> Build:
    """Build a variant with components, check that the API server accepts it, and return its objects."""

    def build(variant: Path, *components: str) -> list[Manifest]:
        # kustomize accepts only relative paths to other folders.
        paths = [os.path.relpath(COMPONENTS / name, tmp_path.resolve()) for name in components]
        content = {"resources": [os.path.relpath(variant, tmp_path.resolve())], "components": paths}
        (tmp_path / "kustomization.yaml").write_text(yaml.safe_dump(content))
        text = deployed.kubectl("kustomize", str(tmp_path))
        deployed.kubectl(*APPLY, "--force-conflicts", "--dry-run=server", "-f", "-", stdin=text)
        return list(yaml.safe_load_all(text))

    return build


def pod(objects: list[Manifest], daemonset: str = "bluetooth-operator") -> Manifest:
    (spec,) = [
        obj["spec"]["template"]["spec"]
        for obj in objects
        if (obj["kind"], obj["metadata"]["name"]) == ("DaemonSet", daemonset)
    ]
    assert isinstance(spec, dict)
    return spec


@pytest.mark.parametrize(
    ("component", "root"),
    [
        ("k0s", "/var/lib/k0s/kubelet"),
        ("microk8s", "/var/snap/microk8s/common/var/lib/kubelet"),
    ],
)
def test_the_driver_registers_with_a_kubelet_that_has_another_root_folder(
    build: Build, component: str, root: str
) -> None:
    spec = pod(build(BASE, component))
    operator = manifests.containers(spec)["operator"]
    mounts = {mount["name"]: mount["mountPath"] for mount in operator["volumeMounts"]}
    assert operator["args"] == [f"--kubelet={root}"]
    assert mounts["plugin"] == f"{root}/plugins/bluetooth.liken.sh"
    assert mounts["registry"] == f"{root}/plugins_registry"
    folders = {v["name"]: v["hostPath"]["path"] for v in spec["volumes"] if "hostPath" in v}
    assert {name: folders[name] for name in ("plugin", "registry")}.items() <= mounts.items()
    assert not [path for path in mounts.values() if path.startswith("/var/lib/kubelet")]


@pytest.mark.parametrize("variant", [BASE, LIKEN], ids=lambda path: path.name)
def test_another_namespace_replaces_the_first_one_everywhere(
    build: Build, deployed: ControlPlane, variant: Path
) -> None:
    deployed.kubectl("create", "namespace", "bluetooth")
    objects = build(variant, "prepare-node", "namespace")
    deployed.kubectl("delete", "namespace", "bluetooth")
    assert "bluetooth-system" not in json.dumps(objects)


def test_with_liken_the_pods_can_be_restricted_to_nodes_with_the_label(build: Build) -> None:
    objects = build(LIKEN, "labeled-nodes")
    assert pod(objects, "bluetooth-operator")["nodeSelector"]["bluetooth.liken.sh/radio"] == "true"
    rules = pod(objects, "uinputrelay")["affinity"]["nodeAffinity"]
    label = {"key": "bluetooth.liken.sh/radio", "operator": "In", "values": ["true"]}
    terms = rules["requiredDuringSchedulingIgnoredDuringExecution"]["nodeSelectorTerms"]
    assert terms == [{"matchExpressions": [label]}]


def test_on_nodes_with_selinux_all_containers_have_the_type_of_privileged_ones(
    build: Build,
) -> None:
    objects = build(BASE, "selinux")
    for name in ("bluetooth-operator", "uinputrelay"):
        assert pod(objects, name)["securityContext"]["seLinuxOptions"] == {"type": "spc_t"}
    assert "appArmorProfile" in pod(objects)["securityContext"]


def test_the_key_file_is_required_and_only_for_the_container_that_reads_secrets(
    build: Build,
) -> None:
    spec = pod(build(BASE, "encrypted-keys"))
    volume = next(volume for volume in spec["volumes"] if volume["name"] == "keys")
    assert volume["hostPath"] == {"path": "/etc/bluetooth.liken.sh/keys", "type": "File"}
    using = {
        name: {variable["name"] for variable in container["env"]}
        for name, container in manifests.containers(spec).items()
        if "keys" in {mount["name"] for mount in container["volumeMounts"]}
    }
    variables = {"NODE_NAME", "POD_NAMESPACE", "BOND_KEYS"}
    assert using == {"operator": variables}


def test_a_node_is_prepared_before_bluetoothd_starts(build: Build) -> None:
    containers = manifests.containers(pod(build(LIKEN, "prepare-node")))
    assert list(containers)[:3] == ["prepare-node", "bluetoothd", "operator"]
    assert containers["prepare-node"]["image"] == containers["bluetoothd"]["image"]


def test_the_relay_hides_no_keyboard_from_a_node_that_is_not_prepared(build: Build) -> None:
    objects = build(LIKEN, "prepare-node")
    (waiting,) = pod(objects, "uinputrelay")["initContainers"]
    assert waiting["image"] == manifests.containers(pod(objects))["bluetoothd"]["image"]
    assert "until [ -e /modules-load.d/bluetooth.liken.sh.conf ]" in waiting["command"][-1]
