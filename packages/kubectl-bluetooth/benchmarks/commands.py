"""Compare the CPU time of the plugin's commands and of the web page with that of kubectl.

    python packages/kubectl-bluetooth/benchmarks/commands.py [ROOMS...]

A room is a node with four gamepads, a program that plays with them, and a stopped program. The
default sizes are one room and ten. Each size is measured on a real control plane: alone, beside
512 allocated GPUs of another driver, and beside 1,000 unrelated pods. No operator runs, so doctor
makes no checks on the nodes.
"""

from __future__ import annotations

import asyncio
import json
import os
import re
import resource
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

import aiohttp
from kubectl_bluetooth.model.names import address_of

from harness.cluster import scheduling, standin
from harness.cluster.client import ApiClient
from harness.cluster.controlplane import start
from harness.cluster.kubectl import Kubectl
from harness.cpu_time import cpu_nanoseconds
from harness.scenario import system, web
from harness.waiting import wait_until

Object = dict[str, Any]

BASELINE = "kubectl get peripherals"
COMMANDS = {
    "list": "kubectl bluetooth list",
    "doctor": "kubectl bluetooth doctor",
    "use --dry-run": "kubectl bluetooth use game-0 -n play --players 2 --dry-run",
    "switch --dry-run": "kubectl bluetooth switch game-0 -n play --dry-run",
}
ROUNDS = 5
IDLE_SECONDS = 10
PHONES = 4
UNRELATED_DEPLOYMENTS = 100
UNRELATED_REPLICAS = 10
GPU_DRIVER = "gpu.example.com"
GPU_NODES = 64
GPUS_PER_NODE = 8
GPU_CLAIMS = "/apis/resource.k8s.io/v1/namespaces/training/resourceclaims"
SAMPLES = Path("tests/stored")
DRIVER = "bluetooth.liken.sh"
OURS = f"/apis/{DRIVER}/v1alpha1"
ALLOW = "block,unpair,restart,play"


