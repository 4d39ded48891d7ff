"""Plan the writes for desired devices: slice names, pool generations, taint times and formats."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import pytest
from draplugin import Device, Taint
from draplugin.driver.slices._plan import (
    Plan,
    Pool,
    devices_of,
    dropped_fields,
    plan,
    slice_object,
    split,
    without_times,
)

POOL = Pool("d.example.com", "n")
T = Taint("example.com/t", "NoExecute")
A, B, C = Device("a"), Device("b"), Device("c")
A2, B2 = Device("a", {"x": 1}), Device("b", {"x": 1})


def stored(
    *chunks: Sequence[Device], generation: int = 1, owner: str | None = "uid"
) -> list[dict[str, Any]]:
    """Return slices as an earlier instance has written them."""
    return [
        slice_object(
            POOL, POOL.slice_name(i), devices_of(chunk, ()), len(chunks), generation, owner
        )
        for i, chunk in enumerate(chunks)
    ]


def planned(desired: Any, current: Any, last_writes: Any = None, owner: str | None = "uid") -> Plan:
    return plan(POOL, desired, current, owner_uid=owner, last_writes=last_writes or {})


def summary(writes: Plan) -> list[str]:
    """Return the writes of a plan in their order, and its generation, as text."""

    def described(verb: str, slices: Sequence[Any]) -> list[str]:
        return [
            f"{verb} {s['metadata']['name'].removeprefix(POOL.slice_name()) or '-1'}"
            for s in slices
        ]

    written = [*writes.updates, *writes.creates]
    generations = {s["spec"]["pool"]["generation"] for s in written}
    assert generations <= {writes.generation}
    return [
        *described("delete", writes.deletes),
        *described("update", writes.updates),
        *described("create", writes.creates),
        f"generation {writes.generation}",
    ]


@pytest.mark.parametrize(
    ("desired", "current", "expected"),
    [
        pytest.param([[A]], [], ["create -1", "generation 1"], id="no slice yet"),
        pytest.param([[]], [], ["create -1", "generation 1"], id="no devices"),
        pytest.param([[A]], stored([A]), ["generation 1"], id="unchanged"),
        pytest.param([[A2]], stored([A]), ["update -1", "generation 1"], id="one slice changed"),
        pytest.param(
            [[A2], [B]],
            stored([A], [B], generation=4),
            ["update -1", "generation 4"],
            id="one of two slices changed",
        ),
        pytest.param(
            [[A2], [B2]],
            stored([A], [B]),
            ["update -1", "update -2", "generation 2"],
            id="both slices changed",
        ),
        pytest.param(
            [[A], [B]],
            stored([A]),
            ["update -1", "create -2", "generation 2"],
            id="one slice added",
        ),
        pytest.param(
            [[A]],
            stored([A], [B]),
            ["delete -2", "update -1", "generation 1"],
            id="one slice removed",
        ),
        pytest.param(
            [[A], [B]],
            stored([A], [B], generation=3)[1:],
            ["update -2", "create -1", "generation 4"],
            id="first slice deleted",
        ),
        pytest.param(
            [[A], [B]],
            [stored([A], [B], generation=3)[0], stored([A], [B], generation=4)[1]],
            ["update -1", "update -2", "generation 5"],
            id="interrupted update",
        ),
        pytest.param(
            None, stored([A], [B]), ["delete -1", "delete -2", "generation 0"], id="retract"
        ),
        pytest.param(None, [], ["generation 0"], id="retract nothing"),
        pytest.param(
            [[A]], stored([A], owner=None), ["update -1", "generation 1"], id="no owner yet"
        ),
        pytest.param(
            [[A]], stored([A], owner="old"), ["update -1", "generation 1"], id="owner replaced"
        ),
    ],
)
def test_writes_for_changed_devices(desired: Any, current: Any, expected: list[str]) -> None:
    assert summary(planned(desired, current)) == expected


def test_slices_without_owner_are_kept_if_the_node_cannot_be_read() -> None:
    assert not planned([[A]], stored([A], owner=None), owner=None)


@pytest.mark.parametrize(("field", "value"), [("nodeName", "other"), ("driver", "other")])
def test_a_slice_with_other_immutable_fields_is_deleted_first(field: str, value: str) -> None:
    (current,) = stored([A])
    current["spec"][field] = value
    writes = planned([[A]], [current])
    assert summary(writes) == ["delete -1", "create -1", "generation 1"]
    assert "resourceVersion" not in writes.creates[0]["metadata"]


def test_a_slice_that_is_being_deleted_is_replaced() -> None:
    (current,) = stored([A])
    current["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z"
    assert summary(planned([[A]], [current])) == ["delete -1", "create -1", "generation 1"]


def test_an_update_keeps_the_metadata_and_resource_version() -> None:
    (current,) = stored([A])
    current["metadata"] |= {"resourceVersion": "7", "uid": "u", "labels": {"a": "b"}}
    (update,) = planned([[A2]], [current]).updates
    assert update["metadata"]["resourceVersion"] == "7"
    assert update["metadata"]["labels"] == {"a": "b"}


def tainted(time: str | None = None, effect: str = "NoExecute") -> Device:
    return Device("a", taints=(Taint("example.com/t", effect, time_added=time),))


NOON = "2026-01-01T12:00:00Z"


@pytest.mark.parametrize(
    ("desired", "current", "expected"),
    [
        pytest.param(tainted(), tainted(NOON), None, id="unchanged taint"),
        pytest.param(
            tainted(),
            Device("a"),
            {"effect": "NoExecute"},
            id="new taint: the server sets the time",
        ),
        pytest.param(
            Device("a", {"x": 1}, tainted().taints),
            tainted(NOON),
            {"effect": "NoExecute", "timeAdded": NOON},
            id="unchanged taint of a changed device",
        ),
        pytest.param(
            tainted(effect="NoSchedule"),
            tainted(NOON),
            {"effect": "NoSchedule"},
            id="another effect: a new taint",
        ),
    ],
)
def test_taints_keep_their_time(desired: Device, current: Device, expected: Any) -> None:
    writes = planned([[desired]], stored([current]))
    if expected is None:
        assert not writes
    else:
        (taint,) = writes.updates[0]["spec"]["devices"][0]["taints"]
        assert taint == {"key": "example.com/t", **expected}


def test_a_taint_keeps_its_time_if_its_device_moves_to_another_slice() -> None:
    writes = planned([[B], [tainted()]], stored([tainted(NOON)], [B]))
    (taint,) = writes.updates[1]["spec"]["devices"][0]["taints"]
    assert taint["timeAdded"] == NOON


def test_values_in_the_format_of_the_server_are_not_written_again() -> None:
    sent = devices_of([Device("a", capacity={"memory": "1024Mi"}, taints=(T,))], ())
    (current,) = stored([Device("a", capacity={"memory": "1Gi"})])
    have = current["spec"]["devices"]
    last_writes = {POOL.slice_name(): (without_times(sent), without_times(have))}
    desired = [[Device("a", capacity={"memory": "1024Mi"}, taints=(T,))]]
    assert planned(desired, [current])
    assert not planned(desired, [current], last_writes)
    current["spec"]["devices"] = devices_of([A], ())
    assert planned(desired, [current], last_writes), "a change by another client is reverted"


def test_fields_removed_by_the_server_are_detected() -> None:
    sent, have = stored([Device("a", {"x": 1}, (T,)), B])[0], stored([A2, B])[0]
    assert dropped_fields(sent, have) == {"taints"}
    assert dropped_fields(have, have) == frozenset()


@pytest.mark.parametrize(
    ("number", "sizes"), [(0, [0]), (64, [64]), (65, [64, 1]), (129, [64, 64, 1])]
)
def test_slices_have_at_most_64_devices(number: int, sizes: list[int]) -> None:
    devices = [Device(f"d{n}") for n in range(number)]
    chunks = split(devices)
    assert [len(chunk) for chunk in chunks] == sizes
    assert [device for chunk in chunks for device in chunk] == devices
