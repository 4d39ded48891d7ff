"""Wait for the next step of the demo, but only as long as all of its parts are running."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass

from harness.vm.machines import Program


class DemoError(Exception):
    """A part of the demo has ended too early, or a step has not happened in time."""


@dataclass(frozen=True)
class Watch:
    """The parts of the demo that have to keep running.

    check_cluster: raises an exception if a process of the control plane has ended.
    programs: the programs in the guest, by the name that an error message uses.
    """

    check_cluster: Callable[[], None]
    programs: Mapping[str, Program]

    def wait_until(
        self, happened: Callable[[], object], step: str, seconds: float, pause: float = 0.2
    ) -> None:
        """Wait until `happened` returns a true value.

        Raises DemoError as soon as a program has ended, and after `seconds`.
        """
        deadline = time.monotonic() + seconds
        while not happened():
            self.check_cluster()
            for name, program in self.programs.items():
                if program.ended(0):
                    status = program.wait().status
                    raise DemoError(f"{name} ended with status {status}; its error is above")
            if time.monotonic() > deadline:
                raise DemoError(f"waited {seconds:.0f} s for {step}, and gave up")
            time.sleep(pause)
