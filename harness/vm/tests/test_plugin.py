"""`harness.vm.plugin` reports the results of tests in the guest, even if the guest fails.

A second pytest process on the host replaces the guest here.
"""

from __future__ import annotations

import pytest

pytest_plugins = ["pytester"]


# conftest.py of the test run: replaces the virtual machine by processes of the host.
CONFTEST = """
import os, subprocess, sys, threading
from pathlib import Path
from harness.vm import accelerator, guest_pytest, machines, reports, root
from harness.vm.recipe import RECIPES
from tools.dev.shards import shards

shards()["kernel"].folders.extend(path.name for path in Path(__file__).parent.glob("test_*.py"))
pytest_plugins = ["harness.tiers", "harness.vm.plugin"]
HERE = Path(__file__).parent
DIED = threading.Event()
reports.PIPE = str(HERE / "pipe")
machines.REPOSITORY = HERE
guest_pytest.compile_repository = lambda tree, tests: None
root.build = lambda name: root.Root(name, RECIPES[name], HERE)

class Program:
    def __init__(self, argv, env, sink):
        self.argv = argv
        environment = {**os.environ, "LAB_GUEST": "1", **(env or {})}
        argv = [sys.executable if argv[0] == "python" else argv[0], *argv[1:]]
        self.process = subprocess.Popen(
            argv, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT
        )
        self.output = b""
        self.awaited = threading.Event()
        self.thread = threading.Thread(target=self.pump, args=(sink,), daemon=True)
        self.thread.start()
    def pump(self, sink):
        if os.environ.get("LATE_OUTPUT"):  # as late as a busy host can deliver it
            self.awaited.wait()
        while chunk := self.process.stdout.read1():
            self.output += chunk
            sink("stdout", chunk)
    def wait(self, timeout=None):
        self.awaited.set()
        status = self.process.wait(timeout)
        self.thread.join()
        self.process.stdout.close()
        if status == 99:
            DIED.set()
        if DIED.is_set():  # a real guest takes all its programs with it
            raise machines.GuestDiedError("the guest exited", "Kernel panic - not syncing", HERE)
        return machines.CompletedProgram(tuple(self.argv), status, self.output.decode(), "")

class Machine:
    def __init__(self, options):
        self.results = options.results
        (HERE / "booted").write_text(options.root)
        (HERE / "accel").write_text(accelerator.best(options.root))
        self.kernel = "5.10.0-32-amd64" if options.root == "linux-5.10" else "7.2.12"
    def start(self):
        START
    def begin(self, argv, env=None, sink=machines.discard):
        return Program(argv, env, sink)
    def run(self, argv, env=None, sink=machines.discard):
        return self.begin(argv, env, sink).wait()
    def stop(self):
        (HERE / "off").touch()

if os.environ.get("LAB_GUEST") != "1":
    machines.Machine = Machine
"""

INI = """
[pytest]
markers =
    lab: in the guest
    cluster: in the guest
    release: in a shard of the release
    ci: in the shard main-path
    qemu: not under User-Mode Linux
asyncio_mode = auto
asyncio_default_fixture_loop_scope = function
"""

MIXED = """
import os
import pytest

def test_on_the_host():
    assert "LAB_GUEST" not in os.environ

@pytest.mark.lab
def test_in_the_guest():
    assert os.environ["LAB_GUEST"] == "1"

@pytest.mark.cluster
@pytest.mark.parametrize("word", ["a b", "c/d::e"])
def test_of_names(word):
    assert word

@pytest.mark.lab
def test_that_fails():
    print("said before the failure")
    assert 1 + 1 == 3

@pytest.mark.lab
@pytest.mark.skip(reason="for a reason")
def test_that_is_skipped():
    pass

@pytest.mark.lab
@pytest.mark.xfail(reason="known", strict=True)
def test_that_is_known_to_fail():
    assert False

@pytest.fixture
def broken():
    raise RuntimeError("broken fixture")

@pytest.mark.lab
def test_with_a_broken_fixture(broken):
    pass
"""

DYING = """
import os
import pytest

@pytest.mark.lab
def test_before():
    pass

@pytest.mark.lab
def test_that_kills_the_guest():
    os._exit(99)

@pytest.mark.lab
def test_after():
    pass
"""


@pytest.fixture
def run(pytester: pytest.Pytester, monkeypatch: pytest.MonkeyPatch) -> pytest.Pytester:
    monkeypatch.setenv("XDG_CACHE_HOME", str(pytester.path / "cache"))
    monkeypatch.delenv("LAB_GUEST", raising=False)
    monkeypatch.delenv("LAB_ACCEL", raising=False)
    pytester.makeini(INI)
    pytester.makeconftest(CONFTEST.replace("START", "pass"))
    return pytester


@pytest.mark.timeout(60)
def test_the_host_reports_every_kind_of_result_with_its_output(run: pytest.Pytester) -> None:
    run.makepyfile(MIXED)
    result = run.runpytest_subprocess("-rs")
    result.assert_outcomes(passed=4, failed=1, skipped=1, xfailed=1, errors=1)
    assert result.ret == pytest.ExitCode.TESTS_FAILED
    result.stdout.fnmatch_lines(
        [
            "*RuntimeError: broken fixture",
            "*assert (1 + 1) == 3",
            "said before the failure",
            "SKIPPED*for a reason",
        ],
    )
    assert (run.path / "off").exists()


