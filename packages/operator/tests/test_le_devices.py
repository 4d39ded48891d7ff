"""What the kernel is told about LE devices, and the repair of their failed connections."""

import asyncio
import socket
import struct
from contextlib import asynccontextmanager
from dataclasses import replace
from unittest.mock import AsyncMock

import pytest
from bluetooth_operator.act.bluez.le_commands import LeCommands
from bluetooth_operator.names import HID_OVER_GATT
from bluetooth_operator.observe.le_faults import LeFaultWatch
from bluetooth_operator.plan.actions import Disconnect, Reset, SetPowered
from bluetooth_operator.plan.radios.restart_pending_condition import pending
from bluetooth_operator.plan.usage.devices_delaying_restart import devices_in_use
from bluetooth_operator.plan.usage.le_kernel_entries import LeDevice, le_devices
from bluetooth_operator.plan.usage.le_repairs import le_repairs
from bluetooth_operator.settings.defaults import Timing
from bluetooth_operator.settings.validation import check
from bluetooth_operator.world import LeFaults, Privacy
from bluezclient import Address, Reason
from bluezclient.kernel import Links

from .conftest import PAD, RADIO, REMOTE_NODE
from .test_peripherals import conditions
from .wiring import action_handler

KEY = RADIO, PAD
LE = {"uuids": frozenset({HID_OVER_GATT}), "class_of_device": None, "address_type": "random"}
GAMEPAD, REMOTE, CHOSEN = 0x03C4, 0x0180, {KEY: {"info": b"[ConnectionParameters]\n"}}
PRIVATE = {KEY: {"info": b"[IdentityResolvingKey]\n"}}
PLAIN = LeDevice("hci0", PAD, is_random=True)
# The device, the World -> how it differs from PLAIN.
DEVICES = {
    "a remote": ({}, {}, {}),
    "a gamepad": ({"appearance": GAMEPAD}, {}, {"timing": Timing(7, 9)}),
    "a gamepad that has chosen": ({"appearance": GAMEPAD}, {"bond_files": CHOSEN}, {}),
    "the user has chosen": (
        {"appearance": GAMEPAD},
        {"settings": check({"main.conf": b"MaxConnectionInterval=12\nConnectionLatency=1"})},
        {"timing": Timing(7, 12, 1)},
    ),
    "a remote with an identity key": ({}, {"bond_files": PRIVATE}, {"needs_unfiltered_scan": True}),
    "a gamepad with an identity key": (
        {"appearance": GAMEPAD}, {"bond_files": PRIVATE}, {"timing": Timing(7, 9)}
    ),
    "blocked": ({"blocked": True}, {}, {"is_blocked": True}),
    "also BR/EDR": ({"class_of_device": 0x0540}, {}, {"is_le_only": False}),
    "network privacy": ({}, {"privacy": Privacy("limited-network")}, {"device_privacy": False}),
    "device privacy": ({}, {"privacy": Privacy("device")}, {}),
    "no resolution": (
        {}, {"settings": check({"main.conf": b"CentralAddressResolution=0"})}, {"resolved": False}
    ),
    "stuck": ({}, {"le_faults": LeFaults(stuck_connections=frozenset({KEY}))}, {"is_stuck": True}),
    "after a failure": ({}, {"le_faults": LeFaults(failures={RADIO: 2})}, {"failures": 2}),
}  # fmt: skip


def world_of(build, device=(), **changes):
    pad = build.pad(**{**LE, "appearance": REMOTE, **dict(device)})
    relay = build.observed(
        build.mirror(build.pad_node if pad.appearance == GAMEPAD else REMOTE_NODE)
    )
    cluster = build.cluster(bonds=[build.stored()])
    world = build.world(device=pad, relay=relay, cluster=cluster)
    return replace(world, **{"bond_files": {}, **changes})


