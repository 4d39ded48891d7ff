"""When a publisher asks about a pool that it does not publish, and when it deletes that pool."""

import asyncio

import pytest
from draplugin import SlicePublisher
from draplugin.driver.slices import _ownership as ownership

from .builders import DRIVER, NODE
from .scripted import json_reply, status, stream
from .shared.waiting import until

SLICES = "/apis/resource.k8s.io/v1/resourceslices"
NODE_REFERENCE = [{"kind": "Node", "uid": "node-uid"}]


def slice_of(pool, **metadata):
    defaults = {"name": pool, "uid": pool, "resourceVersion": "1"}
    return {
        "metadata": {**defaults, "ownerReferences": NODE_REFERENCE, **metadata},
        "spec": {"driver": DRIVER, "nodeName": NODE, "pool": {"name": pool}},
    }


PLAIN = slice_of("b")
ASKED = ownership.with_question(PLAIN)
ANSWERED_HERE = ownership.with_answer(ASKED, NODE_REFERENCE)
ANSWERED_ELSEWHERE = slice_of("b", annotations={f"{DRIVER}/in-use": "0a1b-7"})
ASKED_WITHOUT_NODE = slice_of("b", annotations=ASKED["metadata"]["annotations"], ownerReferences=[])


@pytest.mark.parametrize(
    ("slice_", "changed_after", "step", "seconds"),
    [
        (PLAIN, None, "ask", 5),
        (ANSWERED_ELSEWHERE, None, "ask", 5),
        (ANSWERED_HERE, None, "ask", 5),
        (ASKED, None, "delete", 45),
        (ASKED, 5, "delete", 45),
        (ANSWERED_ELSEWHERE, 5, "ask", 30),
        (ASKED_WITHOUT_NODE, 5, "delete", 45),
        (ANSWERED_ELSEWHERE, 100, "ask", 100),
        (ANSWERED_ELSEWHERE, 86400, "ask", 600),
        (ANSWERED_HERE, 5, "ask", None),
    ],
)
def test_the_next_step_for_a_slice_that_existed_at_the_start(slice_, changed_after, step, seconds):
    sighting = ownership.observe(None, slice_, 1000, at_start=True)
    if changed_after:
        changed = {**slice_, "metadata": {**slice_["metadata"], "resourceVersion": "2"}}
        sighting = ownership.observe(sighting, changed, 1000 + changed_after, at_start=False)
    assert ownership.is_unanswered(slice_, sighting) == (step == "delete")
    assert ownership.wait_before_next_step(slice_, sighting) == seconds


@pytest.mark.parametrize("at_start", [True, False])
def test_a_refused_question_leads_to_a_deletion_only_for_a_slice_of_the_start(at_start):
    sighting = ownership.after_refusal(ownership.observe(None, PLAIN, 0, at_start=at_start))
    assert ownership.is_unanswered(PLAIN, sighting) == at_start


def test_a_question_keeps_the_reference_to_the_node_and_an_answer_restores_a_missing_one():
    assert ASKED["metadata"]["ownerReferences"] == NODE_REFERENCE
    answered = ownership.with_answer(ASKED_WITHOUT_NODE, NODE_REFERENCE)
    assert answered["metadata"]["ownerReferences"] == NODE_REFERENCE


@pytest.fixture
def serve(server, monkeypatch):
    """Let the server list these slices. The publisher waits for no answer."""
    monkeypatch.setattr(ownership, "FIRST_QUESTION", 0.01)
    monkeypatch.setattr(ownership, "ANSWER_TIMEOUT", 0.01)

    def serve(*slices):
        listed = {"items": slices, "metadata": {"resourceVersion": "1"}}
        server.on("GET", SLICES, json_reply(listed))
        server.on("WATCH", SLICES, stream(stay=20))
        return SlicePublisher(server.api(), DRIVER, NODE)

    return serve


async def test_only_an_unchanged_slice_of_the_same_owner_is_deleted(server, serve):
    foreign = ownership.with_owner(ownership.with_question(slice_of("a")), "central")
    async with serve(foreign, ASKED) as publisher:
        await publisher.publish(None)
        request, *_ = await until(lambda: server.requests_to("DELETE", f"{SLICES}/b"))
    options = server.bodies[server.requests.index(request)]
    assert options["preconditions"] == {"uid": "b", "resourceVersion": "1"}
    assert server.requests_to("DELETE", f"{SLICES}/a") == []


@pytest.mark.parametrize(
    ("reply", "is_deleted"),
    [
        (status(422, "Invalid"), True),
        (status(403, "Forbidden"), True),
        (status(409, "Conflict"), False),
        (status(503, "ServiceUnavailable"), False),
    ],
)
async def test_a_slice_is_deleted_unasked_only_if_its_owner_may_not_write_it(
    server, serve, reply, is_deleted
):
    def methods():
        return [request.method for request in server.requests if request.path == f"{SLICES}/b"]

    server.on("PUT", f"{SLICES}/b", reply)
    async with serve(PLAIN) as publisher, asyncio.timeout(45):
        await publisher.publish(None)
        await until(lambda: len(methods()) >= 2)
    assert methods()[:2] == ["PUT", "DELETE" if is_deleted else "PUT"]