class Home:
    """A cluster with the product's manifests, in which the benchmark acts as the operator."""

    def __init__(self, kubeconfig: Path, binaries: Path, folder: str) -> None:
        self.api = ApiClient(kubeconfig)
        self.kubeconfig = kubeconfig
        self.kubectl = Kubectl(binaries / "kubectl", kubeconfig)
        self.environment = {
            "PATH": f"{binaries}:{sys.prefix}/bin:{os.environ['PATH']}",
            "HOME": folder,
            "KUBECONFIG": str(kubeconfig),
        }

    def install(self) -> None:
        system.install(self.kubectl)
        component = web.component(self.kubectl, ALLOW=ALLOW, RADIOS="all", HOUSEHOLD="default")
        self.kubectl("apply", "--server-side", "-f-", stdin=component, timeout=200)

    def add_rooms(self, count: int) -> None:
        self.kubectl("create", "namespace", "play")
        for number in range(count):
            self._add_node(number)
            for name in (f"kodi-{number}", f"game-{number}"):
                place = {"nodeSelector": {"kubernetes.io/hostname": f"room-{number}"}}
                self._add_deployment("play", name, 0, place)
                self.run(f"kubectl bluetooth use {name} -n play --players 4 --force --timeout 0")
        with standin.kubelets(self.api, "play"):
            names = (f"deployment/kodi-{number}" for number in range(count))
            self.kubectl("scale", "-n=play", "--replicas=1", *names)
            self._wait_for_pods("play", "Running", count)
        self._publish_users()

    def add_unrelated_pods(self) -> None:
        self.kubectl("create", "namespace", "other")
        for number in range(UNRELATED_DEPLOYMENTS):
            self._add_deployment(
                "other", f"app-{number}", UNRELATED_REPLICAS, {"nodeName": "room-0"}
            )
        self._wait_for_pods("other", "Pending", UNRELATED_DEPLOYMENTS * UNRELATED_REPLICAS)

    def add_gpus(self) -> None:
        """Publish the GPUs of another driver, and allocate each of them to a claim."""
        self.kubectl("create", "namespace", "training")
        selector = {"cel": {"expression": f'device.driver == "{GPU_DRIVER}"'}}
        device_class = {"metadata": {"name": GPU_DRIVER}, "spec": {"selectors": [selector]}}
        self.api.create("/apis/resource.k8s.io/v1/deviceclasses", device_class)
        texts = ("architecture", "brand", "product", "type", "uuid", "bus", "root", "driverVersion")
        attributes = dict.fromkeys(texts, "a text of the usual length")
        names = [f"gpu-{index}" for index in range(GPUS_PER_NODE)]
        for number in range(GPU_NODES):
            node = f"gpu-node-{number}"
            devices = [scheduling.device(name, **attributes) for name in names]
            self._add_slice(GPU_DRIVER, node, devices)
            for name in names:
                self._add_gpu_claim(node, name)

    def remove_gpus(self) -> None:
        self.api.call("DELETE", GPU_CLAIMS)
        self.api.call("DELETE", f"{scheduling.SLICES}?fieldSelector=spec.driver={GPU_DRIVER}")
        self.kubectl("delete", "deviceclass", GPU_DRIVER)

    def run(self, command: str) -> float:
        """Run a command, and return the CPU time of all its processes in seconds."""
        before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
        done = subprocess.run(
            command.split(), env=self.environment, capture_output=True, text=True, check=False
        )
        # doctor reports with the status 3 that the operator does not run.
        expected = 3 if command == COMMANDS["doctor"] else 0
        assert done.returncode == expected, f"{command}: {done.stdout}{done.stderr}"
        return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before

    def switch_and_back(self) -> float:
        """Return the mean CPU time of a switch to the game and of a switch back."""
        times = []
        with standin.kubelets(self.api, "play"):
            for name in ("game-0", "kodi-0"):
                times.append(self.run(f"kubectl bluetooth switch {name} -n play --yes"))
                self._publish_users()
        return statistics.mean(times)

    def _add_node(self, number: int) -> None:
        node = f"room-{number}"
        radio = f"02-00-00-00-{number:02x}-00"
        metadata = {"name": node, "labels": {"kubernetes.io/hostname": node}}
        self.api.create("/api/v1/nodes", {"metadata": metadata})
        capacity = {"cpu": "400", "memory": "4Ti", "pods": "4000"}
        self._set_status(f"/api/v1/nodes/{node}", {"capacity": capacity})
        self._add_sample("0.1.0/adapter.json", radio, {"address": address_of(radio), "node": node})
        devices = []
        for index in range(1, 5):
            name = f"02-00-00-00-{number:02x}-{index:02x}"
            address = address_of(name)
            status = {"address": address, "adapter": radio, "node": node, "claims": []}
            self._add_sample("0.4.0/peripheral.json", name, status)
            gamepad = dict.fromkeys(("connected", "input", "joystick", "commonLayout"), True)
            devices.append(scheduling.device(name, address=address, inputKind="gamepad", **gamepad))
        self._add_slice(DRIVER, node, devices)

    def _add_slice(self, driver: str, node: str, devices: list[Object]) -> None:
        listed = scheduling.resource_slice(driver, devices)
        listed["metadata"]["name"] = node
        listed["spec"]["nodeName"] = node
        listed["spec"]["pool"]["name"] = node
        self.api.create(scheduling.SLICES, listed)

    def _add_gpu_claim(self, node: str, device: str) -> None:
        name = f"{node}-{device}"
        requests = [{"name": "gpu", "exactly": {"deviceClassName": GPU_DRIVER}}]
        claim = {"metadata": {"name": name}, "spec": {"devices": {"requests": requests}}}
        self.api.create(GPU_CLAIMS, claim)
        result = {"request": "gpu", "driver": GPU_DRIVER, "pool": node, "device": device}
        on_node = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": [node]}]}
        place = {"nodeSelectorTerms": [on_node]}
        allocation = {"devices": {"results": [result]}, "nodeSelector": place}
        user = {"apiGroup": "example.com", "resource": "jobs", "name": name, "uid": name}
        self._set_status(f"{GPU_CLAIMS}/{name}", {"allocation": allocation, "reservedFor": [user]})

    def _add_sample(self, file: str, name: str, status: Object) -> None:
        sample = json.loads((SAMPLES / file).read_text())
        path = f"{OURS}/{sample['kind'].lower()}s"
        self.api.create(path, sample | {"metadata": {"name": name}})
        self._set_status(f"{path}/{name}", sample["status"] | status)

    def _add_deployment(self, namespace: str, name: str, replicas: int, place: Object) -> None:
        """Create a Deployment whose pods have about the size of those of a usual chart."""
        probe = {"httpGet": {"path": "/healthz", "port": 8080}}
        container = {
            "name": "main",
            "image": "registry.example/app:1.2.3",
            "env": [{"name": f"SETTING_{index}", "value": "value"} for index in range(8)],
            "livenessProbe": probe,
            "readinessProbe": probe,
        }
        pod = {"containers": [container], "tolerations": [{"operator": "Exists"}], **place}
        template = {"metadata": {"labels": {"app": name}}, "spec": pod}
        selector = {"matchLabels": {"app": name}}
        spec = {"replicas": replicas, "selector": selector, "template": template}
        path = f"/apis/apps/v1/namespaces/{namespace}/deployments"
        self.api.create(path, {"metadata": {"name": name}, "spec": spec})

    def _publish_users(self) -> None:
        for claim in self._items("/apis/resource.k8s.io/v1/namespaces/play/resourceclaims"):
            status = claim["status"]
            pods = [f"play/{pod['name']}" for pod in status.get("reservedFor", ())]
            users = {"claims": [f"play/{claim['metadata']['name']}"], "pods": pods}
            for result in status.get("allocation", {}).get("devices", {}).get("results", ()):
                self._set_status(f"{OURS}/peripherals/{result['device']}", users)

    def _wait_for_pods(self, namespace: str, phase: str, count: int) -> None:
        path = f"/api/v1/namespaces/{namespace}/pods?fieldSelector=status.phase={phase}"
        wait_until(lambda: len(self._items(path)) >= count, f"{count} pods", seconds=600)

    def _set_status(self, path: str, status: Object) -> None:
        error = self.api.patch(f"{path}/status", {"status": status}).error
        assert error is None, error

    def _items(self, path: str) -> list[Object]:
        items: list[Object] = self.api.call("GET", path).body["items"]
        return items


