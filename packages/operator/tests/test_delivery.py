"""What the parameter `discovery` adds to a claim."""

import json
from dataclasses import replace
from pathlib import Path

import pytest
from bluetooth_operator.claims.by_request_folders import folder_of
from bluetooth_operator.claims.players import parameters_of
from bluetooth_operator.claims.prepared import prepared_controllers
from bluetooth_operator.plan.claims.relay_state import desired_state
from draplugin import Allocation, ClaimRef, PreparedClaim, Refused
from draplugin.api import ResourceClaim
from draplugin.api import _codec as codec
from draplugin.driver.cdi import Store
from uinputrelay import AbsInfo, ReservedNumber, Snapshot
from uinputrelay._mirrors.split import keyboard_part

from .conftest import PAD_NODE, REMOTE_NODE, mirror
from .test_kubelet import PAD, claim
from .wiring import controller_handler

AXES = {code: AbsInfo(0, -9, 9, 0, 0, 1) for code in range(6)}
SENSOR = Snapshot("Sensors", 5, 1, 2, 3, (6,), {0: (), 3: tuple(AXES)}, AXES)
MIRRORS = [mirror(joystick=1), mirror(SENSOR, 8, joystick=2), mirror(REMOTE_NODE, 9)]
REF = ClaimRef("games", "pad", "c1")


@pytest.fixture
def prepare(build, tmp_path):
    async def prepared(*discovery, mirrors=MIRRORS):
        world = build.world(device=build.pad(), relay=build.observed(*mirrors))
        asking = claim(PAD, {"discovery": list(discovery)})
        (device,) = await controller_handler(lambda: world, cdi=tmp_path).prepare(asking)
        return device

    return prepared


def added(device):
    nodes = (node for node in device.device_nodes if "/event" not in node.path)
    return {node.path.removeprefix("/dev/input/"): node.minor for node in nodes}


def mode(mount):
    return Path(mount.host_path).stat().st_mode & 0o777


def entries(device):
    files = (mount for mount in device.mounts if mount.type != "tmpfs")
    return {mount.container_path: Path(mount.host_path).read_text() for mount in files}


async def test_without_it_the_cdi_file_has_event_nodes_and_nothing_else(prepare, tmp_path):
    device = await prepare(mirrors=[mirror(joystick=1, can_rumble=True, device="boot/input7")])
    (written,) = Store(tmp_path, "a.b/c").spec(PreparedClaim(REF, (device,)))["devices"]
    path = "/dev/input/event7"
    node = {"path": path, "hostPath": path, "type": "c", "major": 13, "minor": 71}
    assert written["containerEdits"] == {
        "deviceNodes": [{**node, "permissions": "rw", "fileMode": 0o666}]
    }
    assert device.annotations == {
        "format": "2",
        "address": "A0:AB:51:33:B7:12",
        "parameters": "{}",
        "nodes": json.dumps([[13, 71, PAD_NODE.fingerprint, "boot/input7"]]),
    }
    assert list(tmp_path.iterdir()) == []


async def test_udev_mounts_one_readable_file_for_each_delivered_node(prepare):
    device = await prepare("udev", "joydev")
    joystick = "E:ID_INPUT=1\nE:ID_INPUT_JOYSTICK=1\nE:ID_BUS=bluetooth\nI:1\nV:1\n"
    texts = entries(device)
    assert list(texts) == [f"/run/udev/data/c13:{minor}" for minor in (71, 1, 72, 73)]
    assert texts["/run/udev/data/c13:71"] == texts["/run/udev/data/c13:1"] == joystick
    assert "E:ID_INPUT_ACCELEROMETER=1\n" in texts["/run/udev/data/c13:72"]
    assert {(mount.options[0], mode(mount)) for mount in device.mounts} == {("ro", 0o444)}


async def test_names_are_the_classes_and_a_second_node_of_one_is_numbered(prepare):
    device = await prepare("names", mirrors=[*MIRRORS, mirror(number=10)])
    assert added(device) == {
        "by-request/controller/joystick": 71,
        "by-request/controller/accelerometer": 72,
        "by-request/controller/mouse": 73,
        "by-request/controller/key": 73,
        "by-request/controller/joystick-2": 74,
    }


async def test_the_keyboard_of_a_gamepad_with_keys_is_its_second_mirror(prepare):
    elite = replace(PAD_NODE, types={**PAD_NODE.types, 1: (*range(1, 120), 0x130, 0x131)})
    device = await prepare(
        "names", "udev", mirrors=[mirror(elite), mirror(keyboard_part(elite), 8)]
    )
    assert added(device) == {
        "by-request/controller/joystick": 71,
        "by-request/controller/key": 72,
        "by-request/controller/keyboard": 72,
    }
    assert "KEY" not in entries(device)["/run/udev/data/c13:71"]


