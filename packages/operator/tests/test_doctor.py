"""What `bluetooth-operator doctor` finds: each problem is provoked by the files of a fake node."""

from __future__ import annotations

import asyncio
import json
import subprocess
from collections.abc import Callable, Iterator
from dataclasses import replace
from datetime import date
from pathlib import Path
from typing import Any

import pytest
from bluetooth_operator.__main__ import main
from bluetooth_operator.config import Config
from bluetooth_operator.doctor import checks, command
from bluetooth_operator.doctor.bluetoothd_checks import (
    bluetoothd,
    host_bus,
    other_daemons,
    untested_bluez,
)
from bluetooth_operator.doctor.facts import Cluster, Facts, read_facts, read_files
from bluetooth_operator.doctor.finding import Finding
from bluetooth_operator.doctor.radio_checks import (
    autosuspend,
    modules,
    radios,
    rfkill,
    switch_controllers,
)
from bluezclient import Address, Availability, State
from bluezclient.kernel import KernelRadio
from bluezclient.testing import FakeBluez
from uinputrelay import Observed, PeripheralState
from uinputrelay import _protocol as protocol

Check = Callable[[Facts], Iterator[Finding]]
OK, PROBLEM, HIDDEN = "ok", "problem", "not visible here"

MODULES = {"sys/class/misc/uhid/dev": "10:239", "sys/class/misc/uinput/dev": "10:223"}
NODE = {"proc/2/comm": "kthreadd\n"}
HOST_DAEMON = {
    "proc/812/comm": "bluetoothd\n",
    "proc/812/cgroup": "0::/system.slice/bluetooth.service\n",
}
POD_DAEMON = {"proc/99/comm": "bluetoothd\n", "proc/99/cgroup": "0::/kubepods.slice/pod1\n"}
PROFILE = "proc/self/attr/apparmor/current"
IMAGE = "run/dbus/image"
DENIED = '3,9,1,-;audit: apparmor="DENIED" operation="open" name="/dev/uhid"\n'
CONTAINERD = "etc/containerd/config.toml"
K3S = "var/lib/rancher/k3s/agent/etc/containerd/config.toml"
K0S = "etc/k0s/containerd.toml"
RULE = "run/udev/rules.d/72-bluetooth.liken.sh.rules"


def switch(**state: str) -> dict[str, str]:
    members = {"name": "hci0", "type": "bluetooth", "soft": "0", "hard": "0", **state}
    return {f"sys/class/rfkill/rfkill0/{name}": f"{text}\n" for name, text in members.items()}


