"""pytest plugin that runs tests marked `lab` or `cluster` in one virtual machine.

On the host it boots the guest before the first such test, runs pytest in the guest with the IDs of
all these tests, and reports their results as its own. In the guest (LAB_GUEST=1) it sends the
reports to the host.
"""

from __future__ import annotations

import os
import threading
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

from harness import tiers
from harness.vm import IN_GUEST, accelerator, guest_pytest, hooks, machines, reports, results, root
from harness.vm.hooks import GuestPreparation
from harness.vm.options import Options
from harness.vm.recipe import RECIPES, STABLE, TESTING
from tools.images import buildah
from tools.progress import print_progress

MARKS = ("lab", "cluster")
# A guest under TCG is about ten times slower than the host.
TEST_SECONDS = 300

# The environment variables that turn on more logs, or choose the seed. The host passes them on to
# the guest.
PASSED_ON = ("LAB_BTMON", "LAB_PEER_LOG", "TEST_SEED")

# The variable LAB_CONTROLLERS is set in the guest if a test uses one of `_CONTROLLER_FIXTURES`.
CONTROLLERS = "LAB_CONTROLLERS"
_CONTROLLER_FIXTURES = {"virtual_radios", "dongle"}

_SENDER = pytest.StashKey[reports.Sender]()
_SESSION = pytest.StashKey["HostSession"]()

if IN_GUEST:
    pytest_plugins = ["harness.bluetooth.fixtures"]


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the command-line options of the lab."""
    group = parser.getgroup("lab")
    group.addoption(
        "--lab",
        choices=["auto", "require"],
        default="auto",
        help="if this machine cannot run a guest: auto skips the tests, require fails them",
    )
    group.addoption(
        "--lab-root",
        choices=sorted(RECIPES),
        help=f"root file system of the guest; the default is {STABLE} if all its tests belong to the shard main-path, and otherwise {TESTING}",
    )
    group.addoption("--lab-results", type=Path, help="folder for the guest's logs and results")


def pytest_addhooks(pluginmanager: pytest.PytestPluginManager) -> None:
    """Register the hook `pytest_lab_prepare`."""
    pluginmanager.add_hookspecs(hooks)


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Set the timeouts of the guest's tests, and move these tests to the end.

    The timeouts apply in the guest, so the host runs these tests without a timeout.
    """
    guests = [item for item in items if _is_for_guest(item)]
    if IN_GUEST:
        for item in guests:
            if not item.get_closest_marker("timeout"):
                item.add_marker(pytest.mark.timeout(TEST_SECONDS))
        return
    for item in guests:
        item.add_marker(pytest.mark.timeout(0), append=False)
    items[:] = [item for item in items if not _is_for_guest(item)] + guests
    config.stash[_SESSION] = HostSession(config, guests)


@pytest.hookimpl(trylast=True)
def pytest_collection_finish(session: pytest.Session) -> None:
    """Switch the whole run to QEMU if one of its tests cannot run under User-Mode Linux."""
    if IN_GUEST or os.environ.get(accelerator.VARIABLE) != accelerator.UML:
        return
    for item in session.items:
        if marker := item.get_closest_marker(tiers.QEMU_MARKER):
            os.environ[accelerator.VARIABLE] = accelerator.QEMU
            print_progress(f"this run uses QEMU, because {item.name} needs {marker.args[0]}")
            return


def _is_for_guest(item: pytest.Item) -> bool:
    return any(item.get_closest_marker(mark) for mark in MARKS)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_protocol(item: pytest.Item) -> bool | None:
    """On the host, report the results that the guest sends instead of running a guest's test."""
    if IN_GUEST or not _is_for_guest(item):
        return None
    hook = item.ihook
    hook.pytest_runtest_logstart(nodeid=item.nodeid, location=item.location)
    for report in item.config.stash[_SESSION].reports(item):
        hook.pytest_runtest_logreport(report=report)
    hook.pytest_runtest_logfinish(nodeid=item.nodeid, location=item.location)
    return True


