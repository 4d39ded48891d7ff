"""Measure the memory of the operator with 16 controllers and a pairing window among 3,000 devices.

    python packages/operator/benchmarks/memory.py [--kubeconfig]

The operator is a process of its own with the service account of its pod. The API server is real;
bluetoothd, the relay and the kubelet are fakes on real sockets. With --kubeconfig, the operator
gets a kubeconfig instead, as outside of a pod.
"""

from __future__ import annotations

import asyncio
import base64
import itertools
import json
import os
import sys
import tempfile
from collections import Counter
from collections.abc import AsyncIterator, Mapping
from contextlib import AsyncExitStack, asynccontextmanager
from functools import partial
from pathlib import Path
from urllib.parse import urlsplit

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from bluetooth_operator import names
from bluetooth_operator.kinds.resources import PAIRINGREQUESTS, PERIPHERALS
from bluezclient import Address
from bluezclient.testing import FakeBluez, Peer, private_bus
from draplugin.kube import NODES, Api
from draplugin.testing import FakeKubelet
from tests.api.conftest import FakeRelay
from uinputrelay import DesiredState, NodeState, Observed, PeripheralState
from uinputrelay._daemon import Daemon

from harness.cluster.controlplane import ControlPlane, start
from harness.scenario import load
from harness.scenario.system import NAMESPACE, account_token, install
from harness.waiting import until

NODE = "desk"
RADIO = Address("04:4A:69:66:92:27")
DISCOVERY = 20.0  # seconds in which the fake bluetoothd finds the advertisers
IDLE = 60.0  # seconds, which is the longest time between two passes of the operator
SETTLE = 5.0  # seconds in which the operator handles what has changed
# The files of the service account are not at their usual path, which belongs to the host.
OPERATOR = """
import pathlib, sys
from draplugin.kube import _serviceaccount as serviceaccount
serviceaccount.MOUNT = pathlib.Path(sys.argv.pop(1))
from bluetooth_operator.__main__ import main
sys.exit(main())
"""


class Relay(FakeRelay):
    """A fake relay that reports a connected mirror for each input node in its desired state."""

    def submit(self, desired: DesiredState, **_: object) -> None:
        self.desired = desired
        numbers = itertools.count()
        states = tuple(
            PeripheralState(
                wanted.address,
                tuple(
                    NodeState(
                        node.snapshot, f"/dev/input/event{number}", 13, 64 + number, connected=True
                    )
                    for node, number in zip(wanted.nodes, numbers, strict=False)
                ),
            )
            for wanted in desired.peripherals
        )
        self._publish(Observed(states, desired_digest=desired.digest))


def report(title: str, pid: int) -> None:
    """Print the memory of a process now, and its largest resident size since it was started."""
    status = fields(Path(f"/proc/{pid}/status"))
    rollup = fields(Path(f"/proc/{pid}/smaps_rollup"))
    values = {
        "resident": status["VmRSS"],
        "peak": status["VmHWM"],
        "proportional": rollup["Pss"],
        "anonymous": status["RssAnon"],
    }
    sizes = (f"{name} {int(value.split()[0]) / 1024:5.1f}" for name, value in values.items())
    print(f"{title:18} {', '.join(sizes)} MiB, {status['Threads'].strip()} threads", flush=True)


def fields(path: Path) -> Mapping[str, str]:
    lines = (line.partition(":") for line in path.read_text().splitlines())
    return {name: value for name, _, value in lines}


def write_account(folder: Path, kubeconfig: Path, token: str) -> None:
    """Write the files of the service account that the kubelet mounts into the pod."""
    cluster = json.loads(kubeconfig.read_text())["clusters"][0]["cluster"]
    folder.mkdir()
    (folder / "ca.crt").write_bytes(base64.b64decode(cluster["certificate-authority-data"]))
    (folder / "token").write_text(token)


def add_controllers(bluez: FakeBluez, adapter: str, root: Path, count: int) -> None:
    """Connect `count` fake controllers, and write their bonds to disk as a restore does."""
    for number in range(count):
        bond = load.bond(RADIO, number)
        folder = root / RADIO.colons / bond.device.colons
        cache = root / RADIO.colons / "cache"
        for path in (folder, cache):
            path.mkdir(parents=True, exist_ok=True)
        (folder / "info").write_bytes(bond.files["info"])
        (cache / bond.device.colons).write_bytes(bond.files["cache"])
        bluez.connect_device(bluez.add_device(adapter, bond.device))


