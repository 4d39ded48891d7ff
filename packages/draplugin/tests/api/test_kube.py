"""Tests of Api and Reflector with a real API server."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator

import pytest
from draplugin.kube import (
    CONFIGMAPS,
    CRDS,
    EVENTS,
    SECRETS,
    AlreadyExists,
    Api,
    Change,
    Conflict,
    Invalid,
    NotFound,
    Reflector,
    Resource,
    reference,
)

from harness.waiting import until

pytestmark = [pytest.mark.api, pytest.mark.quick]

WIDGETS = Resource("test.example.com", "v1", "widgets", "Widget")


def config_map(namespace: str, name: str = "c", **data: str) -> dict[str, object]:
    return {"metadata": {"name": name, "namespace": namespace}, "data": data}


async def test_apply_creates_an_object_and_later_removes_missing_fields(
    client: Api, namespace: str
) -> None:
    await client.apply(CONFIGMAPS, config_map(namespace, a="1", b="1"))
    await client.apply(CONFIGMAPS, config_map(namespace, c="1"), manager="other")
    stored = await client.apply(CONFIGMAPS, config_map(namespace, a="2"))
    assert stored["data"] == {"a": "2", "c": "1"}
    assert "managedFields" not in stored["metadata"]


async def test_a_field_of_another_manager_is_taken_over(client: Api, namespace: str) -> None:
    await client.apply(CONFIGMAPS, config_map(namespace, a="1"))
    stored = await client.apply(CONFIGMAPS, config_map(namespace, a="2"), manager="other")
    assert stored["data"] == {"a": "2"}


async def test_errors_of_the_server_raise_typed_exceptions(client: Api, namespace: str) -> None:
    with pytest.raises(NotFound):
        await client.get(CONFIGMAPS, "missing", namespace)
    first = await client.create(CONFIGMAPS, config_map(namespace))
    with pytest.raises(AlreadyExists):
        await client.create(CONFIGMAPS, config_map(namespace))
    with pytest.raises(Invalid, match="must consist of lower case"):
        await client.create(CONFIGMAPS, config_map(namespace, "Not A Name"))
    await client.patch(CONFIGMAPS, "c", {"data": {"x": "1"}}, namespace)
    with pytest.raises(Conflict):
        await client.replace(CONFIGMAPS, first)
    with pytest.raises(Conflict):
        await client.delete(CONFIGMAPS, "c", namespace, uid="other")
    assert await client.delete(CONFIGMAPS, "c", namespace)
    assert not await client.delete(CONFIGMAPS, "c", namespace)


async def test_merge_patch_and_json_patch(client: Api, namespace: str) -> None:
    await client.create(CONFIGMAPS, config_map(namespace, a="1", b="1"))
    merged = await client.patch(CONFIGMAPS, "c", {"data": {"a": None, "c": "1"}}, namespace)
    assert merged["data"] == {"b": "1", "c": "1"}
    operations = [{"op": "replace", "path": "/data/b", "value": "2"}]
    assert (await client.patch(CONFIGMAPS, "c", operations, namespace))["data"]["b"] == "2"


async def test_a_reflector_reports_added_modified_and_deleted_objects(
    client: Api, namespace: str
) -> None:
    await client.create(CONFIGMAPS, config_map(namespace, "a"))
    changes: asyncio.Queue[Change] = asyncio.Queue()
    # The controller manager adds this one to each namespace, on a busy machine seconds later.
    selectors = {"label_selector": "!skip", "field_selector": "metadata.name!=kube-root-ca.crt"}
    async with Reflector(client, CONFIGMAPS, namespace, **selectors) as reflector:
        await reflector.wait_synced()
        assert f"{namespace}/a" in reflector.items
        reflector.subscribe(changes.put_nowait)
        await client.create(CONFIGMAPS, config_map(namespace, "b"))
        await client.patch(CONFIGMAPS, "b", {"data": {"x": "1"}}, namespace)
        await client.delete(CONFIGMAPS, "b", namespace)
        async with asyncio.timeout(45):
            seen = [await changes.get() for _ in range(3)]
        assert [(c.kind, c.key) for c in seen] == [
            ("added", f"{namespace}/b"),
            ("modified", f"{namespace}/b"),
            ("deleted", f"{namespace}/b"),
        ]
        assert seen[1].object["kind"] == "ConfigMap"
        assert "managedFields" not in seen[1].object["metadata"]


@pytest.fixture(params=[SECRETS, WIDGETS], ids=lambda resource: resource.plural)
async def resource(request: pytest.FixtureRequest, client: Api) -> AsyncIterator[Resource]:
    """Secrets, and then a custom resource that exists during the test."""
    if request.param is SECRETS:
        yield SECRETS
        return
    names = {"plural": WIDGETS.plural, "singular": "widget", "kind": WIDGETS.kind}
    schema = {"openAPIV3Schema": {"type": "object"}}
    version = {"name": WIDGETS.version, "served": True, "storage": True, "schema": schema}
    spec = {"group": WIDGETS.group, "scope": "Namespaced", "names": names, "versions": [version]}
    name = f"{WIDGETS.plural}.{WIDGETS.group}"
    await client.create(CRDS, {"metadata": {"name": name}, "spec": spec})
    await until(lambda: _is_served(client), "the resource is served", seconds=60)
    yield WIDGETS
    await client.delete(CRDS, name)


async def _is_served(client: Api) -> bool:
    try:
        await client.list(WIDGETS, "default")
    except NotFound:
        return False
    return True


async def test_a_reflector_with_a_label_selector_follows_the_label(
    client: Api, namespace: str, resource: Resource
) -> None:
    """An object is added when it gets the label, and deleted when it loses it."""
    for name, labels in (("a", {"radio": "1"}), ("b", {"radio": "2"}), ("c", {})):
        metadata = {"name": name, "namespace": namespace, "labels": labels}
        await client.apply(resource, {"metadata": metadata})
    changes: asyncio.Queue[Change] = asyncio.Queue()
    async with Reflector(client, resource, namespace, label_selector="radio=1") as reflector:
        await reflector.wait_synced()
        assert set(reflector.items) == {f"{namespace}/a"}
        reflector.subscribe(changes.put_nowait)
        for name, label in (("b", "1"), ("c", "3"), ("a", None)):
            patch = {"metadata": {"labels": {"radio": label}}}
            await client.patch(resource, name, patch, namespace)
        async with asyncio.timeout(45):
            seen = [await changes.get() for _ in range(2)]
    assert [(change.kind, change.key) for change in seen] == [
        ("added", f"{namespace}/b"),
        ("deleted", f"{namespace}/a"),
    ]


async def test_a_list_returns_the_objects_of_all_pages(client: Api, namespace: str) -> None:
    names = [f"c-{n:03}" for n in range(520)]
    for start in range(0, len(names), 40):
        chunk = names[start : start + 40]
        await asyncio.gather(*(client.create(CONFIGMAPS, config_map(namespace, n)) for n in chunk))
    listed = {o["metadata"]["name"] for o in await client.list(CONFIGMAPS, namespace)}
    assert listed >= set(names)


async def test_a_repeated_event_increases_the_count(client: Api, namespace: str) -> None:
    stored = await client.create(CONFIGMAPS, config_map(namespace))
    regarding = reference({"apiVersion": "v1", "kind": "ConfigMap", **stored})
    for _ in range(3):
        assert await client.event(regarding, reason="ClaimPrepareFailed", note="because")
    (event,) = [
        e
        for e in await client.list(EVENTS, namespace)
        if e["regarding"].get("uid") == stored["metadata"]["uid"]
    ]
    assert (event["reason"], event["note"], event["type"]) == (
        "ClaimPrepareFailed",
        "because",
        "Warning",
    )
    assert event["series"]["count"] == 3


async def test_an_event_about_a_cluster_scoped_object_is_in_namespace_default(client: Api) -> None:
    node = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n", "uid": "n"}}
    assert await client.event(reference(node), reason="TaintsDropped", note="because")
    events = await client.list(EVENTS, "default", field_selector="reason=TaintsDropped")
    assert [e["regarding"]["name"] for e in events] == ["n"]