@pytest.hookimpl(trylast=True)
def pytest_runtest_logreport(report: pytest.TestReport) -> None:
    """On the host, print the failure of a test that uses a virtual machine at once.

    The summary at the end of the run may be an hour away.
    """
    if report.failed and not IN_GUEST and not {*MARKS, "vm"}.isdisjoint(report.keywords):
        print(f"\n{report.longreprtext}", flush=True)


def pytest_sessionfinish(session: pytest.Session) -> None:
    """Power the guest off at the end of the host's test run."""
    host = session.config.stash.get(_SESSION, None)
    if host:
        host.stop()


def pytest_terminal_summary(
    terminalreporter: pytest.TerminalReporter, config: pytest.Config
) -> None:
    """Print the path of the guest's logs."""
    host = config.stash.get(_SESSION, None)
    if host and host.machine:
        terminalreporter.write_line(f"lab: logs and results are in {host.machine.results}")


# -- in the guest


def pytest_configure(config: pytest.Config) -> None:
    """Register the marker `vm`; in the guest, open the pipe to the host."""
    config.addinivalue_line("markers", "vm: runs on the host and boots its own virtual machine")
    pipe = os.environ.get(reports.VARIABLE)
    if os.environ.get(CONTROLLERS):
        from harness.bluetooth.controllers import forkserver

        forkserver.start()  # loads its modules while pytest collects the tests
    if IN_GUEST and pipe:
        config.stash[_SENDER] = reports.Sender(Path(pipe))
        config.pluginmanager.register(_ReportSender(config), "lab-sending")


class _ReportSender:
    """A pytest plugin in the guest that sends each test's start, reports and end to the host."""

    def __init__(self, config: pytest.Config) -> None:
        self._config = config
        self._sender = config.stash[_SENDER]

    def pytest_runtest_logstart(self, nodeid: str) -> None:
        self._sender.send("begin", nodeid)

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        hook = self._config.hook
        data = hook.pytest_report_to_serializable(config=self._config, report=report)
        self._sender.send("report", report.nodeid, data)

    def pytest_runtest_logfinish(self, nodeid: str) -> None:
        self._sender.send("end", nodeid)


# -- on the host


