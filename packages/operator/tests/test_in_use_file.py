"""A container with a device file mounts the relay's in-use file, so that the relay waits for it."""

from dataclasses import replace
from unittest.mock import AsyncMock

import pytest
from bluetooth_operator import names
from bluetooth_operator.act.kubelet.udev_file_mounts import deliver
from bluetooth_operator.claims.delivery import delivery
from bluetooth_operator.claims.parameters import Parameters
from bluetooth_operator.config import Config
from bluetooth_operator.doctor import checks, facts
from draplugin import Mount
from draplugin.driver.cdi import Store

from .test_kubelet import BUS, PAD, claim
from .wiring import controller_handler

FILE = "/run/bluetooth.liken.sh/in-use"
MOUNT = Mount(FILE, "/.bluetooth.liken.sh-in-use", ("ro", "nosuid", "nodev", "noexec", "bind"))


@pytest.fixture
def prepare(build, tmp_path):
    async def run(asked, file=FILE):
        relay = replace(build.observed(build.mirror(joystick=0)), in_use_file=file)
        world = build.world(device=build.pad(), relay=relay)
        (device,) = await controller_handler(lambda: world, cdi=tmp_path).prepare(asked)
        return device

    return run


async def test_a_plain_claim_gets_this_read_only_file_and_no_other_mount(prepare):
    assert (await prepare(claim())).mounts == (MOUNT,)


@pytest.mark.parametrize("parameters", [{"discovery": ["udev", "names"]}, {"hostUsers": False}])
async def test_the_file_is_among_the_mounts_of_other_parameters(prepare, parameters):
    assert MOUNT in (await prepare(claim(PAD, parameters))).mounts


async def test_a_media_bus_does_not_make_the_relay_wait(prepare):
    assert MOUNT not in (await prepare(claim(BUS))).mounts


async def test_a_container_can_start_beside_a_relay_without_the_file(prepare):
    assert (await prepare(claim(), file="")).mounts == ()


@pytest.mark.parametrize(("file", "mounts"), [(FILE, (MOUNT,)), ("", ())])
async def test_new_mirrors_neither_add_nor_remove_the_file(prepare, build, tmp_path, file, mounts):
    """The CDI file tells doctor what the running container has."""
    given = delivery([build.mirror(number=9)], Parameters(), "gamepad", "")
    assert deliver(await prepare(claim(), file), given, tmp_path).mounts == mounts


@pytest.mark.parametrize(
    ("device", "file", "warnings"), [(PAD, "", 1), (PAD, FILE, 0), (BUS, FILE, 0)]
)
async def test_doctor_names_the_pods_that_lack_the_file(prepare, tmp_path, device, file, warnings):
    config = Config(node="desk")
    store = Store(tmp_path / config.cdi.relative_to("/"), names.CDI_KIND)
    store.write(claim().ref, [await prepare(claim(device), file)])
    files = facts.read_files(config, tmp_path)
    api = AsyncMock(**{"get.return_value": {"status": {"reservedFor": [{"name": "kart"}]}}})
    cluster = facts.Cluster(pods=await facts._pods(api, files.unprotected))
    found = checks.findings(facts.Facts(node="desk", files=files, cluster=cluster))
    assert [it.status for it in found if "games/pad (kart)" in it.text] == ["warning"] * warnings
