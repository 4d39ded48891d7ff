"""Components start as their account, and no code of a library runs in them before their program."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

from cluster import rundir

# The handler, like that of gRPC, runs in each child of fork(2). This one ends it.
OWNER = """
import ctypes, pathlib, sys
from cluster import processes, rundir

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
    environment = os.environ | {"PYTHONPATH": str(Path(__file__).parents[2])}
    subprocess.run([sys.executable, "-c", OWNER, tmp_path], env=environment, check=True)
    account = rundir.component_account() or rundir.Account(os.geteuid(), os.getegid())
    expected = {f"euid: {account.uid}", f"egid: {account.gid}", "Parent death signal: KILL"}
    assert expected <= set((tmp_path / "setpriv.log").read_text().splitlines())