@pytest.mark.parametrize(("device", "world", "expected"), DEVICES.values(), ids=DEVICES)
def test_what_the_kernel_has_to_know(build, device, world, expected):
    assert list(le_devices(world_of(build, device, **world))) == [replace(PLAIN, **expected)]


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        (b"MinInterval=7\nMaxInterval=9\nLatency=44\nTimeout=216", Timing(7, 9, 44, 216)),
        (b"MinInterval = 7\r\nMaxInterval=9\r\nTimeout=216\r\n", Timing(7, 9, 0, 216)),
        (b"", None),
        (b"MinInterval=7\nMaxInterval=65536", None),
        (b"MinInterval=7\nLatency=-1", None),
        (b"MinInterval=seven", None),
        (b"no key file", None),
    ],
)
def test_a_device_that_was_removed_from_the_kernel_gets_the_parameters_of_its_bond(
    build, lines, expected
):
    world = world_of(build, bond_files={KEY: {"info": b"[ConnectionParameters]\n" + lines}})
    blocked = build.cluster(peripherals=[build.peripheral_object(trusted=False)])
    paused = replace(world, cluster=blocked)
    refused = replace(world, le_faults=LeFaults(returns_after_refusal={KEY: 1}))
    timings = [device.timing for state in (world, paused, refused) for device in le_devices(state)]
    assert timings == [None, expected, expected]


def test_the_kernel_is_told_again_when_a_device_works_after_it_has_refused_its_key(build):
    refused = build.world(
        device=build.pad(**LE, connected=False), reason=Reason.AUTHENTICATION_FAILED
    )
    working = world_of(build, {"services_resolved": True})
    watch = LeFaultWatch(lambda _: {})
    seen = [watch.observe(world.bluez, 0, 0) for world in (working, refused, working, working)]
    assert [faults.returns_after_refusal.get(KEY, 0) for faults in seen] == [0, 0, 1, 1]


def test_a_gamepad_is_also_known_by_its_input_nodes(build):
    (device,) = le_devices(world_of(build, relay=build.observed(build.mirror())))
    assert device.timing == Timing(7, 9)


def test_a_device_that_is_being_unpaired_is_not_connected_again(build):
    cluster = build.cluster(peripherals=[build.peripheral_object(deleting=True)])
    (device,) = le_devices(world_of(build, cluster=cluster))
    assert device.is_blocked


def test_an_untrusted_device_cannot_return_before_bluetoothd_has_blocked_it(build):
    cluster = build.cluster(peripherals=[build.peripheral_object(trusted=False)])
    assert list(le_devices(world_of(build, cluster=cluster))) == [replace(PLAIN, is_paused=True)]


@asynccontextmanager
async def kernel(folder, flags):
    """Yield the received commands. `flags` are the supported and the present ones, or None."""
    received, loop = [], asyncio.get_running_loop()

    async def serve():
        while True:
            with (await loop.sock_accept(server))[0] as client:
                packet = await loop.sock_recv(client, 64)
                before, _, values = packet.partition(bytes.fromhex("12b73351aba002"))
                received.append(f"{before[0]:x} {values.hex()}".strip())
                is_refused = before[0] == 0x4F and flags is None
                reply = bytes([*bytes(8), is_refused, *bytes(7)])
                client.send(reply + struct.pack("<II", *(flags or (0, 0))))

    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET | socket.SOCK_NONBLOCK) as server:
        server.bind(str(folder / "le-commands"))
        server.listen()
        serving = asyncio.create_task(serve())
        yield received
        serving.cancel()
        await asyncio.wait([serving])


WAIT = ["33 01", "33 02"]
COMMANDS = {
    "loaded while the radio was off": ({}, (15, 1), ["4f", "50 07000000", *WAIT]),
    "bluetoothd has set the flags": ({}, (15, 7), ["4f", *WAIT]),
    "an older kernel": ({}, (1, 1), ["4f", *WAIT]),
    "network privacy": ({"device_privacy": False}, (15, 0), ["4f", "50 04000000", *WAIT]),
    "bluetoothd has removed it": ({}, None, ["4f"]),
    "also BR/EDR": ({"is_le_only": False}, (15, 7), ["4f"]),
    "paused": ({"is_paused": True}, (15, 7), ["4f", "34", "33 00", "50 07000000"]),
    "paused with its own interval": (
        {"is_paused": True, "timing": Timing(7, 9, 0, 300)},
        (15, 7),
        ["4f", "34", "33 00", "50 07000000", "35 0700090000002c01"],
    ),
    "blocked": ({"is_blocked": True}, (15, 7), ["34"]),
    "stuck": ({"is_stuck": True}, (15, 7), ["14", "4f", *WAIT]),
    "a gamepad": ({"timing": Timing(7, 9)}, (15, 7), ["4f", *WAIT, "35 0700090000002a00"]),
}


