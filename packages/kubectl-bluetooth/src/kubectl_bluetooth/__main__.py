"""The command line of `kubectl bluetooth`."""

from __future__ import annotations

import argparse
import io
import re
import sys
from collections.abc import Sequence
from dataclasses import fields
from pathlib import Path
from typing import Any

from . import __version__
from .kubectl import Kubectl, KubectlError
from .problem import FAILED, INTERRUPTED, OK, Problem
from .shared.objects import is_address
from .terminal import Terminal

EPILOG = """\
exit status:
  0    done
  1    kubectl or the API server reported an error
  2    the arguments are wrong
  3    nothing was paired, unpaired, saved or changed, the pod of use has not started,
       or doctor or test has found a problem
  130  Ctrl-C
"""
DISCOVERY = ("udev", "names", "joydev")
SHOWN = {
    "--namespace": "the namespace of the request, the claim, the workload or the keys",
    "--context": "the cluster and user, from the kubeconfig",
}
# The other options of kubectl that select a cluster and a user; see `kubectl options`.
HIDDEN = (
    *(
        "--kubeconfig",
        "--cluster",
        "--user",
        "--server",
        "--token",
        "--as",
        "--as-group",
        "--as-uid",
    ),
    *("--certificate-authority", "--client-certificate", "--client-key", "--tls-server-name"),
    *("--request-timeout", "--cache-dir"),
)
FORMATS = ("json", "yaml", "name")
SHORTEST, LONGEST = 15, 900  # seconds for which a radio can listen


