"""What keeps the next pod of a Deployment from being evicted too. api/test_evicted_pods.py has the pods."""

import asyncio
from unittest import mock

import pytest
from bluetooth_operator import names
from bluetooth_operator.kinds.resources import PERIPHERALS
from bluetooth_operator.observe.allocations import TaintSupport
from draplugin import ClaimRef
from draplugin.kube import RESOURCECLAIMS, Unavailable

from .simulation.fleet import until
from .simulation.pods import allocated_claim

pytestmark = [pytest.mark.looptime(noop_cycles=0), pytest.mark.asyncio]

REF = ClaimRef("games", "player", "uid-player")
FOR_EVER = {"key": names.TAINT_DISCONNECTED, "operator": "Exists", "effect": "NoExecute"}
LIMITED = {**FOR_EVER, "tolerationSeconds": 30}
ASLEEP, EXPIRED = {"disconnected"}, {"disconnected", "no-input-node"}


def allocate(s, *tolerations, **changes):
    claim = allocated_claim(REF, s.pad.address, s.home.name)
    claim["status"]["allocation"]["devices"]["results"][0] |= {
        "tolerations": tolerations,
        **changes,
    }
    s.server.create(RESOURCECLAIMS, claim)


def state(s):
    marks = s.fleet.status("ResourceClaim", REF.name).get("devices", [])
    return s.fleet.taints(s.home, s.name), [mark["device"] for mark in marks] == [s.name]


@pytest.mark.parametrize(
    ("tolerations", "at_once", "later"),
    [
        ([FOR_EVER], (ASLEEP, False), (ASLEEP, False)),
        ([LIMITED, FOR_EVER], (ASLEEP, False), (ASLEEP, False)),
        ([LIMITED], (ASLEEP, False), (EXPIRED, True)),
        ([LIMITED, {**LIMITED, "tolerationSeconds": 900}], (ASLEEP, False), (EXPIRED, True)),
        ([{**LIMITED, "tolerationSeconds": 0}], (EXPIRED, True), (EXPIRED, True)),
        ([], (ASLEEP, True), (ASLEEP, True)),
        ([{**FOR_EVER, "effect": ""}], (EXPIRED, True), (EXPIRED, True)),
    ],
    ids=["for ever", "both", "limited", "two limits", "zero", "none", "without an effect"],
)
async def test_the_taints_and_the_mark_follow_the_toleration_and_end_when_the_pad_returns(
    story, tolerations, at_once, later
):
    s = await story()
    allocate(s, *tolerations)
    await asyncio.sleep(60)
    s.fleet.sleep(s.pad)
    await asyncio.sleep(26)
    assert state(s) == at_once
    await asyncio.sleep(2.5)
    assert state(s) == (at_once[0], later[1]), "the mark precedes the eviction"
    await asyncio.sleep(2.5)
    assert state(s) == later
    s.fleet.wake(s.pad)
    await asyncio.sleep(3)
    assert state(s) == (set(), False)


@pytest.mark.parametrize(
    ("toleration", "later"), [(FOR_EVER, (ASLEEP, False)), (LIMITED, (EXPIRED, True))]
)
async def test_after_an_upgrade_to_1_38_a_toleration_needs_no_effect(story, toleration, later):
    s = await story()
    s.server.minor_version = "38"
    allocate(s, {**toleration, "effect": ""})
    await asyncio.sleep(61)
    s.fleet.sleep(s.pad)
    await asyncio.sleep(20)
    assert state(s) == (ASLEEP, False)
    await s.home.kill()
    s.home.start()
    await asyncio.sleep(60)
    assert state(s) == later


async def test_the_second_taint_outlasts_the_claim_and_the_operator(story):
    """The claim is never prepared: its pod is evicted as soon as it is scheduled."""
    s = await story()
    s.fleet.sleep(s.pad)
    await asyncio.sleep(600)
    allocate(s, LIMITED)
    await asyncio.sleep(1)
    s.server.delete(RESOURCECLAIMS, REF.name)
    await s.home.kill()
    s.home.start()
    await asyncio.sleep(120)
    assert state(s) == (EXPIRED, False)
    assert "run out" in s.fleet.condition("Peripheral", s.name, "Ready")["message"]


@pytest.mark.parametrize("other", [{"driver": "gpu.example.com"}, {"pool": "elsewhere"}], ids=str)
async def test_the_claims_of_other_drivers_and_nodes_are_left_alone(story, other):
    s = await story()
    allocate(s, LIMITED, **other)
    before = s.server.stored["ResourceClaim", REF.name]
    s.fleet.sleep(s.pad)
    await asyncio.sleep(120)
    assert (state(s), s.server.stored["ResourceClaim", REF.name]) == ((ASLEEP, False), before)


async def test_a_pod_that_has_ended_is_listed_until_its_claim_has_released_the_device(story):
    s = await story()
    allocate(s, FOR_EVER)
    await asyncio.sleep(10)
    assert "pods" not in s.fleet.status("Peripheral", s.name)
    await s.home.kubelet.prepare(REF)
    await asyncio.sleep(10)

    await s.home.kubelet.unprepare(REF)
    await asyncio.sleep(10)
    status = s.fleet.status("Peripheral", s.name)
    assert (status.get("claims"), status["pods"]) == (None, ["games/player"])

    s.server.delete(RESOURCECLAIMS, REF.name)
    await asyncio.sleep(10)
    assert "pods" not in s.fleet.status("Peripheral", s.name)


async def test_a_mark_that_cannot_be_written_does_not_delay_the_taint(story, monkeypatch):
    s = await story()
    allocate(s, FOR_EVER)
    await s.home.kubelet.prepare(REF)
    await asyncio.sleep(10)
    assert s.fleet.status("Peripheral", s.name)["pods"] == ["games/player"]

    with monkeypatch.context() as patch:
        patch.setattr("bluetooth_operator.act.api.calls.marks_manifest", lambda *_: 1 / 0)
        s.server.delete(PERIPHERALS, s.name)
        await asyncio.sleep(1)
        assert "node-moved" in state(s)[0]
    await asyncio.sleep(10)
    assert state(s)[1]


async def test_the_mark_is_in_time_if_the_slice_is_written_late(story, monkeypatch):
    s = await story()
    allocate(s, LIMITED)
    await asyncio.sleep(60)
    with monkeypatch.context() as patch:
        patch.setattr(s.server, "put", mock.Mock(side_effect=Unavailable("busy")))
        s.fleet.sleep(s.pad)
        await asyncio.sleep(8)
    assert await until(lambda: state(s) == (ASLEEP, False), 30)
    await asyncio.sleep(31)
    assert state(s) == (EXPIRED, True)


async def test_a_server_that_has_dropped_a_taint_is_not_trusted_until_it_keeps_one():
    support, seen = TaintSupport(), [(False, False), (True, False), (False, False), (False, True)]
    kept = [support.observe(has_dropped=dropped, has_some=some) for dropped, some in seen]
    assert kept == [True, False, False, True]