@pytest.mark.timeout(60)
@pytest.mark.ci
def test_no_guest_is_booted_if_no_test_needs_one(run: pytest.Pytester) -> None:
    run.makepyfile(MIXED)
    run.runpytest_subprocess("-m", "not lab and not cluster").assert_outcomes(
        passed=1, deselected=7
    )
    assert not (run.path / "booted").exists()


@pytest.mark.timeout(60)
@pytest.mark.parametrize(
    ("options", "root"), [([], "forky"), (["--lab-root=bookworm"], "bookworm")]
)
@pytest.mark.ci
def test_the_option_lab_root_selects_the_root_file_system(
    run: pytest.Pytester, options: list[str], root: str
) -> None:
    run.makepyfile(MIXED)
    run.runpytest_subprocess("-k", "of_names", *options).assert_outcomes(passed=2, deselected=6)
    assert (run.path / "booted").read_text() == root


@pytest.mark.timeout(60)
def test_the_tests_of_the_main_path_get_the_guest_from_debian_13(run: pytest.Pytester) -> None:
    run.makepyfile("import pytest\n@pytest.mark.lab\n@pytest.mark.ci\ndef test_it(): ...")
    run.runpytest_subprocess().assert_outcomes(passed=1)
    assert (run.path / "booted").read_text() == "trixie"


@pytest.mark.timeout(60)
@pytest.mark.parametrize("late", ["", "1"], ids=["reports at once", "reports after the death"])
def test_if_the_guest_dies_the_running_test_fails_and_the_others_are_skipped(
    run: pytest.Pytester, monkeypatch: pytest.MonkeyPatch, late: str
) -> None:
    monkeypatch.setenv("LATE_OUTPUT", late)
    run.makepyfile(DYING)
    result = run.runpytest_subprocess("-rs")
    result.assert_outcomes(passed=1, failed=1, skipped=1)
    result.stdout.fnmatch_lines(
        [
            "*the guest exited*",
            "*Kernel panic - not syncing*",
            "*not run: the guest died during*kills_the_guest*",
        ]
    )


@pytest.mark.timeout(60)
@pytest.mark.parametrize(("option", "outcome"), [("auto", "skipped"), ("require", "failed")])
@pytest.mark.ci
def test_without_a_guest_the_tests_are_skipped_or_fail_with_the_reason(
    run: pytest.Pytester, option: str, outcome: str
) -> None:
    run.makeconftest(CONFTEST.replace("START", "raise root.UnavailableError('install qemu')"))
    run.makepyfile(DYING)
    result = run.runpytest_subprocess("-rs", f"--lab={option}")
    result.assert_outcomes(**{outcome: 3})
    result.stdout.fnmatch_lines(["*this machine cannot run a guest: install qemu*"])


@pytest.mark.timeout(60)
def test_a_guest_that_does_not_boot_is_a_failure_and_not_a_skip(run: pytest.Pytester) -> None:
    died = "raise machines.GuestDiedError('the guest died while booting', 'no root', HERE)"
    run.makeconftest(CONFTEST.replace("START", died))
    run.makepyfile(DYING)
    result = run.runpytest_subprocess()
    result.assert_outcomes(failed=1, skipped=2)
    result.stdout.fnmatch_lines(["*the guest died while booting*"])


@pytest.mark.timeout(60)
@pytest.mark.ci
def test_an_import_error_in_the_guest_fails_the_tests_of_the_module(
    run: pytest.Pytester,
) -> None:
    refuse = 'import os\nassert "LAB_GUEST" not in os.environ, "not for guests"\n'
    run.makepyfile(refuse + DYING)
    result = run.runpytest_subprocess()
    result.assert_outcomes(failed=3)
    result.stdout.fnmatch_lines(
        ["*pytest in the guest ended*before this test*", "*not for guests*"]
    )


MARKED = """
import pytest

@pytest.mark.lab
def test_anywhere():
    pass

@pytest.mark.lab
@pytest.mark.qemu("the virtual console")
def test_with_a_console():
    pass
"""


@pytest.mark.parametrize(
    ("options", "passed", "under_uml"),
    [
        ([], 2, False),
        (["--shard=only-qemu"], 1, False),
        (["--shard=kernel"], 1, True),
        (["-k", "anywhere"], 1, True),
        (["-k", "anywhere", "--lab-root=linux-5.10"], 1, False),
    ],
)
@pytest.mark.ci
def test_a_test_that_needs_qemu_gets_it_although_user_mode_linux_was_chosen(
    run, monkeypatch, options, passed, under_uml
):
    monkeypatch.setenv("LAB_ACCEL", "uml")
    run.makepyfile(MARKED)
    run.runpytest_subprocess(*options).assert_outcomes(passed=passed, deselected=2 - passed)
    assert ((run.path / "accel").read_text() == "uml") is under_uml


@pytest.mark.ci
def test_a_shard_fails_on_another_kernel_than_the_one_that_it_is_about(run):
    marks = '@pytest.mark.lab\n@pytest.mark.release("old-kernel")'
    run.makepyfile(f"import pytest\n{marks}\ndef test_x(): ...")
    run.runpytest_subprocess("--shard=old-kernel", "--lab-root=linux-5.10").assert_outcomes(
        passed=1
    )
    result = run.runpytest_subprocess("--shard=old-kernel")
    assert result.ret == pytest.ExitCode.TESTS_FAILED
    result.stdout.fnmatch_lines(["*old-kernel tests kernel 5.10, but 7.2.12 is running*"])
