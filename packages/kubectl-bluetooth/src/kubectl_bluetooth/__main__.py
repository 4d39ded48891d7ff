"""Runs the command of `kubectl bluetooth` that the command line names, and prints its errors."""

from __future__ import annotations

import argparse
import atexit
import gc
import io
import os
import re
import sys
from collections.abc import Sequence
from dataclasses import fields
from functools import partial

from . import __version__
from .arguments import parser
from .arguments.workloads import parameters
from .cluster.kubectl import Kubectl, KubectlError
from .model.text import without_controls
from .problem import FAILED, INTERRUPTED, OK, Problem
from .terminal import WAITING, Terminal, printed_commands


def _runnable(options: argparse.Namespace, text: str) -> str:
    """Rewrite the kubectl commands in a text so that the user can run them as they are printed.

    Each command gets the user's options that select the cluster, and sudo if the user has used it.
    """
    place = Kubectl(*options.before, *options.kubectl).place
    return printed_commands.runnable(
        text, place, printed_commands.typed_kubectl(os.environ.get("SUDO_COMMAND", ""))
    )


def run(options: argparse.Namespace) -> int:
    """Run the command that the parsed options name, and return its exit status.

    Only the modules of that command are imported.
    """
    kubectl = Kubectl(*options.before, *options.kubectl)
    terminal = Terminal(partial(_runnable, options))
    match options.command:
        case "pair":
            from .commands.pair.command import Options, pair

            options.device = options.device or options.chosen
            names = ("adapter", "device", "pattern", "seconds", "output")
            return pair(
                kubectl, terminal, Options(**{name: getattr(options, name) for name in names})
            )
        case "use" | "claim":
            return _run_for_claims(options, kubectl, terminal)
        case "switch":
            from .commands import switch

            given = {field.name: getattr(options, field.name) for field in fields(switch.Options)}
            return switch.switch(kubectl, terminal, switch.Options(**given))
        case "test":
            from .commands.test.command import try_device

            arguments = (options.device, options.image, options.device_class, options.timeout)
            return try_device(kubectl, terminal, *arguments, hidraw=options.hidraw)
        case "player":
            from .commands.player import set_player

            return set_player(kubectl, terminal, options.device, options.number)
        case "list" | "watch" | "unpair" | "block" | "unblock" | "disconnect" | "rename":
            return _run_for_devices(options, kubectl, terminal)
        case "invite" | "logins" | "revoke":
            return _run_for_logins(options, kubectl, terminal)
        case "backup" | "restore" | "adopt" | "import":
            return _run_for_keys(options, kubectl, terminal)
        case "migrate":
            from .commands.migrate.command import migrate

            settings = {name: getattr(options, name) for name in ("dry_run", "yes", "backup")}
            return migrate(kubectl, terminal, **settings)
        case _:
            from .commands.doctor.command import doctor

            return doctor(kubectl, terminal, options.output, shows_all=options.shows_all)


def _run_for_claims(options: argparse.Namespace, kubectl: Kubectl, terminal: Terminal) -> int:
    from .model.claims.selection import Selection

    given = {name: value for name, value in vars(options).items() if value is not None}
    chosen = {field.name: given[field.name] for field in fields(Selection) if field.name in given}
    if options.command == "claim":
        from .commands import claim

        selection = Selection((options.device,) if options.device else (), **chosen)
        more = (parameters(options), options.name, options.template, options.output)
        return claim.print_claim(kubectl, terminal, claim.Options(selection, *more))
    from .commands.use import command

    given["selection"] = Selection(tuple(options.devices), **chosen)
    given["stated"] = frozenset({"device_class", "end_after"} & given.keys())
    names = {field.name for field in fields(command.Options)}
    settings = {name: value for name, value in given.items() if name in names}
    return command.use(kubectl, terminal, command.Options(**settings))