# The files of the node -> the check, its statuses, and a part of the last problem's command.
FILES: dict[str, tuple[dict[str, str], Check, list[str], str]] = {
    "both modules are loaded": (MODULES, modules, [OK, OK], ""),
    "no module is loaded": ({"sys/class/misc/fuse/dev": ""}, modules, [PROBLEM, PROBLEM], "modprobe uinput"),
    "sysfs is not mounted": ({}, modules, [HIDDEN], ""),
    "USB radios sleep": ({"sys/module/btusb/parameters/enable_autosuspend": "Y\n"}, autosuspend, [OK], ""),
    "USB radios do not sleep": ({"sys/module/btusb/parameters/enable_autosuspend": "N\n"}, autosuspend, [], ""),
    "the radio is free": (switch(), rfkill, [OK], ""),
    "software blocks the radio": (switch(soft="1"), rfkill, [PROBLEM], "rfkill unblock"),
    "a switch blocks the radio": (switch(hard="1"), rfkill, [PROBLEM], "rfkill list"),
    "only Wi-Fi is blocked": (switch(soft="1", type="wlan"), rfkill, [OK], ""),
    "the kernel has no rfkill": ({}, rfkill, [HIDDEN], ""),
    "the node's own bluetoothd runs": (NODE | HOST_DAEMON, other_daemons, [PROBLEM], "systemctl mask"),
    "a container of Docker runs a bluetoothd": (NODE | HOST_DAEMON | {"proc/812/cgroup": "0::/system.slice/docker-1.scope"}, other_daemons, [PROBLEM], "status 812"),
    "only the operator's bluetoothd runs": (NODE | POD_DAEMON, other_daemons, [OK], ""),
    "a pod does not see the node's processes": (HOST_DAEMON, other_daemons, [HIDDEN], ""),
    "AppArmor confines the pod": ({PROFILE: "cri-containerd.apparmor.d (enforce)\n"}, checks.apparmor, [PROBLEM, HIDDEN], "sudo ./install"),
    "AppArmor does not confine the pod": ({PROFILE: "unconfined\n"}, checks.apparmor, [HIDDEN], ""),
    "the profile of Debian's runc only names it": ({PROFILE: "runc (unconfined)\n"}, checks.apparmor, [HIDDEN], ""),
    "a profile only logs": ({PROFILE: "crun (complain)\n"}, checks.apparmor, [HIDDEN], ""),
    "a stack of profiles confines the pod": ({PROFILE: "cri//&runc (mixed)\n"}, checks.apparmor, [PROBLEM, HIDDEN], "sudo ./install"),
    "a tested BlueZ": ({IMAGE: "5.87-9 2027-01-01\n5.86 5.87\n"}, untested_bluez, [], ""),
    "an untested BlueZ": ({IMAGE: "5.88-1 2027-01-01\n5.87\n"}, untested_bluez, [OK], ""),
    "an image that lists no tested BlueZ": ({IMAGE: "5.88-1 2027-01-01\n"}, untested_bluez, [], ""),
    "AppArmor has denied something": ({"dev/kmsg": DENIED}, checks.apparmor, [PROBLEM], "aa-status"),
    "AppArmor has denied nothing": ({"dev/kmsg": "6,1,1,-;Linux\n"}, checks.apparmor, [OK], ""),
    "CDI is off": ({CONTAINERD: "[plugins.x]\n  enable_cdi = false\n"}, checks.cdi, [PROBLEM], "restart"),
    "CDI is on in k3s": ({K3S: "[plugins.x]\n  enable_cdi = true\n"}, checks.cdi, [OK], ""),
    "CDI is off in k3s": ({K3S: "enable_cdi = false"}, checks.cdi, [PROBLEM], "restart 'k3s*'"),
    "CDI is off in Docker's containerd beside k0s": ({CONTAINERD: "enable_cdi = false", K0S: 'imports = [\n"a"]'}, checks.cdi, [HIDDEN], ""),
    "the runtime is not visible": ({}, checks.cdi, [HIDDEN], ""),
    "the udev rule is missing": ({"run/udev/control": ""}, checks.udev, [PROBLEM], "rollout restart"),
    "the udev rule exists": ({"run/udev/control": "", RULE: ""}, checks.udev, [OK], ""),
    "udev is not visible": ({}, checks.udev, [HIDDEN], ""),
    "the operator is ready": ({"run/health/ready": ""}, checks.operator, [OK], ""),
    "the operator is not ready": ({"run/health/problem": "The kubelet ..."}, checks.operator, [PROBLEM], "logs"),
    "the operator is in another place": ({}, checks.operator, [HIDDEN], ""),
}  # fmt: skip


def assert_finds(check: Check, facts: Facts, statuses: list[str], part: str) -> None:
    found = list(check(facts))
    assert [finding.status for finding in found] == statuses
    commands = [finding.command for finding in found if finding.status == PROBLEM]
    assert all(commands)
    assert part in (commands or [""])[-1]


@pytest.mark.parametrize(("files", "check", "statuses", "part"), FILES.values(), ids=FILES)
def test_the_files_of_a_node_show_what_is_wrong(
    files: dict[str, str], check: Check, statuses: list[str], part: str, tmp_path: Path
) -> None:
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    facts = Facts(node="desk", files=read_files(Config(node="desk"), tmp_path))
    assert_finds(check, facts, statuses, part)


RADIO = KernelRadio(index=0, address=Address("04:4A:69:66:92:27"))


def cluster(runtime: str = "containerd://2.2.9", minor: int = 37) -> dict[str, Any]:
    node = {"status": {"nodeInfo": {"containerRuntimeVersion": runtime}}}
    return {"cluster": Cluster(version=(1, minor), node=node)}


