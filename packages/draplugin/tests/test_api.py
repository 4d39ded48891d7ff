"""Requests of the API client and the exceptions for its errors, over real HTTP connections."""

from __future__ import annotations

import asyncio
import json
from typing import Any

import pytest
from draplugin.kube import (
    EVENTS,
    NODES,
    RESOURCECLAIMS,
    RESOURCESLICES,
    SECRETS,
    AlreadyExists,
    ApiError,
    Change,
    Conflict,
    Forbidden,
    Gone,
    Invalid,
    NotFound,
    Reflector,
    Resource,
    Unauthorized,
    Unavailable,
    key_of,
    reference,
)
from draplugin.kube._transport import _encode

from .builders import claim_object, ref
from .scripted import ScriptedServer, drop_connection, json_reply, status, stream

NODE = "/api/v1/nodes/n"
SECRET_LIST = "/api/v1/namespaces/ns/secrets"


def item(name: str, version: str = "1", **more: Any) -> dict[str, Any]:
    return {"metadata": {"name": name, "namespace": "ns", "resourceVersion": version, **more}}


@pytest.mark.parametrize(
    ("code", "reason", "kind"),
    [
        (400, "BadRequest", Invalid),
        (401, "Unauthorized", Unauthorized),
        (403, "Forbidden", Forbidden),
        (404, "NotFound", NotFound),
        (409, "AlreadyExists", AlreadyExists),
        (409, "Conflict", Conflict),
        (410, "Expired", Gone),
        (413, "RequestEntityTooLarge", Invalid),
        (415, "UnsupportedMediaType", Invalid),
        (422, "Invalid", Invalid),
        (429, "TooManyRequests", Unavailable),
        (500, "InternalError", Unavailable),
        (503, "ServiceUnavailable", Unavailable),
        (504, "", Unavailable),
    ],
)
async def test_error_responses_raise_their_own_exceptions(
    server: ScriptedServer, code: int, reason: str, kind: type[ApiError]
) -> None:
    server.on("GET", NODE, status(code, reason, "because"))
    with pytest.raises(ApiError) as error:
        await server.api().get(NODES, "n")
    assert type(error.value) is kind
    assert (error.value.status, error.value.reason, str(error.value)) == (code, reason, "because")


async def test_retry_after_is_available_from_exception(server: ScriptedServer) -> None:
    server.on("GET", NODE, status(429, "TooManyRequests", **{"Retry-After": "7"}))
    with pytest.raises(Unavailable) as error:
        await server.api().get(NODES, "n")
    assert error.value.retry_after == 7.0


async def test_error_response_without_status_object_raises_unavailable(
    server: ScriptedServer,
) -> None:
    server.on("GET", NODE, json_reply("<html>bad gateway</html>", 502))
    with pytest.raises(Unavailable, match="bad gateway"):
        await server.api().get(NODES, "n")


async def test_broken_connection_raises_unavailable(server: ScriptedServer) -> None:
    server.on("GET", NODE, drop_connection())
    with pytest.raises(Unavailable, match=NODE):
        await server.api().get(NODES, "n")


async def test_refused_connection_raises_unavailable(server: ScriptedServer) -> None:
    api = server.api()
    assert server._runner is not None
    await server._runner.cleanup()
    with pytest.raises(Unavailable, match=NODE):
        await api.get(NODES, "n")


