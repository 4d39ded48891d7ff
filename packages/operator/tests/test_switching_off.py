"""Which devices the operator disconnects, and that it does not call them back at once."""

import asyncio
from dataclasses import replace

import pytest
from bluetooth_operator import names
from bluetooth_operator.kinds.resource_claim import allocated_claim
from bluetooth_operator.kinds.resources import PERIPHERALS
from bluetooth_operator.observe.releases import Releases
from bluetooth_operator.plan.actions import Call, SwitchOff
from bluetooth_operator.plan.claims.faults import despite_faults
from bluetooth_operator.plan.claims.relay_state import desired_state
from bluetooth_operator.plan.claims.switching_off import switching_off
from bluetooth_operator.plan.controllers.connected_condition import PAUSE
from bluetooth_operator.plan.plan import plan
from bluetooth_operator.plan.usage.connecting import connections
from bluetooth_operator.plan.usage.le_kernel_entries import le_devices
from bluetooth_operator.settings.validation import Settings, check
from bluetooth_operator.world import Preparation, SwitchedOff
from bluezclient import Reason
from uinputrelay import Observed, PeripheralState

from . import test_loans
from .conftest import NOW, PAD, RADIO, REMOTE_NODE
from .simulation.fleet import until
from .test_le_devices import LE
from .test_peripherals import status_of


def world_of(build, device=(), spec=(), default=None, node=None, since=NOW - 3600, **changes):
    mirror = build.mirror(node or build.pad_node)
    facts = {
        "device": build.pad(**dict(device)),
        "cluster": build.cluster(
            peripherals=[build.peripheral_object(**dict(spec))], bonds=[build.stored()]
        ),
        "relay": Observed((PeripheralState(PAD.colons, (mirror,), idle=True),)),
        "settings": Settings(gamepad_idle_timeout=default),
        "reason": Reason.CONNECTED,
    }
    return build.world(since=since, **facts | changes)


OWN, UNKNOWN = {"idleTimeoutSeconds": 600}, {"class_of_device": None}
# The device, its spec, the default, its input node -> the time after which it is disconnected.
TIMEOUTS = {
    "nothing is set, and the claims are unknown": ({}, {}, None, None, 0),
    "the default": ({}, {}, 900, None, 900),
    "its own time wins": ({}, OWN, 900, None, 600),
    "its own 0 wins": ({}, {"idleTimeoutSeconds": 0}, 900, None, 0),
    "shared with the node": ({}, {**OWN, "sharedWithNode": True}, 900, None, 0),
    "an unreadable spec may share it": ({}, {"sharedWithNode": "yes"}, 900, None, 0),
    "it is off": ({"connected": False}, OWN, 900, None, 0),
    "a gamepad that announces a keyboard": ({"class_of_device": 0x0540}, {}, 900, None, 900),
    "its owner calls it a remote": ({}, {"inputKind": "remote"}, 900, None, 0),
    "a gamepad that does not say so": (UNKNOWN, {}, 900, None, 900),
    "a remote that does not say so": (UNKNOWN, {}, 900, REMOTE_NODE, 0),
    "a remote with its own time": (UNKNOWN, OWN, 0, REMOTE_NODE, 600),
}


@pytest.mark.parametrize(
    ("device", "spec", "default", "node", "seconds"), TIMEOUTS.values(), ids=TIMEOUTS
)
def test_only_a_device_with_a_timeout_is_watched_and_switched_off(
    build, device, spec, default, node, seconds
):
    world = world_of(build, device, spec, default, node)
    assert desired_state(world).peripherals[0].idle_timeout == seconds
    assert list(switching_off(world)) == [SwitchOff(RADIO, PAD, seconds)] * bool(seconds)


HOUR = 3600
FOREVER = {"key": names.TAINT_DISCONNECTED, "operator": "Exists", "effect": "NoExecute"}


def claim(asks="true", toleration=FOREVER, uid="c1", device=PAD, **more):
    """A claim as the operator reads it from the API server. `asks` is its annotation."""
    result = {"request": "pad", "driver": names.DRIVER, "pool": "node-1", "device": device.dashes}
    result |= {"tolerations": [toleration] if toleration else [], **more}
    metadata = {"namespace": "games", "name": "kart", "uid": uid}
    if asks:
        metadata["annotations"] = {"bluetooth.liken.sh/switch-off-idle": asks}
    status = {"allocation": {"devices": {"results": [result]}}}
    return allocated_claim({"metadata": metadata, "status": status}, "node-1")


def watcher(asks="", toleration=FOREVER):
    return claim(asks, toleration, "c2", adminAccess=True)


