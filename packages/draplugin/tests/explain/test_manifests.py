"""What `draplugin lint` says about manifests that people write."""

from __future__ import annotations

import io
import json
import textwrap
from pathlib import Path
from typing import Any

import pytest
import yaml
from draplugin._cli import main
from draplugin.explain import _lint as module

from ..test_parameters import Tuner
from .test_explain import CLASS, claim, device, slice_of

DRIVER = "gpu.example.com"
CLASS_IN_YAML = """
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: gpu}
spec:
  selectors:
  - cel: {expression: 'device.driver == "gpu.example.com"'}
"""
TEMPLATE = """
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata: {name: one-gpu}
spec: {spec: {devices: {requests: [{name: gpu, exactly: {deviceClassName: gpu}}]}}}
"""


def report(path: Path, *documents: str) -> list[dict[str, Any]]:
    """Lint documents in one file and return the reports."""
    file = path / "manifest.yaml"
    file.write_text("---".join(textwrap.dedent(document) for document in documents))
    return run([str(file)])


def run(arguments: list[str]) -> list[dict[str, Any]]:
    output = io.StringIO()
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("sys.stdout", output)
        main(["lint", "--json", *arguments])
    return [json.loads(line) for line in output.getvalue().splitlines()]


def messages(reports: list[dict[str, Any]]) -> list[str]:
    return [
        f"{cause['reason']} {cause['field']}: {cause['message']}"
        for entry in reports
        for cause in (*entry["errors"], *entry["warnings"])
    ]


def workload(kind: str, containers: str, claims: str, **spec: Any) -> str:
    pod = {"containers": yaml.safe_load(containers), "resourceClaims": yaml.safe_load(claims)}
    wrapped: dict[str, Any] = {"template": {"spec": pod}, **spec}
    if kind == "Pod":
        wrapped = pod
    if kind == "CronJob":
        wrapped = {"jobTemplate": {"spec": wrapped}}
    version = "v1" if kind == "Pod" else "batch/v1" if "Job" in kind else "apps/v1"
    return "\n" + yaml.safe_dump(
        {"apiVersion": version, "kind": kind, "metadata": {"name": "app"}, "spec": wrapped}
    )


USED = "[{name: a, resources: {claims: [{name: gpu}]}}]"
REFERENCE = "[{name: gpu, resourceClaimTemplateName: one-gpu}]"
PATHS = {
    "Pod": "spec",
    **dict.fromkeys(("Deployment", "DaemonSet", "StatefulSet", "Job"), "spec.template.spec"),
    "CronJob": "spec.jobTemplate.spec.template.spec",
}


@pytest.mark.parametrize("kind", PATHS)
def test_a_claim_that_no_container_lists_is_reported_in_everything_with_a_pod(
    tmp_path: Path, kind: str
) -> None:
    recreate = {"strategy": {"type": "Recreate"}}
    unused = workload(kind, "[{name: a}]", REFERENCE, **recreate)
    (text,) = messages(report(tmp_path, unused))
    assert text.startswith(f"UnusedClaim {PATHS[kind]}.resourceClaims[0]: no container lists this")
    assert messages(report(tmp_path, workload(kind, USED, REFERENCE, **recreate))) == []


@pytest.mark.parametrize(
    ("containers", "claims", "expected"),
    [
        (
            USED,
            "[{name: pad, resourceClaimName: x}]",
            (
                "FieldValueNotFound spec.containers[0].resources.claims[0].name: 'gpu' is not listed in"
                " spec.resourceClaims"
            ),
        ),
        (
            USED,
            "[{name: gpu}]",
            (
                "FieldValueInvalid spec.resourceClaims[0]: must have exactly one of resourceClaimName"
                " and resourceClaimTemplateName"
            ),
        ),
        (
            USED,
            "[{name: gpu, resourceClaimTemplateName: one-gqu}]",
            (
                "UnknownClaim spec.resourceClaims[0].resourceClaimTemplateName: there is no"
                " ResourceClaimTemplate one-gqu here; did you mean `one-gpu`?"
            ),
        ),
        (
            USED,
            "[{name: gpu, resourceClaimName: one-gpu}]",
            (
                "UnknownClaim spec.resourceClaims[0].resourceClaimName: one-gpu is a"
                " ResourceClaimTemplate; use resourceClaimTemplateName"
            ),
        ),
    ],
)
def test_wrong_references_to_claims_are_reported(
    tmp_path: Path, containers: str, claims: str, expected: str
) -> None:
    found = messages(report(tmp_path, workload("Pod", containers, claims), TEMPLATE))
    assert expected in found


