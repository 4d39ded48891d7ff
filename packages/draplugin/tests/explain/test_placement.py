"""What keeps a pod from its claim although a device is free, and what `lint` says in `explain`."""

import cProfile
import json

import pytest
from draplugin._cli import main
from draplugin.explain._cluster import read_cluster
from draplugin.explain._report import explain

from .test_command import write
from .test_explain import CLASS, DRIVER, allocated_claim, claim, device, selector, slice_of

SLICE = slice_of("n1", device("a", taints=[{"key": f"{DRIVER}/asleep", "effect": "None"}]))
MODEL = f'device.attributes["{DRIVER}"].model'


def pod(**spec):
    containers = [{"name": "a", "resources": {"claims": [{"name": "x"}]}}]
    claims = [{"name": "x", "resourceClaimName": "c"}]
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "p", "namespace": "play"},
        "spec": {"containers": containers, "resourceClaims": claims, **spec},
    }


def node(**spec):
    metadata = {"name": "n1", "labels": {"room": "den"}}
    return {"apiVersion": "v1", "kind": "Node", "metadata": metadata, "spec": spec}


def affinity(room):
    term = {"matchExpressions": [{"key": "room", "operator": "In", "values": [room]}]}
    required = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}
    return {"nodeAffinity": required}


TAINTS = [{"key": "k", "effect": "NoSchedule"}]
DELETED = claim()
DELETED["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z"


@pytest.mark.parametrize(
    ("objects", "change"),
    [
        ([pod(), node()], "none"),
        ([pod(nodeName="n1"), node()], "replace nodeName with nodeSelector"),
        ([pod(schedulingGates=[{"name": "g"}]), node()], "remove spec.schedulingGates"),
        ([pod(nodeSelector={"room": "den"}), node()], "none"),
        ([pod(nodeSelector={"room": "hall"}), node()], "change the pod's nodeSelector"),
        ([pod(affinity=affinity("den")), node()], "none"),
        ([pod(affinity=affinity("hall")), node()], "change the pod's nodeAffinity"),
        ([pod(), node(unschedulable=True)], "kubectl uncordon n1"),
        ([pod(), node(taints=TAINTS)], "remove the taint k from node n1"),
        ([pod(tolerations=[{"operator": "Exists"}]), node(taints=TAINTS)], "none"),
        ([pod(), node(taints=[{"key": "k", "effect": "PreferNoSchedule"}])], "none"),
        ([pod(), node(), DELETED], "create it again"),
    ],
)
def test_what_keeps_the_pod_from_a_free_device_is_named(objects, change, tmp_path, capsys):
    status = main(["explain", "-f", write(tmp_path / "f", *objects, claim(), CLASS, SLICE)])
    assert change in capsys.readouterr().out.partition("Suggested change: ")[2]
    assert status == (0 if change == "none" else 1)


def with_config(driver):
    obj = claim()
    obj["spec"]["devices"]["config"] = [{"opaque": {"driver": driver, "parameters": {}}}]
    return obj


@pytest.mark.parametrize(
    ("obj", "words"),
    [
        (claim(count=-1), "must be greater than zero"),
        (claim(foo=1), "unknown field"),
        (claim(**selector("1 +")), "expected a value"),
        (claim(**selector(f'{MODEL} == "A"')), f'has model "a", not "A"; write: {MODEL} == "a"'),
        (claim(**selector(f'{MODEL} in ["b", " a"]')), f'write: {MODEL} in ["b", "a"]'),
        (claim(**selector('device.driver == "gpu.exmple.com"')), f'== "{DRIVER}"'),
        (claim(**selector(f"has({MODEL}l)")), "did you mean `model`?"),
        (claim(tolerations=[{"key": f"{DRIVER}/aslep", "effect": "NoExecute"}]), "/asleep`?"),
        (claim(tolerations=[{"operator": "Exists"}]), "without effect"),
        (claim(adminAccess=True), "admin-access"),
        (with_config("gpu.exmple.com"), f"did you mean `{DRIVER}`?"),
        ({**claim(), "kind": "ResourceClam"}, "did you mean `ResourceClaim`?"),
        ({**claim(), "apiVersion": "resource.k8s.io/v1beta1"}, "this is the form of"),
        (pod(containers=[{"name": "a"}]), "no container lists"),
        (pod(resourceClaims=[]), "is not listed in spec.resourceClaims"),
    ],
)
def test_explain_prints_what_lint_finds(obj, words, tmp_path, capsys):
    file = write(tmp_path / "f", obj, CLASS, SLICE, *([claim()] if obj["kind"] == "Pod" else []))
    main(["lint", file])
    findings = [line for line in capsys.readouterr().out.splitlines() if line.startswith(" ")]
    assert words in "\n".join(findings)
    main(["explain", "-f", file])
    assert set(findings) <= set("\n".join(capsys.readouterr()).splitlines())


def test_an_unreadable_file_of_slices_is_an_error(tmp_path):
    (tmp_path / "slices").write_text("a: [")
    assert main(["lint", write(tmp_path / "f", CLASS), "--slices", str(tmp_path / "slices")]) == 1


def test_a_class_can_have_the_namespace_that_a_template_adds(tmp_path):
    named = {**CLASS, "metadata": {"name": "gpu", "namespace": "play"}}
    assert main(["lint", write(tmp_path / "f", named)]) == 0
    assert main(["explain", "-f", write(tmp_path / "f", named, claim(), SLICE)]) == 0


@pytest.mark.parametrize(("server", "status"), [("1.35", 1), ("1.37", 0)])
def test_the_server_limits_the_kinds_of_attribute(server, status, tmp_path):
    listed = slice_of("n1", device("a", attributes={"x": {"int": 1, "ints": [1]}}))
    assert main(["lint", "--server", server, write(tmp_path / "f", listed)]) == status


def test_the_stored_block_of_a_class_is_shown_for_the_requests_of_that_class():
    """Servers before 1.35 store it without requests, and the driver finds them by the class."""
    obj = allocated_claim("c", "n1", "a")
    obj["spec"]["devices"]["requests"].append(
        {"name": "s", "exactly": {"deviceClassName": "other"}}
    )
    devices = obj["status"]["allocation"]["devices"]
    devices["results"].append({**devices["results"][0], "request": "s", "device": "b"})
    devices["config"] = [{"source": "FromClass", **CLASS["spec"]["config"][0]}]
    other = {**CLASS, "metadata": {"name": "other"}, "spec": {}}
    cluster = read_cluster([obj, CLASS, other, slice_of("n1", device("a"), device("b"))])
    (block,) = explain(cluster, cluster.claims[0]).configuration
    assert block.requests == ("r",)


@pytest.mark.ci
def test_the_work_grows_like_the_number_of_nodes(tmp_path, capsys):
    """Counted in calls, which do not depend on the machine."""

    def calls(count):
        nodes = [f"n{number}" for number in range(count)]
        objects = [slice_of(name, device("a")) for name in nodes]
        objects += [allocated_claim(name, name, "a") for name in nodes]
        with cProfile.Profile() as profile:
            main(["explain", "--json", "-f", write(tmp_path / "f", claim(), CLASS, *objects)])
        assert len(json.loads(capsys.readouterr().out)["rows"]) == count
        return sum(entry.callcount for entry in profile.getstats())

    calls(1)
    assert calls(200) < 4.2 * calls(50)
