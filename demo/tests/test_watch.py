"""The demo ends as soon as one of its parts has ended."""

from __future__ import annotations

import math
import subprocess
import sys

import pytest

from demo.watch import DemoError, Watch
from harness.vm import machines


@pytest.mark.parametrize("crashed", ["the node", "the scenario"])
def test_a_program_that_crashes_in_the_guest_ends_any_wait(crashed):
    programs = {
        name: machines.Program(None, 1, [name], machines.discard)
        for name in ("the node", "the scenario")
    }
    programs[crashed].handle({"event": "exit", "status": 1})
    with pytest.raises(DemoError, match=f"{crashed} ended with status 1"):
        Watch(lambda: None, programs).wait_until(lambda: False, "a step", math.inf)


def test_a_control_plane_that_has_died_ends_any_wait():
    def check():
        raise RuntimeError("etcd has ended")

    with pytest.raises(RuntimeError, match="etcd"):
        Watch(check, {}).wait_until(lambda: False, "a step", math.inf)


def test_a_step_that_does_not_happen_is_named():
    with pytest.raises(DemoError, match="for the node to register"):
        Watch(lambda: None, {}).wait_until(lambda: False, "the node to register", 0)


def test_the_scenario_exits_with_its_traceback_although_a_thread_still_waits():
    program = """
import asyncio, threading
from demo import guest

async def crash():
    asyncio.get_running_loop().run_in_executor(None, threading.Event().wait)
    raise KeyError("status")

asyncio.run(guest._exit_at_an_error(crash()))
"""
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True)
    assert (done.returncode, done.stderr.splitlines()[-1]) == (1, "KeyError: 'status'")