@pytest.mark.parametrize(
    ("spec", "devices", "warned"),
    [
        ({}, 0, True),
        ({}, 1, True),
        ({}, 2, False),
        ({"replicas": 2}, 2, True),
        ({"strategy": {"type": "Recreate"}}, 1, False),
        ({"strategy": {"rollingUpdate": {"maxSurge": 0}}}, 1, False),
    ],
)
def test_a_rolling_update_needs_a_further_device(
    tmp_path: Path, spec: dict[str, Any], devices: int, warned: bool
) -> None:
    parts = [workload("Deployment", USED, REFERENCE, **spec), TEMPLATE, CLASS_IN_YAML]
    if devices:
        names = [device(f"gpu-{number}") for number in range(devices)]
        parts.append("\n" + json.dumps(slice_of("n1", *names)))
    found = [text.partition(":")[0] for text in messages(report(tmp_path, *parts))]
    assert ("RollingUpdate spec.strategy" in found) is warned


def test_the_form_of_another_api_version_is_corrected(tmp_path: Path) -> None:
    old = """
        apiVersion: resource.k8s.io/v1
        kind: ResourceClaim
        metadata: {name: x}
        spec: {devices: {requests: [{name: pad, deviceClassName: gpu, count: 2}]}}
        """
    assert messages(report(tmp_path, old)) == [
        (
            "OtherVersion spec.devices.requests[0]: this is the form of resource.k8s.io/v1beta1; in v1"
            " write\nname: pad\nexactly:\n  deviceClassName: gpu\n  count: 2"
        )
    ]
    new = old.replace("/v1\n", "/v1beta1\n").replace(
        "deviceClassName: gpu, count: 2", "exactly: {deviceClassName: gpu}"
    )
    (text,) = messages(report(tmp_path, new))
    assert "this is the form of resource.k8s.io/v1;" in text


def test_the_form_of_another_api_version_hides_no_wrong_type(tmp_path: Path) -> None:
    mixed = """
        apiVersion: resource.k8s.io/v1
        kind: ResourceClaim
        metadata: {name: x, namespace: n}
        spec: {devices: {requests: [{name: pad, deviceClassName: gpu}]}}
        """
    form, namespace = messages(report(tmp_path, mixed))
    assert "this is the form of resource.k8s.io/v1beta1" in form
    assert namespace == "WrongType metadata.namespace: must be a string, not a boolean"


def test_a_misindented_expression_is_corrected(tmp_path: Path) -> None:
    misindented = """
        apiVersion: resource.k8s.io/v1
        kind: DeviceClass
        metadata: {name: x}
        spec:
          selectors:
          - cel:
            expression: device.driver == "d"
        """
    assert messages(report(tmp_path, misindented)) == [
        (
            "WrongIndentation spec.selectors[0]: `expression` must be indented, so that it belongs to"
            ' `cel`:\ncel:\n  expression: device.driver == "d"'
        )
    ]


@pytest.mark.parametrize(
    ("expression", "expected"),
    [
        (f'has(device.attributes["{DRIVER}"].modle)', "no device has modle; did you mean `model`?"),
        (f'device.attributes["{DRIVER}"].?modle.hasValue()', "did you mean `model`?"),
        (
            'has(device.attributes["gpu.exmple.com"].model)',
            "no device has the domain gpu.exmple.com; did you mean `gpu.example.com`?",
        ),
        (
            f'has(device.attributes["{DRIVER}/model"].x)',
            """'gpu.example.com/model' is not a valid domain; write device.attributes["DOMAIN"].NAME""",
        ),
    ],
)
def test_misspelt_attributes_and_domains_are_reported(
    tmp_path: Path, expression: str, expected: str
) -> None:
    selector = {"cel": {"expression": f'device.driver == "{DRIVER}" && {expression}'}}
    obj = {**CLASS, "spec": {"selectors": [selector]}}
    slices = json.dumps(slice_of("n1", device("a")))
    found = messages(report(tmp_path, json.dumps(obj) + "\n", "\n" + slices))
    assert any(expected in text for text in found), found