async def test_watch_without_events_after_its_timeout_raises_unavailable(
    server: ScriptedServer, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A half-open connection: the peer is gone, but has not closed the connection.

    The loop's clock jumps past the timeout after the event, however long the event took to arrive.
    """
    loop = asyncio.get_running_loop()
    real_time = loop.time
    server.on("WATCH", SECRET_LIST, stream({"type": "ADDED", "object": item("a")}, stay=610))
    seen = []

    async def follow() -> None:
        async with server.api().watch(SECRETS, "ns", [], timeout=600) as events:
            async for kind, obj in events:
                seen.append((kind, key_of(obj)))
                monkeypatch.setattr(loop, "time", lambda: real_time() + 601)

    with pytest.raises(Unavailable, match="TimeoutError"):
        await follow()
    assert seen == [("ADDED", "ns/a")]


async def test_missing_response_raises_unavailable_after_timeout(
    server: ScriptedServer,
) -> None:
    server.on("GET", NODE, stream(stay=5))
    with pytest.raises(Unavailable):
        await server.api(timeout=0.2).get(NODES, "n")


async def test_apply_sends_field_manager_force_and_kind(
    server: ScriptedServer,
) -> None:
    server.on("PATCH", f"{SECRET_LIST}/s", json_reply(item("s")))
    await server.api().apply(SECRETS, item("s"), manager="me")
    (request,) = server.requests_to("PATCH", f"{SECRET_LIST}/s")
    assert dict(request.query) == {"fieldManager": "me", "force": "true"}
    assert request.content_type == "application/apply-patch+yaml"
    assert server.bodies[-1] == {"apiVersion": "v1", "kind": "Secret", **item("s")}


async def test_apply_status_uses_subresource(server: ScriptedServer) -> None:
    server.on("PATCH", f"{SECRET_LIST}/s/status", json_reply(item("s")))
    await server.api().apply_status(SECRETS, item("s"))
    assert len(server.requests_to("PATCH", f"{SECRET_LIST}/s/status")) == 1


@pytest.mark.parametrize(
    ("patch", "content_type"),
    [
        ({"data": None}, "application/merge-patch+json"),
        ([{"op": "remove", "path": "/data"}], "application/json-patch+json"),
    ],
)
async def test_patch_type_depends_on_type_of_body(
    server: ScriptedServer, patch: Any, content_type: str
) -> None:
    server.on("PATCH", f"{SECRET_LIST}/s", json_reply(item("s")))
    await server.api().patch(SECRETS, "s", patch, "ns")
    (request,) = server.requests_to("PATCH", f"{SECRET_LIST}/s")
    assert request.content_type == content_type
    assert server.bodies[-1] == patch


async def test_list_reads_all_pages_without_managed_fields(
    server: ScriptedServer,
) -> None:
    first = {"items": [item("a", managedFields=[{}])], "metadata": {"continue": "t"}}
    last = {"items": [item("b")], "metadata": {"resourceVersion": "9"}}
    server.on("GET", SECRET_LIST, json_reply(first), json_reply(last))
    items, version = await server.api().list_with_version(SECRETS, "ns", [("labelSelector", "a=b")])
    assert [(key_of(i), i["kind"], "managedFields" in i["metadata"]) for i in items] == [
        ("ns/a", "Secret", False),
        ("ns/b", "Secret", False),
    ]
    assert version == "9"
    queries = [dict(request.query) for request in server.requests_to("GET", SECRET_LIST)]
    assert queries == [
        {"limit": "500", "labelSelector": "a=b"},
        {"limit": "500", "labelSelector": "a=b", "continue": "t"},
    ]


async def test_delete_returns_whether_object_existed(server: ScriptedServer) -> None:
    api = server.api()
    server.on("DELETE", f"{SECRET_LIST}/s", json_reply({}), status(404, "NotFound"))
    assert await api.delete(SECRETS, "s", "ns", uid="u")
    assert server.bodies[-1]["preconditions"] == {"uid": "u"}
    assert not await api.delete(SECRETS, "s", "ns")


@pytest.mark.parametrize("name", ["..", ".", "", "a/b", "a?b", "ä#"])
async def test_object_name_cannot_change_request_path(server: ScriptedServer, name: str) -> None:
    with pytest.raises((ValueError, NotFound)):
        await server.api().get(NODES, name)
    assert all(r.path.startswith("/api/v1/nodes/") for r in server.requests)
    assert all("/" not in r.raw_path.removeprefix("/api/v1/nodes/") for r in server.requests)


async def test_namespaced_object_needs_namespace(server: ScriptedServer) -> None:
    with pytest.raises(ValueError, match="namespace is needed"):
        await server.api().get(SECRETS, "s")


async def test_api_version_is_negotiated_again_when_no_longer_served(
    server: ScriptedServer,
) -> None:
    claim = claim_object(ref(), "cookie-1")
    direct = {**claim, "apiVersion": "resource.k8s.io/v1beta1"}
    direct["spec"] = {"devices": {"requests": [{"name": "cookie", "deviceClassName": "fortune"}]}}
    old = "/apis/resource.k8s.io/v1beta1/namespaces/default/resourceclaims/claim-1"
    api = server.api()
    assert await api.dra_version() == "v1"
    server.on("GET", "/apis/resource.k8s.io", json_reply({"versions": [{"version": "v1beta1"}]}))
    server.on("GET", old.replace("v1beta1", "v1"), json_reply("404 page not found", 404))
    server.set_object(old, direct)
    assert await api.get(RESOURCECLAIMS, "claim-1", "default") == claim
    assert await api.dra_version() == "v1beta1"


async def test_listed_objects_of_an_old_server_have_the_form_of_v1(server: ScriptedServer) -> None:
    requests = [{"name": "pad", "deviceClassName": "gamepad"}]
    old = {"metadata": {"name": "c"}, "spec": {"devices": {"requests": requests}}}
    page = {
        "apiVersion": "resource.k8s.io/v1beta1",
        "kind": "ResourceClaimList",
        "metadata": {"resourceVersion": "1"},
        "items": [old],
    }
    server.on("GET", "/apis/resource.k8s.io", json_reply({"versions": [{"version": "v1beta1"}]}))
    server.on("GET", "/apis/resource.k8s.io/v1beta1/resourceclaims", json_reply(page))
    (listed,) = await server.api().list(RESOURCECLAIMS)
    assert listed["apiVersion"] == "resource.k8s.io/v1"
    assert listed["spec"]["devices"]["requests"] == [
        {"name": "pad", "exactly": {"deviceClassName": "gamepad"}}
    ]


async def test_watch_continues_with_new_api_version(
    server: ScriptedServer,
) -> None:
    """The cluster is upgraded while the driver only watches and sends no other requests."""
    old = "/apis/resource.k8s.io/v1beta1/resourceslices"
    new = old.replace("v1beta1", "v1")
    server.on(
        "GET",
        "/apis/resource.k8s.io",
        json_reply({"versions": [{"version": "v1beta1"}]}),
        json_reply({"versions": [{"version": "v1"}]}),
    )
    server.on("GET", old, json_reply({"items": [], "metadata": {"resourceVersion": "5"}}))
    server.on("WATCH", old, json_reply("404 page not found", 404))
    metadata = {"name": "s", "resourceVersion": "6"}
    event = {"type": "ADDED", "object": {"metadata": metadata, "spec": {"devices": []}}}
    server.on("WATCH", new, stream(event, stay=3))
    seen: asyncio.Queue[Change] = asyncio.Queue()
    async with Reflector(server.api(), RESOURCESLICES) as reflector:
        reflector.subscribe(seen.put_nowait)
        assert (await seen.get()).key == "s"
    assert [r.query["resourceVersion"] for r in server.requests_to("WATCH", new)] == ["5"]


async def test_server_without_supported_api_version_raises_not_found(
    server: ScriptedServer,
) -> None:
    server.on("GET", "/apis/resource.k8s.io", json_reply({"versions": [{"version": "v9"}]}))
    with pytest.raises(NotFound, match=r"serves resource.k8s.io v9; one of v1, v1beta2, v1beta1"):
        await server.api().list(RESOURCESLICES)


GROUP = "/apis/resource.k8s.io"
RULES = Resource("resource.k8s.io", "v1", "devicetaintrules", "DeviceTaintRule", namespaced=False)


def serve_rules(server: ScriptedServer, served: str | None) -> None:
    """Serve three versions of the group, of which only `served` has DeviceTaintRules."""
    versions = ("v1", "v1beta2", "v1alpha3")
    server.set_object(GROUP, {"versions": [{"version": version} for version in versions]})
    for version in versions:
        names = ["resourceslices", *["devicetaintrules"] * (version == served)]
        server.set_object(f"{GROUP}/{version}", {"resources": [{"name": name} for name in names]})
        server.set_object(f"{GROUP}/{version}/resourceslices", {"items": []})
        rules = json_reply({"items": [item(version)]})
        reply = rules if version == served else status(404, "NotFound")
        server.on("GET", f"{GROUP}/{version}/devicetaintrules", reply)


@pytest.mark.parametrize("version", ["v1", "v1beta2", "v1alpha3"])
async def test_each_kind_is_read_in_the_version_that_has_it(server, version):
    serve_rules(server, version)
    api = server.api()
    (rule,) = await api.list(RULES)
    assert (rule["metadata"]["name"], rule["apiVersion"]) == (version, "resource.k8s.io/v1")
    server.requests.clear()
    await api.list(RULES)
    await api.list(RESOURCESLICES)
    assert [request.path for request in server.requests] == [
        f"{GROUP}/{version}/devicetaintrules",
        GROUP,
        f"{GROUP}/v1/resourceslices",
    ]


async def test_the_version_of_a_kind_follows_the_upgrades_of_the_server(server):
    api = server.api()
    serve_rules(server, None)
    with pytest.raises(NotFound, match="does not serve devicetaintrules"):
        await api.list(RULES)
    for version in ("v1alpha3", "v1"):
        serve_rules(server, version)
        assert [rule["metadata"]["name"] for rule in await api.list(RULES)] == [version]


async def test_a_missing_object_does_not_repeat_the_discovery(server):
    serve_rules(server, "v1")
    missing = {"code": 404, "reason": "NotFound", "details": {"name": "r"}}
    server.on("GET", f"{GROUP}/v1/devicetaintrules/r", json_reply(missing, 404))
    with pytest.raises(NotFound):
        await server.api().get(RULES, "r")
    assert len(server.requests_to("GET", GROUP)) == 1


EVENT_LIST = "/apis/events.k8s.io/v1/namespaces/ns/events"


async def test_event_has_object_and_reporting_controller(server: ScriptedServer) -> None:
    server.on("POST", EVENT_LIST, json_reply({}, 201))
    obj = {"apiVersion": "v1", "kind": "Secret", **item("s", uid="u")}
    assert await server.api().event(reference(obj), reason="Stored", note="n" * 2000, type="Normal")
    body = server.bodies[-1]
    assert body["regarding"] == {
        "apiVersion": "v1",
        "kind": "Secret",
        "namespace": "ns",
        "name": "s",
        "uid": "u",
    }
    assert (body["reason"], body["type"], body["action"]) == ("Stored", "Normal", "Stored")
    assert body["reportingController"] == "draplugin"
    assert len(body["note"].encode()) <= 1024


async def test_repeated_event_increments_series_count(server: ScriptedServer) -> None:
    obj = {"apiVersion": "v1", "kind": "Secret", **item("s", uid="u")}
    server.on("POST", EVENT_LIST, json_reply({}, 201), status(409, "AlreadyExists"))
    api = server.api()
    await api.event(reference(obj), reason="Stored", note="n")
    name = server.bodies[-1]["metadata"]["name"]
    server.on("GET", f"{EVENT_LIST}/{name}", json_reply({"metadata": {"name": name}}))
    server.on("PATCH", f"{EVENT_LIST}/{name}", json_reply({}))
    assert await api.event(reference(obj), reason="Stored", note="n")
    assert server.bodies[-1]["series"]["count"] == 2


async def test_refused_event_raises_no_error(server: ScriptedServer) -> None:
    server.on("POST", EVENT_LIST, status(403, "Forbidden"))
    assert not await server.api().event({"name": "s", "namespace": "ns"}, reason="R", note="n")
    assert EVENTS.group == "events.k8s.io"


async def test_watch_supports_object_of_five_megabytes(server: ScriptedServer) -> None:
    big = item("big", "6", annotations={"x": "y" * 5_000_000})
    line = json.dumps({"type": "ADDED", "object": big}).encode() + b"\n"
    server.on("GET", SECRET_LIST, json_reply({"items": [], "metadata": {"resourceVersion": "5"}}))
    server.on("WATCH", SECRET_LIST, stream(line[:3_000_000], line[3_000_000:], stay=3))
    seen: asyncio.Queue[Change] = asyncio.Queue()
    async with Reflector(server.api(), SECRETS, "ns") as reflector:
        reflector.subscribe(seen.put_nowait)
        change = await seen.get()
    assert len(change.object["metadata"]["annotations"]["x"]) == 5_000_000
    assert reflector.problem is None


BROKEN = [
    pytest.param(stream(b'{"type": "ADDED", "obj', cut=True), id="incomplete line"),
    pytest.param(stream(b"not json\n"), id="invalid JSON"),
    pytest.param(stream(b'{"type": "ADDED"}\n'), id="event without object"),
    pytest.param(stream(b"[]\n"), id="list instead of event"),
    pytest.param(status(500, "InternalError"), id="status 500"),
    # Twice, because aiohttp retries a GET once if its keep-alive connection was closed.
    pytest.param([drop_connection(), drop_connection()], id="connection closed"),
]


@pytest.mark.parametrize("broken", BROKEN)
async def test_broken_watch_is_resumed(server: ScriptedServer, broken: Any) -> None:
    event = {"type": "ADDED", "object": item("a", "6")}
    server.on("GET", SECRET_LIST, json_reply({"items": [], "metadata": {"resourceVersion": "5"}}))
    first = broken if isinstance(broken, list) else [broken]
    server.on("WATCH", SECRET_LIST, *first, stream(event, stay=3))
    seen: asyncio.Queue[Change] = asyncio.Queue()
    async with Reflector(server.api(), SECRETS, "ns") as reflector:
        reflector.subscribe(seen.put_nowait)
        assert (await seen.get()).key == "ns/a"
    assert len(server.requests_to("GET", SECRET_LIST)) == 1


@pytest.mark.parametrize(
    ("body", "sent"),
    [
        ({"b": [1, 2], "a": None}, b'{"a":null,"b":[1,2]}'),
        ({"a": "ë<&>"}, '{"a":"ë\\u003c\\u0026\\u003e"}'.encode()),
        ({"a": 1, 80: 2}, b'{"80":2,"a":1}'),
        ({"a": "\udc80"}, b'{"a":"\\udc80"}'),
    ],
    ids=["order and spaces", "escapes", "keys of two types", "lone surrogate"],
)
def test_a_body_is_spelled_as_the_api_server_spells_it(body, sent):
    assert _encode(body) == sent
