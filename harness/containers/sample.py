"""Run the container of a sample's pod in the lab's guest, with runc and without Kubernetes."""

from __future__ import annotations

import json
import os
import re
import subprocess
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Any

import yaml

from harness.containers.sample_images import SAMPLES
from harness.vm.daemon import Daemon

# The guest's folder with the root file systems of the images.
ROOTS = Path("/samples")
# The path at which a container sees the folder `logs` of its test.
LOGS = "/tmp/logs"
# A command prefix that runs a program on a pseudo-terminal. runc needs that, because the container
# is configured with a terminal.
TERMINAL = ("python", "-c", "import pty, sys; pty.spawn(sys.argv[1:])")


def image_command(sample: str) -> list[str]:
    """Return the command in the Containerfile of a sample."""
    text = (SAMPLES / sample / "Containerfile").read_text().replace("\\\n", "")
    (command,) = re.findall(r"^CMD (.*)$", text, re.MULTILINE)
    arguments: list[str] = json.loads(command)
    return arguments


@contextmanager
def run(
    sample: str,
    command: Sequence[str],
    nodes: Iterable[str],
    logs: Path,
    environment: Mapping[str, str] | None = None,
    folders: Mapping[str, Path] | None = None,
    names: Mapping[str, str] | None = None,
) -> Iterator[Daemon]:
    """Run a sample's container with the environment of its pod and with the device files `nodes`.

    `environment` overrides variables of the pod. `folders` maps paths in the container to folders
    of this machine, which are mounted read-only. `names` maps further paths in the container to
    device files.
    """
    subprocess.run(["runc", "spec", "--bundle", logs], check=True)
    config = json.loads((logs / "config.json").read_text())
    _configure(config, sample, command, logs, environment or {})
    named = [_device(node) | {"path": path} for path, node in (names or {}).items()]
    _add_devices(config["linux"], [*map(_device, nodes), *named])
    config["mounts"] += [_mount(path, folder) for path, folder in (folders or {}).items()]
    (logs / "config.json").write_text(json.dumps(config))
    container = Daemon(sample, [*TERMINAL, "runc", "run", "--bundle", str(logs), sample], logs)
    container.launch()
    try:
        container.wait_until(partial(_has_started, sample), "its start")
        yield container
    finally:
        subprocess.run(["runc", "delete", "--force", sample], check=True)
        container.kill()


def _has_started(name: str) -> bool:
    """Return whether runc has started a container. Before that, `runc exec` fails."""
    state = subprocess.run(["runc", "state", name], capture_output=True, text=True, check=False)
    return state.returncode == 0 and json.loads(state.stdout)["status"] == "running"


def _configure(
    config: dict[str, Any],
    sample: str,
    command: Sequence[str],
    logs: Path,
    environment: Mapping[str, str],
) -> None:
    (pod,) = yaml.safe_load((SAMPLES / sample / "pod.yaml").read_text())["spec"]["containers"]
    variables = {item["name"]: item["value"] for item in pod["env"]} | dict(environment)
    process = config["process"]
    process["args"] = list(command)
    process["env"] += [f"{name}={value}" for name, value in variables.items()]
    process["user"] = {"uid": 65534, "gid": 65534}
    process["capabilities"] = {}
    config["root"] = {"path": str(ROOTS / sample), "readonly": True}
    config["mounts"] += [
        {"destination": "/tmp", "type": "tmpfs", "source": "tmp", "options": ["mode=1777"]},
        {"destination": "/run", "type": "tmpfs", "source": "tmp"},
        _mount(LOGS, logs),
    ]


def _mount(path: str, folder: Path) -> dict[str, object]:
    return {"destination": path, "type": "bind", "source": str(folder), "options": ["bind", "ro"]}


def _add_devices(linux: dict[str, Any], devices: list[dict[str, object]]) -> None:
    linux["devices"] = devices
    linux["resources"]["devices"] += [
        {"allow": True, "access": "rw", **{key: item[key] for key in ("type", "major", "minor")}}
        for item in devices
    ]


def _device(node: str) -> dict[str, object]:
    """Return the OCI entry for a device file, with the values that the operator's CDI file uses."""
    number = Path(node).stat().st_rdev
    numbers = {"major": os.major(number), "minor": os.minor(number)}
    return {"path": node, "type": "c", "fileMode": 0o666, **numbers}
