"""Explanations of single claims and of pods, in small clusters."""

from __future__ import annotations

from typing import Any

import pytest
from draplugin.api.claim import DeviceAllocationConfiguration
from draplugin.explain._cluster import read_cluster
from draplugin.explain._matching import Status
from draplugin.explain._pod import explain_pod
from draplugin.explain._report import Explanation, explain

DRIVER = "gpu.example.com"
CLASS = {
    "apiVersion": "resource.k8s.io/v1",
    "kind": "DeviceClass",
    "metadata": {"name": "gpu"},
    "spec": {
        "selectors": [{"cel": {"expression": f'device.driver == "{DRIVER}"'}}],
        "config": [{"opaque": {"driver": DRIVER, "parameters": {"mode": "shared"}}}],
    },
}


def _text(block: DeviceAllocationConfiguration) -> str:
    assert block.opaque is not None
    assert block.opaque.parameters is not None
    return block.opaque.parameters.text


def device(name: str, **fields: Any) -> dict[str, Any]:
    return {"name": name, "attributes": {"model": {"string": "a"}}, **fields}


def slice_of(node: str, *devices: dict[str, Any], **pool: Any) -> dict[str, Any]:
    pool = {"name": node, "generation": 1, "resourceSliceCount": 1, **pool}
    spec = {"driver": DRIVER, "nodeName": node, "pool": pool, "devices": [*devices]}
    metadata = {"name": f"{node}-{pool['generation']}"}
    return {
        "apiVersion": "resource.k8s.io/v1",
        "kind": "ResourceSlice",
        "metadata": metadata,
        "spec": spec,
    }


def claim(name: str = "c", **spec: Any) -> dict[str, Any]:
    request = {"name": "r", "exactly": {"deviceClassName": "gpu", **spec}}
    return {
        "apiVersion": "resource.k8s.io/v1",
        "kind": "ResourceClaim",
        "metadata": {"name": name, "namespace": "play"},
        "spec": {"devices": {"requests": [request]}},
    }


def allocated_claim(name: str, node: str, device_name: str) -> dict[str, Any]:
    result = {"request": "r", "driver": DRIVER, "pool": node, "device": device_name}
    return {**claim(name), "status": {"allocation": {"devices": {"results": [result]}}}}


def selector(expression: str) -> dict[str, Any]:
    return {"selectors": [{"cel": {"expression": expression}}]}


def explain_claim(obj: dict[str, Any], *others: dict[str, Any]) -> Explanation:
    cluster = read_cluster([obj, *others])
    metadata = obj["metadata"]
    claim = cluster.claim(metadata["namespace"], metadata["name"])
    assert claim is not None
    return explain(cluster, claim)


def test_possible_claim_gets_first_device_and_configuration() -> None:
    obj = claim()
    block = {"opaque": {"driver": DRIVER, "parameters": {"mode": "own"}}}
    obj["spec"]["devices"]["config"] = [block]
    explanation = explain_claim(obj, CLASS, slice_of("n1", device("a"), device("b")))
    assert (explanation.verdict, explanation.change) == ("possible", "none")
    assert explanation.summary == f"can be allocated on node n1: r: {DRIVER}/n1/a"
    assert [(row.device, row.status) for row in explanation.rows] == [
        (f"{DRIVER}/n1/a", Status.CHOSEN),
        (f"{DRIVER}/n1/b", Status.AVAILABLE),
    ]
    assert [(b.source, b.requests, _text(b)) for b in explanation.configuration] == [
        ("FromClass", (), '{"mode":"shared"}'),
        ("FromClaim", (), '{"mode":"own"}'),
    ]


TAINTED = device("t", taints=[{"key": "k", "value": "v", "effect": "NoSchedule"}])
ATTRIBUTES = f'device.attributes["{DRIVER}"]'