def parser() -> argparse.ArgumentParser:
    """Return the parser of the whole command line."""
    top = argparse.ArgumentParser(
        prog="kubectl bluetooth",
        description="Pair Bluetooth controllers with a Kubernetes cluster.",
        epilog=EPILOG,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    top.add_argument("--version", action="version", version=f"%(prog)s {__version__}")
    _add_kubectl_options(top, "before")
    commands = top.add_subparsers(dest="command", metavar="COMMAND")

    def add(name: str, text: str, formats: Sequence[str] = FORMATS) -> argparse.ArgumentParser:
        command = commands.add_parser(name, help=text, description=f"{text}.")
        if formats:
            command.add_argument("-o", "--output", choices=formats, default="", help="the format")
        _add_kubectl_options(command)
        return command

    _add_pair_options(add("pair", "Pair a device, and print a claim for it"))
    _add_use_options(add("use", "Give controllers to a Deployment or a StatefulSet", ("yaml",)))
    _add_test_options(add("test", "Try a controller in a pod, and print a report", formats=()))
    add("list", "List the paired devices, and the pods that use them", (*FORMATS, "wide"))
    add("watch", "Show the paired devices and their changes until Ctrl-C")
    unpair = add("unpair", "Unpair a device", formats=())
    unpair.add_argument("device", metavar="DEVICE", help="its address or name")
    unpair.add_argument("--force", action="store_true", help="also if a pod uses it")
    for verb, text in (
        ("block", "Keep a paired device from connecting"),
        ("unblock", "Undo block"),
        ("disconnect", "Disconnect a device now; most gamepads then switch off"),
    ):
        add(verb, text, formats=()).add_argument(
            "device", metavar="DEVICE", help="its address or name"
        )
    claim = add("claim", "Print a ResourceClaim for a paired device")
    claim.add_argument("device", metavar="DEVICE", help="its address or name")
    claim.add_argument("--name", default="", help="the name of the claim")
    claim.add_argument("--template", action="store_true", help="print a ResourceClaimTemplate")
    _add_parameter_options(claim)
    rename = add("rename", "Give a paired device a name", formats=())
    rename.add_argument("device", metavar="DEVICE", help="its address or name")
    rename.add_argument("name", metavar="NAME", help="the new name; empty for its own")
    invite = add("invite", "Print a link that logs one browser in to the web page", formats=())
    invite.add_argument("name", metavar="NAME", help="whose it is")
    invite.add_argument("--url", default="", help="where a phone reaches the page")
    invite.add_argument("--link-only", action="store_true", help="print no QR code")
    add("logins", "List who may use the web page", formats=())
    revoke = add("revoke", "End the logins of somebody", formats=())
    revoke.add_argument("name", metavar="NAME", help="the name or the ID of a login")
    commands.add_parser("version", help="Print the version of the plugin")
    add("doctor", "Find out why something does not work", formats=("json", "yaml"))
    _add_key_options(
        add("backup", "Save the keys and the settings of all devices in a file", formats=()),
        add("restore", "Write the keys and the settings of a backup to the cluster", formats=()),
        add("adopt", "Use or delete a key that the operator holds in doubt", formats=()),
    )
    _add_import_options(
        add("import", "Take over the pairings of a node's own Bluetooth", formats=())
    )
    _add_migrate_options(
        add("migrate", "Take the pairings of liken's Go operator over", formats=())
    )
    return top


def _add_use_options(command: argparse.ArgumentParser) -> None:
    add = command.add_argument
    add("workload", metavar="WORKLOAD", help="deployment/NAME or statefulset/NAME")
    add("devices", metavar="DEVICE", nargs="*", help="certain controllers, by address or name")
    # A request has at most eight alternatives.
    add(
        "--players",
        type=int,
        choices=range(1, 9),
        default=0,
        metavar="N",
        help="any gamepads, up to this many; at most 8",
    )
    add(
        "--preset",
        choices=("game", "kiosk", "reader"),
        default="",
        help="what the program is; by default a game for gamepads, and a kiosk for others",
    )
    add("--container", default="", metavar="NAME", help="by default the first")
    _add_class_option(command)
    _add_wake_press_option(command)
    add("--page-only", action="store_true", help="only let the web page restart it")
    add("--undo", action="store_true", help="take the controllers away again")
    add("--dry-run", action="store_true", help="only print the plan")
    add("--force", action="store_true", help="even if no such controller is free now")
    add(
        "--timeout",
        type=_duration,
        default=120,
        metavar="SECONDS",
        help="how long to wait for the pod; the default is 120, and 0 does not wait",
    )


def _add_test_options(command: argparse.ArgumentParser) -> None:
    add = command.add_argument
    add("device", metavar="DEVICE", help="its address or name")
    add("--image", default="", help="the operator's image, if you may not list its pods")
    _add_class_option(command)
    text = "how long to wait for the pod; the default is 120"
    add("--timeout", type=_duration, default=120, metavar="SECONDS", help=text)


def _add_class_option(command: argparse.ArgumentParser) -> None:
    command.add_argument(
        "--class",
        dest="device_class",
        default="bluetooth-input",
        metavar="NAME",
        help="the DeviceClass; the default is %(default)s",
    )


def _duration(text: str) -> int:
    """Also as kubectl takes it."""
    if not (found := re.fullmatch("([0-9]{1,6})([smh]?)", text)):
        raise argparse.ArgumentTypeError(f"{text} is no time such as 90 or 5m")
    return int(found[1]) * {"m": 60, "h": 3600}.get(found[2], 1)


def _add_key_options(*commands: argparse.ArgumentParser) -> None:
    backup, restore, adopt = commands
    backup.add_argument(
        "file", metavar="FILE", nargs="?", default="", help="- for stdout; by default a new name"
    )
    backup.add_argument("--force", action="store_true", help="replace a file that exists")
    restore.add_argument("file", metavar="FILE", nargs="+", help="JSON or YAML; - for stdin")
    restore.add_argument("--dry-run", action="store_true", help="only print the plan")
    restore.add_argument(
        "--replace",
        type=_address,
        action="append",
        default=[],
        metavar="ADDRESS",
        help="also if the cluster has another key of this device or radio",
    )
    adopt.add_argument("held", metavar="DEVICE", help="its address, or the name of the Secret")
    adopt.add_argument("--discard", action="store_true", help="delete the key instead")
    for command in (restore, adopt):
        command.add_argument("--yes", action="store_true", help="do not ask")


def _add_migrate_options(command: argparse.ArgumentParser) -> None:
    command.add_argument("--dry-run", action="store_true", help="only print the plan")
    command.add_argument("--yes", action="store_true", help="do not ask")
    command.add_argument(
        "--backup", type=Path, default=".", metavar="FOLDER", help="where to save the backup"
    )


def _add_import_options(command: argparse.ArgumentParser) -> None:
    add = command.add_argument
    addresses: dict[str, Any] = {"action": "append", "default": [], "metavar": "ADDRESS"}
    add(
        "folder",
        type=Path,
        nargs="?",
        default="/var/lib/bluetooth",
        metavar="FOLDER",
        help="that of bluetoothd, or a copy; the default is %(default)s",
    )
    add("--device", dest="chosen", type=_address, help="only this device", **addresses)
    add("--adapter", type=_address, default="", metavar="ADDRESS", help="only those of this radio")
    add(
        "--share",
        type=lambda text: text if text == "none" else _address(text),
        help="the node goes on using this device, or none; by default keyboards and mice",
        **addresses,
    )
    add("--config", type=Path, metavar="FILE", help="the main.conf that belongs to a copy")
    add("--dry-run", action="store_true", help="only print the plan")
    add("--yes", action="store_true", help="do not ask")


def _address(text: str) -> str:
    if text and not is_address(text):
        raise argparse.ArgumentTypeError(f"{text} is no address such as A0:AB:51:33:B7:12")
    return text


def _seconds(text: str) -> int:
    if not text.isdecimal() or not SHORTEST <= int(text) <= LONGEST:
        raise argparse.ArgumentTypeError(f"{text} is no number from {SHORTEST} to {LONGEST}")
    return int(text)


def _discovery(text: str) -> list[str]:
    words = text.split(",")
    if not set(words) <= set(DISCOVERY):
        raise argparse.ArgumentTypeError(f"{text} is no list of {', '.join(DISCOVERY)}")
    return words


def _color(text: str) -> str:
    """The sign # is optional, because it starts a comment in a shell."""
    if not re.fullmatch("#?[0-9a-fA-F]{6}", text):
        raise argparse.ArgumentTypeError(f"{text} is no colour such as ff0040")
    return f"#{text.removeprefix('#')}"


def _add_parameter_options(command: argparse.ArgumentParser) -> None:
    command.add_argument(
        "--discovery",
        type=_discovery,
        action="extend",
        default=[],
        metavar=",".join(DISCOVERY),
        help="let programs find the device with udev, by the name of the request, or as jsN",
    )
    command.add_argument("--rumble", action="store_true", help="let the pod move the motors")
    command.add_argument(
        "--player", choices=("1", "2", "3", "4"), help="the number that the player LEDs show"
    )
    command.add_argument("--color", type=_color, metavar="RRGGBB", help="that of the light bar")
    _add_wake_press_option(command)


def _add_wake_press_option(command: argparse.ArgumentParser) -> None:
    command.add_argument(
        "--no-wake-press",
        dest="wake_press",
        action="store_false",
        help="send no KEY_UNKNOWN after a sleep; for scanners that call themselves keyboards",
    )


def _parameters(options: argparse.Namespace) -> dict[str, object]:
    lights = {"player": int(options.player or 0), "color": options.color}
    return {
        "discovery": [word for word in DISCOVERY if word in options.discovery],
        "feedback": ["rumble"] if options.rumble else [],
        "lights": {name: value for name, value in lights.items() if value},
        **({} if options.wake_press else {"wakePress": False}),
    }


def _add_pair_options(command: argparse.ArgumentParser) -> None:
    address: dict[str, Any] = {"type": _address, "default": "", "metavar": "ADDRESS"}
    command.add_argument("--adapter", help="the radio to use", **address)
    device = command.add_mutually_exclusive_group()
    device.add_argument("chosen", nargs="?", help="the same as --device", **address)
    device.add_argument("--device", help="the device to pair", **address)
    device.add_argument(
        "--name",
        dest="pattern",
        default="",
        metavar="PATTERN",
        help="pair the first device with such a name, for example '*pad*'",
    )
    command.add_argument(
        "--for",
        dest="seconds",
        type=_seconds,
        default=180,
        metavar="SECONDS",
        help=f"how long the radio listens, from {SHORTEST} to {LONGEST}; the default is 180",
    )


def _add_kubectl_options(command: argparse.ArgumentParser, dest: str = "kubectl") -> None:
    """Collect the options for kubectl in a list. Those before the command have their own."""
    group = command.add_argument_group("options of kubectl", "and others; see: kubectl options")
    command.set_defaults(**{dest: []})
    short = {"--namespace": "-n", "--server": "-s"}
    for option in (*SHOWN, *HIDDEN):
        names = (short[option], option) if option in short else (option,)
        group.add_argument(
            *names,
            dest=dest,
            action="append",
            type=f"{option}={{}}".format,
            metavar="VALUE",
            help=SHOWN.get(option, argparse.SUPPRESS),
        )
    skip = "--insecure-skip-tls-verify"
    group.add_argument(skip, dest=dest, action="append_const", const=skip, help=argparse.SUPPRESS)


def run(options: argparse.Namespace) -> int:
    """Run a command and return its exit status. Only its own modules are imported."""
    kubectl, terminal = Kubectl(*options.before, *options.kubectl), Terminal()
    match options.command:
        case "pair":
            from .pair.command import Options, pair

            options.device = options.device or options.chosen
            names = ("adapter", "device", "pattern", "seconds", "output")
            return pair(
                kubectl, terminal, Options(**{name: getattr(options, name) for name in names})
            )
        case "use":
            from .workloads import use

            given = {field.name: getattr(options, field.name) for field in fields(use.Options)}
            return use.use(kubectl, terminal, use.Options(**given))
        case "test":
            from .trial.command import try_device

            wishes = (options.device, options.image, options.device_class, options.timeout)
            return try_device(kubectl, terminal, *wishes)
        case "list" | "watch" | "unpair" | "block" | "unblock" | "disconnect" | "rename" | "claim":
            return _run_for_devices(options, kubectl, terminal)
        case "invite" | "logins" | "revoke":
            return _run_for_logins(options, kubectl, terminal)
        case "backup" | "restore" | "adopt" | "import":
            return _run_for_keys(options, kubectl, terminal)
        case "migrate":
            from .migrate.command import migrate

            how = {name: getattr(options, name) for name in ("dry_run", "yes", "backup")}
            return migrate(kubectl, terminal, **how)
        case _:
            from .doctor import doctor

            return doctor(kubectl, terminal, options.output)


def _run_for_devices(options: argparse.Namespace, kubectl: Kubectl, terminal: Terminal) -> int:
    match options.command:
        case "list":
            from .devices.listing import list_peripherals

            return list_peripherals(kubectl, terminal, options.output)
        case "watch":
            from .devices.listing import watch_peripherals

            return watch_peripherals(kubectl, terminal, options.output)
        case "unpair":
            from .devices.unpair import unpair

            return unpair(kubectl, terminal, options.device, options.force)
        case "block" | "unblock":
            from .devices.block import set_blocked

            return set_blocked(kubectl, terminal, options.device, options.command == "block")
        case "disconnect":
            from .devices.disconnect import disconnect

            return disconnect(kubectl, terminal, options.device)
        case "rename":
            from .devices.rename import rename

            return rename(kubectl, terminal, options.device, options.name)
        case _:
            from .devices.claims import print_claim

            wanted = (options.device, options.name, options.template, options.output)
            return print_claim(kubectl, terminal, *wanted, _parameters(options))


def _run_for_keys(options: argparse.Namespace, kubectl: Kubectl, terminal: Terminal) -> int:
    from .keys import adopt, backup, importing, restore

    if options.command == "import":
        given = {field.name: getattr(options, field.name) for field in fields(importing.Options)}
        return importing.import_bonds(kubectl, terminal, importing.Options(**given))
    if options.command == "backup":
        return backup.backup(kubectl, terminal, options.file, options.force)
    if options.command == "adopt":
        return adopt.adopt(
            kubectl, terminal, options.held, discard=options.discard, yes=options.yes
        )
    how = {name: getattr(options, name) for name in ("replace", "dry_run", "yes")}
    return restore.restore(kubectl, terminal, options.file, **how)


def _run_for_logins(options: argparse.Namespace, kubectl: Kubectl, terminal: Terminal) -> int:
    from . import logins

    if options.command == "invite":
        return logins.invite(kubectl, terminal, options.name, options.url, options.link_only)
    if options.command == "revoke":
        return logins.revoke(kubectl, terminal, options.name)
    return logins.list_logins(kubectl, terminal)


def main(arguments: Sequence[str] | None = None) -> int:
    """Run a command line and return its exit status."""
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
        return _fail(str(problem), problem.status)
    except KubectlError as error:
        return _fail(explain(error), FAILED)
    except KeyboardInterrupt:
        return INTERRUPTED


def _fail(message: str, status: int) -> int:
    # The first line may follow the text of Terminal.wait().
    print(f"\r{message}", file=sys.stderr)
    return status


def explain(error: KubectlError) -> str:
    """Return the message of kubectl, and what to do if the reason is known."""
    if "the server doesn't have a resource type" in str(error):
        return f'{error}\nThe operator is not installed. "kubectl bluetooth doctor" says more.'
    if denied := re.search(r'config file "(.+?)".*permission denied', str(error)):
        # The kubectl of k3s prefers its own file to ~/.kube/config (pkg/kubectl/main.go).
        return (
            f"{error}\nYour user may not read {denied[1]}. Put sudo before this command, or set"
            " KUBECONFIG to a copy of your own: docs/start/access.md."
        )
    if error.reason == "Forbidden":
        sample = "deploy/samples/access allows reading and pairing, and no other change"
        return f"{error}\nA cluster admin can allow it; {sample}."
    return str(error)


if __name__ == "__main__":
    sys.exit(main())
