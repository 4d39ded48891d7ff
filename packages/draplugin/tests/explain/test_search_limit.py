"""A search ends after a number of steps, with a true answer or by saying that it gave up."""

import random

import pytest
from draplugin._cli import main
from draplugin.explain import _allocator as allocator
from draplugin.explain._cluster import read_cluster
from draplugin.explain._report import explain

from .test_command import write
from .test_explain import (
    ATTRIBUTES,
    CLASS,
    DRIVER,
    claim,
    device,
    explain_claims_of_pod,
    pod_of,
    selector,
    slice_of,
)

MATCH = {"matchAttribute": f"{DRIVER}/model"}
DISTINCT = {"distinctAttribute": f"{DRIVER}/model"}
LIMIT = 5_000


def devices(*groups, **fields):
    """Return devices of the models 0, 1, ...; `groups` says how many there are of each."""
    models = [model for model, size in enumerate(groups) for _ in range(size)]
    return [
        device(f"d{number}", attributes={"model": {"int": model}}, **fields)
        for number, model in enumerate(models)
    ]


def asking(requests, *constraints, name="c"):
    obj = claim(name)
    obj["spec"]["devices"] = {
        "requests": [
            {"name": f"r{number}", "exactly": {"deviceClassName": "gpu", **request}}
            for number, request in enumerate(requests)
        ],
        "constraints": list(constraints),
    }
    return obj


def with_counter(resource_slice, value):
    counters = slice_of("n1", resourceSliceCount=2)
    counters["metadata"] = {"name": "counters"}
    del counters["spec"]["devices"]
    counters["spec"]["sharedCounters"] = [{"name": "s", "counters": {"c": {"value": str(value)}}}]
    resource_slice["spec"]["pool"]["resourceSliceCount"] = 2
    return [counters, resource_slice]


def consuming(amount):
    return {"consumesCounters": [{"counterSet": "s", "counters": {"c": {"value": str(amount)}}}]}


def of_model(model):
    return selector(f"{ATTRIBUTES}.model == {model}")


@pytest.fixture
def checks(monkeypatch):
    """Lower the limit, and list every check of a device, whether the limit counts it or not."""
    made = []
    original = allocator._Search._claimed

    def counted(search, demand, position):
        made.append(position)
        assert len(made) < 100 * LIMIT, "the search does not end"
        return original(search, demand, position)

    monkeypatch.setattr(allocator, "MAX_STEPS", LIMIT)
    monkeypatch.setattr(allocator._Search, "_claimed", counted)
    return made


# The claim, the slices, and the first request without devices.
SHORTAGES = {
    "too few": (asking([{}] * 21), [slice_of("n1", *devices(20))], "r20"),
    "too few for a count": (asking([{"count": 30}]), [slice_of("n1", *devices(29))], "r0"),
    "more than 32": (asking([{"count": 11}] * 3), [slice_of("n1", *devices(40))], "r2"),
    "too few of a model": (asking([{}] * 9 + [of_model(1)] * 11), [slice_of("n1", *devices(30, 10))], "r19"),
    "no common value": (asking([{}] * 21, MATCH), [slice_of("n1", *devices(20, 20))], "r20"),
    "too few values": (asking([{}] * 21, DISTINCT), [slice_of("n1", *devices(*[2] * 20))], "r20"),
    "a counter": (asking([{}] * 21), with_counter(slice_of("n1", *devices(40, **consuming(1))), 20), "r20"),
}  # fmt: skip


@pytest.mark.parametrize(("obj", "slices", "failed"), SHORTAGES.values(), ids=SHORTAGES)
def test_a_shortage_is_proved_without_trying_the_combinations(obj, slices, failed, checks):
    cluster = read_cluster([CLASS, obj, *slices])
    outcome = allocator.allocate(cluster, cluster.claims[0], cluster.known_nodes()[0])
    assert (outcome.devices, outcome.error, outcome.failed_request) == (None, "", failed)
    assert len(checks) <= 2 * 21 * 40


def test_nodes_with_the_same_devices_are_searched_once(checks, monkeypatch):
    monkeypatch.setattr(allocator, "MAX_STEPS", 10 * LIMIT)
    shared = slice_of("all", *devices(20, 20))
    shared["spec"] |= {"nodeName": None, "allNodes": True}
    nodes = [{"apiVersion": "v1", "kind": "Node", "metadata": {"name": f"n{n}"}} for n in range(20)]
    cluster = read_cluster([CLASS, asking([{}] * 21, MATCH), shared, *nodes])
    explanation = explain(cluster, cluster.claims[0])
    assert explanation.summary.endswith("none of 20 nodes has the devices for request r20")
    assert "relax the constraint matchAttribute" in explanation.change
    assert len(checks) <= 3 * 21 * 40


