"""Output and exit status of the command `draplugin`."""

from __future__ import annotations

import io
import json
import sys
from pathlib import Path
from typing import Any

import pytest
from draplugin._cli import main

from .test_explain import CLASS, TAINTED, allocated_claim, claim, device, selector, slice_of


@pytest.fixture
def file(tmp_path: Path) -> Path:
    return tmp_path / "objects.yaml"


def write(path: Path, *objects: dict[str, Any]) -> str:
    path.write_text("\n---\n".join(json.dumps(obj) for obj in objects))
    return str(path)


def test_explain_prints_devices_configuration_and_suggested_change(
    file: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    objects = (
        CLASS,
        claim(),
        slice_of("n1", TAINTED, device("a")),
        allocated_claim("other", "n1", "a"),
    )
    assert main(["explain", "-f", write(file, *objects)]) == 1
    assert capsys.readouterr().out == (
        "claim play/c: cannot be allocated: node n1 does not have the devices for request r\n"
        "  request r: 1 device of class gpu\n"
        "\n"
        "REQUEST  NODE  DEVICE                STATUS   REASON\n"
        "r        n1    gpu.example.com/n1/t  tainted  k=v:NoSchedule\n"
        "r        n1    gpu.example.com/n1/a  in use   by claim play/other\n"
        "\n"
        "Configuration for the driver (later blocks take precedence):\n"
        '  1. FromClass gpu.example.com (all requests): {"mode":"shared"}\n'
        "\n"
        "Suggested change: add a toleration for k=v:NoSchedule to request r, or wait until the taint is removed\n"
    )


def test_explain_prints_json(file: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert (
        main(["explain", "--json", "-f", write(file, CLASS, claim(), slice_of("n1", device("a")))])
        == 0
    )
    output = json.loads(capsys.readouterr().out)
    assert (output["claim"], output["verdict"], output["node"]) == ("play/c", "possible", "n1")
    request = {"request": "r", "device_class": "gpu", "mode": "ExactCount", "count": 1}
    assert output["requests"] == [request]
    assert output["rows"][0]["status"] == "chosen"


def test_explain_prints_requests(file: Path, capsys: pytest.CaptureFixture[str]) -> None:
    obj = claim()
    subrequests = [
        {"name": "all", "deviceClassName": "gpu", "allocationMode": "All"},
        {"name": "few", "deviceClassName": "small", "count": 2},
    ]
    obj["spec"]["devices"]["requests"] = [{"name": "r", "firstAvailable": subrequests}]
    main(["explain", "-f", write(file, CLASS, obj, slice_of("n1", device("a")))])
    assert capsys.readouterr().out.splitlines()[1:3] == [
        "  request r/all: all devices of class gpu",
        "  request r/few: 2 devices of class small",
    ]


def test_explain_prints_several_claims(file: Path, capsys: pytest.CaptureFixture[str]) -> None:
    name = write(file, CLASS, claim("a"), claim("b"), slice_of("n1", device("x")))
    main(["explain", "-f", name])
    assert "\n\nclaim play/b: " in capsys.readouterr().out
    main(["explain", "--json", "-f", name])
    output = [json.loads(line) for line in capsys.readouterr().out.splitlines()]
    assert [claim["claim"] for claim in output] == ["play/a", "play/b"]


def test_invalid_kubeconfig_is_reported(file: Path, capsys: pytest.CaptureFixture[str]) -> None:
    name = write(file, claim())
    assert main(["explain", "-f", name, "--kubeconfig", "/nowhere"]) == 2
    assert "/nowhere is not a kubeconfig file" in capsys.readouterr().err
    assert main(["explain", "-f", name, "--kubeconfig", name]) == 2
    assert "cannot connect to a cluster" in capsys.readouterr().err
    file.write_text("clusters: [\n  broken")
    assert main(["explain", "pod", "player", "--kubeconfig", str(file)]) == 2
    (line,) = capsys.readouterr().err.splitlines()
    assert f"the kubeconfig cannot be used: {file}:2: this is not a valid YAML object" in line


def test_explain_reports_objects_that_cannot_be_read_and_explains_the_others(
    file: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    objects = (claim("good"), CLASS, claim("bad", foo=1), slice_of("n1", device("a")))
    write(file, *objects)
    file.with_name("broken.yaml").write_text("a: [")
    assert main(["explain", "-f", str(file.parent)]) == 1
    printed = capsys.readouterr()
    assert "claim play/good: can be allocated on node n1" in printed.out
    broken, bad = printed.err.splitlines()
    assert "broken.yaml:1: " in broken
    assert bad == f"draplugin: {file}:5: ResourceClaim bad has errors; this object is ignored"
    assert "error spec.devices.requests[0].exactly.foo: unknown" in printed.out


def test_explain_reads_pods_and_templates(file: Path, capsys: pytest.CaptureFixture[str]) -> None:
    template = {
        "apiVersion": "resource.k8s.io/v1",
        "kind": "ResourceClaimTemplate",
        "metadata": {"name": "t", "namespace": "play"},
        "spec": {"spec": claim()["spec"]},
    }
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "p", "namespace": "play"},
        "spec": {"resourceClaims": [{"name": "x", "resourceClaimTemplateName": "t"}]},
    }
    slices = slice_of("n1", device("a"))
    assert main(["explain", "-f", write(file, CLASS, template, pod, slices)]) == 0
    assert "claim play/p-x: can be allocated on node n1" in capsys.readouterr().out


def test_lint_prints_errors_and_warnings(file: Path, capsys: pytest.CaptureFixture[str]) -> None:
    unguarded = claim("u", **selector('device.attributes["d"].x == 1'))
    name = write(file, CLASS, claim("bad", count=-1), unguarded)
    where = "spec.devices.requests[0].exactly.selectors[0].cel.expression"
    name_read = 'device.attributes["d"].x'
    text = f"{name_read} is read without has(); a device that lacks it aborts the allocation"
    assert main(["lint", name]) == 1
    assert capsys.readouterr().out.splitlines() == [
        f"{name}:1: DeviceClass gpu: accepted",
        f"{name}:3: ResourceClaim bad: refused",
        "  error spec.devices.requests[0].exactly.count: must be greater than zero",
        f"{name}:5: ResourceClaim u: accepted",
        f"  warning {where}: {text}",
    ]


def test_lint_strict_fails_on_warnings(file: Path) -> None:
    unguarded = claim("u", **selector('device.attributes["d"].x == 1'))
    assert main(["lint", write(file, unguarded)]) == 0
    assert main(["lint", "--strict", write(file, unguarded)]) == 1


def test_lint_prints_json(file: Path, capsys: pytest.CaptureFixture[str]) -> None:
    main(["lint", "--json", write(file, claim("bad", count=-1))])
    output = json.loads(capsys.readouterr().out)
    assert output["accepted"] is False
    assert output["errors"] == [
        {
            "field": "spec.devices.requests[0].exactly.count",
            "reason": "FieldValueInvalid",
            "message": "must be greater than zero",
        }
    ]


DEVICE = {"driver": "d", "attributes": {"x": {"int": 1}}}


def test_cel_evaluates_each_line(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    expressions = ('device.attributes["d"].x == 1', 'device.attributes["d"].y == 1', "device.foo")
    lines = [json.dumps({"expression": expression, "device": DEVICE}) for expression in expressions]
    monkeypatch.setattr("sys.stdin", io.StringIO("\n".join(lines)))
    assert main(["cel"]) == 1
    assert [json.loads(line) for line in capsys.readouterr().out.splitlines()] == [
        {"compile_error": None, "match": True, "eval_error": None},
        {"compile_error": None, "match": None, "eval_error": "no such key: y"},
        {"compile_error": "1:7: undefined field 'foo'", "match": None, "eval_error": None},
    ]


def test_cel_evaluates_expression_on_device(tmp_path: Path) -> None:
    name = tmp_path / "device.json"
    name.write_text(json.dumps(DEVICE))
    assert main(["cel", "-e", 'device.driver == "d"', "-d", str(name)]) == 0
    assert main(["cel", "-e", 'device.driver == "e"', "-d", str(name)]) == 1


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["cel", "-e", "true", "--server", "1.20"], "is not supported"),
        (["cel", "-e", "true", "-d", "/nowhere"], "No such file"),
        (["lint", "/nowhere"], "No such file"),
        (["cel", "-e", "true", "-d", "/"], "/: Is a directory"),
        (["cel", "-e", "true", "-d", sys.executable], "is not in UTF-8"),
        (["explain", "-f", sys.executable], "is not in UTF-8"),
        (["explain"], "specify either -f FILE"),
        (["explain", "claim"], "specify either -f FILE"),
    ],
)
def test_usage_errors_exit_with_2(
    arguments: list[str], message: str, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(arguments) == 2
    assert message in capsys.readouterr().err


def test_control_characters_are_not_printed(file: Path, capsys: pytest.CaptureFixture[str]) -> None:
    malicious = slice_of("n1", device("a", taints=[{"key": "\x1b[2J", "effect": "NoSchedule"}]))
    main(["explain", "-f", write(file, CLASS, claim(), malicious)])
    assert "\x1b" not in capsys.readouterr().out
