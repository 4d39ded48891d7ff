"""The Python examples of the previous release, and of the working tree, run with today's packages. Only their paths are replaced."""

from __future__ import annotations

import asyncio
import contextlib
import importlib.util
import json
import os
import subprocess
import sys
import threading
from collections.abc import AsyncIterator
from pathlib import Path
from tempfile import TemporaryDirectory

import draplugin
import pytest
from bluezclient import Address, Client
from bluezclient.testing import FakeBluez, Peer
from draplugin.conformance.harness import start_harness
from draplugin.kube import DEVICECLASSES, RESOURCESLICES
from uinputrelay import NodeState, Observed, PeripheralState
from uinputrelay._daemon import Daemon

from harness.waiting import until
from tools.compatibility.examples import of_manual, previous_release, record, recorded
from tools.compatibility.values import GAMEPAD, RADIO

ROOT = Path(__file__).parents[2]
TESTED = {
    "inputid-1",
    "bluezclient-1",
    "bluezclient-2",
    "uinputrelay-1",
    "draplugin-1",
    "draplugin-driver-1",
    "draplugin-driver-2",
    "draplugin-pools-1",
    "draplugin-pools-2",
    "fortune_driver",
    "printer_driver",
    "serial_driver",
}


@pytest.fixture(params=["previous release", "working tree"])
def examples(request: pytest.FixtureRequest) -> dict[str, str]:
    return recorded() if request.param == "previous release" else of_manual(ROOT)


@pytest.fixture
def imported(examples, tmp_path, monkeypatch):
    """Import an example as a module."""

    def load(name: str):
        path = tmp_path / "example.py"
        path.write_text(examples[name])
        specification = importlib.util.spec_from_file_location("example", path)
        module = importlib.util.module_from_spec(specification)
        monkeypatch.setitem(sys.modules, "example", module)
        specification.loader.exec_module(module)
        return module

    return load


@pytest.fixture
def folder():
    """Its path is short enough for unix sockets."""
    with TemporaryDirectory(dir="/tmp") as name:
        yield Path(name)


@contextlib.asynccontextmanager
async def running(code: str, **variables: str) -> AsyncIterator[asyncio.StreamReader]:
    """Run a program until the block ends, and yield its output."""
    command = (sys.executable, "-u", "-c", code)
    process = await asyncio.create_subprocess_exec(
        *command, stdout=asyncio.subprocess.PIPE, env=os.environ | variables
    )
    try:
        yield process.stdout
    finally:
        with contextlib.suppress(ProcessLookupError):
            process.terminate()
        await process.communicate()


def test_each_example_has_a_test(examples) -> None:
    assert examples.keys() == TESTED


def test_recording_a_release_replaces_the_examples_of_the_one_before(tmp_path) -> None:
    (tmp_path / "0.9.0/examples").mkdir(parents=True)
    (tmp_path / "0.9.0/examples/gone.txt").touch()
    record(ROOT, "0.10.0", tmp_path)
    assert (previous_release(tmp_path), recorded(tmp_path)) == ("0.10.0", of_manual(ROOT))


async def test_inputid_classifies_a_keyboard(examples, folder) -> None:
    (folder / "capabilities").mkdir()
    (folder / "capabilities/ev").write_text("3\n")
    (folder / "capabilities/key").write_text("fffffffe\n")
    async with running(
        examples["inputid-1"].replace("/sys/class/input/event3", str(folder))
    ) as output:
        assert await output.read() == b"('key', 'keyboard')\n"


async def test_bluezclient_pairs_a_gamepad(examples, private_bus_address) -> None:
    async with FakeBluez.on_bus(private_bus_address) as fake:
        fake.add_adapter(RADIO)
        fake.peers.append(Peer(Address("A0:AB:51:33:B7:12"), "Pad"))
        async with running(
            examples["bluezclient-1"], DBUS_SYSTEM_BUS_ADDRESS=private_bus_address
        ) as output:
            assert await output.readline() == b"Pad is bonded and trusted; ['Pad']\n"
            assert await output.readline() == b"Connected\n"


async def test_the_test_with_bluezclients_fixtures_passes(examples, broker, fake_bluez) -> None:
    names = {"Address": Address, "Client": Client}
    exec(examples["bluezclient-2"], names)
    await names["test_my_code"](broker, fake_bluez)
    assert len(fake_bluez.objects) > 1


class Engine:
    """Has one mirror for each peripheral, and counts one event once that is forwarded."""

    def watch(self, on_change):
        self.on_change, self.stopped = on_change, threading.Event()
        self.run, self.stop = self.stopped.wait, self.stopped.set
        self.refresh = self.close = lambda: None

    def ping(self, respond):
        respond()

    def submit(self, desired):
        (wanted,) = desired.peripherals
        events = sum(node.types is None for node in wanted.nodes)
        mirror = NodeState(GAMEPAD, "/dev/input/event9", connected=True, events=events)
        self.on_change(Observed((PeripheralState(wanted.address, (mirror,)),)))


async def test_the_client_of_the_relay_has_all_events_forwarded(examples, folder) -> None:
    path, ready = str(folder / "relay"), asyncio.Event()
    serving = asyncio.create_task(Daemon(Engine(), path).serve(ready))
    await ready.wait()
    try:
        async with running(
            examples["uinputrelay-1"].replace("/run/uinputrelay.sock", path)
        ) as output:
            while (line := await output.readline()) != b"/dev/input/event9 connected 1\n":
                assert line
    finally:
        serving.cancel()
        await asyncio.wait([serving])