CASES = [
    (
        "no class",
        claim(),
        (),
        "waiting",
        "create DeviceClass gpu",
    ),
    ("no slices", claim(), (CLASS,), "waiting", "start a DRA driver: there is no ResourceSlice"),
    (
        "in use",
        claim(),
        (CLASS, slice_of("n1", device("a")), allocated_claim("other", "n1", "a")),
        "waiting",
        "wait until claim play/other is no longer used, or delete its pods",
    ),
    (
        "tainted",
        claim(),
        (CLASS, slice_of("n1", TAINTED)),
        "waiting",
        "add a toleration for k=v:NoSchedule to request r, or wait until the taint is removed",
    ),
    (
        "too many",
        claim(count=3),
        (CLASS, slice_of("n1", device("a"), device("b")), slice_of("n2", device("c"))),
        "waiting",
        "request at most 2 devices in request r: no node has more available",
    ),
    (
        "incomplete pool",
        claim(),
        (CLASS, slice_of("n1", device("a"), resourceSliceCount=2)),
        "waiting",
        f"wait until the driver updates pool {DRIVER}/n1, which is incomplete: 1 of 2 slices",
    ),
    (
        "selector is false",
        claim(**selector(f"has({ATTRIBUTES}.model) && {ATTRIBUTES}.model == 'b'")),
        (CLASS, slice_of("n1", device("a"))),
        "waiting",
        f"change selector 0 of request r, which is false for 1 device: has({ATTRIBUTES}.model) && {ATTRIBUTES}.model == 'b'",
    ),
    (
        "missing attribute",
        claim(**selector(f"{ATTRIBUTES}.size > 1")),
        (CLASS, slice_of("n1", device("a"))),
        "error",
        f"check has(...) before a selector reads size: {DRIVER}/n1/a does not have it",
    ),
    (
        "broken selector",
        claim(**selector("device.foo")),
        (CLASS, slice_of("n1", device("a"))),
        "error",
        "correct selector 0 of request r: 1:7: undefined field 'foo'",
    ),
]


@pytest.mark.parametrize(
    ("obj", "others", "verdict", "change"), [c[1:] for c in CASES], ids=[c[0] for c in CASES]
)
def test_first_problem_determines_suggested_change(
    obj: dict[str, Any], others: tuple[dict[str, Any], ...], verdict: str, change: str
) -> None:
    explanation = explain_claim(obj, *others)
    assert (explanation.verdict, explanation.change) == (verdict, change)


def test_unsatisfiable_constraint_is_named() -> None:
    obj = claim(count=2)
    obj["spec"]["devices"]["constraints"] = [{"matchAttribute": f"{DRIVER}/model"}]
    other = device("b")
    other["attributes"] = {"model": {"string": "b"}}
    explanation = explain_claim(obj, CLASS, slice_of("n1", device("a"), other))
    assert explanation.verdict == "waiting"
    assert (
        explanation.change
        == f"remove or relax the constraint matchAttribute {DRIVER}/model: no combination of devices meets it"
    )


def test_allocation_backtracks_to_earlier_request() -> None:
    obj = claim()
    is_model_a = f"has({ATTRIBUTES}.model) && {ATTRIBUTES}.model == 'a'"
    narrow = {"name": "s", "exactly": {"deviceClassName": "gpu", **selector(is_model_a)}}
    obj["spec"]["devices"]["requests"].append(narrow)
    other = device("b")
    other["attributes"] = {}
    explanation = explain_claim(obj, CLASS, slice_of("n1", device("a"), other))
    assert explanation.summary == f"can be allocated on node n1: r: {DRIVER}/n1/b, s: {DRIVER}/n1/a"


def test_first_available_subrequest_is_used() -> None:
    obj = claim()
    subrequests = [
        {"name": "many", "deviceClassName": "gpu", "count": 3},
        {"name": "one", "deviceClassName": "gpu"},
    ]
    obj["spec"]["devices"]["requests"] = [{"name": "r", "firstAvailable": subrequests}]
    explanation = explain_claim(obj, CLASS, slice_of("n1", device("a")))
    assert explanation.summary == f"can be allocated on node n1: r/one: {DRIVER}/n1/a"


@pytest.mark.parametrize(
    ("others", "verdict"),
    [
        ((slice_of("n1", device("a"), device("b")),), "possible"),
        (
            (slice_of("n1", device("a"), device("b")), allocated_claim("other", "n1", "b")),
            "waiting",
        ),
        ((slice_of("n1", device("a"), resourceSliceCount=2),), "error"),
    ],
)
def test_mode_all_needs_every_matching_device(
    others: tuple[dict[str, Any], ...], verdict: str
) -> None:
    assert explain_claim(claim(allocationMode="All"), CLASS, *others).verdict == verdict


