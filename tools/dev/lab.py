"""Choose how the guests of `./dev test` run.

Only the harness can find this out, and it runs in the environment that nox creates. So this module
asks the harness through a nox session, and passes the choice to the tests in an environment variable.
"""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

from .plan import Request
from .steps import fail

ACCEL = "LAB_ACCEL"
UML = "uml"
_QUICK_REMARK = (
    "These tests used the oldest supported Kubernetes, which has no device taints, and no kernel"
    ' or bluetoothd. "./dev test all" tests those, and the newest Kubernetes.'
)


def may_use_uml(request: Request) -> bool:
    """Return whether the tests may run under User-Mode Linux, given the request and LAB_ACCEL."""
    chosen = os.environ.get(ACCEL)
    return chosen == UML if chosen else request.prefers_uml


def prepare(nox: Path, request: Request) -> list[str]:
    """Set the environment variables for the tests. Returns lines to print after the results."""
    if request.is_quick:
        return [_QUICK_REMARK]
    if os.environ.get(ACCEL) or not request.prefers_uml:
        return []
    accel, *remarks = _ask(nox, "fastest-guest")
    os.environ[ACCEL] = accel
    return remarks


def _ask(nox: Path, session: str) -> list[str]:
    """Run a session that writes its answer to a file, and return the lines of the answer."""
    with TemporaryDirectory() as folder:
        answer = Path(folder, "answer")
        # nox's own lines only say that the session starts and ends. What the session prints, such
        # as the progress of a build, stays visible.
        command = [str(nox), "-s", session, "--", str(answer)]
        with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as process:
            for line in process.stderr or ():
                if not line.startswith("nox > "):
                    print(line, end="", file=sys.stderr, flush=True)
        if process.returncode:
            fail(f"the session {session} has failed")
        return answer.read_text().splitlines()
