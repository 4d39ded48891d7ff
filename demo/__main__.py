"""`./dev demo`: the end-to-end scenario with real components, printed step by step.

This program runs on the host. It starts a Kubernetes control plane and the lab's virtual machine,
and installs the product with kubectl. Then it tells the story of `demo.commands` or `demo.objects`.
`demo.guest` runs in the machine, and operates the emulated controller for both.
"""

from __future__ import annotations

import argparse
import os
import sys
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from subprocess import TimeoutExpired

from demo import commands, keep
from demo.cues import DONE, Cue
from demo.printer import StepPrinter
from demo.watch import DemoError, Watch
from harness import builds
from harness.cluster import controlplane
from harness.cluster.binaries import build
from harness.cluster.client import ApiClient
from harness.cluster.controlplane import ControlPlane
from harness.cluster.kubectl import KubectlError
from harness.cluster.namespace import create_namespace
from harness.cluster.node import runner as node
from harness.cluster.plugin import prepare_guest
from harness.cluster.processes import ComponentDiedError
from harness.vm import guest_pytest, machines, results, root
from tools import program

ERRORS = (
    *builds.ERRORS,
    DemoError,
    ComponentDiedError,
    KubectlError,
    TimeoutExpired,
    machines.GuestDiedError,
)
# The story with --objects uses this namespace, and the usual story the namespace default.
NAMESPACE = "living-room"
LONGEST = 30 * 60.0
# What docs/start/other-tools.md tells an administrator to apply.
MANIFESTS = ("crds.yaml", "install.yaml", "samples/bluetooth-input/deviceclass.yaml")


def main() -> int:
    """Run the demo and return its exit status: 0 if every step succeeded."""
    parser = argparse.ArgumentParser(
        prog="./dev demo --",
        description="Pair an emulated controller, read it in a pod, and print each step.",
    )
    parser.add_argument(
        "--controller",
        choices=("dualsense", "remote"),
        default="dualsense",
        help="controller to pair (default: dualsense)",
    )
    parser.add_argument(
        "--objects",
        action="store_true",
        help="use no kubectl plugin, and show each Kubernetes object instead",
    )
    parser.add_argument(
        "--results", type=Path, metavar="FOLDER", help="folder for logs (default: a new one)"
    )
    parser.add_argument(
        "--keep",
        action="store_true",
        help="stay up afterwards: print the KUBECONFIG, and operate emulated controllers with keys",
    )
    options = parser.parse_args()
    try:
        return play(options, results.folder(options.results))
    except ERRORS as error:
        print(f"\ndemo: {error}", file=sys.stderr)
        return 1


def play(options: argparse.Namespace, folder: Path) -> int:
    """Start the cluster and tell the story. The control plane starts while the machine boots."""
    os.environ[build.NO_COMPILE] = "1"
    builds.for_node()
    steps = StepPrinter(time.time())
    tree = root.build().tree
    namespace = NAMESPACE if options.objects else "default"
    # The steps show the progress, and `Watch` reports a component that has ended.
    cluster = controlplane.create(binaries=build.binaries(), log=lambda _: None)
    with ThreadPoolExecutor() as pool, cluster:
        installation = pool.submit(_install, cluster, steps, options.objects)
        compilation = pool.submit(guest_pytest.compile_repository, tree)
        prepared = prepare_guest(cluster, tree, machines.RESULTS)
        with machines.boot(
            shares=prepared.shares(), disks=prepared.disks, results=folder
        ) as machine:
            installation.result()
            compilation.result()
            environment = prepared.environment
            running_node = machine.begin(
                ["python", "-m", "harness.cluster.node.runner", "--quiet"], env=environment
            )
            arguments = [options.controller, namespace, str(steps.begin), str(machine.results)]
            # The node starts first, because everything else waits for it.
            command = ["nice", "-n", "5", "python", "-u", "-m", "demo.guest", *arguments]
            output = GuestOutput()
            guest = machine.begin(command, env=environment, sink=output)
            watch = Watch(cluster.check, {"the node": running_node, "the scenario": guest})
            _add_node(cluster, steps, watch, options.objects)
            _tell_story(options, cluster, steps, partial(_cue, guest, output, watch))
            guest.write(Cue.END_STORY.value)
            if options.keep:
                demo = keep.Demo(cluster, machine, tree, environment, running_node, guest, watch)
                keep.stay_up(demo)
            else:
                guest.write(b"")
                # Before it ends, the program saves the logs of the product.
                if status := guest.wait(LONGEST).status:
                    raise DemoError(f"the scenario ended with status {status}; its error is above")
    return 0


class GuestOutput:
    """Prints the output of `demo.guest`, and notices when it has taken a step."""

    def __init__(self) -> None:
        self.step_done = threading.Event()

    def __call__(self, stream: str, data: bytes) -> None:
        machines.print_now(stream, data.replace(DONE, b""))
        if DONE in data:
            self.step_done.set()


def _cue(guest: machines.Program, output: GuestOutput, watch: Watch, cue: Cue) -> None:
    """Let the guest take a step, and wait until it has."""
    output.step_done.clear()
    guest.write(cue.value)
    watch.wait_until(output.step_done.is_set, f"the step {cue.name}", LONGEST)


def _install(cluster: ControlPlane, steps: StepPrinter, in_detail: bool) -> None:
    cluster.launch()
    release = ".".join(map(str, controlplane.version(cluster.binaries)))
    steps.step(f"An administrator installs the product on Kubernetes {release}")
    if in_detail:
        steps.note("Create the namespace bluetooth-system, as docs/start/other-tools.md says")
    create_namespace(cluster.kubectl)
    for path in MANIFESTS:
        if in_detail:
            steps.note(f"kubectl apply --server-side -f deploy/{path}")
        cluster.kubectl("apply", "--server-side", "-f", f"deploy/{path}")


def _add_node(cluster: ControlPlane, steps: StepPrinter, watch: Watch, in_detail: bool) -> None:
    # An emulated node needs half a minute until it has registered.
    server = ApiClient(cluster.kubeconfig)
    watch.wait_until(lambda: server.get(f"/api/v1/nodes/{node.NAME}"), "the node to register", 300)
    steps.step("A node with a Bluetooth radio joins the cluster, and the administrator labels it")
    label = ("label", "node", node.NAME, "bluetooth.liken.sh/radio=true")
    if in_detail:
        steps.note(f"kubectl {' '.join(label)}")
    cluster.kubectl(*label)


def _tell_story(
    options: argparse.Namespace,
    cluster: ControlPlane,
    steps: StepPrinter,
    cue: Callable[[Cue], None],
) -> None:
    if options.objects:
        cluster.kubectl("create", "namespace", NAMESPACE)
        cue(Cue.SHOW_OBJECTS)
        for command in (f"{verb} --namespace={NAMESPACE}" for verb in ("get pods", "logs player")):
            steps.step(f"kubectl {command}")
            steps.note(cluster.kubectl(*command.split()))
    else:
        cluster.kubectl("apply", "-f", commands.GAME)
        commands.Story(cluster, steps, cue, options.controller).play()
    print(
        "\nSuccess: a controller was paired with kubectl and stayed usable in its pod after a sleep"
        f" ({time.time() - steps.begin:.0f} s)"
    )


if __name__ == "__main__":
    program.run(main)
