"""The commands of `python -m harness.vm`."""

from __future__ import annotations

import argparse
import os
import select
import shutil
import sys
import termios
import threading
import tty
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from harness.vm import accelerator, fastest, machines, root
from harness.vm.recipe import RECIPES, STABLE
from tools.progress import print_progress


def main(argv: Sequence[str] | None = None) -> int:
    """Run one command. Returns the exit status of the program in the guest, or 3 on a lab error."""
    arguments = _parser().parse_args(argv)
    try:
        status: int = arguments.command(arguments)
    except (root.BuildError, machines.GuestDiedError) as error:
        print(f"lab: {error}", file=sys.stderr)
        return 3
    return status


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="python -m harness.vm",
        description="Build and use the virtual machine in which the tests run (the guest).",
    )
    parser.add_argument(
        "--root",
        default=STABLE,
        choices=sorted(RECIPES),
        help="root file system of the guest, named after its Debian release (default: %(default)s)",
    )
    commands = parser.add_subparsers(required=True, metavar="COMMAND")
    build = commands.add_parser(
        "root", help="build the root file system if it is not cached, and print its path"
    )
    build.set_defaults(command=_root)
    choose = commands.add_parser(
        "fastest", help="find the fastest way to run a guest here, as a value for LAB_ACCEL"
    )
    choose.add_argument(
        "answer", type=Path, metavar="FILE", help="gets the value, and then lines with remarks"
    )
    choose.set_defaults(command=_fastest)
    run = commands.add_parser("run", help="boot the guest, run one program, and power off")
    run.add_argument(
        "--results",
        type=Path,
        metavar="FOLDER",
        help="folder for logs, and for the files in /results of the guest (default: a new one)",
    )
    run.add_argument(
        "--timeout",
        type=float,
        default=600,
        metavar="SECONDS",
        help="end the program after this time (default: 600)",
    )
    run.add_argument("program", nargs=argparse.REMAINDER, metavar="-- PROGRAM")
    run.set_defaults(command=_run)
    shell = commands.add_parser("shell", help="boot the guest and open a shell in it")
    shell.add_argument(
        "--results",
        type=Path,
        metavar="FOLDER",
        help="folder for logs, and for the files in /results of the guest (default: a new one)",
    )
    shell.set_defaults(command=_shell)
    return parser


def _root(arguments: argparse.Namespace) -> int:
    print(root.build(arguments.root).path)
    return 0


def _fastest(arguments: argparse.Namespace) -> int:
    choice = fastest.choose()
    lines = [choice.accel]
    if choice.accel == accelerator.TCG:
        reason = choice.problem.partition("\n")[0]
        lines.append(
            "User-Mode Linux does not work on this machine, so the guests run in QEMU, which is"
            f" slower. The reason: {reason}"
        )
        print_progress(f"{choice.problem}\n{lines[-1]}")
    arguments.answer.write_text("\n".join(lines))
    return 0


def _run(arguments: argparse.Namespace) -> int:
    program = arguments.program[1:] if arguments.program[:1] == ["--"] else arguments.program
    if not program:
        print(
            "lab: a program is required: python -m harness.vm run -- PROGRAM ...", file=sys.stderr
        )
        return 2
    with machines.boot(root=arguments.root, results=arguments.results) as machine:
        done = machine.run(program, timeout=arguments.timeout)
        if done.timed_out:
            print_progress(f"{program[0]} was ended after {arguments.timeout:.0f} s")
        print_progress(f"logs and results: {machine.results}")
        return done.status


def _shell(arguments: argparse.Namespace) -> int:
    with machines.boot(root=arguments.root, results=arguments.results) as machine:
        print_progress("this is a shell in the guest; exit it to power the guest off")
        terminal = os.environ.get("TERM", "dumb")
        shell = machine.begin(["bash", "-i"], pty=True, env={"TERM": terminal})
        size = shutil.get_terminal_size()
        shell.resize(size.lines, size.columns)
        with _raw_terminal():
            ended = threading.Event()
            threading.Thread(target=_feed, args=(shell, ended), daemon=True).start()
            done = shell.wait()
            ended.set()
        return done.status


def _feed(shell: machines.Program, ended: threading.Event) -> None:
    while not ended.is_set():
        ready, _, _ = select.select([sys.stdin], [], [], 0.2)
        if ready:
            data = os.read(sys.stdin.fileno(), 4096)
            shell.write(data)
            if not data:
                return


@contextmanager
def _raw_terminal() -> Iterator[None]:
    if not sys.stdin.isatty():
        yield
        return
    before = termios.tcgetattr(sys.stdin)
    tty.setraw(sys.stdin)
    try:
        yield
    finally:
        termios.tcsetattr(sys.stdin, termios.TCSADRAIN, before)
