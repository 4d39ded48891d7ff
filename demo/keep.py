"""`./dev demo -- --keep` on the host: pass the user's keys to the guest, or run tests in it."""

from __future__ import annotations

import math
import os
import select
import shlex
import signal
import sys
import termios
import tty
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from demo import keys
from demo.watch import Watch
from harness.cluster.controlplane import ControlPlane
from harness.scenario.web import plugin, web_page
from harness.vm import guest_pytest, machines

_END_SECONDS = 120.0
_CTRL_D = "\x04"


@dataclass(frozen=True)
class Demo:
    """The running demo. `node` and `controllers` are the two programs in its machine."""

    cluster: ControlPlane
    machine: machines.Machine
    tree: Path
    environment: Mapping[str, str]
    node: machines.Program
    controllers: machines.Program
    watch: Watch


def stay_up(demo: Demo) -> None:
    """Return when the user quits."""
    path = shlex.quote(f"{demo.cluster.binaries}:{Path(sys.executable).parent}")
    print("\nThe cluster stays up. To use kubectl and kubectl bluetooth, run in another shell:\n")
    print(f"export KUBECONFIG={demo.cluster.kubeconfig} PATH={path}:$PATH")
    with web_page(demo.cluster) as url:
        print(f"\nThe page for the household is at {url}. This is an invitation:\n", flush=True)
        invitation = ("invite", "Guest", f"--url={url}")
        print(plugin(demo.cluster.kubeconfig, *invitation, binaries=demo.cluster.binaries))
        key = _pass_keys(demo)
    if key == keys.TESTS:
        _remove_product(demo)
        _run_tests(demo)


def _pass_keys(demo: Demo) -> str:
    """Return the key that ends it."""
    print(f"\nKeys:\n{keys.HELP}\n", flush=True)
    with _single_keys():
        while (key := _read_key(demo.watch)) not in (keys.TESTS, keys.QUIT, _CTRL_D):
            demo.controllers.write(key.encode())
    return key


def _read_key(watch: Watch) -> str:
    watch.wait_until(lambda: select.select([sys.stdin], [], [], 0.5)[0], "a key", math.inf, pause=0)
    key = os.read(sys.stdin.fileno(), 1)
    if not key:
        print("The standard input has ended. The cluster stays up until Ctrl-C.", flush=True)
        watch.wait_until(lambda: False, "Ctrl-C", math.inf)
    return key.decode(errors="replace")


@contextmanager
def _single_keys() -> Iterator[None]:
    if not sys.stdin.isatty():
        yield
        return
    before = termios.tcgetattr(sys.stdin)
    tty.setcbreak(sys.stdin)
    try:
        yield
    finally:
        termios.tcsetattr(sys.stdin, termios.TCSADRAIN, before)


def _remove_product(demo: Demo) -> None:
    """Leave the machine as after its boot, because tests start their own radios and node."""
    print("Removing the product and the node ...", flush=True)
    kubectl = demo.cluster.kubectl
    of_users = ("--all-namespaces", "--field-selector=metadata.namespace!=bluetooth-system")
    # The pods are first, because a controller that a pod holds is not unpaired.
    for objects in (
        ("deployments,daemonsets,statefulsets,jobs,pods,resourceclaims,pairingrequests", *of_users),
        ("resourceclaimtemplates", *of_users),
        ("peripherals", "--all"),
        ("--filename=deploy/install.yaml",),
        ("pods", "--all", "--all-namespaces"),
    ):
        kubectl("delete", *objects, "--ignore-not-found", timeout=_END_SECONDS)
    # The tests expect only the Adapter of their own radio. No operator is left to release this one.
    for adapter in kubectl("get", "adapters", "--output=name").split():
        kubectl("patch", adapter, "--type=merge", '--patch={"metadata": {"finalizers": null}}')
        kubectl("delete", adapter)
    demo.controllers.write(b"")
    demo.node.signal(signal.SIGTERM)
    for program in (demo.controllers, demo.node):
        program.wait(_END_SECONDS)


def _run_tests(demo: Demo) -> None:
    print("Type a test file with the marker lab or cluster, and options of pytest. Ctrl-D quits.")
    for arguments in _prompts():
        files = [name for word in arguments if Path(name := word.partition("::")[0]).exists()]
        if not files:
            print("Name a file or folder that exists, such as tests/contract/pods/test_smoke.py.")
            continue
        guest_pytest.compile_repository(demo.tree, files)
        # The guest caches the host's files, and would not see an edit.
        demo.machine.run(["sh", "-c", "echo 3 > /proc/sys/vm/drop_caches"]).check()
        command = guest_pytest.command("-v", "-m", "lab or cluster", *arguments)
        demo.machine.run(command, env=demo.environment, timeout=None)


def _prompts() -> Iterator[list[str]]:
    while True:
        try:
            yield shlex.split(input("pytest "))
        except ValueError as error:
            print(f"{error}.")
        except EOFError:
            return