class HostSession:
    """The host's side of a test run: it boots the guest, runs pytest there and gets the reports."""

    def __init__(self, config: pytest.Config, items: Sequence[pytest.Item]) -> None:
        self.machine: machines.Machine | None = None
        self._config = config
        self._items = items
        self._receiver = reports.Receiver()
        self._pytest_result: machines.CompletedProgram | None = None
        self._error: Exception | None = None
        self._failed_test = ""
        self._started = False

    def reports(self, item: pytest.Item) -> Iterator[pytest.TestReport]:
        """Yield the reports of one test from the guest.

        If the guest does not finish the test, yield a report that gives the reason.
        """
        if not self._started:
            self._started = True
            self._start()
        while data := self._receiver.next(item.nodeid):
            hook = self._config.hook
            data = _restore_tuples(data)
            yield hook.pytest_report_from_serializable(config=self._config, data=data)
        if not self._receiver.ended(item.nodeid):
            yield self._report_without_result(item)

    def stop(self) -> None:
        """Power the guest off."""
        if self.machine:
            self.machine.stop()

    def _start(self) -> None:
        """Boot the guest and start its pytest. A failure becomes the result of the tests."""
        capture = self._config.pluginmanager.getplugin("capturemanager")
        with capture.global_and_fixture_disabled():
            print(flush=True)
            try:
                self._boot()
            except (root.BuildError, buildah.BuildError, machines.GuestDiedError) as error:
                self._error = error
                self._receiver.close()

    def _boot(self) -> None:
        name = self._config.getoption("lab_root") or _default_root(self._items)
        tree = root.build(name).tree
        with ThreadPoolExecutor() as pool:
            files = [str(item.path) for item in self._items]
            compiled = pool.submit(guest_pytest.compile_repository, tree, files)
            prepared = self._config.hook.pytest_lab_prepare(
                config=self._config, items=self._items, tree=tree, results=machines.RESULTS
            )
            compiled.result()
        folder = results.folder(self._config.getoption("lab_results"))
        shares = tuple(share for preparation in prepared for share in preparation.shares())
        disks = tuple(disk for preparation in prepared for disk in preparation.disks)
        options = Options(root=name, shares=shares, disks=disks, results=folder)
        self.machine = machines.start(options)
        tiers.require_kernel(self._config, self.machine.kernel)
        self._begin(self.machine, prepared)

    def _begin(self, machine: machines.Machine, prepared: Sequence[GuestPreparation]) -> None:
        environment = {reports.VARIABLE: reports.PIPE}
        environment |= {name: os.environ[name] for name in PASSED_ON if name in os.environ}
        if any(
            _CONTROLLER_FIXTURES & set(getattr(item, "fixturenames", ())) for item in self._items
        ):
            environment[CONTROLLERS] = "1"
        for preparation in prepared:
            environment |= preparation.environment
        machine.run(["mkfifo", reports.PIPE], sink=machines.discard).check()
        pipe = machine.begin(["cat", reports.PIPE], sink=self._feed)
        log = (machine.results / "pytest.log").open("wb")

        def save_output(stream: str, data: bytes) -> None:
            log.write(data)
            log.flush()
            if self._config.getoption("capture") == "no":
                machines.print_now(stream, data)

        running = machine.begin(self._command(), env=environment, sink=save_output)
        threading.Thread(target=self._watch, args=(running, pipe), daemon=True).start()

    def _command(self) -> list[str]:
        option = self._config.getoption
        command = guest_pytest.command(f"--tb={option('tbstyle')}")
        if option("capture") == "no":
            command.append("-s")
        return [*command, *(item.nodeid for item in self._items)]

    def _feed(self, stream: str, data: bytes) -> None:
        if stream == "stdout":
            self._receiver.feed(data)

    def _watch(self, running: machines.Program, pipe: machines.Program) -> None:
        """Wait in a thread until the guest's pytest has ended, and then close the receiver."""
        try:
            self._pytest_result = running.wait()
        except machines.GuestDiedError as error:
            self._error = error
        # The last reports may still be on their way, even if the guest has died. Without them, a
        # test that has passed would get the blame for the death.
        try:
            pipe.wait(30)
        except machines.GuestDiedError as error:
            self._error = self._error or error
        self._receiver.close()

    def _report_without_result(self, item: pytest.Item) -> pytest.TestReport:
        """Return a report for a test whose reports did not arrive, with the reason."""
        if isinstance(self._error, root.UnavailableError):
            text = f"this machine cannot run a guest: {self._error}"
            skip = self._config.getoption("lab") == "auto"
            return _report(item, "skipped" if skip else "failed", text)
        if self._error:
            if self._failed_test:
                text = f"not run: the guest died during {self._failed_test}"
                return _report(item, "skipped", text)
            self._failed_test = self._receiver.running() or item.nodeid
            return _report(item, "failed", str(self._error))
        # pytest in the guest ended without running this test.
        result = self._pytest_result
        tail = "\n".join((result.stdout + result.stderr).splitlines()[-30:]) if result else ""
        status = result.status if result else "no status"
        text = f"pytest in the guest ended with {status} before this test:\n{tail}"
        return _report(item, "failed", text)


def _default_root(items: Sequence[pytest.Item]) -> str:
    """Return the root file system in which `./dev` runs the shard of these tests.

    So a single test that is run by its name gets the guest in which it has failed.
    """
    return STABLE if tiers.are_all_of_the_main_path(items) else TESTING


def _restore_tuples(data: dict[str, Any]) -> dict[str, Any]:
    """Return a report from JSON with its lists converted back to the tuples that pytest expects."""
    if isinstance(data["longrepr"], list):  # the reason of a skip
        data["longrepr"] = tuple(data["longrepr"])
    data["location"] = tuple(data["location"])
    data["user_properties"] = [tuple(pair) for pair in data["user_properties"]]
    return data


def _report(item: pytest.Item, outcome: Any, text: str) -> pytest.TestReport:
    path, line, _ = item.location
    longrepr: Any = (str(path), line or 0, f"Skipped: {text}") if outcome == "skipped" else text
    return pytest.TestReport(
        item.nodeid, item.location, dict.fromkeys(item.keywords, 1), outcome, longrepr, "call"
    )
