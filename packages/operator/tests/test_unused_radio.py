"""An unused radio pairs nothing, is neither probed nor reset, and raises no alert."""

import asyncio
import socket
from dataclasses import replace
from unittest.mock import AsyncMock, Mock

import pytest
from bluetooth_operator.doctor import radio_checks
from bluetooth_operator.doctor.facts import Cluster, Facts, NodeFiles
from bluetooth_operator.kinds.resources import ADAPTERS
from bluetooth_operator.plan.actions import Reset, SetPowered, WriteStatus
from bluetooth_operator.plan.pairing.open_request_limit import _is_counted
from bluetooth_operator.plan.plan import plan
from bluetooth_operator.plan.radio_ownership import used_radios
from bluetooth_operator.plan.radios.adapters import adapters
from bluetooth_operator.plan.radios.restart_pending_condition import waiting_reset
from bluetooth_operator.world import LeFaults
from bluezclient import _hci
from bluezclient.kernel import (
    Block,
    KernelRadio,
    _links,
    _probe,
    _radios,
    _watch,
    unresponsive_radios,
)

from .conftest import PAD, RADIO, Build
from .test_metrics import scraped
from .test_pairing_requests import open_request, short, status_of
from .test_radio_faults import HUNG, UP, resets
from .wiring import new_metrics

BUILD = Build()
BLOCKED = {"adapter": BUILD.radio(powered=False, power_state="off-blocked")}
STALLED = {"le_faults": LeFaults(stalled_radios=frozenset({RADIO}))}
NEW = {"requests": [BUILD.request_object()]}
used_and_unused = pytest.mark.parametrize("unused", [False, True])


def world_with(unused, requests=(), bonds=(), **facts):
    adapter = BUILD.adapter_object() | {"spec": {"unused": unused}}
    cluster = BUILD.cluster(adapters=[adapter], requests=requests, bonds=bonds)
    return BUILD.world(cluster=cluster, **facts)


def written(world):
    (write,) = (action for action in adapters(world) if isinstance(action, WriteStatus))
    return write


ONLY_IF_USED = {
    "an alert about rfkill": (BLOCKED, lambda world: plan(world).problem),
    "an alert about unplugging": ({"adapter": None}, lambda world: plan(world).problem),
    "a warning event": (BLOCKED, lambda world: written(world).events[0].warning),
    "a reset after a hang": ({"radio_faults": HUNG}, resets),
    "a reset after a stall": (STALLED, lambda world: Reset(RADIO) in plan(world).actions),
    "a pending reset": (
        {**STALLED, "device": BUILD.pad(), "prepared": (BUILD.claim(),)},
        lambda world: waiting_reset(world, RADIO),
    ),
    "a new request opens": (NEW, lambda world: status_of(world).phase == "Open"),
    "a new request delays others": (NEW, lambda world: _is_counted(world, *world.objects.requests)),
    "a window stays open": ({"requests": [open_request(BUILD)]}, lambda world: plan(world).windows),
}


@used_and_unused
@pytest.mark.parametrize(("facts", "happens"), ONLY_IF_USED.values(), ids=ONLY_IF_USED)
def test_what_happens_only_to_a_used_radio(facts, happens, unused):
    assert bool(happens(world_with(unused, **facts))) is not unused


@pytest.mark.parametrize(
    ("facts", "reason"),
    [({}, "AdapterUnused"), (BLOCKED, "AdapterUnused"), ({"adapter": None}, "AdapterRemoved")],
)
def test_the_reason_of_the_adapter(facts, reason):
    assert written(world_with(True, **facts)).status.conditions[0].reason == reason


@pytest.mark.parametrize("powered", [False, True])
def test_its_power_keys_and_devices_are_treated_as_before(powered):
    def without_adapter_status(unused):
        radio = BUILD.radio(powered=powered)
        whole = plan(world_with(unused, bonds=[BUILD.stored()], device=BUILD.pad(), adapter=radio))
        kept = [action for action in whole.actions if getattr(action, "resource", "") != ADAPTERS]
        return replace(whole, actions=kept, problem=None)

    assert without_adapter_status(True) == without_adapter_status(False)


@pytest.mark.parametrize("waiting", [BUILD.request_object(), open_request(BUILD)])
def test_a_request_says_why_it_waits(waiting):
    assert short(status_of(world_with(True, [waiting])))[1] == "AdapterUnused"


def test_a_request_that_has_just_paired_its_device_goes_on():
    request = open_request(BUILD, PAD.colons, peripheral=PAD.dashes)
    world = world_with(True, [request], [BUILD.stored()], device=BUILD.pad())
    assert short(status_of(world))[1] == "SavingBond"


def test_a_radio_is_not_probed_before_its_adapter_has_been_read():
    assert not used_radios(BUILD.world(cluster=None))


@used_and_unused
@pytest.mark.looptime
async def test_the_running_operator_probes_only_a_used_radio(node, monkeypatch, unused):
    probe = Mock()
    monkeypatch.setattr(_hci, "open_socket", socket.socket)
    monkeypatch.setattr(_radios, "read_radios", lambda _: [UP])
    monkeypatch.setattr(_links, "is_connecting", lambda *_: False)
    monkeypatch.setattr(_watch, "Probe", probe)
    node.server.create(ADAPTERS, {"metadata": {"name": RADIO.dashes}, "spec": {"unused": unused}})
    await node.run(asyncio.sleep(150), kill_at=None)  # seconds of a virtual clock
    assert probe.called is not unused


@used_and_unused
async def test_a_failure_to_switch_it_on_is_not_counted(unused):
    metrics = new_metrics()
    metrics.observing(lambda: world_with(unused))()
    with pytest.raises(TimeoutError):
        await metrics.executing(AsyncMock(side_effect=TimeoutError))(SetPowered(RADIO, True))
    assert bool(scraped(metrics, "bluetooth_actions_total")) is not unused


@pytest.mark.parametrize(("marked", "status"), [({RADIO}, "ok"), ({PAD}, "problem")])
async def test_doctor_neither_probes_it_nor_reports_its_faults(monkeypatch, marked, status):
    monkeypatch.setattr(_radios, "read_all", lambda: {0: UP})
    monkeypatch.setattr(_probe, "_is_unresponsive", AsyncMock(return_value=True))
    assert bool(await unresponsive_radios(marked)) is (status == "problem")
    facts = Facts(
        node="desk",
        radios=(KernelRadio(index=0, address=RADIO),),
        radio_states={0: UP},
        unresponsive={0},
        files=NodeFiles(blocks=(Block(radio="hci0", soft=True),)),
        cluster=Cluster(unused=marked),
    )
    findings = (*radio_checks.radios(facts), *radio_checks.rfkill(facts))
    assert [finding.status for finding in findings] == [status, status]