@asynccontextmanager
async def operator(
    plane: ControlPlane, folder: Path, bus: str, port: int = 0
) -> AsyncIterator[int]:
    """Run the operator as in its pod, or with --kubeconfig as outside of one; yield its PID."""
    kubelet = folder / "kubelet"
    options = [
        *("--node", NODE, "--namespace", NAMESPACE, "--bluetooth", str(folder / "bluetooth")),
        *("--bus", bus, "--relay", str(folder / "relay.sock"), "--cdi", str(folder / "cdi")),
        *("--kubelet", str(kubelet)),
    ]
    if "--kubeconfig" in sys.argv:
        options += ["--kubeconfig", str(plane.kubeconfig)]
    address = urlsplit(plane.server)
    # The images contain compiled modules; a process that compiles them needs more memory.
    environment = {
        **{name: value for name, value in os.environ.items() if name != "PYTHONDONTWRITEBYTECODE"},
        "PYTHONPYCACHEPREFIX": str(folder / "compiled"),
        "KUBERNETES_SERVICE_HOST": str(address.hostname),
        "KUBERNETES_SERVICE_PORT": str(port or address.port),
    }
    command = (sys.executable, "-c", OPERATOR, str(folder / "account"))
    with (folder / "operator.log").open("w") as log:
        start = partial(asyncio.create_subprocess_exec, env=environment, stdout=log, stderr=log)
        await (await start(*command, "--version")).wait()
        process = await start(*command, "run", *options)
    yield process.pid
    assert process.returncode is None, (folder / "operator.log").read_text()
    process.terminate()
    await process.wait()


async def wait_for_controllers(api: Api, pid: int) -> None:
    """Wait until each controller has a Peripheral, and report the operator's memory."""
    await until(
        lambda: api.list(PERIPHERALS),
        f"{load.CONTROLLERS} Peripherals",
        accept=lambda found: sum("status" in item for item in found) == load.CONTROLLERS,
    )
    await asyncio.sleep(SETTLE)
    report(f"{load.CONTROLLERS} controllers", pid)


async def open_window(api: Api, bluez: FakeBluez, pid: int) -> None:
    """Open a pairing window among the advertisers, and report the operator's memory."""
    interval = DISCOVERY / load.ADVERTISERS
    bluez.peers += [
        Peer(Address(f"02{number:010x}"), seen_after=1 + number * interval, rssi=-60 - number % 30)
        for number in range(load.ADVERTISERS)
    ]
    await load.open_window(api, RADIO, "default")
    await until(
        lambda: asyncio.sleep(0, len(bluez.objects)),
        f"{load.ADVERTISERS} devices",
        accept=lambda count: count > load.ADVERTISERS,
    )
    await asyncio.sleep(SETTLE)
    report(f"{load.ADVERTISERS} advertisers", pid)
    (request,) = await api.list(PAIRINGREQUESTS)
    assert len(request["status"]["seen"]) == 16, request
    # A discovery that ends reports every device as out of range, which is too much at once for a
    # connection of dbus-fast: it fails with BlockingIOError.
    bluez.crash()


async def report_wakeups(pid: int) -> None:
    """Print how often each kind of thread wakes up while nothing happens."""

    def switches() -> Counter[str]:
        found: Counter[str] = Counter()
        for task in Path(f"/proc/{pid}/task").iterdir():
            fields = dict(line.split(":", 1) for line in (task / "status").read_text().splitlines())
            name = "main" if task.name == str(pid) else fields["Name"].strip()
            found[name] += int(fields["voluntary_ctxt_switches"])
        return found

    before = switches()
    await asyncio.sleep(IDLE)
    new = switches() - before
    parts = ", ".join(f"{name} {count / IDLE:.1f}" for name, count in new.most_common())
    print(f"idle: {new.total() / IDLE:.1f} wake-ups a second ({parts})")


async def measure(plane: ControlPlane, folder: Path, bus: str) -> None:
    """Run the operator with the load, and print its memory after each step."""
    async with AsyncExitStack() as stack:
        enter = stack.enter_async_context
        api = await enter(await Api.connect(plane.kubeconfig))
        await api.create(NODES, {"metadata": {"name": NODE}})
        token = await account_token(api, plane.kubeconfig, NODE)
        write_account(folder / "account", plane.kubeconfig, token)
        await load.store_controllers(api, RADIO)
        bluez = await enter(FakeBluez.on_bus(bus))
        add_controllers(bluez, bluez.add_adapter(RADIO), folder / "bluetooth", load.CONTROLLERS)
        relay = Daemon(Relay(), str(folder / "relay.sock"))  # type: ignore[arg-type]
        ready = asyncio.Event()
        stack.callback(asyncio.create_task(relay.serve(ready)).cancel)
        await ready.wait()
        kubelet = await enter(FakeKubelet(folder / "kubelet"))
        pid = await enter(operator(plane, folder, bus))
        await kubelet.registered(names.DRIVER, timeout=60)
        report("started", pid)
        await wait_for_controllers(api, pid)
        await report_wakeups(pid)
        await open_window(api, bluez, pid)


def main() -> None:
    with (
        tempfile.TemporaryDirectory(prefix="op-") as folder,
        private_bus() as bus,
        start() as plane,
    ):
        install(plane.kubectl)
        asyncio.run(measure(plane, Path(folder), bus))


if __name__ == "__main__":
    main()