def _run_for_devices(options: argparse.Namespace, kubectl: Kubectl, terminal: Terminal) -> int:
    match options.command:
        case "list":
            from .commands.listing import list_peripherals

            return list_peripherals(kubectl, terminal, options.output)
        case "watch":
            from .commands.listing import watch_peripherals

            return watch_peripherals(kubectl, terminal, options.output)
        case "unpair":
            from .commands.unpair.command import unpair

            return unpair(kubectl, terminal, options.device, options.force)
        case "block" | "unblock":
            from .commands.block import set_blocked

            return set_blocked(kubectl, terminal, options.device, options.command == "block")
        case "disconnect":
            from .commands.disconnect import disconnect

            return disconnect(kubectl, terminal, options.device)
        case _:
            from .commands.rename import rename

            return rename(kubectl, terminal, options.device, options.name, options.yes)


def _run_for_keys(options: argparse.Namespace, kubectl: Kubectl, terminal: Terminal) -> int:
    from .commands.keys import adopt, backup, importing, restore

    if options.command == "import":
        given = {field.name: getattr(options, field.name) for field in fields(importing.Options)}
        return importing.import_bonds(kubectl, terminal, importing.Options(**given))
    if options.command == "backup":
        return backup.backup(kubectl, terminal, options.file, options.force)
    if options.command == "adopt":
        return adopt.adopt(
            kubectl, terminal, options.held, discard=options.discard, yes=options.yes
        )
    settings = {name: getattr(options, name) for name in ("replace", "dry_run", "yes")}
    return restore.restore(kubectl, terminal, options.file, **settings)


def _run_for_logins(options: argparse.Namespace, kubectl: Kubectl, terminal: Terminal) -> int:
    from .commands import logins

    if options.command == "invite":
        return logins.invite(kubectl, terminal, options.name, options.url, options.link_only)
    if options.command == "revoke":
        return logins.revoke(kubectl, terminal, options.name)
    return logins.list_logins(kubectl, terminal)


def main(arguments: Sequence[str] | None = None) -> int:
    """Run `kubectl bluetooth` with these arguments, or with sys.argv, and return the exit status.

    A Problem or a KubectlError is printed to stderr as a message, without a traceback.
    """
    if arguments is None:
        # Most objects of this process live until it ends. To search them for garbage, during the
        # imports and again at the exit, would take a sixth of Python's time.
        gc.set_threshold(100_000)
        atexit.register(gc.freeze)
    for stream in (sys.stdout, sys.stderr):
        if isinstance(stream, io.TextIOWrapper):
            # As kubectl does on every system. Windows would use another encoding for files.
            stream.reconfigure(encoding="utf-8", errors="replace")
    options = parser().parse_args(arguments)
    if options.command is None:
        parser().print_help()
        return OK
    if options.command == "version":
        print(f"kubectl bluetooth {__version__}")
        return OK
    try:
        return run(options)
    except Problem as problem:
        return _fail(_runnable(options, str(problem)), problem.status)
    except KubectlError as error:
        return _fail(_runnable(options, explain(error)), FAILED)
    except KeyboardInterrupt:
        return INTERRUPTED


def _fail(message: str, status: int) -> int:
    """Print an error message to stderr, and return the given exit status."""
    if not sys.stderr.isatty():
        print(without_controls(message), file=sys.stderr)
        return status
    # The carriage return lets the message overwrite the text of Terminal.wait().
    print(f"\r{' ' * len(WAITING)}\r", end="", file=sys.stderr)
    terminal = Terminal()
    for line in message.splitlines():
        terminal.say(line)  # this wraps a line between its words
    return status


def explain(error: KubectlError) -> str:
    """Return the error message of kubectl, followed by advice if the cause is a known one."""
    if "the server doesn't have a resource type" in str(error):
        return f'{error}\nThe operator is not installed. "kubectl bluetooth doctor" says more.'
    if denied := re.search(r'config file "(.+?)".*permission denied', str(error)):
        # The kubectl of k3s prefers its own file to ~/.kube/config (pkg/kubectl/main.go).
        return (
            f"{error}\nYour user may not read {denied[1]}. Put sudo before this command, or set"
            " KUBECONFIG to a copy of your own: docs/start/install.md."
        )
    if error.reason == "Forbidden":
        sample = "deploy/samples/access allows reading and pairing, and no other change"
        return f"{error}\nA cluster admin can allow it; {sample}."
    return str(error)


if __name__ == "__main__":
    sys.exit(main())