LIMITED = FOREVER | {"tolerationSeconds": 86400}
NO_EFFECT = {"key": names.TAINT_DISCONNECTED, "operator": "Exists"}
# The claims on a gamepad, and further facts -> the time after which it is disconnected.
CLAIMS = {
    "it asks": ([claim()], {}, HOUR),
    "it does not ask": ([claim("")], {}, 0),
    "it says no": ([claim("false")], {}, 0),
    "it would be evicted": ([claim(toleration=None)], {}, 0),
    "it would be evicted a day later": ([claim(toleration=LIMITED)], {}, 0),
    "a toleration without an effect": ([claim(toleration=NO_EFFECT)], {"kubernetes": (1, 37)}, 0),
    "nothing evicts": ([claim(toleration=None)], {"taints_supported": False}, HOUR),
    "a watcher that tolerates it": ([claim(), watcher()], {}, HOUR),
    "a watcher that would be evicted": ([claim(), watcher(toleration=LIMITED)], {}, 0),
    "only a watcher asks": ([claim(""), watcher("true")], {}, 0),
    "nobody but a watcher": ([watcher()], {}, 0),
    "a remote": ([claim()], {"device": UNKNOWN, "node": REMOTE_NODE}, 0),
    "shared with the node": ([claim()], {"spec": {"sharedWithNode": True}}, 0),
    "its own time": ([claim()], {"spec": OWN}, 600),
    "its own 0": ([claim()], {"spec": {"idleTimeoutSeconds": 0}}, 0),
    "the ConfigMap's time": ([claim("")], {"default": 900}, 900),
    "the ConfigMap's 0": ([claim()], {"default": 0}, 0),
}


@pytest.mark.parametrize(("claims", "facts", "seconds"), CLAIMS.values(), ids=CLAIMS)
def test_by_default_an_idle_pad_is_switched_off_if_its_claim_asks_and_no_pod_ends(
    build, claims, facts, seconds
):
    world = world_of(build, allocated=tuple(claims), **facts)
    assert desired_state(world).peripherals[0].idle_timeout == seconds
    assert list(switching_off(world)) == [SwitchOff(RADIO, PAD, seconds)] * bool(seconds)


@pytest.mark.parametrize(
    "claims", [(claim("true", LIMITED),), (claim(), watcher("", LIMITED))], ids=["own", "watcher"]
)
def test_a_faulty_claim_whose_pod_would_be_evicted_keeps_its_pad_on(build, claims):
    def decide(world):
        if claims[-1] in world.allocated:
            raise ValueError("a bug in the code that reads this claim")
        return list(switching_off(world))

    decided, faults = despite_faults(decide, world_of(build, allocated=claims))
    assert list(faults) == [claims[-1].ref]
    assert decided == []


@pytest.mark.parametrize("others", [(), (watcher("true"),)])
def test_a_prepared_claim_whose_tolerations_are_not_known_keeps_its_pad_on(build, others):
    world = world_of(build, allocated=others, prepared=(build.claim(),))
    assert list(switching_off(world)) == []


@pytest.mark.parametrize(
    ("asks", "toleration", "seconds"),
    [("true", FOREVER, HOUR), ("", FOREVER, 0), ("true", LIMITED, 0)],
)
def test_a_guest_follows_its_claim(asks, toleration, seconds):
    game = claim(asks, toleration, device=test_loans.RED)
    world = test_loans.household(allocated=(game,), since=NOW - 9 * HOUR)
    assert test_loans.entry(world).guest
    assert test_loans.entry(world).idle_timeout == seconds
    assert list(switching_off(world)) == [], "the relay does not report it as idle"


# Facts about a gamepad that no claim has -> in how many seconds it is disconnected.
FREE = {
    "it has just connected": ({"since": NOW - 10}, HOUR - 10),
    "it has connected an hour ago": ({}, 0),
    "its claim has just ended": ({"releases": {PAD: NOW - 10}}, HOUR - 10),
    "it has connected after its release": (
        {"since": NOW - 5, "releases": {PAD: NOW - 10}},
        HOUR - 5,
    ),
    "it has just been a guest": ({"last_lent": {PAD: NOW - 10}}, HOUR - 10),
    "a claim is being prepared": ({"preparing": (Preparation(controllers={PAD}),)}, None),
    "the claims are not known": ({"allocated": None}, None),
    "a remote": ({"device": UNKNOWN, "node": REMOTE_NODE}, None),
    "shared with the node": ({"spec": {"sharedWithNode": True}}, None),
    "its own 0": ({"spec": {"idleTimeoutSeconds": 0}}, None),
    "the ConfigMap's 0": ({"default": 0}, None),
}


@pytest.mark.parametrize(("facts", "seconds"), FREE.values(), ids=FREE)
def test_a_free_pad_is_switched_off_after_an_hour_and_is_not_read_for_that(build, facts, seconds):
    world = world_of(build, **{"allocated": (), **facts})
    world = replace(world, relay=Observed((replace(world.relay.peripherals[0], idle=False),)))
    assert list(switching_off(world)) == [SwitchOff(RADIO, PAD, HOUR)] * (seconds == 0)
    assert world.next_deadline() == (NOW + seconds if seconds else None)
    assert desired_state(world).peripherals[0].idle_timeout == 0


def test_the_hour_of_a_guest_begins_when_its_loan_ends():
    releases = Releases()
    lent, free = (Observed((PeripheralState(PAD.colons, guest=it),)) for it in (True, False))
    steps = ((free, 1), (lent, 2), (free, 9000), (free, 9001))
    times = [releases.observe_guests(relay, now).get(PAD) for relay, now in steps]
    assert times == [None, 2, 9000, 9000]