@pytest.mark.parametrize(
    ("memory", "in_use", "chosen"),
    [
        # Devices that are too small even when unused are not part of "all".
        ("3Gi", (), ["large"]),
        ("3Gi", ("small", "middle"), ["large"]),
        ("2Gi", (), ["middle", "large"]),
        ("2Gi", ("middle",), []),
        ("-1", (), None),
    ],
)
def test_mode_all_needs_every_device_with_enough_capacity(
    memory: str, in_use: tuple[str, ...], chosen: list[str] | None
) -> None:
    sizes = {"small": "1Gi", "middle": "2Gi", "large": "4Gi"}
    devices = [device(name, capacity={"memory": {"value": size}}) for name, size in sizes.items()]
    obj = claim(allocationMode="All", capacity={"requests": {"memory": memory}})
    others = [allocated_claim(f"other-{name}", "n1", name) for name in in_use]
    explanation = explain_claim(obj, CLASS, slice_of("n1", *devices), *others)
    devices_chosen = [
        row.device.rpartition("/")[2] for row in explanation.rows if row.status is Status.CHOSEN
    ]
    assert devices_chosen == (chosen or [])
    assert (explanation.verdict == "error") is (chosen is None)


def test_only_newest_generation_of_pool_counts() -> None:
    old, new = slice_of("n1", device("a")), slice_of("n1", device("b"), generation=2)
    assert (
        explain_claim(claim(), CLASS, old, new).summary
        == f"can be allocated on node n1: r: {DRIVER}/n1/b"
    )


def test_shared_device_is_allocated_until_capacity_is_consumed() -> None:
    shared = device("a", allowMultipleAllocations=True, capacity={"memory": {"value": "4Gi"}})
    obj = claim(capacity={"requests": {"memory": "3Gi"}})
    other = allocated_claim("other", "n1", "a")
    other["status"]["allocation"]["devices"]["results"][0] |= {
        "shareID": "3c1a3c1e-9c0f-4c5a-9c7e-1d7f6b1a2b3c",
        "consumedCapacity": {"memory": "2Gi"},
    }
    assert explain_claim(obj, CLASS, slice_of("n1", shared)).verdict == "possible"
    explanation = explain_claim(obj, CLASS, slice_of("n1", shared), other)
    assert (explanation.verdict, explanation.rows[0].status) == ("waiting", Status.IN_USE)
    assert explanation.change == "wait until claim play/other is no longer used, or delete its pods"
    large = claim(capacity={"requests": {"memory": "5Gi"}})
    explanation = explain_claim(large, CLASS, slice_of("n1", shared), other)
    assert explanation.rows[0].status is Status.TOO_SMALL


def test_a_full_device_names_the_claims_that_share_it() -> None:
    shared = device("a", allowMultipleAllocations=True, capacity={"sessions": {"value": "7"}})
    others = [allocated_claim(name, "n1", "a") for name in "tuvwxyz"]
    for other in others:
        (result,) = other["status"]["allocation"]["devices"]["results"]
        result |= {"shareID": other["metadata"]["name"], "consumedCapacity": {"sessions": "1"}}
    (row,) = explain_claim(claim(), CLASS, slice_of("n1", shared), *others).rows
    assert row.reason == "by claim play/t or play/u or play/v or play/w or one of 3 more"


def test_devices_that_exceed_shared_counter_exclude_each_other() -> None:
    consumption = {"consumesCounters": [{"counterSet": "s", "counters": {"c": {"value": "3"}}}]}
    counters = slice_of("n1")
    counters["metadata"] = {"name": "counters"}
    counters["spec"] |= {"sharedCounters": [{"name": "s", "counters": {"c": {"value": "4"}}}]}
    del counters["spec"]["devices"]
    devices = slice_of("n1", device("a", **consumption), device("b", **consumption))
    for obj in (counters, devices):
        obj["spec"]["pool"]["resourceSliceCount"] = 2
    assert explain_claim(claim(), CLASS, counters, devices).verdict == "possible"
    assert explain_claim(claim(count=2), CLASS, counters, devices).verdict == "waiting"


def test_allocated_claim_is_explained_from_its_status() -> None:
    allocated = allocated_claim("c", "n1", "a")
    opaque = {"driver": DRIVER, "parameters": {"x": 1}}
    config = [{"source": "FromClass", "requests": ["r"], "opaque": opaque}]
    allocated["status"]["allocation"]["devices"]["config"] = config
    explanation = explain_claim(allocated, CLASS)
    assert (explanation.verdict, explanation.summary) == (
        "allocated",
        f"is allocated: {DRIVER}/n1/a",
    )
    assert [(b.source, _text(b)) for b in explanation.configuration] == [("FromClass", '{"x":1}')]


