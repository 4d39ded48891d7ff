"""Components start as their account, and no code of a library runs in them before their program."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

from harness.cluster import rundir

# The handler, like that of gRPC, runs in each child of fork(2). This one ends it.
OWNER = """
import ctypes, pathlib, sys
from harness.cluster import processes
from harness.cluster import rundir

libc = ctypes.CDLL(None)
getattr(libc, "__register_atfork")(None, None, libc.abort, None)
group = processes.ComponentGroup(
    pathlib.Path("/usr/bin"), pathlib.Path(sys.argv[1]), rundir.component_account()
)
group.spawn("setpriv", ["--dump"]).wait(30)
"""


def test_a_component_starts_as_its_account_without_the_fork_handlers_of_libraries(
    tmp_path: Path,
) -> None:
    subprocess.run([sys.executable, "-c", OWNER, tmp_path], check=True)
    account = rundir.component_account() or rundir.Account(os.geteuid(), os.getegid())
    expected = {f"euid: {account.uid}", f"egid: {account.gid}", "Parent death signal: KILL"}
    assert expected <= set((tmp_path / "setpriv.log").read_text().splitlines())
