"""Run components as child processes that end with their parent, and report when one dies."""

from __future__ import annotations

import os
import subprocess
import threading
import time
from collections import deque
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

from harness.cluster.rundir import Account
from harness.vm import setpriv

_TAIL_LINES = 25


class ComponentDiedError(RuntimeError):
    """A component ended without being stopped. `tail` is the end of its log."""

    def __init__(self, name: str, status: int, log: Path) -> None:
        self.name = name
        self.status = status
        self.tail = tail(log)
        ended = f"was killed by signal {-status}" if status < 0 else f"ended with status {status}"
        super().__init__(f"{name} {ended}; the end of {log}:\n{self.tail}")


def tail(log: Path, lines: int = _TAIL_LINES) -> str:
    """Return the last lines of a log."""
    try:
        with log.open(errors="replace") as handle:
            return "".join(deque(handle, maxlen=lines)) or "(the log is empty)"
    except FileNotFoundError:
        return "(there is no log)"


class Component:
    """A running component and its log."""

    def __init__(self, name: str, process: subprocess.Popen[bytes], log: Path) -> None:
        self.name = name
        self.log = log
        self.pid = process.pid
        self._process = process
        self._stopping = False

    @property
    def death(self) -> ComponentDiedError | None:
        """The error for a component that has died; None if it runs or was stopped."""
        status = self._process.poll()
        if status is None or self._stopping:
            return None
        return ComponentDiedError(self.name, status, self.log)

    def terminate(self) -> None:
        """Send SIGTERM."""
        self._stopping = True
        self._process.terminate()

    def wait(self, seconds: float) -> None:
        """Wait for the end of the process; kill it after `seconds`."""
        self._stopping = True
        try:
            self._process.wait(seconds)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()

    def watch(self, report: Callable[[ComponentDiedError], None]) -> None:
        """Call `report` from a new thread when the component dies."""

        def wait() -> None:
            self._process.wait()
            death = self.death
            if death is not None:
                report(death)

        threading.Thread(target=wait, name=f"watch {self.name}", daemon=True).start()


class ComponentGroup:
    """A group of child processes, which are started one by one and stopped together.

    The kernel sends the parent-death signal when the *thread* that started a child ends (prctl(2)).
    So one thread, which lives as long as this object, starts all components.
    """

    def __init__(self, binaries: Path, logs: Path, account: Account | None) -> None:
        self._binaries = binaries
        self._logs = logs
        self._account = account
        self._parent = ThreadPoolExecutor(1, thread_name_prefix="parent of components")
        self._report: Callable[[ComponentDiedError], None] = lambda death: None
        self.components: list[Component] = []

    def on_death(self, report: Callable[[ComponentDiedError], None]) -> None:
        """Set the function that is called when a component dies."""
        self._report = report

    def spawn(
        self,
        name: str,
        arguments: Sequence[str],
        program: Path | None = None,
        environment: Mapping[str, str] | None = None,
        folder: Path = Path("/"),
    ) -> Component:
        """Start a component with its output in `<name>.log`.

        `program` is by default the Kubernetes component with that name. It starts in `folder`.
        """
        command = [str(program or self._binaries / name), *arguments]
        started = self._parent.submit(self._start, name, command, environment or {}, folder)
        component = started.result()
        self.components.append(component)
        component.watch(lambda death: self._report(death))
        return component

    def _start(
        self, name: str, command: list[str], environment: Mapping[str, str], folder: Path
    ) -> Component:
        log = self._logs / f"{name}.log"
        user = setpriv.as_user(self._account.uid, self._account.gid) if self._account else ()
        with log.open("ab") as output, self._accessible(command[0]) as (program, descriptors):
            process = subprocess.Popen(
                [*user, *setpriv.END_WITH_PARENT, program, *command[1:]],
                pass_fds=descriptors,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=subprocess.STDOUT,
                cwd=folder,
                env={**self._environment(), **environment},
                # Ctrl-C in the terminal must reach only the parent, which stops the components.
                start_new_session=True,
            )
        return Component(name, process, log)

    @contextmanager
    def _accessible(self, program: str) -> Iterator[tuple[str, list[int]]]:
        """Yield a path under which the components' account can run the program.

        The second value lists the descriptors that the child has to inherit for that path. The
        account may have no access to the cache folder, but it can use an open descriptor of the
        folder.
        """
        if self._account is None:
            yield program, []
            return
        path = Path(program)
        folder = os.open(path.parent, os.O_PATH | os.O_CLOEXEC)
        try:
            yield f"/proc/self/fd/{folder}/{path.name}", [folder]
        finally:
            os.close(folder)

    def _environment(self) -> dict[str, str]:
        # With fewer garbage collections, the Go programs need less processor time.
        return {"PATH": os.environ.get("PATH", os.defpath), "HOME": str(self._logs), "GOGC": "400"}

    def stop(self, component: Component, seconds: float = 5.0) -> None:
        """Stop one component; kill it after `seconds`."""
        component.terminate()
        component.wait(seconds)
        self.components.remove(component)

    def check(self) -> None:
        """Raise `ComponentDiedError` if a component has died."""
        for component in self.components:
            if (death := component.death) is not None:
                raise death

    def close(self, seconds: float = 5.0) -> None:
        """Stop all components in reverse order; kill those that do not end in time."""
        deadline = time.monotonic() + seconds
        for component in reversed(self.components):
            component.terminate()
            component.wait(max(0.1, deadline - time.monotonic()))
        self._parent.shutdown()
