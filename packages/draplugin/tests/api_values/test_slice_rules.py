"""The rules for the capacities and counters of slices, compared with a real API server."""

import itertools

import pytest

from .test_objects_oracle import own_verdict, release, server, server_verdict

__all__ = ["release", "server"]
pytestmark = [pytest.mark.api, pytest.mark.timeout(600)]


def slice_with(**spec):
    pool = {"name": "p", "generation": 1, "resourceSliceCount": 1}
    return {
        "apiVersion": "resource.k8s.io/v1",
        "kind": "ResourceSlice",
        "metadata": {"name": "x"},
        "spec": {"driver": "d.example.com", "nodeName": "n", "pool": pool, **spec},
    }


def members(**choices):
    for values in itertools.product(*choices.values()):
        yield {
            name: value for name, value in zip(choices, values, strict=True) if value is not None
        }


def with_policy(policy, shared=True):
    capacity = {"memory": {"value": "10", "requestPolicy": policy}}
    return slice_with(
        devices=[{"name": "a", "allowMultipleAllocations": shared, "capacity": capacity}]
    )


def counters(count):
    return {f"c{number}": {"value": "1"} for number in range(count)}


def with_device(**device):
    return slice_with(devices=[{"name": "a", **device}])


def with_requests(requests):
    exactly = {"deviceClassName": "c", "capacity": {"requests": requests}}
    spec = {"devices": {"requests": [{"name": "r", "exactly": exactly}]}}
    return {**slice_with(), "kind": "ResourceClaim", "spec": spec}


def with_terms(count):
    term = {"matchExpressions": [{"key": "a", "operator": "Exists"}]}
    obj = with_device(nodeSelector={"nodeSelectorTerms": [term] * count})
    obj["spec"] |= {"nodeName": None, "perDeviceNodeSelection": True}
    return obj


ATTRIBUTES = (
    *({"ints": [1] * count} for count in (0, 1, 48, 49)),
    *({"strings": ["x" * size]} for size in (64, 65)),
    *({"versions": [text]} for text in ("1.0.0", "1", f"1.0.{'1' * 19}")),
    *({"version": f"1.0.0{sign}{'1' * size}"} for sign in "-+" for size in (18, 19)),
    {"version": f"1.0.0-a{'1' * 19}"},
    {"bools": [True], "bool": True},
)
COUNTERS = (
    {"value": "-1"},
    {},
    {"valueFrom": {"capacityName": "a"}},
    {"value": "1", "consumptionPolicy": {"default": "1"}},
)
VALUES = (
    None,
    [],
    ["2"],
    ["2", "4"],
    ["4", "2"],
    ["2", "2"],
    ["2", "11"],
    ["1500m", "2"],
    [*"0123456789", "10"],
)
RANGES = members(
    min=(None, "-1", "2", "11", "500m"),
    max=(None, "1", "7", "12"),
    step=(None, "0", "2", "9", "1u"),
)
OBJECTS = {
    "values": [with_policy(it) for it in members(default=(None, "2", "3"), validValues=VALUES)],
    "ranges": [
        with_policy(it) for it in members(default=(None, "1", "4", "5"), validRange=[*RANGES])
    ],
    "both": [with_policy({"default": "2", "validValues": ["2"], "validRange": {"min": "2"}})],
    "not shared": [with_policy({"default": "2"}, shared=False)],
    "counters": [
        slice_with(**spec)
        for count in (0, 32, 33)
        for spec in (
            {"sharedCounters": [{"name": "s", "counters": counters(count)}]},
            {
                "devices": [
                    {
                        "name": "a",
                        "consumesCounters": [{"counterSet": "s", "counters": counters(count)}],
                    }
                ]
            },
        )
    ],
    "attributes": [with_device(attributes={"a": value}) for value in ATTRIBUTES],
    "many devices with lists": [
        slice_with(
            devices=[{"name": f"d{n}", "attributes": {"a": {"ints": [1]}}} for n in range(65)]
        )
    ],
    "two slashes": [with_device(attributes={"a/b/c": {"int": 1}})],
    "amounts of counters": [
        obj
        for counter in COUNTERS
        for obj in (
            slice_with(sharedCounters=[{"name": "s", "counters": {"c": counter}}]),
            with_device(consumesCounters=[{"counterSet": "s", "counters": {"c": counter}}]),
        )
    ],
    "terms of a device": [with_terms(count) for count in (0, 1, 2)],
    "requested capacities": [
        with_requests(requests)
        for requests in (
            *({name: "1"} for name in ("a", "a-b", "d.example.com/a", "a/b/c", "")),
            {"a": "-1"},
            *({f"c{n}": "1" for n in range(count)} for count in (32, 33)),
        )
    ],
    "operations to skip": [
        slice_with(skipNodeOperations=operations)
        for operations in (["*"], ["x"], ["NodePrepareResources"], ["NodeUnprepareResources"] * 2)
    ],
    "a namespace": [{**slice_with(), "metadata": {"name": "x", "namespace": "play"}}],
}


@pytest.mark.parametrize("kind", OBJECTS)
def test_a_slice_gets_the_verdict_of_the_server(server, release, kind):
    verdicts = [
        (obj["spec"], own_verdict(obj, release), server_verdict(server.create(obj)))
        for obj in OBJECTS[kind]
    ]
    assert [found for found in verdicts if found[1] != found[2]] == []
