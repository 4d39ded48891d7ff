"""Whatever lint can tell about an object, explain tells too."""

import json

import pytest
from draplugin._cli import cluster, main

from . import test_lint as selectors
from . import test_suggestions as cases
from .test_command import write
from .test_explain import ATTRIBUTES, CLASS, claim, device, selector, slice_of
from .test_placement import pod

MISTAKES = {
    **{name: written for name, (written, _) in cases.BLOCKS.items()},
    **{name: meant.replace(right, wrong) for name, (meant, right, wrong) in cases.WORDS.items()},
    **{text: json.dumps(selectors.in_class(text)) for text in selectors.UNGUARDED},
}
SLICE = slice_of("n1", device("a", attributes={"connected": {"bool": True}}))
TYPO = "no device has conected; did you mean `connected`?"


@pytest.fixture
def run(capsys):
    def printed(*arguments):
        main([*map(str, arguments)])
        return "".join(capsys.readouterr())

    return printed


@pytest.fixture
def stored(monkeypatch):
    """The list of the objects that the command reads from the cluster."""
    objects = []

    def read(*_):
        created = [{**obj, "metadata": {**obj["metadata"], "uid": "u"}} for obj in objects]
        return cluster.Reading("play", (1, 37), created)

    monkeypatch.setattr(cluster, "read", read)
    return objects


@pytest.mark.parametrize("written", MISTAKES.values(), ids=MISTAKES)
def test_explain_prints_each_finding_of_lint_and_no_other_path(written, run, tmp_path):
    file = tmp_path / "f"
    file.write_text("".join(f"---\n{it}\n" for it in (written, cases.SLICE, cases.TEMPLATE)))
    findings = [line for line in run("lint", file).splitlines() if line.startswith(" ")]
    assert findings
    lines = run("explain", "-f", file).splitlines()
    assert set(findings) <= set(lines)
    assert not [line for line in lines if line.startswith("draplugin:") and "spec." in line]


@pytest.mark.parametrize(
    ("expression", "advice"),
    [
        (f"{ATTRIBUTES}.conected", TYPO),
        (f"has({ATTRIBUTES}.conected)", TYPO),
        ('device.attributes["gpu.exmple.com"].connected', "did you mean `gpu.example.com`?"),
        ('has(device.attributes["gpu.example.com/connected"].x)', "is not a valid domain"),
    ],
)
@pytest.mark.parametrize("owner", ["request r", "class gpu"])
def test_the_suggested_change_names_the_mistake_in_the_selector(
    expression, advice, owner, run, tmp_path
):
    objects = [claim(**selector(expression)), CLASS]
    if owner == "class gpu":
        objects = [claim(), selectors.in_class(expression)]
    output = run("explain", "-f", write(tmp_path / "f", *objects, SLICE))
    change = output.partition("Suggested change: ")[2]
    assert f"selector 0 of {owner}" in change
    assert advice in change
    assert "has(" not in change


@pytest.mark.parametrize(("name", "advises_has"), [("conected", False), ("connected", True)])
def test_only_a_correct_name_gets_the_warning_about_has(name, advises_has, run, tmp_path):
    file = write(tmp_path / "f", claim(**selector(f"{ATTRIBUTES}.{name}")), CLASS, SLICE)
    assert ("is read without has()" in run("lint", file)) == advises_has


def test_a_refused_claim_needs_a_change_although_its_device_is_free(run, tmp_path):
    file = write(tmp_path / "f", claim("bad", count=-1), claim("good"), CLASS, SLICE)
    changes = [
        json.loads(line)["change"] for line in run("explain", "--json", "-f", file).splitlines()[:2]
    ]
    assert changes[0].startswith("correct ResourceClaim bad, which is refused: spec.devices.")
    assert changes[1] == "none"


def test_findings_are_printed_if_the_cluster_cannot_be_read(run, tmp_path):
    other_form = {**claim("old"), "apiVersion": "resource.k8s.io/v1beta1"}
    file = write(tmp_path / "f", other_form, claim())
    output = run("explain", "-f", file, "--kubeconfig", tmp_path / "missing")
    assert "this is the form of resource.k8s.io/v1" in output
    assert "exactly.exactly" not in output


def template(**request):
    spec = {"spec": claim(**request)["spec"]}
    return {**claim("gamepad"), "kind": "ResourceClaimTemplate", "spec": spec}


def using(name):
    return pod(resourceClaims=[{"name": "x", "resourceClaimTemplateName": name}])


MISSPELT = selector(f"has({ATTRIBUTES}.conected) || true")


@pytest.mark.parametrize(
    ("objects", "finding"),
    [
        ([pod(), claim(**MISSPELT), CLASS], TYPO),
        ([pod(), claim(), {**CLASS, "spec": MISSPELT}], TYPO),
        ([using("gamepad"), template(**MISSPELT), CLASS], TYPO),
        ([using("gamepads"), template(), CLASS], "did you mean `gamepad`?"),
    ],
)
def test_the_objects_of_the_cluster_are_checked(objects, finding, stored, run):
    stored += [*objects, SLICE]
    assert finding in run("explain", "pod", "p")


def test_a_pod_in_a_file_is_checked_in_the_namespace_of_the_context(stored, run, tmp_path):
    stored += [template(), CLASS, SLICE]
    file = write(tmp_path / "f", {**using("gamepads"), "metadata": {"name": "p"}})
    assert "did you mean `gamepad`?" in run("explain", "-f", file)


def test_an_object_that_a_file_replaces_is_not_checked(stored, run, tmp_path):
    stored += [{**CLASS, "spec": MISSPELT}, SLICE]
    assert TYPO not in run("explain", "-f", write(tmp_path / "f", claim(), CLASS))