@pytest.mark.parametrize(("device", "flags", "expected"), COMMANDS.values(), ids=COMMANDS)
async def test_the_commands_are_sent_once_for_each_change(
    tmp_path_factory, device, flags, expected
):
    folder, device = tmp_path_factory.mktemp("b"), replace(PLAIN, **device)
    async with kernel(folder, flags) as received:
        commands = LeCommands(folder)
        for desired in ({device}, {device}, set(), {device}):
            commands.set_desired(frozenset(desired))
            await commands._task
    assert received == expected * 2


@pytest.mark.parametrize(
    ("release", "supported", "is_needed", "added"),
    [
        pytest.param("6.14.0-15-generic", 1, True, 128, id="a radio without LL Privacy"),
        pytest.param("7.2.12", 7, True, 0, id="the radio resolves addresses"),
        pytest.param("6.12.47+rpt-rpi-v8", 1, True, 0, id="the kernel does not use the list"),
        pytest.param("7.2.12", 1, False, 0, id="the device has one address"),
    ],
)
async def test_the_accept_list_is_filled_only_if_it_would_hide_a_private_address(
    tmp_path_factory, monkeypatch, release, supported, is_needed, added
):
    monkeypatch.setattr("platform.release", lambda: release)
    folder = tmp_path_factory.mktemp("b")
    async with kernel(folder, (supported, supported)) as received:
        commands = LeCommands(folder)
        commands.set_desired(frozenset({replace(PLAIN, needs_unfiltered_scan=is_needed)}))
        await commands._task
    assert received == ["4f", *WAIT, *["33"] * added]


async def test_a_device_is_paused_before_the_commands_for_others(tmp_path_factory):
    folder, other = tmp_path_factory.mktemp("b"), Address("00:00:00:00:00:01")
    devices = replace(PLAIN, address=other), replace(PLAIN, is_paused=True)
    async with kernel(folder, (15, 7)) as received:
        commands = LeCommands(folder)
        commands.set_desired(frozenset(devices))
        await commands._task
    assert received[:3] == ["4f", "34", "33 00"]


async def switch_on(folder, devices, set_powered):
    commands, bluez = LeCommands(folder), AsyncMock(set_powered=set_powered)
    handler = action_handler(None, bluez, None, None, None, "system", le_commands=commands)
    commands.set_desired(frozenset(devices))
    await handler.execute(SetPowered(RADIO, True))
    await commands.stop()


@pytest.mark.parametrize(("is_blocked", "expected"), [(True, ["34", "4f", "on"]), (False, ["on"])])
async def test_a_blocked_device_is_removed_first_and_before_the_radio_is_on(
    tmp_path_factory, is_blocked, expected
):
    folder, other = tmp_path_factory.mktemp("b"), Address("00:00:00:00:00:01")
    devices = replace(PLAIN, address=other), replace(PLAIN, is_blocked=is_blocked)
    async with kernel(folder, None) as received:
        await switch_on(folder, devices, AsyncMock(side_effect=lambda *_: received.append("on")))
    assert received == expected


async def test_the_radio_is_switched_on_although_the_helper_has_ended(
    tmp_path_factory, monkeypatch
):
    monkeypatch.setattr("bluetooth_operator.act.bluez.le_commands.RETRY_AFTER", 0.01)
    folder, set_powered = tmp_path_factory.mktemp("b"), AsyncMock()
    (folder / "le-commands").touch()
    await switch_on(folder, [replace(PLAIN, is_blocked=True)], set_powered)
    set_powered.assert_awaited_once_with(RADIO, True)


