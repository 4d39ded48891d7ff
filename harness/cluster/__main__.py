"""`python -m harness.cluster`: run a Kubernetes control plane until Ctrl-C, or only build it."""

from __future__ import annotations

import argparse
import signal
import sys
import threading
import time

from harness.cluster import controlplane
from harness.cluster.binaries import build
from harness.cluster.processes import ComponentDiedError
from tools import program

_CHECK_INTERVAL = 1.0


def main() -> int:
    """Run the command and return the exit status."""
    parser = argparse.ArgumentParser(
        prog="python -m harness.cluster", description="Run a Kubernetes control plane until Ctrl-C."
    )
    parser.add_argument(
        "command",
        nargs="?",
        choices=("run", "build"),
        default="run",
        help="run (the default), or only build the control plane, so that a later start is fast",
    )
    try:
        if parser.parse_args().command == "build":
            print(build.binaries())
            return 0
        return _run()
    except (build.BuildError, ComponentDiedError, TimeoutError) as error:
        print(error, file=sys.stderr)
        return 1


def _run() -> int:
    stopped = threading.Event()
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda *_: stopped.set())
    begin = time.monotonic()
    with controlplane.start() as cp:
        print(
            f"# Kubernetes is ready after {time.monotonic() - begin:.1f} s. In another shell run:"
        )
        print(f"export KUBECONFIG={cp.kubeconfig}")
        print(f"export PATH={cp.binaries}:$PATH   # has kubectl")
        print("kubectl get namespaces")
        print(
            f"# Logs: {cp.logs}. Ctrl-C stops the control plane and deletes its data.", flush=True
        )
        while not stopped.wait(_CHECK_INTERVAL):
            cp.check()
        print("# stopping", flush=True)
    return 0


if __name__ == "__main__":
    program.run(main)
