"""`./dev demo`: the end-to-end scenario with real components, printed step by step.

This program runs on the host. It starts a Kubernetes control plane and the lab's virtual machine,
and installs the product with kubectl. Then it runs `demo.guest` in the machine, and prints its
output as it arrives.
"""

from __future__ import annotations

import argparse
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from subprocess import TimeoutExpired

from demo import keep
from demo.printer import END_OF_STORY, StepPrinter
from demo.watch import DemoError, Watch
from harness import builds
from harness.cluster import controlplane
from harness.cluster.binaries import build
from harness.cluster.client import ApiClient
from harness.cluster.controlplane import ControlPlane
from harness.cluster.kubectl import KubectlError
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
NAMESPACE = "living-room"
LONGEST = 30 * 60.0
# What docs/start/kubectl.md tells an administrator to apply.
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
        "--results", type=Path, metavar="FOLDER", help="folder for logs (default: a new one)"
    )
    parser.add_argument(
        "--keep",
        action="store_true",
        help="stay up afterwards: print the KUBECONFIG, and operate emulated controllers with keys",
    )
    options = parser.parse_args()
    try:
        return play(options.controller, results.folder(options.results), options.keep)
    except ERRORS as error:
        print(f"\ndemo: {error}", file=sys.stderr)
        return 1


def play(controller: str, folder: Path, stay_up: bool) -> int:
    """Start the cluster and run the scenario. The control plane starts while the machine boots."""
    binaries = builds.for_node(build.soonest_binaries)
    steps = StepPrinter(time.time())
    tree = root.build().tree
    with ThreadPoolExecutor() as pool, controlplane.create(binaries=binaries) as cluster:
        installation = pool.submit(_install, cluster, steps)
        compilation = pool.submit(guest_pytest.compile_repository, tree)
        prepared = prepare_guest(cluster, tree, machines.RESULTS)
        with machines.boot(
            shares=prepared.shares(), disks=prepared.disks, results=folder
        ) as machine:
            installation.result()
            compilation.result()
            environment = prepared.environment
            running_node = machine.begin(
                ["python", "-m", "harness.cluster.node.runner"], env=environment
            )
            arguments = [controller, NAMESPACE, str(steps.begin), str(machine.results)]
            # The node starts first, because everything else waits for it.
            command = ["nice", "-n", "5", "python", "-u", "-m", "demo.guest", *arguments]
            output = GuestOutput()
            guest = machine.begin(command, env=environment, sink=output)
            watch = Watch(cluster.check, {"the node": running_node, "the scenario": guest})
            _add_node(cluster, steps, watch)
            watch.wait_until(output.story_told.is_set, "the end of the scenario", LONGEST)
            _finish(cluster, steps)
            if stay_up:
                demo = keep.Demo(cluster, machine, tree, environment, running_node, guest, watch)
                keep.stay_up(demo)
            else:
                guest.write(b"")
                # Before it ends, the program saves the logs of the product.
                if status := guest.wait(LONGEST).status:
                    raise DemoError(f"the scenario ended with status {status}; its error is above")
    return 0


class GuestOutput:
    """Prints the output of `demo.guest`, and notices the end of its story."""

    def __init__(self) -> None:
        self.story_told = threading.Event()

    def __call__(self, stream: str, data: bytes) -> None:
        machines.print_now(stream, data.replace(END_OF_STORY, b""))
        if END_OF_STORY in data:
            self.story_told.set()


def _install(cluster: ControlPlane, steps: StepPrinter) -> None:
    cluster.launch()
    release = ".".join(map(str, controlplane.version(cluster.binaries)))
    steps.step(f"An administrator installs the product on Kubernetes {release}")
    for path in MANIFESTS:
        steps.note(f"kubectl apply --server-side -f deploy/{path}")
        cluster.kubectl("apply", "--server-side", "-f", f"deploy/{path}")
    cluster.kubectl("create", "namespace", NAMESPACE)


def _add_node(cluster: ControlPlane, steps: StepPrinter, watch: Watch) -> None:
    # An emulated node needs half a minute until it has registered.
    server = ApiClient(cluster.kubeconfig)
    watch.wait_until(lambda: server.get(f"/api/v1/nodes/{node.NAME}"), "the node to register", 300)
    steps.step("A node with a Bluetooth radio joins the cluster, and the administrator labels it")
    label = ("label", "node", node.NAME, "bluetooth.liken.sh/radio=true")
    steps.note(f"kubectl {' '.join(label)}")
    cluster.kubectl(*label)


def _finish(cluster: ControlPlane, steps: StepPrinter) -> None:
    for command in (f"{verb} --namespace={NAMESPACE}" for verb in ("get pods", "logs player")):
        steps.step(f"kubectl {command}")
        steps.note(cluster.kubectl(*command.split()))
    print(
        "\nSuccess: a controller was paired with kubectl and stayed usable in its pod after a sleep"
        f" ({time.time() - steps.begin:.0f} s)"
    )


if __name__ == "__main__":
    program.run(main)
