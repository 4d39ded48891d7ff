"""The Python examples of each release, and of the READMEs, run with today's packages. Only their paths are replaced."""

from __future__ import annotations

import asyncio
import contextlib
import json
import os
import sys
import threading
from collections.abc import AsyncIterator, Sequence
from pathlib import Path
from tempfile import TemporaryDirectory

import draplugin
import pytest
from bluezclient import Address, Client
from bluezclient.testing import FakeBluez, Peer
from draplugin.conformance.harness import start_harness
from uinputrelay import NodeState, Observed, PeripheralState
from uinputrelay._daemon import Daemon

from tools.compatibility.__main__ import copy_examples
from tools.compatibility.values import GAMEPAD, RADIO

HERE = Path(__file__).parent
TESTED = {
    "inputid-1",
    "bluezclient-1",
    "bluezclient-2",
    "uinputrelay-1",
    "draplugin-1",
    "fortune_driver",
}

pytestmark = pytest.mark.filterwarnings("ignore:.* is deprecated; :DeprecationWarning")


@pytest.fixture(params=[*sorted(path.parent.name for path in HERE.glob("*/examples")), "today"])
def examples(request: pytest.FixtureRequest, tmp_path: Path) -> dict[str, str]:
    folder = HERE / request.param / "examples"
    if request.param == "today":
        copy_examples(HERE.parents[1], folder := tmp_path / "examples")
    return {path.stem: path.read_text() for path in folder.iterdir()}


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
    # These two have their tests in packages/draplugin/tests.
    elsewhere = {"serial_driver", "printer_driver"}
    guides = {f"draplugin-{guide}-{number}" for guide in ("driver", "pools") for number in (1, 2)}
    assert examples.keys() - elsewhere - guides == TESTED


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
    code = examples[name]
    if "import" not in code:  # the releases' READMEs leave out the imports and the call of main
        used = [word for word in (*draplugin.__all__, "Site", "terminated") if word in code]
        code = f"from {Sequence.__module__} import Sequence\nfrom draplugin import {', '.join(used)}\n{code}\nimport asyncio\nasyncio.run(main())"

    def make(environment):
        # Each release gets only the variables that it has documented.
        old = {
            "KUBELET_PLUGINS": environment.plugins_dir,
            "KUBELET_REGISTRY": environment.registry_dir,
        }
        folders = old if "Site" in code else {"KUBELET_ROOT": environment.kubelet_root}
        variables = {
            "NODE_NAME": environment.node,
            "KUBECONFIG": api,
            "CDI_DIR": environment.cdi_dir,
            **folders,
        }
        return running(code, **{name: str(value) for name, value in variables.items()})

    async with start_harness(api, folder, make) as harness, harness.running() as driver:
        claim = await harness.create_claim(driver)
        (device,) = (await harness.kubelet.prepare(driver, claim))[claim.uid]
        assert device.device == "cookie-1"
        assert "FORTUNE" in json.dumps(harness.cdi_edits()[device.cdi_ids[0]])