def test_a_device_in_use_stays_on(build):
    world = world_of(build, spec=OWN, relay=build.observed(build.mirror()))
    assert list(switching_off(world)) == []


def test_a_new_connection_is_not_ended_for_the_idleness_of_the_one_before(build):
    world = world_of(build, spec=OWN, since=NOW - 1)
    assert (list(switching_off(world)), plan(world).next_deadline) == ([], NOW + 599)


def test_without_the_api_server_an_idle_pad_is_switched_off_and_a_request_waits(build):
    assert (
        SwitchOff(RADIO, PAD, 600) in plan(world_of(build, spec=OWN, api_reachable=False)).actions
    )
    asked = build.peripheral_object()
    asked["metadata"]["annotations"][names.DISCONNECT_ANNOTATION] = ""
    world = world_of(build, cluster=build.cluster(peripherals=[asked], bonds=[build.stored()]))
    assert list(switching_off(world)) == [SwitchOff(RADIO, PAD)]
    assert list(switching_off(replace(world, api_reachable=False))) == []


@pytest.mark.parametrize(("ago", "is_paused"), [(PAUSE - 1, True), (PAUSE, False), (-3600, False)])
def test_the_node_does_not_connect_it_for_a_minute(build, ago, is_paused):
    off = {
        "switched_off": {PAD: SwitchedOff(NOW - ago, 600)},
        "reason": Reason.DISCONNECTED_BY_REQUEST,
        "since": NOW - ago + 2,
        "prepared": (build.claim(),),
    }
    waiting = world_of(build, {"connected": False, "reconnect_mode": "host"}, **off)
    assert list(connections(waiting)) == [Call(RADIO, PAD)] * (not is_paused)
    assert status_of(waiting).conditions[-1].message == (
        "The operator has disconnected the device after 600 s without use."
        f" {'In a minute, press' if is_paused else 'Press'} a button to connect it."
    )
    (advertising,) = le_devices(world_of(build, {**LE, "connected": False}, **off))
    assert advertising.is_paused is is_paused


def test_the_kernel_stops_waiting_for_an_le_device_before_it_is_disconnected(build):
    (device,) = le_devices(world_of(build, LE, OWN))
    assert device.is_paused


@pytest.mark.parametrize(
    ("text", "seconds"),
    [(b"900", 900), (b"\xef\xbb\xbf 900\r\n", 900), (b"", None), (b"0", 0)]
    + [(text, None) for text in (b"15m", b"9", b"86401", b"-1", b"900\n600", "٩٠٠".encode())],
)
def test_the_default_is_a_number_of_seconds_or_reported(text, seconds):
    found = check({"gamepadIdleTimeoutSeconds": text})
    assert (found.gamepad_idle_timeout, len(found.problems)) == (
        seconds,
        bool(text) and seconds is None,
    )


@pytest.mark.looptime(noop_cycles=0)
async def test_a_request_ends_one_connection_and_not_the_next(story):
    room = await story()

    def annotations():
        return room.server.get("Peripheral", room.name)["metadata"]["annotations"]

    asked = {**annotations(), names.DISCONNECT_ANNOTATION: "true"}
    room.fleet.wake(room.pad)
    metadata = room.server.get("Peripheral", room.name)["metadata"]
    room.server.update(PERIPHERALS, room.name, metadata={**metadata, "annotations": asked})
    assert await until(lambda: room.reason("Connected") == "DisconnectedByRequest", 10)
    assert await until(lambda: names.DISCONNECT_ANNOTATION not in annotations(), 10)
    room.fleet.wake(room.pad)
    assert await until(lambda: room.reason("Connected") == "Connected", 10)
    assert not await until(lambda: room.reason("Connected") != "Connected", 120)


@pytest.mark.looptime(noop_cycles=0)
async def test_without_any_setting_the_running_operator_switches_off_a_free_pad(story):
    room = await story()
    room.fleet.wake(room.pad)
    assert await until(lambda: room.reason("Connected") == "Connected", 10)
    await asyncio.sleep(HOUR - 120)  # on the virtual clock
    assert room.reason("Connected") == "Connected"
    assert await until(lambda: room.reason("Connected") == "DisconnectedByRequest", 130)


@pytest.mark.parametrize(("time", "is_ended"), [("08:00:00", True), ("07:00:00", False)])
def test_a_request_for_an_earlier_connection_is_only_removed(build, time, is_ended):
    asked = build.peripheral_object()
    asked["metadata"]["annotations"][names.DISCONNECT_ANNOTATION] = f"2027-01-15T{time}Z"
    world = world_of(build, cluster=build.cluster(peripherals=[asked], bonds=[build.stored()]))
    world = replace(world, cluster=build.with_status(world.cluster, status_of(world)))
    assert list(switching_off(world)) == [SwitchOff(RADIO, PAD, is_connected=is_ended)]