# What the kernel, the relay and the API server answer -> the same as above.
ANSWERS: dict[str, tuple[dict[str, Any], Check, list[str], str]] = {
    "a radio": ({"radios": (RADIO,)}, radios, [OK], ""),
    "no radio": ({"radios": ()}, radios, [PROBLEM], "dmesg"),
    "a radio without an address": ({"radios": (KernelRadio(index=1, address=None),)}, radios, [PROBLEM], "--index 1"),
    "two radios with one address": ({"radios": (RADIO, replace(RADIO, index=1))}, radios, [PROBLEM, PROBLEM], "ls"),
    "a radio with the address from its factory": ({"radios": (KernelRadio(index=0, address=Address("AA:AA:AA:AA:AA:AA")),)}, radios, [PROBLEM], "public-addr"),
    "a radio that bluetoothd does not show": ({"radios": (RADIO,), "bluez": State(availability=Availability.AVAILABLE)}, radios, [PROBLEM], "public-addr"),
    "the radios are not visible": ({}, radios, [HIDDEN], ""),
    "the relay does not answer": ({}, checks.relay, [PROBLEM], "describe pods"),
    "the relay answers": ({"relay": Observed()}, checks.relay, [OK], ""),
    "another program has grabbed a controller": (
        {"relay": Observed((PeripheralState("A0", error="another process has grabbed it"),))}, checks.relay, [PROBLEM], "fuser",
    ),
    "the relay has no /dev/uinput": (
        {"relay": Observed((PeripheralState("A0", error="No such file: '/dev/uinput'"),))}, checks.relay, [PROBLEM], "modprobe uinput",
    ),
    "the relay may not open /dev/uinput": (
        {"relay": Observed((PeripheralState("A0", error="Operation not permitted: '/dev/uinput'"),))}, checks.relay, [PROBLEM], "-o yaml",
    ),
    "the relay has no /dev/uhid": (
        {"relay": Observed((PeripheralState("A0", error="No such file: '/dev/uhid'"),))}, checks.relay, [PROBLEM], "modprobe uhid",
    ),
    "Kubernetes": (cluster(), checks.cluster, [OK, HIDDEN], ""),
    "an old Kubernetes": (cluster(minor=33), checks.cluster, [PROBLEM, HIDDEN], "get nodes"),
    "a wrong name of the node": ({"cluster": Cluster(version=(1, 37))}, checks.cluster, [OK, PROBLEM, HIDDEN], "get nodes"),
    "an API server that does not answer": ({"cluster": Cluster(error="refused")}, checks.cluster, [PROBLEM], "readyz"),
    "no kubeconfig": ({}, checks.cluster, [HIDDEN], ""),
    "containerd 1.6": (cluster("containerd://1.6.20"), checks.cdi, [PROBLEM], "wide"),
    "containerd 2": (cluster(), checks.cdi, [HIDDEN], ""),
    "CRI-O": (cluster("cri-o://1.37.0"), checks.cdi, [OK], ""),
}  # fmt: skip


@pytest.mark.parametrize(("answers", "check", "statuses", "part"), ANSWERS.values(), ids=ANSWERS)
def test_the_answers_of_other_programs_show_what_is_wrong(
    answers: dict[str, Any], check: Check, statuses: list[str], part: str
) -> None:
    assert_finds(check, Facts(node="desk", **answers), statuses, part)


def test_the_advice_on_cdi_asks_the_runtime_of_the_kubelet():
    (finding,) = checks.cdi(Facts(node="desk", **cluster()))
    assert finding.command == "sudo crictl info | grep enableCDI"


@pytest.mark.parametrize(
    ("line", "status", "words", "advice"),
    [
        ("5.87-2 2026-11-30\n", OK, "from Debian's packages of 2026-11-30: 1 day old", ""),
        ("5.87-2 2026-11-30 2026-08-01\n", OK, "BlueZ 5.87-2. Its source is of 2026-08-01: 122 days old", ""),
        ("5.87-2 2026-11-30 2026-08-01\n", OK, "packages of 2026-11-30: 1 day old", ""),
        ("5.87-2 2026-09-02\n", OK, "90 days old", "sudo ./install --rebuild"),
        ("5.87-2 2027-01-01\n", OK, " 0 days old", ""),
        ("5.87-2 \n", OK, "BlueZ 5.87-2. The age of its packages is not known", ""),
        ("", HIDDEN, "BlueZ", ""),
    ],
)  # fmt: skip
def test_the_bluez_of_the_image_is_shown_with_its_age(line, status, words, advice, tmp_path):
    (tmp_path / "run/dbus").mkdir(parents=True)
    (tmp_path / "run/dbus/image").write_text(line)
    files = read_files(Config(node="desk"), tmp_path)
    found = checks.findings(Facts(node="desk", files=files, today=date(2026, 12, 1)))
    assert [(each.status, each.command) for each in found if words in each.text] == [
        (status, advice)
    ]


@pytest.mark.parametrize(("warning", "count"), [("\n", 0), ("A patch does not fit.\n", 1)])
def test_the_warning_of_the_build_is_repeated(warning, count, tmp_path):
    (tmp_path / "run/dbus").mkdir(parents=True)
    (tmp_path / "run/dbus/image-warning").write_text(warning)
    found = checks.findings(Facts(node="desk", files=read_files(Config(node="desk"), tmp_path)))
    texts = [finding.text for finding in found if "--rebuild" in finding.command]
    assert texts == ["A patch does not fit. To try again, update the clone, and run:"] * count


def test_a_pod_without_the_network_of_its_node_finds_no_radio(tmp_path: Path) -> None:
    (tmp_path / "sys/module/bluetooth").mkdir(parents=True)
    files = read_files(Config(node="desk"), tmp_path)
    facts = Facts(node="desk", files=files, sockets=False, radios=())
    (finding,) = radios(facts)
    assert "hostNetwork: true" in finding.text


@pytest.mark.parametrize(("version", "status"), [("0553", OK), ("0548", PROBLEM)])
def test_an_old_bluetoothd_is_a_problem(build: Any, version: str, status: str) -> None:
    radio = build.radio(modalias=f"usb:v1D6Bp0246d{version}")
    state = State(availability=Availability.AVAILABLE, adapters={radio.path: radio})
    first, *_ = bluetoothd(Facts(node="desk", bluez=state))
    assert first.status == status


