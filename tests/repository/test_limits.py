"""Input beyond a limit of a command gives one clear line, under a cap on memory."""

import json
import os
import resource
import subprocess
import sys

import pytest
from draplugin.api import _yaml
from draplugin.api._files import read_documents

CLASS = "apiVersion: resource.k8s.io/v1\nkind: DeviceClass\nmetadata: {name: x}\n"


def costly(size):
    items = list(range(size))
    return f"{items}.all(a, {items}.all(b, {items}.all(c, {items}.all(d, a + b + c + d >= 0))))"


def with_selector(expression):
    return CLASS + json.dumps({"spec": {"selectors": [{"cel": {"expression": expression}}]}})[1:-1]


def slice_with(devices):
    pool = {"name": "n", "generation": 1, "resourceSliceCount": 1}
    spec = {"driver": "d.example.com", "nodeName": "n", "pool": pool, "devices": devices}
    head = {"apiVersion": "resource.k8s.io/v1", "kind": "ResourceSlice", "metadata": {"name": "n"}}
    return json.dumps({**head, "spec": spec})


def cap():
    resource.setrlimit(resource.RLIMIT_DATA, (2**29, 2**29))


def run(*arguments, **variables):
    return run_python("-m", *arguments, **variables)


def run_python(*arguments, **variables):
    result = subprocess.run(
        [sys.executable, *arguments],
        preexec_fn=cap,
        env=os.environ | variables,
        capture_output=True,
        text=True,
        errors="replace",
        check=False,
    )
    assert "Traceback" not in result.stderr
    return result.returncode, result.stdout + result.stderr


@pytest.mark.parametrize(
    "command",
    [
        "draplugin lint",
        "draplugin explain -f",
        "draplugin cel -e true -d",
        "draplugin explain pod p --kubeconfig",
        "inputid --from",
        "uinputrelay mirror --from",
        "kubectl_bluetooth restore --kubeconfig /dev/null",
        "bluetooth_operator restore --node n --kubeconfig /dev/null --bond-keys",
    ],
)
def test_a_file_of_two_gigabytes_is_refused(command, tmp_path):
    with (tmp_path / "large").open("w") as file:
        file.truncate(2**31)
    status, output = run(*command.split(), file.name)
    assert status in (1, 2)
    assert "has more than" in output


def test_restore_refuses_a_secret_of_100_mebibytes(tmp_path):
    head = {"apiVersion": "v1", "kind": "Secret", "type": "bluetooth.liken.sh/bond"}
    metadata = {"name": "bluetooth-bond-a0-ab-51-33-b7-12"}
    secret = head | {"metadata": metadata, "data": {"info": "A" * 100 * 2**20}}
    (tmp_path / "file").write_text(json.dumps(secret))
    status, output = run(
        "kubectl_bluetooth", "restore", "--kubeconfig=/dev/null", tmp_path / "file"
    )
    (tmp_path / "file").unlink()
    assert (status, "has more than 1 MiB" in output) == (2, True)


@pytest.mark.parametrize(
    "member", ["tokenFile", "certificate-authority", "client-certificate", "client-key"]
)
def test_a_large_file_that_a_kubeconfig_names_is_refused(member, tmp_path):
    with (tmp_path / "large").open("w") as file:
        file.truncate(2**31)
    cluster = {"server": "https://127.0.0.1:1"}
    user = {}
    if member.startswith("client"):
        (tmp_path / "small").write_text("a")
        user = {"client-certificate": "small", "client-key": "small"}
    (cluster if member == "certificate-authority" else user)[member] = "large"
    config = {
        "current-context": "a",
        "contexts": [{"name": "a", "context": {"cluster": "a", "user": "a"}}],
        "clusters": [{"name": "a", "cluster": cluster}],
        "users": [{"name": "a", "user": user}],
    }
    (tmp_path / "config").write_text(json.dumps(config))
    status, output = run("draplugin", "explain", "pod", "p", "--kubeconfig", tmp_path / "config")
    assert status in (1, 2)
    assert "large has more than 4 MiB" in output


def test_a_file_with_millions_of_empty_objects_is_refused(tmp_path):
    (tmp_path / "file").write_text('{"a": [' + "{}," * 10_000_000 + "1]}")
    status, output = run("draplugin", "lint", tmp_path / "file")
    assert status in (1, 2)
    assert "more than 3,000,000 keys and values" in output


