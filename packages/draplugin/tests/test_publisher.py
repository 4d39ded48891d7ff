"""How SlicePublisher handles errors of the API server.

tests/api test the published slices with a real API server.
"""

from __future__ import annotations

import asyncio
import json
from collections.abc import Sequence
from typing import Any

import pytest
from aiohttp import web
from draplugin import Device, SlicePublisher
from draplugin.driver.slices._plan import split
from draplugin.kube import Backoff

from .builders import DRIVER, NODE
from .scripted import ScriptedServer, status, stream
from .shared.waiting import until

SLICES = "/apis/resource.k8s.io/v1/resourceslices"
NODE_PATH = f"/api/v1/nodes/{NODE}"


def stored(*devices: str) -> dict[str, Any]:
    """Return the slice as the server stores it."""
    spec = {
        "driver": DRIVER,
        "nodeName": NODE,
        "pool": {"name": NODE, "generation": 1, "resourceSliceCount": 1},
        "devices": [{"name": name} for name in devices],
    }
    owner = {"apiVersion": "v1", "kind": "Node", "name": NODE, "uid": "node-uid"}
    metadata = {"name": f"{NODE}-{DRIVER}", "resourceVersion": "7", "uid": "slice-uid"}
    return {"metadata": {**metadata, "ownerReferences": [owner]}, "spec": spec}


class Slices:
    """Replies for ResourceSlices: a list and a watch that have the slice once it is created."""

    def __init__(self, server: ScriptedServer, posts: Sequence[Any], *devices: str) -> None:
        self.server, self.created = server, asyncio.Event()
        self.object = stored(*devices)
        server.set_object(NODE_PATH, {"metadata": {"name": NODE, "uid": "node-uid"}})
        server.on("GET", SLICES, self.list)
        server.on("POST", SLICES, *posts, self.create)
        server.on("WATCH", SLICES, self.watch, stream(stay=20))

    async def list(self, request: web.Request) -> web.StreamResponse:
        is_created = self.created.is_set()
        metadata = {"resourceVersion": "7" if is_created else "5"}
        return web.json_response({"items": [self.object] * is_created, "metadata": metadata})

    async def create(self, request: web.Request) -> web.StreamResponse:
        self.created.set()
        return web.json_response(self.object, status=201)

    async def watch(self, request: web.Request) -> web.StreamResponse:
        response = web.StreamResponse()
        await response.prepare(request)
        await self.created.wait()
        event = {"type": "ADDED", "object": self.object}
        await response.write(json.dumps(event).encode() + b"\n")
        await asyncio.sleep(20)
        return response

    def publisher(self) -> SlicePublisher:
        return SlicePublisher(
            self.server.api(), DRIVER, NODE, backoff=Backoff(minimum=0.01, maximum=0.05)
        )


@pytest.mark.parametrize(
    "fault",
    [
        status(503, "ServiceUnavailable"),
        status(500, "InternalError"),
        status(429, "TooManyRequests"),
        status(403, "Forbidden"),
    ],
)
async def test_a_failed_write_is_retried_until_it_succeeds(
    server: ScriptedServer, fault: Any
) -> None:
    slices = Slices(server, [fault, fault, fault], "a")
    async with slices.publisher() as publisher, asyncio.timeout(45):
        publication = await publisher.publish([Device("a")])
    assert publication.complete
    assert publication.problem == ""
    assert len(server.requests_to("POST", SLICES)) == 4


async def test_a_device_can_be_removed_while_the_server_rejects_it(
    server: ScriptedServer,
) -> None:
    slices = Slices(server, [], "b")
    publisher = slices.publisher()

    async def refuse(_: web.Request) -> web.StreamResponse:
        publisher.set_devices([Device("b")])
        causes = [{"field": "spec.devices[0].attributes[x]"}]
        body = {"code": 422, "reason": "Invalid", "message": "no", "details": {"causes": causes}}
        return web.json_response(body, status=422)

    server.on("POST", SLICES, refuse, slices.create)
    async with publisher, asyncio.timeout(45):
        publisher.set_devices([Device("a", {"x": 1})])
        await slices.created.wait()
        publication = await publisher.publish([Device("b")])
    assert (publication.complete, publication.omissions) == (True, ())


async def test_an_internal_error_is_logged_and_retried(
    server: ScriptedServer, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    slices = Slices(server, [], "a")
    original, faults = split, [ZeroDivisionError("broken")]

    def faulty(*arguments: Any) -> Any:
        if faults:
            raise faults.pop()
        return original(*arguments)

    monkeypatch.setattr("draplugin.driver.slices._publisher.split", faulty)
    async with slices.publisher() as publisher, asyncio.timeout(45):
        publication = await publisher.publish([Device("a")])
    assert (publication.complete, publication.problem) == (True, "")
    assert "ZeroDivisionError: broken" in caplog.text


async def test_the_publication_contains_the_current_error(server: ScriptedServer) -> None:
    slices = Slices(server, [status(403, "Forbidden", "no rule")] * 10_000, "a")
    async with slices.publisher() as publisher:
        publisher.set_devices([Device("a")])
        await until(lambda: publisher.publication.problem == "no rule")
        assert not publisher.publication.complete


async def test_the_publication_contains_the_error_of_the_watch(server: ScriptedServer) -> None:
    server.on("GET", SLICES, status(403, "Forbidden", "may not list"))
    async with SlicePublisher(server.api(), DRIVER, NODE) as publisher:
        publisher.set_devices([Device("a")])
        await until(lambda: "may not list" in publisher.publication.problem)


async def test_slices_have_no_owner_if_the_node_cannot_be_read(
    server: ScriptedServer, caplog: pytest.LogCaptureFixture
) -> None:
    slices = Slices(server, [], "a")
    server.on("GET", NODE_PATH, status(403, "Forbidden"))
    async with slices.publisher() as publisher, asyncio.timeout(45):
        await publisher.publish([Device("a")])
    (request,) = server.requests_to("POST", SLICES)
    assert "ownerReferences" not in server.bodies[server.requests.index(request)]["metadata"]
    assert caplog.text.count("without an owner") == 1


async def test_nothing_is_written_before_devices_are_set(server: ScriptedServer) -> None:
    slices = Slices(server, [], "a")
    async with slices.publisher():
        await until(lambda: server.requests_to("WATCH", SLICES))
        await asyncio.sleep(0.05)
    assert server.requests_to("POST", SLICES) == []


async def test_an_omitted_device_is_logged_once(
    server: ScriptedServer, caplog: pytest.LogCaptureFixture
) -> None:
    slices = Slices(server, [], "a")
    async with slices.publisher() as publisher, asyncio.timeout(45):
        for number in range(3):
            publication = await publisher.publish([Device("a"), Device(f"Bad{number % 1}")])
    assert [omission.device for omission in publication.omissions] == ["Bad0"]
    assert caplog.text.count("Bad0") <= 2
    assert caplog.text.count("not published") == 1