def hard(name="c"):
    """Return a claim that fits on `devices(9, 10)`, after all orders of the first nine failed."""
    return asking([{}] * 10, MATCH, name=name)


@pytest.mark.parametrize(("nodes", "claims"), [(1, 1), (8, 1), (1, 8)])
def test_one_limit_bounds_all_nodes_and_claims(nodes, claims, checks, tmp_path, capsys):
    slices = [slice_of(f"n{number}", *devices(9, 10)) for number in range(nodes)]
    objects = [*(hard(f"c{number}") for number in range(claims)), asking([{}], name="easy")]
    assert main(["explain", "-f", write(tmp_path / "f", CLASS, *slices, *objects)]) == 1
    output = capsys.readouterr().out
    assert output.count("explain gave up on node n0 at its limit of 5,000 steps") == claims
    assert output.count("Suggested change: reduce the combinations") == claims
    assert "claim play/easy: can be allocated" in output
    free = 2 * 10 * 19 + allocator._ORDINARY_STEPS
    assert len(checks) <= LIMIT + nodes * claims * free


def test_the_suggested_single_request_gets_an_answer(checks):
    cluster = read_cluster([CLASS, asking([{"count": 10}], MATCH), slice_of("n1", *devices(6, 10))])
    assert explain(cluster, cluster.claims[0]).verdict == "possible"


def test_the_searches_for_advice_share_the_limit(checks):
    slices = [slice_of(f"n{number}", *devices(20)) for number in range(3)]
    constraints = [{**MATCH, "requests": [f"r{number}"]} for number in range(21)]
    cluster = read_cluster([CLASS, asking([{}] * 21, *constraints), *slices])
    explanation = explain(cluster, cluster.claims[0])
    assert explanation.verdict == "waiting"
    assert explanation.change.endswith("explain gave up searching for a more exact suggestion")
    assert len(checks) <= LIMIT + 3 * 2 * 21 * 20


def test_giving_up_on_the_claims_of_a_pod_is_not_a_refusal(checks):
    first = asking([of_model(0)], name="first")
    objects = (CLASS, first, hard(), pod_of("first", "c"), slice_of("n1", *devices(10, 10)))
    for explanation in explain_claims_of_pod(*objects):
        assert (explanation.verdict, "gave up" in explanation.summary) == ("error", True)


def test_invalid_counts_do_not_escape_the_limit(checks):
    options = [{"name": f"s{n}", "deviceClassName": "gpu", "count": -1} for n in range(8)]
    obj = asking([of_model(1)])
    requests = obj["spec"]["devices"]["requests"]
    requests[:0] = [{"name": f"f{n}", "firstAvailable": options} for n in range(30)]
    cluster = read_cluster([CLASS, obj, slice_of("n1", *devices(1))])
    assert explain(cluster, cluster.claims[0]).verdict == "waiting"


def random_objects(rng):
    offered = devices(*(rng.randint(0, 2) for _ in range(3)))
    has_counter = rng.random() < 0.3
    for one in offered:
        one |= consuming(rng.randint(0, 2)) if has_counter else {}
        one["allowMultipleAllocations"] = rng.random() < 0.1
        if rng.random() < 0.15:
            one["attributes"] = rng.choice([{}, {"model": {"ints": rng.sample(range(3), 2)}}])

    def option():
        amount = rng.choice([{}, {}, {}, {"count": 2}, {"count": 2}, {"allocationMode": "All"}])
        chosen = of_model(rng.randrange(3)) if rng.random() < 0.2 else {}
        return {"deviceClassName": "gpu", **amount, **chosen}

    requests = [
        {"name": f"r{n}", "exactly": option()}
        if rng.random() < 0.7
        else {"name": f"r{n}", "firstAvailable": [{"name": name, **option()} for name in "ab"]}
        for n in range(rng.randint(1, 3))
    ]
    names = [[], [], ["r0", "r1"], ["r0/a", "r1", "r2"]]
    kinds = rng.choices([MATCH, DISTINCT], k=rng.randint(0, 2))
    obj = asking([], *({**kind, "requests": rng.choice(names)} for kind in kinds))
    obj["spec"]["devices"]["requests"] = requests
    resource_slice = slice_of("n1", *offered)
    return [CLASS, obj, *(with_counter(resource_slice, 3) if has_counter else [resource_slice])]


@pytest.mark.ci
def test_the_proof_changes_no_outcome(monkeypatch):
    def outcome(seed):
        cluster = read_cluster(random_objects(random.Random(seed)))
        return allocator.allocate(cluster, cluster.claims[0], cluster.known_nodes()[0])

    with_proof = [outcome(seed) for seed in range(400)]
    monkeypatch.setattr(allocator._Search, "_without_devices", lambda _: ())
    for seed, expected in enumerate(with_proof):
        assert outcome(seed) == expected, f"seed {seed}"