@pytest.mark.parametrize("line", ["\n", "a\n"])
def test_a_dump_with_millions_of_lines_is_refused(tmp_path, line):
    (tmp_path / "file").write_text(line * 16_000_000)
    status, output = run("inputid", "--from", tmp_path / "file")
    assert status in (1, 2)
    assert "1,000,000 lines or more" in output


def test_a_yaml_document_with_too_many_values_is_refused(monkeypatch):
    monkeypatch.setattr(_yaml, "MAX_VALUES", 100)  # the real limit takes several seconds
    (document,) = read_documents("a: [" + "{}," * 100 + "1]")
    assert document.problem == _yaml.TOO_MANY
    *read, last = read_documents("a: 1\n---\n" * 100)
    assert (len(read), last.problem) == (33, _yaml.TOO_MANY)


FILES = {
    "over 100,000 objects": '{"kind": "List", "items": [' + "{}," * 100_000 + "{}]}",
    "more than the 3 MiB": CLASS + "spec: " + "a" * 3 * 2**20,
    "spec.k0: unknown field": CLASS + "spec: {" + "".join(f"k{i}: 1, " for i in range(1000)) + "}",
    "nested more than 100 levels": CLASS + "spec: " + "[" * 100_000,
    "more than 100 levels": '{"a": ' * 100_000,
    "aliases stand for more": "a0: &a0 1\n"
    + "".join(f"a{i + 1}: &a{i + 1} [*a{i}, *a{i}]\n" for i in range(99)),
    "a number is larger": '{"a": ' + "9" * 100_000 + "}",
    "digits": slice_with([{"name": "a", "capacity": {"m": {"value": "9" * 100_000}}}]),
    "250": with_selector("(" * 4000 + "true" + ")" * 4000),
}


@pytest.mark.parametrize("words", FILES)
def test_lint_names_the_limit_that_a_file_exceeds(words, tmp_path):
    (tmp_path / "file").write_text(FILES[words])
    status, output = run("draplugin", "lint", tmp_path / "file")
    assert status in (1, 2)
    assert words in output[:2000]


# Runs the command `draplugin`, and prints the steps of each evaluation of a selector.
COUNT_STEPS = """
import sys
from draplugin._cli import main
from draplugin.explain import _matching as matching

meters = []

class RecordedMeter(matching.Meter):
    def __init__(self, *arguments):
        super().__init__(*arguments)
        meters.append(self)

matching.Meter = RecordedMeter
SETTING
try:
    sys.exit(main())
finally:
    print("steps:", *(meter.cost for meter in meters))
"""


@pytest.mark.timeout(600)
@pytest.mark.parametrize(
    ("setting", "limit", "size"),
    [
        ("matching.MAX_TOTAL_COST = 30_000", 30_000, 5),
        pytest.param("", 3_000_000, 15, marks=pytest.mark.ci),
    ],
    ids=["a small limit", "the real limit"],
)
def test_lint_evaluates_no_selector_after_the_limit_for_all_steps(tmp_path, setting, limit, size):
    devices = [{"name": f"d{n}"} for n in range(128)]
    (tmp_path / "file").write_text(with_selector(costly(size)) + "\n---\n" + slice_with(devices))
    status, output = run_python(
        "-c", COUNT_STEPS.replace("SETTING", setting), "lint", tmp_path / "file"
    )
    assert status in (1, 2)
    assert "steps in all" in output[:2000]
    (line,) = (line for line in output.splitlines() if line.startswith("steps:"))
    # The first 300 steps of each evaluation are not counted.
    counted = [max(int(steps) - 300, 0) for steps in line.split()[1:]]
    assert 0 < sum(counted[:-1]) <= limit < sum(counted)


@pytest.mark.parametrize(
    ("command", "text"),
    [
        ("draplugin lint", CLASS + "Пульт: 1"),
        ("draplugin lint --json", CLASS + "Пульт: 1"),
        ("inputid --from", 'N: Name="Пульт"\nB: EV=1'),
    ],
)
def test_an_output_in_ascii_gives_no_traceback(command, text, tmp_path):
    (tmp_path / "file").write_text(text)
    assert run(*command.split(), tmp_path / "file", PYTHONIOENCODING="ascii")[1]