@pytest.mark.parametrize(
    ("product", "name", "problems"),
    [("v057Ep2009", "BlueZ 5.87", 1), ("v057Ep2009", "Nintendo", 0), ("v057Ep0306", "BlueZ", 0)],
)
def test_a_switch_controller_needs_a_radio_named_nintendo(build, product, name, problems) -> None:
    pad, radio = build.pad(modalias=f"usb:{product}d0001"), build.radio(alias=name)
    facts = Facts(node="desk", bluez=build.world(device=pad, adapter=radio).bluez)
    commands = [finding.command for finding in switch_controllers(facts)]
    patch = (
        """kubectl patch adapter 04-4a-69-66-92-27 --type=merge --patch='{"spec":{"alias":null}}'"""
    )
    assert commands == [patch] * problems


KUBECONFIG = {
    "apiVersion": "v1",
    "kind": "Config",
    "current-context": "c",
    "contexts": [{"name": "c", "context": {"cluster": "c", "user": "c"}}],
    "clusters": [{"name": "c", "cluster": {"server": "http://127.0.0.1:1"}}],
    "users": [{"name": "c", "user": {}}],
}


@pytest.fixture
def kubeconfig(tmp_path: Path) -> Path:
    """The kubeconfig of an API server that refuses connections."""
    path = tmp_path / "kubeconfig"
    path.write_text(json.dumps(KUBECONFIG))
    return path


async def test_without_any_service_each_check_says_so(tmp_path: Path, kubeconfig: Path) -> None:
    """A bus without bluetoothd, no relay, and an API server that refuses connections."""
    refused = tmp_path / "run/dbus/refused"
    refused.parent.mkdir(parents=True)
    refused.write_text("bluetoothd was not started: /dev/uhid is missing.\n")
    config = Config(
        node="desk",
        bus=f"unix:path={tmp_path}/bus",
        relay=tmp_path / "relay",
        kubeconfig=kubeconfig,
    )
    facts = await read_facts(config, tmp_path)
    found = {finding.text: finding for finding in checks.findings(facts)}
    wrong = "\n".join(text for text, finding in found.items() if finding.status == PROBLEM)
    assert "Node desk: bluetoothd was not started: /dev/uhid is missing." in wrong
    assert "The relay on node desk does not answer" in wrong
    assert "The API server cannot be used" in wrong


async def test_bluetoothd_and_the_relay_are_asked_without_a_change(
    private_bus_address: str, tmp_path: Path, kubeconfig: Path
) -> None:
    received = []

    async def relay(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        writer.write(protocol.observed_line(Observed()))
        received.append(await reader.read())
        writer.close()

    config = Config(
        node="desk", bus=private_bus_address, relay=tmp_path / "relay", kubeconfig=kubeconfig
    )
    async with FakeBluez.on_bus(private_bus_address) as bluez:
        bluez.add_adapter(Address("04:4A:69:66:92:27"), powered=False)
        async with await asyncio.start_unix_server(relay, config.relay):
            facts = await read_facts(config, tmp_path)
        changes = [call for call in bluez.calls if call.member != "GetManagedObjects"]
    assert facts.bluez is not None
    assert facts.bluez.available
    assert facts.relay == Observed()
    assert changes == []
    assert received == [b""]


@pytest.mark.parametrize(("relay", "status"), [(None, 3), (Observed(), 0)])
def test_a_problem_changes_the_exit_status(
    relay: Observed | None, status: int,
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str],
) -> None:  # fmt: skip
    async def read(config: Config) -> Facts:
        return Facts(node=config.node, relay=relay)

    monkeypatch.setattr(command, "read_facts", read)
    assert main(["doctor", "--node=desk", "--json"]) == status
    found = json.loads(capsys.readouterr().out)["findings"]
    assert (PROBLEM in {finding["status"] for finding in found}) is bool(status)
    assert main(["doctor", "--node=desk"]) == status
    assert capsys.readouterr().out.startswith("not visible here: The kernel modules")


@pytest.mark.parametrize(
    ("command", "said"),
    [
        ("true", []),
        (": >shared", ["every local user"]),
        ("echo The node has no system bus. >private", ["has no system bus. Then run"]),
    ],
)
def test_doctor_says_which_bus_the_component_host_bus_has_got(tmp_path, command, said):
    (tmp_path / "run/dbus").mkdir(parents=True)
    subprocess.run(["sh", "-c", command], cwd=tmp_path / "run/dbus", check=True)
    found = host_bus(Facts(node="desk", files=read_files(Config(node="desk"), tmp_path)))
    assert all(part in it.text for part, it in zip(said, found, strict=True))