def test_every_object_is_reported_with_file_and_line_whatever_the_others_are(
    tmp_path: Path,
) -> None:
    listed = """
        apiVersion: resource.k8s.io/v1
        kind: DeviceClassList
        items:
        - metadata: {name: one}
        - metadata: {name: two}
          spec: 1
        """
    broken, array = "\nresourceClaims: [\n", "\n- kind: DeviceClass\n"
    reports = report(tmp_path, CLASS_IN_YAML, broken, listed, array, CLASS_IN_YAML)
    found = [(r["line"], r["kind"], r["name"], r["accepted"]) for r in reports]
    assert found == [
        (2, "DeviceClass", "gpu", True),
        (9, "", "", False),
        (14, "DeviceClass", "one", True),
        (15, "DeviceClass", "two", False),
        (18, "", "", False),
        (20, "DeviceClass", "gpu", True),
    ]


# What else a repository has -> the exit status of lint for the folder, which has a valid class.
NEIGHBOURS = {
    "an anchor that is defined twice": (b"a: &x 1\nb: &x 2\n", 0),
    "a chart": (b"apiVersion: v2\nname: game\n", 0),
    "a template of a chart": (b"kind: Service\nmetadata:\n  {{- include 'a' . }}\n", 0),
    "a JSON patch": (b"- {op: add, path: /spec/resourceClaims, value: []}\n", 0),
    "a comment in Windows-1252": (b"kind: ConfigMap  # caf\xe9\napiVersion: v1\n", 0),
    "JSON with a comment": (b'{\n  // a comment\n  "a": [1,]\n  "b": 2\n}', 0),
    "a namesake": (b"apiVersion: a.example/v1\nkind: ResourceClaim\nspec: {provider: a}", 0),
    "a wrong group": (b"apiVersion: a.example/v1\nkind: DeviceClass\nspec: {selectors: []}", 1),
    "a claim in Windows-1252": (b"kind: ResourceClaim  # caf\xe9\n", 1),
    "a claim with a tab": (b"apiVersion: resource.k8s.io/v1\nspec:\n\ta: 1\n", 1),
    "a claim without a kind": (b"spec: {devices: {requests: [{deviceClassName: a}]}}", 1),
    "a broken pod with claims": (b"kind: Pod\nspec:\n  resourceClaims: [\n", 1),
    "a claim in UTF-16 after UTF-8": (b"a: 1\n---\n" + "kind: ResourceClaim".encode("utf-16"), 1),
}


@pytest.mark.parametrize(("data", "status"), NEIGHBOURS.values(), ids=NEIGHBOURS)
def test_only_a_document_about_devices_can_fail_a_run(tmp_path, data, status):
    (tmp_path / "class.yaml").write_text(textwrap.dedent(CLASS_IN_YAML))
    (tmp_path / "other.yaml").write_bytes(data)
    assert main(["lint", str(tmp_path)]) == status


def test_without_any_object_to_check_lint_names_an_unreadable_one(tmp_path, capsys):
    (tmp_path / "a.yaml").write_text("a:\n\tb: 1")
    assert main(["lint", str(tmp_path)]) == 2
    assert "a.yaml:2: not read: while scanning" in capsys.readouterr().err