OFF, SILENT = {"connected": False}, {"services_resolved": False}
UNENCRYPTED = Links(established=frozenset({PAD}))
LINK = replace(UNENCRYPTED, encrypted=frozenset({PAD}))
ATTEMPT = Links(connecting=frozenset({PAD}))
# The device, the kernel's links, for how many seconds -> the reason of Ready, and the repair.
FAULTS = {
    "a sleeper": (OFF, Links(), 86_400, "Ready", []),
    "a link": (SILENT, LINK, 86_400, "Ready", []),
    "a link that is just ending": (SILENT, Links(), 0.9, "Ready", []),
    "a forgotten link": (SILENT, Links(), 1, "ConnectionFailed", [Disconnect(*KEY)]),
    "a link that is being encrypted": (SILENT, UNENCRYPTED, 14.9, "Ready", []),
    "a link that is never encrypted": (
        SILENT,
        UNENCRYPTED,
        15,
        "ConnectionFailed",
        [Disconnect(*KEY)],
    ),
    "a link that works without encryption": (
        {"services_resolved": True},
        UNENCRYPTED,
        86_400,
        "Ready",
        [],
    ),
    "an attempt": (OFF, ATTEMPT, 4.9, "Ready", []),
    "a stuck attempt": (OFF, ATTEMPT, 5, "ConnectionFailed", []),
    "the gentle step has not helped": (OFF, ATTEMPT, 45, "ConnectionFailed", [Reset(RADIO)]),
    "the kernel does not show the radio": (SILENT, None, 60, "Ready", []),
}


@pytest.mark.parametrize(
    ("device", "links", "seconds", "reason", "repair"), FAULTS.values(), ids=FAULTS
)
def test_only_evidence_leads_to_a_repair(build, device, links, seconds, reason, repair):
    world = world_of(build, device, prepared=(build.claim(nodes=[build.mirror(REMOTE_NODE)]),))
    watch = LeFaultWatch(lambda _: {RADIO: links} if links else {})
    watch.observe(world.bluez, build.now - seconds, build.now - seconds)
    world = replace(world, le_faults=watch.observe(world.bluez, build.now, build.now))
    assert (conditions(world)["Ready"][1], list(le_repairs(world))) == (reason, repair)
    assert not any(world.le_faults.failures.values())
    assert not (repair and devices_in_use(world)), "a dead link keeps nothing waiting"


def test_the_kernel_is_told_again_after_a_cancelled_attempt_and_after_a_dead_link(build):
    on, off = world_of(build, SILENT).bluez, world_of(build, OFF).bluez
    steps = [(off, 0), (off, 1), (on, 1), (on, 1), (off, 1), (off, 1)]
    links = iter(Links(cancelled=cancelled) for _, cancelled in steps)
    watch = LeFaultWatch(lambda _: {RADIO: next(links)})
    seen = [watch.observe(bluez, now, now) for now, (bluez, _) in enumerate(steps)]
    assert [faults.failures[RADIO] for faults in seen] == [0, 1, 1, 1, 2, 2]
    assert [faults.next_check_at for faults in seen] == [None, None, 3, 4, None, None]


def test_a_radio_is_reset_less_and_less_often(build):
    bluez, links, waits = world_of(build, OFF).bluez, {}, []
    watch = LeFaultWatch(lambda _: links)
    for _ in range(3):
        links[RADIO] = ATTEMPT
        waits.append(
            next(now for now in range(999) if watch.observe(bluez, now, now).stalled_radios)
        )
        links[RADIO] = Links()
        watch.observe(bluez, 0, 0)
    assert waits == [45, 90, 180]


def test_a_reset_waits_for_a_player_and_says_so(build):
    faults = LeFaults(stalled_radios=frozenset({RADIO}))
    world = build.world(device=build.pad(), prepared=(build.claim(),), le_faults=faults)
    (condition,) = pending(world, RADIO)
    assert list(le_repairs(world)) == []
    assert (
        f"off and on. That waits until these devices are off or no longer claimed: {PAD.dashes}."
        in condition.message
    )


def test_a_reset_waits_for_a_pairing(build):
    world = build.world(le_faults=LeFaults(stalled_radios=frozenset({RADIO})))
    assert list(le_repairs(world)) == [Reset(RADIO)]
    assert list(le_repairs(replace(world, windows=build.window(approved=PAD)))) == []


@pytest.mark.parametrize("is_claimed", [True, False])
def test_a_speaker_is_waited_for_while_its_media_bus_is_claimed(build, is_claimed):
    speaker = build.pad(uuids=frozenset({"0000110b-0000-1000-8000-00805f9b34fb"}))
    world = build.world(device=speaker, claimed_buses=frozenset([RADIO] * is_claimed))
    assert bool(devices_in_use(world)) is is_claimed