async def page_times(home: Home) -> dict[str, float]:
    """Return the web page's CPU time for a start page, and for a second in which it stays open."""
    options = (f"--kubeconfig={home.kubeconfig}", f"--allow={ALLOW}", "--household=default")
    command = (sys.executable, "-m", "bluetooth_web", "--listen=127.0.0.1:0", *options)
    process = await asyncio.create_subprocess_exec(*command, stdout=subprocess.PIPE)
    assert process.stdout is not None
    try:
        started = re.search(r"is at (\S+)\.", (await process.stdout.readline()).decode())
        assert started, "bluetooth-web has not started"
        return await _visit(home, started[1], process.pid)
    finally:
        process.terminate()
        await process.wait()


async def _visit(home: Home, url: str, pid: int) -> dict[str, float]:
    code = web.invite(home.kubeconfig, f"Phone {pid}", url).partition("#")[2]
    cookies = aiohttp.CookieJar(unsafe=True)  # which accepts the cookie of an IP address
    async with aiohttp.ClientSession(url, cookie_jar=cookies, raise_for_status=True) as session:
        await session.post("/session", data={"code": code}, headers={"Origin": url})
        loads = []
        for _ in range(ROUNDS):
            before = cpu_nanoseconds(pid)
            assert "kodi-0" in await (await session.get("/")).text()
            loads.append((cpu_nanoseconds(pid) - before) / 1e9)
        streams = [await session.get("/?live") for _ in range(PHONES)]
        await asyncio.sleep(2)  # each stream begins with a rendering
        before = cpu_nanoseconds(pid)
        await asyncio.sleep(IDLE_SECONDS)
        idle = (cpu_nanoseconds(pid) - before) / 1e9 / IDLE_SECONDS
        for stream in streams:
            stream.close()
    return {
        "start page, first load": loads[0],
        "start page, later loads": statistics.median(loads[1:]),
        f"a second of {PHONES} open pages": idle,
    }


def measure(home: Home) -> dict[str, float]:
    """Return the CPU time in seconds of the baseline, of each command and of the page."""
    commands = {BASELINE: BASELINE, **COMMANDS}
    rounds = [{name: home.run(line) for name, line in commands.items()} for _ in range(ROUNDS)]
    medians = {name: statistics.median(times[name] for times in rounds) for name in commands}
    return medians | asyncio.run(page_times(home)) | {"switch": home.switch_and_back()}


def report(title: str, times: dict[str, float]) -> None:
    print(title)
    for name, seconds in times.items():
        ratio = seconds / times[BASELINE]
        print(f"  {name:28} {seconds * 1e3:5.0f} ms, {ratio:5.2f} times", flush=True)


def main() -> None:
    for rooms in map(int, sys.argv[1:] or ("1", "10")):
        with start() as plane, tempfile.TemporaryDirectory() as folder:
            home = Home(plane.kubeconfig, plane.binaries, folder)
            home.install()
            home.add_rooms(rooms)
            size = f"{4 * rooms} gamepads and {2 * rooms} programs"
            report(size, measure(home))
            home.add_gpus()
            report(f"{size}, beside GPUs", measure(home))
            home.remove_gpus()
            home.add_unrelated_pods()
            report(f"{size}, beside unrelated pods", measure(home))


if __name__ == "__main__":
    main()