def test_directories_patterns_and_standard_input_are_read(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    folder = tmp_path / "deploy" / "base"
    folder.mkdir(parents=True)
    (folder / "class.yaml").write_text(CLASS_IN_YAML)
    (folder / "notes.txt").write_text("no manifest")
    (folder / "binary.yaml").write_bytes(b"\xff\xfe\0")
    (folder / "values.yaml").write_text("replicas: 1")
    for argument in (str(tmp_path), str(tmp_path / "**" / "*.yaml")):
        found = {Path(r["file"]).name: r["accepted"] for r in run([argument])}
        assert found == {"class.yaml": True, "binary.yaml": False}
    monkeypatch.setattr("sys.stdin", io.StringIO(CLASS_IN_YAML))
    assert [entry["file"] for entry in run(["-"])] == ["standard input"]


def test_the_parameters_of_an_installed_driver_are_checked(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "gpu_driver.py").write_text(
        "from dataclasses import dataclass\n"
        "@dataclass\n"
        "class Parameters:\n"
        "    inputs: tuple[str, ...] = ()\n"
        "ATTRIBUTES = ('serial',)\n"
    )
    info = tmp_path / "gpu_driver-1.dist-info"
    info.mkdir()
    (info / "METADATA").write_text("Metadata-Version: 2.1\nName: gpu-driver\nVersion: 1\n")
    (info / "entry_points.txt").write_text(
        f"[draplugin.parameters]\n{DRIVER} = gpu_driver:Parameters\n"
        f"[draplugin.attributes]\n{DRIVER} = gpu_driver:ATTRIBUTES\n"
    )
    monkeypatch.syspath_prepend(tmp_path)
    module.entry_point.cache_clear()
    opaque = {"driver": DRIVER, "parameters": {"inputs": ["key", 1], "output": 1}}
    obj = claim()
    obj["spec"]["devices"]["config"] = [{"opaque": opaque}]
    selector = {"cel": {"expression": f'device.attributes["{DRIVER}"].serial == "1"'}}
    obj["spec"]["devices"]["requests"][0]["exactly"]["selectors"] = [selector]
    where = "InvalidParameters spec.devices.config[0].opaque.parameters"
    assert messages(report(tmp_path, "\n" + json.dumps(obj))) == [
        f"{where}.inputs[1]: must be a string, not a number",
        f"{where}.output: unknown field; accepted: inputs",
    ]
    module.entry_point.cache_clear()


ADMIN = """
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: x, namespace: tools}
spec: {devices: {requests: [{name: r, exactly: {deviceClassName: c, adminAccess: true}}]}}
"""


@pytest.mark.parametrize(
    ("labels", "expected"),
    [
        (None, "AdminAccess"),
        ("{}", "FieldValueForbidden"),
        ('{resource.kubernetes.io/admin-access: "true"}', None),
    ],
)
def test_admin_access_needs_a_label_on_the_namespace(
    tmp_path: Path, labels: str | None, expected: str | None
) -> None:
    namespace = f"\napiVersion: v1\nkind: Namespace\nmetadata: {{name: tools, labels: {labels}}}\n"
    reports = report(tmp_path, ADMIN, *([namespace] if labels else []))
    assert [text.partition(" ")[0] for text in messages(reports)] == (
        [expected] if expected else []
    )


@pytest.mark.parametrize("error", [KeyboardInterrupt, BrokenPipeError])
def test_an_interrupted_command_prints_no_traceback(
    error: type[BaseException], monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str]
) -> None:
    def interrupted(_: object) -> int:
        raise error

    monkeypatch.setattr("draplugin._cli.lint.run", interrupted)
    monkeypatch.setattr("os.dup2", lambda *_: None)
    assert main(["lint", "x"]) == (130 if error is KeyboardInterrupt else 0)
    assert capfd.readouterr().err == ""


@pytest.mark.parametrize(
    "content",
    [b"\xff\xfe\0", b"a: [", b"- 1", b"contexts: 1", b"clusters: [{name: 1, cluster: []}]", b""],
)
def test_a_broken_kubeconfig_is_reported(
    tmp_path: Path, content: bytes, capsys: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "config").write_bytes(content)
    assert main(["explain", "claim", "x", "--kubeconfig", str(tmp_path / "config")]) == 2
    assert "cannot connect to a cluster" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("of_class", "of_claim", "accepted"),
    [
        ({"gain": 2}, {"channel": 7}, [True, True]),
        ({"channel": 7, "gain": 5}, {"mostGain": 9, "kind": "Tuner"}, [True, True]),
        ({"mostGain": 9}, {"channel": 7, "gain": 5}, [True, True]),
        ({"mostGain": 4}, {"channel": 7, "gain": 5}, [True, False]),
        ({"gain": "high"}, {"channel": 7}, [False, True]),
    ],
)
def test_parameters_can_be_split_between_class_and_claim(
    tmp_path, monkeypatch, of_class, of_claim, accepted
):
    monkeypatch.setattr(
        module, "entry_point", lambda group, _: Tuner if group == module.PARAMETERS else None
    )
    device_class = yaml.safe_load(CLASS_IN_YAML)
    template = yaml.safe_load(TEMPLATE)
    owners = (device_class["spec"], template["spec"]["spec"]["devices"])
    for owner, parameters in zip(owners, (of_class, of_claim), strict=True):
        owner["config"] = [{"opaque": {"driver": DRIVER, "parameters": parameters}}]
    reports = report(tmp_path, *(f"\n{json.dumps(it)}\n" for it in (device_class, template)))
    assert [entry["accepted"] for entry in reports] == accepted
