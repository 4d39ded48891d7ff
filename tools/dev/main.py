"""Run the main commands of this repository, after installing the tools that they need."""

from __future__ import annotations

import argparse
import json
import os
import shutil
import sys
from pathlib import Path

from tools import cache, lock, needs

from . import apt, git, jobs, lab, obstacles, plan, seed
from .shards import shards
from .steps import fail, log, run

_EXAMPLES = """examples:
  ./dev test                       style, types, the cheap unit tests, and the main API tests; needs no root
  ./dev test all [SHARD ...]       also the tests with a real kernel, bluetoothd and kubelet
  ./dev test release [SHARD ...]   what a release needs besides: arm64, other systems, large numbers
  TEST_SEED=new ./dev test         with other random choices than the usual ones
  LAB_ACCEL=qemu ./dev test all SHARD   a shard on Debian's kernel, not under User-Mode Linux
  ./dev test -- -k window          only the tests with this word in their name, from any tier
  ./dev demo -- --keep             stay up after the demo, for kubectl and your own pods

Arguments after the command are passed to nox, and those after -- to pytest or the demo."""
_COMMANDS = {
    "test": "run the quick tests, or those of the tier all or release",
    "demo": "pair an emulated gamepad and read it in a pod; print each step",
    "control-plane": "run a Kubernetes control plane until Ctrl-C",
    "nox": "run nox, which has a session for each check; ./dev nox -l lists them",
    "shards": "list the shards of the tests; with --json only their tiers and names",
    "setup": "only install the tools",
}


def main() -> int:
    """Run the command of `./dev` and return the exit status, unless nox replaces this process."""
    command = _command()
    options = sys.argv[2:]
    if command == "shards":
        _list_shards(as_json="--json" in options)
        return 0
    if obstacle := obstacles.of_the_system():
        fail(obstacle)
    request = plan.parse(options) if command == "test" else None
    try:
        nox = _set_up(command, options, request)
    except OSError as error:
        fail(f"cannot set up: {error}. The cache is in $XDG_CACHE_HOME, or else in ~/.cache.")
    os.chdir(plan.ROOT)
    if command == "setup":
        log("all tools are installed")
    elif request:
        _test(nox, request)
    else:
        os.execv(nox, ["nox", *([] if command == "nox" else ["-s", command]), *options])
    return 0


def _test(nox: Path, request: plan.Request) -> None:
    """Run the tests, and print their results and what was left out; exit if a job has failed."""
    seed.choose()
    remarks = lab.prepare(nox, request)
    uml = os.environ.get(lab.ACCEL) == lab.UML
    gigabytes = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30
    stages = plan.stages(request, uml=uml, cores=len(os.sched_getaffinity(0)), gigabytes=gigabytes)
    # A developer who passes options, such as -s or --list, wants to see their effect.
    failed = jobs.run_stages(nox, stages, show_output=request.has_options)
    for line in remarks:
        log(line)
    if failed:
        fail(f"failed: {', '.join(failed)}")


def _command() -> str:
    parser = argparse.ArgumentParser(
        prog="./dev",
        description=__doc__,
        epilog=_EXAMPLES,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    commands = parser.add_subparsers(dest="command", required=True, metavar="COMMAND")
    for name, text in _COMMANDS.items():
        commands.add_parser(name, help=text)
    wants_help = sys.argv[1:3] in ([], ["test", "-h"], ["test", "--help"])
    return str(parser.parse_args(["--help"] if wants_help else sys.argv[1:2]).command)


def _list_shards(*, as_json: bool) -> None:
    if as_json:
        print(json.dumps([f"{shard.tier} {name}" for name, shard in shards().items()]))
        return
    for name, shard in shards().items():
        print(f"{shard.tier:8} {name:16} {shard.runs}")


def _set_up(command: str, options: list[str], request: plan.Request | None) -> Path:
    """Install what the command needs, put it into the PATH, and return the path of nox."""
    if obstacle := obstacles.find(command, options, request):
        fail(obstacle)
    git.trust_clone()
    apt.install([*needs.PYTHON, *_for_the_lab(command, options, request)])
    if command == "setup" or (request and lab.may_use_uml(request)):
        try:
            apt.install(needs.UML)
        except SystemExit as failure:  # the guests can still run in QEMU
            log(f"User-Mode Linux will not work: {str(failure).removeprefix('dev: ')}")
    # The first demo starts sooner without these programs.
    if command != "demo":
        apt.unpack(needs.UNPACKED)
    tools = _install_nox()
    os.environ["PATH"] = f"{tools}:{os.environ['PATH']}:{apt.programs()}"
    # Without bytecode files each of the many processes would compile a thousand modules again.
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
    return tools / "nox"


def _for_the_lab(
    command: str, options: list[str], request: plan.Request | None
) -> list[needs.Need]:
    if request and request.is_quick:
        return []
    stages = plan.stages(request) if request else []
    words = [*options, *(word for stage in stages for job in stage.jobs.values() for word in job)]
    # Without root, skip the lab's packages. Many sessions still work, and the other sessions say
    # what they lack.
    is_wanted = command == "setup" or apt.root_prefix() is not None
    return [*(needs.LAB if is_wanted else ()), *plan.extras(words)]


def _install_nox() -> Path:
    """Return the folder with nox and uv, which are installed once for each lock file."""
    home = cache.home() / f"tools-{cache.key(sys.version, sys.prefix, lock.FILE)}"
    with cache.lock(cache.home() / ".tools.lock"):
        # This cannot use `cache.entry`, which renames its folder, because the programs of a virtual
        # environment contain its path.
        if not (home / "done").exists():
            shutil.rmtree(home, ignore_errors=True)
            run("creating an environment for nox", [sys.executable, "-m", "venv", str(home)])
            pip = [str(home / "bin/pip"), "install", "--quiet", f"--constraint={lock.FILE}"]
            run("installing nox and uv", [*pip, "nox", "uv"])
            (home / "done").touch()
    return home / "bin"
