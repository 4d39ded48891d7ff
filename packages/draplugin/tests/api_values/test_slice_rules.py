"""The rules for the capacities and counters of slices, compared with a real API server."""

import itertools

import pytest

from .test_objects_oracle import own_verdict, server, server_verdict

__all__ = ["server"]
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
    "a namespace": [{**slice_with(), "metadata": {"name": "x", "namespace": "play"}}],
}


@pytest.mark.parametrize("kind", OBJECTS)
def test_a_slice_gets_the_verdict_of_the_server(server, kind):
    verdicts = [
        (obj["spec"], own_verdict(obj, (1, 37)), server_verdict(server.create(obj)))
        for obj in OBJECTS[kind]
    ]
    assert [found for found in verdicts if found[1] != found[2]] == []