def test_note_says_that_scheduler_ignores_suitable_nodes() -> None:
    old = {**CLASS, "apiVersion": "resource.k8s.io/v1alpha3"}
    term = {"matchExpressions": [{"key": "zone", "operator": "Exists"}]}
    old["spec"] = {**CLASS["spec"], "suitableNodes": {"nodeSelectorTerms": [term]}}  # type: ignore[dict-item]
    node = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n1", "labels": {"zone": "a"}}}
    explanation = explain_claim(claim(), old, slice_of("n1", device("a")), node)
    assert explanation.verdict == "possible"
    assert explanation.notes == (
        "class gpu has suitableNodes, which the scheduler ignores; a control-plane controller would use n1",
    )


def test_claim_of_scheduled_pod_is_explained_on_its_node() -> None:
    objects = [CLASS, claim(), slice_of("n1", device("a")), slice_of("n2", TAINTED)]
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "p", "namespace": "play"},
        "spec": {"nodeName": "n2", "resourceClaims": [{"name": "x", "resourceClaimName": "c"}]},
    }
    cluster = read_cluster([*objects, pod])
    pending_claim = cluster.claim("play", "c")
    assert pending_claim is not None
    assert explain(cluster, pending_claim).verdict == "possible"
    assert explain(cluster, pending_claim, cluster.pods[0]).verdict == "waiting"


NO_EXECUTE = device("t", taints=[{"key": "k", "effect": "NoExecute"}])