@pytest.mark.api
@pytest.mark.quick
@pytest.mark.parametrize("name", ["draplugin-1", "fortune_driver"])
async def test_the_fortune_driver_publishes_a_cookie_and_prepares_a_claim(
    examples, name, api, folder
) -> None:
    def make(environment):
        variables = {
            "NODE_NAME": environment.node,
            "KUBECONFIG": api,
            "CDI_DIR": environment.cdi_dir,
            "KUBELET_ROOT": environment.kubelet_root,
        }
        return running(examples[name], **{key: str(value) for key, value in variables.items()})

    async with start_harness(api, folder, make) as harness, harness.running() as driver:
        claim = await harness.create_claim(driver)
        (device,) = (await harness.kubelet.prepare(driver, claim))[claim.uid]
        assert device.device == "cookie-1"
        assert "FORTUNE" in json.dumps(harness.cdi_edits()[device.cdi_ids[0]])


@pytest.mark.api
@pytest.mark.timeout(300)
def test_the_driver_of_the_guide_passes_the_test_of_the_guide(examples, control_plane, tmp_path):
    (tmp_path / "lamps.py").write_text(examples["draplugin-driver-1"])
    (tmp_path / "test_lamps.py").write_text(examples["draplugin-driver-2"])
    done = subprocess.run(
        [sys.executable, "-m", "pytest", "test_lamps.py"],
        cwd=tmp_path,
        env=os.environ | {"KUBEBUILDER_ASSETS": str(control_plane.binaries)},
        capture_output=True,
        text=True,
        check=False,
    )
    assert " 1 passed in" in done.stdout, done.stdout + done.stderr


@pytest.mark.api
async def test_each_hub_is_published_as_a_pool(imported, api, folder) -> None:
    publish_hubs = imported("draplugin-pools-1").publish_hubs
    async with start_harness(api, folder, contextlib.nullcontext) as node:

        async def hubs():
            yield {"hub-1": ["port-1"], "hub-2": ["port-2"]}
            expected = {(f"{node.node}/hub-1", "port-1"), (f"{node.node}/hub-2", "port-2")}
            await until(node.devices, accept=lambda devices: set(devices) == expected)

        await publish_hubs(node.environment, hubs())
        assert len(await node.slices()) == 2


@pytest.fixture
async def printer_slices(api):
    """Create the DeviceClass of the printers, and yield a function that lists their slices."""
    async with await draplugin.Api.connect(api) as client:

        async def listed():
            selector = "spec.driver=printers.example.com"
            return await client.list(RESOURCESLICES, field_selector=selector)

        await client.create(DEVICECLASSES, {"metadata": {"name": "printer"}, "spec": {}})
        yield listed
        for item in await listed():
            await client.delete(RESOURCESLICES, item["metadata"]["name"])
        await client.delete(DEVICECLASSES, "printer")


@pytest.mark.api
async def test_printers_are_published_for_their_nodes(examples, api, printer_slices) -> None:
    async with running(examples["draplugin-pools-2"], KUBECONFIG=str(api)):
        slices = await until(printer_slices, accept=lambda items: len(items) == 2)
    specs = {item["spec"]["pool"]["name"]: item["spec"] for item in slices}
    assert specs["lobby"]["allNodes"]
    assert "example.com/floor" in json.dumps(specs["office"]["nodeSelector"])


@pytest.mark.api
async def test_the_printer_driver_sets_the_header_and_prepares_a_claim(
    imported, api, printer_slices, folder
) -> None:
    example, file = imported("printer_driver"), folder / "printers.json"
    printer = example.StandIn()

    @contextlib.asynccontextmanager
    async def make(environment):
        publisher = example.publisher(environment.api, example.read_printers(file))
        async with publisher, example.plugin(environment, file):
            yield

    async with await asyncio.start_server(printer.serve, "127.0.0.1", 0) as server:
        address = f"127.0.0.1:{server.sockets[0].getsockname()[1]}"
        file.write_text(json.dumps({"lobby": {"address": address}}))
        async with start_harness(api, folder, make) as node, node.running() as driver:
            claim = await node.create_claim(driver, parameters={"stamp": "draft"})
            await node.kubelet.prepare(driver, claim)
            assert printer.header == f"{claim.uid} draft"
            assert list(node.cdi_edits().values()) == [{"env": [f"PRINTER_DEVICE={address}"]}]


@pytest.mark.api
async def test_the_serial_driver_prepares_a_stick_and_taints_it_when_it_is_unplugged(
    imported, api, folder, monkeypatch
) -> None:
    """/dev/null stands for the stick. draplugin's test_serial_driver.py has real USB devices."""
    example = imported("serial_driver")
    sticks = {"stick-1": example.Stick("/dev/null", "first", {"serial": "zigbee"})}
    monkeypatch.setattr(example, "scan", lambda: sticks)
    async with start_harness(api, folder, example.make) as node, node.running() as driver:
        claim = await node.create_claim(driver, parameters={"path": "/dev/zigbee"})
        await node.kubelet.prepare(driver, claim)
        (edits,) = node.cdi_edits().values()
        assert [(it["path"], it["hostPath"]) for it in edits["deviceNodes"]] == [
            ("/dev/zigbee", "/dev/null")
        ]
        store = draplugin.cdi.Store(node.environment.cdi_dir, f"{driver}/tty")
        (unplugged,) = example.devices({}, store.devices(claim.uid))
        assert list(unplugged.taints) == [example.UNPLUGGED]
        await node.kubelet.unprepare(driver, claim)
        assert node.cdi_edits() == {}
