"""The commands of the manual work: a real API server accepts both variants and all samples."""

from __future__ import annotations

import json
import os
from pathlib import Path

import pytest
import yaml

from harness.cluster.controlplane import ControlPlane
from harness.waiting import wait_until
from tools import manifests, render_manifests
from tools.manifests import CRDS, DEPLOY, INSTALL, INSTALL_LIKEN, SAMPLES

from .conftest import APPLY

pytestmark = [pytest.mark.api, pytest.mark.quick]

DRY_RUN = (*APPLY, "--dry-run=server", "--force-conflicts")


@pytest.mark.parametrize(("name", "folder"), render_manifests.SOURCES.items())
def test_a_generated_file_is_up_to_date(
    control_plane: ControlPlane, name: str, folder: str
) -> None:
    expected = render_manifests.render(control_plane.kubectl.program, folder)
    assert (DEPLOY / name).read_text() == expected, "run ./dev nox -s manifests"


@pytest.mark.parametrize("path", [CRDS, INSTALL, INSTALL_LIKEN], ids=lambda path: path.name)
def test_a_generated_file_is_accepted_with_strict_validation(
    deployed: ControlPlane, path: Path
) -> None:
    lines = deployed.kubectl(*DRY_RUN, "-f", str(path)).splitlines()
    assert len(lines) == len(manifests.documents(path))
    assert all(line.endswith("(server dry run)") for line in lines)


@pytest.fixture(scope="module")
def play(deployed: ControlPlane) -> None:
    """The namespace of the sample access, which the administrator creates."""
    deployed.kubectl.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "play"}})


@pytest.mark.usefixtures("play")
def test_the_folder_of_all_samples_is_accepted(deployed: ControlPlane) -> None:
    lines = deployed.kubectl(*DRY_RUN, "-k", str(SAMPLES)).splitlines()
    assert len(lines) == len(list(manifests.objects(SAMPLES)))


@pytest.mark.usefixtures("play")
@pytest.mark.parametrize("sample", sorted(p for p in SAMPLES.iterdir() if p.is_dir()), ids=str)
def test_the_folder_of_a_sample_is_accepted(deployed: ControlPlane, sample: Path) -> None:
    lines = deployed.kubectl(*DRY_RUN, "-f", str(sample)).splitlines()
    objects = [
        document for path in manifests.files(sample) for document in manifests.documents(path)
    ]
    assert len(lines) == len(objects)


def test_an_overlay_can_replace_all_images(deployed: ControlPlane, tmp_path: Path) -> None:
    """An overlay of the user's own can do the same, in a folder beside deploy/."""
    names = ("bluetooth-operator", "bluetooth-bluetoothd", "uinputrelay")
    images = [
        {"name": name, "newName": f"registry.example/{name}", "newTag": "7"} for name in names
    ]
    # kustomize accepts only relative paths to other folders.
    content = {
        "resources": [os.path.relpath(DEPLOY / "base", tmp_path.resolve())],
        "images": images,
    }
    (tmp_path / "kustomization.yaml").write_text(yaml.safe_dump(content))
    objects = yaml.safe_load_all(deployed.kubectl("kustomize", str(tmp_path)))
    specs = [obj["spec"]["template"]["spec"] for obj in objects if obj["kind"] == "DaemonSet"]
    used = {c["image"] for spec in specs for c in manifests.containers(spec).values()}
    assert used == {f"registry.example/{name}:7" for name in names}


POLICIES = "validatingadmissionpolicies"


def type_warnings(kubectl, name: str) -> list[str]:
    """Return the warnings of the controller manager, which checks the types of each policy once."""
    checked = "--for=jsonpath={.status.observedGeneration}=1"
    kubectl("wait", checked, "--timeout=60s", POLICIES, name, timeout=90)
    result = kubectl.get(POLICIES, name)["status"].get("typeChecking", {})
    return [warning["warning"] for warning in result.get("expressionWarnings", [])]


def test_the_policies_compile_without_warnings(deployed: ControlPlane) -> None:
    names = [policy["metadata"]["name"] for policy in deployed.kubectl.get(POLICIES)["items"]]
    assert len(names) == 13
    assert {name: type_warnings(deployed.kubectl, name) for name in names} == {
        name: [] for name in names
    }


def parameter_warnings(kubectl, policy) -> list[str]:
    """Return the warnings about each expression of a policy that reads its parameter.

    Kubernetes checks neither conditions nor variables, so a copy has them as its validations. The
    copy has no binding, and refuses nothing.
    """
    spec = policy["spec"]
    parts = (*spec["matchConditions"], *spec.get("variables", ()), *spec["validations"])
    expressions = [
        part.get(key, "") for part in parts for key in ("expression", "messageExpression")
    ]
    validations = [{"expression": f"size([{it}]) == 1"} for it in expressions if "params" in it]
    copy = {"metadata": {"name": "copy"}, "spec": spec | {"validations": validations}}
    kubectl.apply(policy | copy)
    try:
        return type_warnings(kubectl, "copy")
    finally:
        kubectl("delete", POLICIES, "copy")


WITH_PARAMETER = [it for it in manifests.documents(CRDS) if "paramKind" in it.get("spec", {})]


@pytest.mark.parametrize("policy", WITH_PARAMETER, ids=lambda it: it["metadata"]["name"])
def test_a_policy_reads_only_fields_that_its_parameter_has(deployed: ControlPlane, policy) -> None:
    misspelt = json.loads(json.dumps(policy).replace("operatorNamespace", "operatorsNamespace"))
    # The controller manager finds the schema of a new CRD only after a while.
    wait_until(
        lambda: "".join(parameter_warnings(deployed.kubectl, misspelt)),
        "a warning about the misspelt field",
        accept=lambda text: "undefined field 'operatorsNamespace'" in text,
    )
    assert parameter_warnings(deployed.kubectl, policy) == []


def test_a_second_apply_without_server_side_reports_no_change(deployed: ControlPlane) -> None:
    """Argo CD compares in the same way, and would show the policies as OutOfSync."""
    names = ("policy", "evictions", "warnings", "mounts")
    files = [DEPLOY / f"base/{name}.yaml" for name in names]
    files += [DEPLOY / "crds/removal.yaml", DEPLOY / "overlays/liken/policy.yaml"]
    command = ("apply", *(f"--filename={path}" for path in files))
    deployed.kubectl(*command)
    assert {line.split()[-1] for line in deployed.kubectl(*command).splitlines()} == {"unchanged"}


def test_applying_again_changes_nothing(deployed: ControlPlane) -> None:
    def versions() -> dict[str, object]:
        kinds = "crd,validatingadmissionpolicies,clusterroles,deviceclasses"
        items = deployed.kubectl.get(kinds)["items"]
        # Prefer generation, because the server writes the status of policies, which changes
        # resourceVersion.
        return {
            metadata["name"]: metadata.get("generation", metadata["resourceVersion"])
            for metadata in (item["metadata"] for item in items)
            if "bluetooth" in metadata["name"]
        }

    before = versions()
    assert before
    deployed.kubectl(*APPLY, "-f", str(CRDS), "-f", str(INSTALL_LIKEN))
    assert versions() == before
