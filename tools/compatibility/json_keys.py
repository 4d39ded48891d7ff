"""List the keys that the commands print with `--json`, by running them on small inputs."""

from __future__ import annotations

import asyncio
import json
import sys
from collections.abc import Iterator
from dataclasses import fields
from pathlib import Path
from tempfile import TemporaryDirectory

from bluezclient.testing import FakeBluez, Peer
from bluezclient.testing._privatebus import private_bus

from . import values
from .listing import Item

_DEVICES = """\
I: Bus=0005 Vendor=054c Product=0ce6 Version=8100
N: Name="Pad"
S: Sysfs=/devices/virtual/input/input7
B: PROP=0
B: EV=b
B: KEY=7fdb000000000000 0 0 0 0
B: ABS=3003f
"""
_GROUP = {"apiVersion": "resource.k8s.io/v1", "metadata": {"name": "pads"}}
_TOLERATION = {"key": "off", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 5}
_REQUEST = {"name": "pad", "exactly": {"deviceClassName": "pads", "tolerations": [_TOLERATION]}}
_OBJECTS = [
    {**_GROUP, "kind": "DeviceClass", "spec": {"config": [{"opaque": {"driver": "a.example", "parameters": {}}}]}},
    {**_GROUP, "kind": "ResourceClaim", "spec": {"devices": {"requests": [_REQUEST]}}},
    {
        **_GROUP,
        "kind": "ResourceSlice",
        "spec": {
            "driver": "a.example",
            "nodeName": "den",
            "pool": {"name": "den", "generation": 1, "resourceSliceCount": 1},
            "devices": [{"name": "pad", "taints": [{"key": "off", "effect": "NoExecute"}]}],
        },
    },
]  # fmt: skip
_INVALID = {**_GROUP, "kind": "DeviceClass", "spec": {"unknown": 1}}
# The keys of these JSON objects are data, such as file names, so they are not listed.
_MAPS = ("extra", "facts", "files", "properties", "parameters", "types", "abs")


def json_keys() -> list[Item]:
    """Return each key of each command, as a path such as `rows[].status`."""
    with TemporaryDirectory() as folder, private_bus() as bus:
        return asyncio.run(_all(Path(folder), bus))


def doctor_keys() -> Iterator[Item]:
    """Yield the JSON keys of the `doctor` commands of the operator and of the plugin.

    These commands need a cluster, so the keys are read from the dataclasses that they print.
    """
    from bluetooth_operator.doctor.finding import Finding as OfNode
    from kubectl_bluetooth.model.finding import Finding as OfCluster

    for command, finding in (("bluetooth-operator", OfNode), ("kubectl-bluetooth", OfCluster)):
        yield from (
            Item("json", f"{command} doctor: findings[].{key.name}") for key in fields(finding)
        )


async def _all(folder: Path, bus: str) -> list[Item]:
    devices, objects, invalid = (str(folder / name) for name in ("devices", "objects", "invalid"))
    Path(devices).write_text(_DEVICES)
    Path(objects).write_text("\n---\n".join(map(json.dumps, _OBJECTS)))
    Path(invalid).write_text(json.dumps(_INVALID))
    return [
        *await _keys("inputid", "--explain", "--from", devices),
        *await _keys("draplugin lint", objects, invalid),
        *await _keys("draplugin explain", "-f", objects),
        *await _relay(folder),
        *await _bluez(folder, bus),
    ]


async def _relay(folder: Path) -> list[Item]:
    """Return the JSON keys of `uinputrelay status`, by running it against a fake relay.

    They also cover `uinputrelay mirror --json`, which prints one entry of the status's `nodes`.
    """
    peripheral = {
        "address": values.PAD.colons,
        "nodes": [{"snapshot": values.GAMEPAD.to_mapping()}],
    }

    def respond(_: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        writer.write(
            json.dumps({"version": 1, "observed": {"peripherals": [peripheral]}}).encode() + b"\n"
        )
        writer.close()

    async with await asyncio.start_unix_server(respond, folder / "relay"):
        return await _keys("uinputrelay status", "--socket", str(folder / "relay"))


async def _bluez(folder: Path, bus: str) -> list[Item]:
    bond = folder / "bluetooth" / values.RADIO.colons / values.PAD.colons
    bond.mkdir(parents=True)
    (bond / "info").write_bytes(values.FILES["info"])
    options = ("--bus", bus, "--storage", str(folder / "bluetooth"))
    async with FakeBluez.on_bus(bus) as fake:
        fake.add_adapter(values.RADIO)
        fake.peers.append(Peer(values.PAD))
        return [
            *await _keys("bluezclient pair", *options, values.PAD.colons),
            *await _keys("bluezclient adapters", *options),
            *await _keys("bluezclient devices", *options),
            *await _keys("bluezclient bonds", *options),
            *await _keys("bluezclient watch", *options, only_first=True),
            *await _keys("bluezclient unpair", *options, values.PAD.colons),
        ]


async def _keys(command: str, *arguments: str, only_first: bool = False) -> list[Item]:
    process = await asyncio.create_subprocess_exec(
        *(sys.executable, "-m", *command.split(), "--json", *arguments),
        stdout=asyncio.subprocess.PIPE,
    )
    assert process.stdout is not None
    output = await (process.stdout.readline() if only_first else process.stdout.read())
    if only_first:
        process.terminate()
    await process.communicate()
    assert output, f"{command} --json has printed nothing"
    paths = {path for line in output.splitlines() for path in _paths(json.loads(line), "")}
    return [Item("json", f"{command}: {path.removeprefix('.')}") for path in paths]


def _paths(value: object, path: str) -> Iterator[str]:
    if isinstance(value, list):
        for item in value:
            yield from _paths(item, f"{path}[]")
    elif isinstance(value, dict) and path.rpartition(".")[2] not in _MAPS:
        for key, member in value.items():
            yield f"{path}.{key}"
            yield from _paths(member, f"{path}.{key}")