async def test_joydev_is_that_of_the_joystick_alone_and_its_number_is_reserved(prepare, build):
    device = await prepare("joydev")
    assert added(device) == {"js1": 1}
    (claimed,) = prepared_controllers([PreparedClaim(REF, (device,))])
    assert not claimed.moved(MIRRORS)
    desired = desired_state(build.world(device=build.pad(), prepared=(claimed,)))
    address = build.pad_address.colons
    assert desired.reserved_joysticks == (ReservedNumber(13, 1, address, PAD_NODE.fingerprint),)
    assert [number.minor for number in desired.reserved] == [71, 72, 73]


@pytest.mark.parametrize(
    ("discovery", "files"),
    [
        (("joydev", "names"), {"js1", "by-request/controller/js"}),
        (("js0",), {"js0"}),
        (("joydev", "js0", "names"), {"js0", "by-request/controller/js"}),
    ],
)
async def test_the_joystick_has_fixed_paths_and_only_one_number(prepare, discovery, files):
    device = await prepare(*discovery)
    assert {path for path, minor in added(device).items() if minor == 1} == files
    (claimed,) = prepared_controllers([PreparedClaim(REF, (device,))])
    assert not claimed.moved(MIRRORS)
    assert [node.minor for node in claimed.joysticks] == [1]
    assert claimed.parameters.discovery == set(discovery)


async def test_the_joystick_of_an_unreadable_record_stays_reserved(prepare):
    device = await prepare("joydev")
    damaged = replace(device, annotations={**device.annotations, "joysticks": "[1"})
    (claimed,) = prepared_controllers([PreparedClaim(REF, (damaged,))])
    assert claimed.problem
    assert [(node.minor, node.fingerprint) for node in claimed.joysticks] == [(1, "")]


def several(*requests, **parameters):
    """A claim whose devices are allocated in descending order."""
    allocations = tuple(
        Allocation(request, "bluetooth.liken.sh", "node-1", f"a0-ab-51-33-b7-{19 - n}")
        for n, request in enumerate(requests)
    )
    return replace(claim(PAD, {"discovery": ["names"], **parameters}), allocations=allocations)


@pytest.mark.parametrize(
    ("requests", "folders", "players"),
    [
        (["player1", "player2"], ["player1", "player2"], [3, 3]),
        (["pads", "pads", "pads"], ["pads-3", "pads-2", "pads-1"], [1, 4, 3]),
        (["pad/sony"], ["pad"], [3]),
    ],
)
def test_the_devices_of_one_request_are_numbered_by_address(requests, folders, players):
    asking = several(*requests, lights={"player": 3})
    assert [folder_of(asking, each) for each in asking.allocations] == folders
    assert [parameters_of(asking, each).lights.player for each in asking.allocations] == players


def test_the_only_device_of_a_request_for_all_is_numbered_too():
    request = {"name": "pads", "exactly": {"deviceClassName": "game", "allocationMode": "All"}}
    whole, _ = codec.decode(ResourceClaim, {"spec": {"devices": {"requests": [request]}}})
    asking = replace(several("pads"), resource_claim=whole)
    assert folder_of(asking, asking.allocations[0]) == "pads-1"


def test_two_requests_with_the_same_folder_are_refused():
    asking = several("pad", "pad", "pad-1")
    with pytest.raises(Refused, match="requests pad-1 and pad would both have the name pad-1"):
        folder_of(asking, asking.allocations[2])


async def test_the_fixed_names_are_on_a_file_system_of_the_container(prepare):
    """Otherwise a writable mount of /dev/input leaves them on the node, with the mode 0666."""
    (mount,) = (await prepare("names")).mounts
    assert (mount.container_path, mount.type) == ("/dev/input/by-request", "tmpfs")
    assert not {"bind", "nodev", "ro"} & set(mount.options)


@pytest.mark.parametrize("discovery", [("js0",), ("js0", "names")])
async def test_js0_is_on_a_file_system_of_the_container(prepare, discovery):
    """The node may have no js0, so the runtime would create it there through a writable mount."""
    (mount,) = (await prepare(*discovery)).mounts
    assert (mount.container_path, mount.type) == ("/dev/input", "tmpfs")
    assert not {"bind", "nodev", "ro"} & set(mount.options)