@pytest.mark.parametrize(
    ("toleration", "seconds"),
    [
        ({"key": "k", "operator": "Exists", "effect": "NoExecute"}, None),
        ({"key": "k", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 30}, 30),
        ({"key": "k", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": -1}, 0),
        ({"key": "k", "operator": "Exists"}, 0),
        ({"operator": "Exists"}, 0),
    ],
)
def test_toleration_without_no_execute_does_not_prevent_eviction(
    toleration: dict[str, Any], seconds: int | None
) -> None:
    explanation = explain_claim(claim(tolerations=[toleration]), CLASS, slice_of("n1", NO_EXECUTE))
    assert explanation.verdict == "possible"
    assert [eviction.seconds for eviction in explanation.evictions] == (
        [] if seconds is None else [seconds]
    )
    advice = "in request r, add a toleration with effect: NoExecute for the taint k:NoExecute"
    assert explanation.change == (advice if seconds == 0 else "none")


def test_eviction_of_allocated_claim_is_reported() -> None:
    explanation = explain_claim(allocated_claim("c", "n1", "t"), CLASS, slice_of("n1", NO_EXECUTE))
    assert [str(eviction) for eviction in explanation.evictions] == [
        f"device {DRIVER}/n1/t has the taint k:NoExecute; pods that use this claim are deleted immediately"
    ]


def taint_rule(effect: str, **selector: Any) -> dict[str, Any]:
    spec = {"deviceSelector": selector, "taint": {"key": "from-rule", "effect": effect}}
    return {
        "apiVersion": "resource.k8s.io/v1",
        "kind": "DeviceTaintRule",
        "metadata": {"name": "rule"},
        "spec": spec,
    }


@pytest.mark.parametrize(
    ("rule", "expected"),
    [
        (taint_rule("NoSchedule", driver=DRIVER, device="a"), "b"),
        (taint_rule("NoExecute", pool="n1", device="a"), "b"),
        (taint_rule("NoSchedule", driver=DRIVER, pool="n2"), "a"),
        (taint_rule("NoSchedule", driver="other.example.com"), "a"),
        (taint_rule("None", driver=DRIVER), "a"),
        (taint_rule("NoSchedule"), None),
        # Only Kubernetes 1.33 and 1.34 have these fields.
        (taint_rule("NoSchedule", deviceClassName="gpu", device="a"), "b"),
        (taint_rule("NoSchedule", deviceClassName="missing"), "a"),
        (taint_rule("NoSchedule", **selector(f"{ATTRIBUTES}.model == 'a'")), None),
        (taint_rule("NoSchedule", **selector(f"{ATTRIBUTES}.model == 'b'")), "a"),
        (taint_rule("NoSchedule", **selector(f"{ATTRIBUTES}.missing")), "a"),
        (
            {**taint_rule("NoSchedule"), "spec": {"taint": {"key": "k", "effect": "NoSchedule"}}},
            "a",
        ),
    ],
)
def test_device_taint_rule_adds_taint(rule: dict[str, Any], expected: str | None) -> None:
    explanation = explain_claim(claim(), CLASS, slice_of("n1", device("a"), device("b")), rule)
    chosen = [row.device for row in explanation.rows if row.status is Status.CHOSEN]
    assert chosen == ([f"{DRIVER}/n1/{expected}"] if expected else [])


@pytest.mark.parametrize("exists", [False, True])
@pytest.mark.parametrize("is_tainted", [False, True])
def test_a_change_to_a_claim_that_exists_needs_a_new_one(exists, is_tainted) -> None:
    taints = [{"key": f"{DRIVER}/off", "effect": "NoSchedule"}] * is_tainted
    asked = claim()
    asked["metadata"] |= {"uid": "u"} if exists else {}
    explanation = explain_claim(asked, CLASS, slice_of("n1", device("a", taints=taints)))
    assert ("create them again" in "".join(explanation.notes)) == (exists and is_tainted)


def pod_of(*claims: str, **spec: Any) -> dict[str, Any]:
    names = [{"name": name, "resourceClaimName": name} for name in claims]
    metadata = {"name": "p", "namespace": "play"}
    spec = {"resourceClaims": names, **spec}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}


def explain_claims_of_pod(*objects: dict[str, Any]) -> list[Explanation]:
    cluster = read_cluster(objects)
    (pod,) = cluster.pods
    claims = [claim for c in pod.claims if (claim := cluster.claim("play", c.claim)) is not None]
    return explain_pod(cluster, pod, claims)


def test_claims_of_pod_get_different_devices_on_one_node() -> None:
    first, second = slice_of("n1", device("a")), slice_of("n2", device("b"), device("c"))
    explanations = explain_claims_of_pod(
        CLASS, claim("one"), claim("two"), pod_of("one", "two"), first, second
    )
    assert [explanation.summary for explanation in explanations] == [
        f"can be allocated on node n2: r: {DRIVER}/n2/b",
        f"can be allocated on node n2: r: {DRIVER}/n2/c",
    ]


def test_allocated_claim_determines_node_of_other_claims() -> None:
    allocated = allocated_claim("one", "n2", "b")
    fields = [{"key": "metadata.name", "operator": "In", "values": ["n2"]}]
    terms = {"nodeSelectorTerms": [{"matchFields": fields}]}
    allocated["status"]["allocation"]["nodeSelector"] = terms
    first, second = slice_of("n1", device("a")), slice_of("n2", device("b"), device("c"))
    explanations = explain_claims_of_pod(
        CLASS, allocated, claim("two"), pod_of("one", "two"), first, second
    )
    assert [explanation.summary for explanation in explanations] == [
        f"is allocated: {DRIVER}/n2/b",
        f"can be allocated on node n2: r: {DRIVER}/n2/c",
    ]


def test_claims_of_pod_that_fit_only_separately_are_waiting() -> None:
    slices = [slice_of(node, device("a")) for node in ("n1", "n2")]
    explanations = explain_claims_of_pod(
        CLASS, claim("one"), claim("two"), pod_of("one", "two"), *slices
    )
    assert [(explanation.verdict, explanation.change) for explanation in explanations] == [
        ("waiting", "request devices that are available on the same node")
    ] * 2
    assert (
        explanations[0].summary == "cannot be allocated on the same node as the pod's other claims"
    )


def test_claims_of_pod_share_capacity_of_device() -> None:
    shared = device("a", allowMultipleAllocations=True, capacity={"memory": {"value": "4Gi"}})
    claims = [claim(name, capacity={"requests": {"memory": "2Gi"}}) for name in ("one", "two")]
    pod = pod_of("one", "two")
    assert {
        explanation.verdict
        for explanation in explain_claims_of_pod(CLASS, *claims, pod, slice_of("n1", shared))
    } == {"possible"}
    more = claim("two", capacity={"requests": {"memory": "3Gi"}})
    explanations = explain_claims_of_pod(CLASS, claims[0], more, pod, slice_of("n1", shared))
    assert {explanation.verdict for explanation in explanations} == {"waiting"}
