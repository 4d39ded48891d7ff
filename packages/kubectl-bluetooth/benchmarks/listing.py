"""Compare the CPU time of `kubectl bluetooth list` with that of `kubectl get peripherals`."""

from __future__ import annotations

import json
import os
import resource
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

from harness.cluster.controlplane import start

COMMANDS = ("kubectl get peripherals", "kubectl bluetooth list", "kubectl bluetooth version")
ROUNDS = 15
SAMPLE = Path("tests/stored/0.4.0/peripheral.json")


def cpu_seconds(command: str, environment: dict[str, str]) -> float:
    before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    subprocess.run(command.split(), env=environment, check=True, capture_output=True)
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before


def main() -> None:
    with start() as plane, tempfile.TemporaryDirectory() as home:
        plane.kubectl("apply", "--server-side", "-f", "deploy/crds.yaml")
        plane.kubectl("wait", "crds", "--all", "--for=condition=Established")
        sample = json.loads(SAMPLE.read_text())
        for name in (f"02-00-00-00-00-0{number}" for number in range(4)):
            changes = {"address": name.replace("-", ":"), "claims": []}
            status = json.dumps({"status": sample["status"] | changes})
            plane.kubectl("create", "-f-", stdin=json.dumps(sample | {"metadata": {"name": name}}))
            plane.kubectl(
                "patch", "peripheral", name, "--subresource=status", "--type=merge", "-p", status
            )
        path = f"{sys.prefix}/bin:{os.environ['PATH']}"
        environment = {
            "PATH": f"{plane.binaries}:{path}",
            "HOME": home,
            "KUBECONFIG": str(plane.kubeconfig),
        }
        rounds = [
            [cpu_seconds(command, environment) for command in COMMANDS] for _ in range(ROUNDS)
        ]
    medians = [statistics.median(times) for times in zip(*rounds, strict=True)]
    for command, seconds in zip(COMMANDS, medians, strict=True):
        print(f"{command:26} {seconds * 1e3:4.0f} ms, {seconds / medians[0]:.1f} times")


if __name__ == "__main__":
    main()
