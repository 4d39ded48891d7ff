"""Parses the command line of `kubectl bluetooth`, and runs the command."""

from __future__ import annotations

import argparse
import io
import os
import re
import sys
from collections.abc import Sequence
from dataclasses import fields
from functools import partial
from pathlib import Path
from typing import Any

from . import __version__
from .arguments import values
from .cluster.kubectl import Kubectl, KubectlError
from .problem import FAILED, INTERRUPTED, OK, USAGE, Problem
from .terminal import WAITING, Terminal, printed_commands

EPILOG = """\
exit status:
  0    the command has succeeded
  1    kubectl or the API server reported an error
  2    the arguments are wrong
  3    the command has not reached its goal: for example, nothing was paired or changed,
       the workload does not run after "use" or "switch", or "doctor" or "test" has found
       a problem
  130  the command was interrupted with Ctrl-C
"""
DISCOVERY = ("udev", "names", "joydev", "hidraw")
# The options of kubectl that --help lists, each with its help text.
SHOWN = {
    "--namespace": "the namespace in which the command reads and creates objects",
    "--context": "the kubeconfig context, which selects the cluster and the user",
}
# The other options of kubectl that select a cluster and a user; see `kubectl options`. The plugin
# accepts them, but --help does not list them.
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
# argparse accepts an abbreviation of an option. These options were added after release 0.3.0, and
# must not make an abbreviation ambiguous: `claim --play 2` still means `--player 2`.
_LATER_OPTIONS = {
    "claim": ("--players", "--preset", "--class"),
    "use": ("--remove-mounts", "--hidraw", "--fixed-order"),
    "test": ("--hidraw",),
}
# The shortest time for which `pair --for` lets a radio listen, in seconds.
SHORTEST = 15
# The longest time for which `pair --for` lets a radio listen, in seconds.
LONGEST = 900


class _CommandParser(argparse.ArgumentParser):
    """The parser of one command, which accepts options and positional arguments in any order.

    In Python 3.11, argparse fills a positional list only with the words before the next option.
    """

    def parse_known_args(self, args: Any = None, namespace: Any = None) -> Any:
        """Parse the command line after moving all options in front of the positional arguments."""
        options = []
        arguments = []
        words = iter(args)
        for word in words:
            if word == "--":
                arguments += words
            elif word.startswith("-") and word != "-" and " " not in word.partition("=")[0]:
                options.append(self._spelled_out(word))
                if self._takes_next_word(word):
                    value = next(words, None)
                    if value is None:
                        self.error(f"argument {word}: expected one argument")
                    options.append(value)
            else:
                arguments.append(word)
        separator = ["--"] if any(word.startswith("-") for word in arguments) else []
        return super().parse_known_args([*options, *separator, *arguments], namespace)

    def _spelled_out(self, word: str) -> str:
        """Expand an abbreviated option if it matches exactly one option of release 0.3.0.

        Any other word is returned unchanged.
        """
        start, sign, value = word.partition("=")
        if start in self._option_string_actions:
            return word
        later = _LATER_OPTIONS.get(self.prog.rpartition(" ")[2], ())
        names = [name for name in self._option_string_actions if name.startswith(start)]
        older = [name for name in names if name not in later]
        return f"{older[0]}{sign}{value}" if len(older) == 1 else word

    def _takes_next_word(self, word: str) -> bool:
        """Return whether the word is an option whose value is the next word of the command line."""
        known = self._option_string_actions
        # argparse accepts an abbreviation of a long option.
        names = [word] if word in known else [name for name in known if name.startswith(word)]
        return any(known[name].nargs != 0 for name in names)


def parser() -> argparse.ArgumentParser:
    """Return the parser of the whole command line."""
    top = argparse.ArgumentParser(
        prog="kubectl bluetooth",
        description="Pair Bluetooth controllers with a Kubernetes cluster, and give them to pods.",
        epilog=EPILOG,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    top.add_argument("--version", action="version", version=f"%(prog)s {__version__}")
    _add_kubectl_options(top, "before")
    commands = top.add_subparsers(dest="command", metavar="COMMAND", parser_class=_CommandParser)

    def add(name: str, text: str, formats: Sequence[str] = FORMATS) -> argparse.ArgumentParser:
        command = commands.add_parser(name, help=text, description=f"{text}.")
        if formats:
            command.add_argument(
                "-o", "--output", choices=formats, default="", help="the output format"
            )
        _add_kubectl_options(command)
        return command

    _add_pair_options(add("pair", "Pair a controller, a keyboard or another device"))
    _add_use_options(add("use", "Give controllers to a Deployment or a StatefulSet", ("yaml",)))
    _add_switch_options(
        add("switch", "Let a workload play now, and stop the workloads that are in its way", ())
    )
    _add_test_options(add("test", "Try a controller in a pod, and print a report", formats=()))
    add("list", "List the paired devices, and the pods that use them", (*FORMATS, "wide"))
    add("watch", "Show the paired devices and their changes until Ctrl-C")
    unpair = add("unpair", "Unpair a device", formats=())
    unpair.add_argument("device", metavar="DEVICE", help="the address or the name of the device")
    unpair.add_argument(
        "--force",
        action="store_true",
        help="unpair the device even if a pod uses it, and restart nothing",
    )
    for verb, text in (
        ("block", "Keep a device from connecting, without unpairing it"),
        ("unblock", "Let a blocked device connect again"),
        ("disconnect", "Disconnect a device now; most gamepads then switch off"),
    ):
        add(verb, text, formats=()).add_argument(
            "device", metavar="DEVICE", help="the address or the name of the device"
        )
    _add_claim_options(add("claim", "Print a ResourceClaim for a paired device"))
    rename = add("rename", "Give a paired device a name", formats=())
    rename.add_argument("device", metavar="DEVICE", help="the address or the name of the device")
    rename.add_argument(
        "name", metavar="NAME", help="the new name; an empty name restores the device's own name"
    )
    rename.add_argument(
        "--yes",
        action="store_true",
        help="do not ask, even if a workload selects the device by its old name",
    )
    invite = add("invite", "Print a link that logs one browser in to the web page", formats=())
    invite.add_argument("name", metavar="NAME", help="the name of the person who gets the link")
    invite.add_argument(
        "--url",
        default="",
        help="the URL at which a phone reaches the page; by default it is read from the cluster",
    )
    invite.add_argument("--link-only", action="store_true", help="print the link without a QR code")
    add("logins", "List who may use the web page", formats=())
    revoke = add("revoke", "End a person's logins to the web page", formats=())
    revoke.add_argument(
        "name", metavar="NAME", help="the name of the person, or the ID of one login"
    )
    commands.add_parser("version", help="Print the version of the plugin")
    doctor = add("doctor", "Find out why something does not work", formats=("json", "yaml"))
    doctor.add_argument(
        "--all",
        dest="shows_all",
        action="store_true",
        help="also print the checks that have passed; a file or a pipe always gets them",
    )
    _add_key_options(
        add("backup", "Save the keys and the settings of all devices in a file", formats=()),
        add("restore", "Write the keys and the settings of a backup to the cluster", formats=()),
        add("adopt", "Accept or discard a key that the operator has set aside", formats=()),
    )
    _add_import_options(
        add("import", "Take over the pairings of a node's own Bluetooth service", formats=())
    )
    _add_migrate_options(
        add("migrate", "Take over the pairings of liken's Go operator", formats=())
    )
    return top


def _add_use_options(command: argparse.ArgumentParser) -> None:
    add = command.add_argument
    add(
        "workload",
        metavar="WORKLOAD",
        help="deployment/NAME or statefulset/NAME; a NAME alone means a Deployment",
    )
    add(
        "devices",
        metavar="DEVICE",
        nargs="*",
        help="the address or the name of a specific controller to give to the workload",
    )
    _add_preset_options(command)
    text = (
        "the container that gets the controllers; the default is the container that already"
        " has them, else kubectl's default container, else the one that seems to read"
        " the input"
    )
    add("--container", default="", metavar="NAME", help=text)
    _add_class_option(command)
    _add_wake_press_option(command)
    text = (
        "also give the workload the filtered hidraw device of a DualSense or DualShock 4,"
        " for motion sensors, touchpad and adaptive triggers"
    )
    add("--hidraw", action="store_true", help=text)
    text = (
        "let each gamepad keep the player number that it has when the pod starts; otherwise the"
        " first gamepad that is switched on becomes player 1"
    )
    add("--fixed-order", action="store_true", help=text)
    text = (
        "name the gamepads /dev/input/js0, js1 and so on, for a program that opens only these"
        " paths; Chromium then finds no gamepad"
    )
    add("--js0", action="store_true", help=text)
    add(
        "--end-after",
        type=values.duration,
        default=0,
        metavar="DURATION",
        help=(
            "end the pod when a controller has been off for this long, such as 10m; the next pod"
            " waits until the controller is switched on"
        ),
    )
    add(
        "--page-only",
        action="store_true",
        help="allow the web page to restart or play the workload, and change nothing else",
    )
    add("--undo", action="store_true", help="take the controllers away from the workload again")
    add("--dry-run", action="store_true", help="print what would be done, and change nothing")
    text = "remove the workload's mounts of the node's /dev/input and /run/udev without asking"
    add("--remove-mounts", action="store_true", help=text)
    text = (
        "continue even if the next pod cannot start, for example because no controller is free,"
        " or if a mount of the node's /run/udev cannot be removed"
    )
    add("--force", action="store_true", help=text)
    add(
        "--timeout",
        type=values.duration,
        default=120,
        metavar="SECONDS",
        help="how long to wait for the pod; the default is 120, and 0 does not wait",
    )


def _add_switch_options(command: argparse.ArgumentParser) -> None:
    add = command.add_argument
    add(
        "words",
        metavar="WORKLOAD",
        nargs="+",
        help="deployment/NAME or statefulset/NAME; a NAME alone means a Deployment",
    )
    add("--yes", action="store_true", help="do not ask before workloads are stopped or restarted")
    text = (
        "continue even if an owner or an autoscaler sets the replicas of a workload, or if a"
        " waiting pod that cannot be stopped may take the controllers"
    )
    add("--force", action="store_true", help=text)
    add("--dry-run", action="store_true", help="print what would be done, and change nothing")
    add(
        "--timeout",
        type=values.duration,
        default=120,
        metavar="SECONDS",
        help="how long to wait for the pod; the default is 120, and 0 does not wait",
    )


def _add_claim_options(command: argparse.ArgumentParser) -> None:
    text = "the address or the name of the device; not needed with --preset or --players"
    command.add_argument("device", metavar="DEVICE", nargs="?", default="", help=text)
    _add_preset_options(command)
    command.add_argument("--name", default="", help="the name of the claim")
    command.add_argument(
        "--template",
        action="store_true",
        help="print a ResourceClaimTemplate instead of a ResourceClaim",
    )
    _add_class_option(command)
    _add_parameter_options(command)


def _add_preset_options(command: argparse.ArgumentParser) -> None:
    # Each number of players is one alternative of the request, and Kubernetes allows at most eight.
    command.add_argument(
        "--players",
        type=int,
        choices=range(1, 9),
        default=0,
        metavar="N",
        help="ask for up to N gamepads, whichever are free; N can be 1 to 8",
    )
    command.add_argument(
        "--preset",
        choices=("game", "kiosk", "reader"),
        default="",
        help=(
            "the kind of program: a game gets gamepads with rumble, a kiosk gets a remote, and a"
            " reader opens device files by their path"
        ),
    )


def _add_test_options(command: argparse.ArgumentParser) -> None:
    add = command.add_argument
    add("device", metavar="DEVICE", help="the address or the name of the device")
    add(
        "--image",
        default="",
        help=(
            "the operator's image, which the test pod runs; needed only if you may not list the"
            " operator's pods"
        ),
    )
    _add_class_option(command)
    text = "also try the motion sensors and the touchpad of a DualSense or DualShock 4"
    add("--hidraw", action="store_true", help=text)
    text = "how long to wait for the pod; the default is 120"
    add(
        "--timeout",
        type=values.duration,
        default=120,
        metavar="SECONDS",
        help=text,
    )


def _add_class_option(command: argparse.ArgumentParser) -> None:
    command.add_argument(
        "--class",
        dest="device_class",
        default="bluetooth-input",
        metavar="NAME",
        help="the DeviceClass that the claim uses; the default is %(default)s",
    )


def _add_key_options(*commands: argparse.ArgumentParser) -> None:
    """Add the arguments of `backup`, `restore` and `adopt`, whose parsers come in this order."""
    backup, restore, adopt = commands
    backup.add_argument(
        "file",
        metavar="FILE",
        nargs="?",
        default="",
        help="the file to write, or - for stdout; the default is bluetooth-backup-DATE-TIME.json",
    )
    backup.add_argument("--force", action="store_true", help="overwrite the file if it exists")
    restore.add_argument(
        "file", metavar="FILE", nargs="+", help="a backup in JSON or YAML, or - for stdin"
    )
    restore.add_argument(
        "--dry-run", action="store_true", help="print what would be done, and change nothing"
    )
    restore.add_argument(
        "--replace",
        type=values.address,
        action="append",
        default=[],
        metavar="ADDRESS",
        help="restore the key of this device or radio even if the cluster has a different key",
    )
    text = "the address of the device or radio, or the name of the Secret with the held key"
    adopt.add_argument("held", metavar="DEVICE", help=text)
    adopt.add_argument(
        "--discard", action="store_true", help="delete the held key instead of using it"
    )
    for command in (restore, adopt):
        command.add_argument("--yes", action="store_true", help="do not ask for confirmation")


def _add_migrate_options(command: argparse.ArgumentParser) -> None:
    command.add_argument(
        "--dry-run", action="store_true", help="print what would be done, and change nothing"
    )
    command.add_argument("--yes", action="store_true", help="do not ask for confirmation")
    command.add_argument(
        "--backup",
        type=Path,
        default=".",
        metavar="FOLDER",
        help=(
            "the folder for the backup of the Go operator's objects; the default is the current"
            " folder"
        ),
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
        help="the storage folder of bluetoothd, or a copy of it; the default is %(default)s",
    )
    add(
        "--device",
        dest="chosen",
        type=values.address,
        help="import only this device; can be repeated",
        **addresses,
    )
    add(
        "--adapter",
        type=values.address,
        default="",
        metavar="ADDRESS",
        help="import only the devices of this radio",
    )
    add(
        "--share",
        type=lambda text: text if text == "none" else values.address(text),
        help=(
            "a device that keeps working on the node itself, or the word none; can be repeated;"
            " by default keyboards, mice and input devices of an unknown kind keep working there"
        ),
        **addresses,
    )
    add(
        "--config",
        type=Path,
        metavar="FILE",
        help=(
            "if FOLDER is a copy, BlueZ's main.conf from the same computer, from which the"
            " setting Privacy is read"
        ),
    )
    add("--dry-run", action="store_true", help="print what would be done, and change nothing")
    add("--yes", action="store_true", help="do not ask for confirmation")


def _window(text: str) -> int:
    """Parse the duration of `pair --for` into seconds, and reject it if it is out of range."""
    if not SHORTEST <= (seconds := values.duration(text)) <= LONGEST:
        message = f"A radio can listen for {SHORTEST} to {LONGEST} seconds, not for {seconds}."
        raise argparse.ArgumentTypeError(message)
    return seconds


def _discovery(text: str) -> list[str]:
    """Parse the comma-separated value of --discovery, and reject unknown words."""
    words = text.split(",")
    if not set(words) <= set(DISCOVERY):
        raise argparse.ArgumentTypeError(
            f'"{text}" is not a valid list. Use one or more of these words, separated by commas:'
            f" {', '.join(DISCOVERY)}."
        )
    return words


def _color(text: str) -> str:
    """Parse the value of --color, and return it as #RRGGBB.

    The user may leave out the sign #, because it starts a comment in a shell.
    """
    if not re.fullmatch("#?[0-9a-fA-F]{6}", text):
        raise argparse.ArgumentTypeError(
            f'"{text}" is not a valid colour. Use six hexadecimal digits, such as ff0040.'
        )
    return f"#{text.removeprefix('#')}"


def _add_parameter_options(command: argparse.ArgumentParser) -> None:
    command.add_argument(
        "--discovery",
        type=_discovery,
        action="extend",
        default=[],
        metavar=",".join(DISCOVERY),
        help=(
            "how programs in the pod can find the device: through udev (udev), in"
            " /dev/input/by-request (names), as /dev/input/jsN (joydev), or as /dev/hidrawN"
            " (hidraw); hidraw implies --rumble and all inputs of a gamepad"
        ),
    )
    command.add_argument(
        "--rumble", action="store_true", help="let the pod make the gamepad rumble"
    )
    command.add_argument(
        "--player", choices=("1", "2", "3", "4"), help="the number that the player LEDs show"
    )
    command.add_argument(
        "--color", type=_color, metavar="RRGGBB", help="the colour of the light bar"
    )
    _add_wake_press_option(command)


def _add_wake_press_option(command: argparse.ArgumentParser) -> None:
    command.add_argument(
        "--no-wake-press",
        dest="wake_press",
        action="store_false",
        help=(
            "do not send the pod an extra press of KEY_UNKNOWN when the device wakes up; use"
            " this for a barcode scanner that announces itself as a keyboard"
        ),
    )


def _parameters(options: argparse.Namespace) -> dict[str, object]:
    """Return the opaque parameters of a ResourceClaim, from the options of the command `claim`.

    They say how programs discover the device, whether it may rumble, what its lights show, and
    whether the pod gets a key press when the device wakes up.
    """
    lights = {"player": int(options.player or 0), "color": options.color}
    return {
        "discovery": [word for word in DISCOVERY if word in options.discovery],
        "feedback": ["rumble"] if options.rumble else [],
        "lights": {name: value for name, value in lights.items() if value},
        **({} if options.wake_press else {"wakePress": False}),
    }


def _add_pair_options(command: argparse.ArgumentParser) -> None:
    address: dict[str, Any] = {
        "type": values.address,
        "default": "",
        "metavar": "ADDRESS",
    }
    command.add_argument(
        "--adapter", help="the address of the radio to pair with, if there are several", **address
    )
    device = command.add_mutually_exclusive_group()
    device.add_argument("chosen", nargs="?", help="the same as --device", **address)
    device.add_argument("--device", help="the address of the device to pair", **address)
    device.add_argument(
        "--name",
        dest="pattern",
        default="",
        metavar="PATTERN",
        help="pair the first device whose name matches this pattern, for example '*pad*'",
    )
    command.add_argument(
        "--for",
        dest="seconds",
        type=_window,
        default=180,
        metavar="SECONDS",
        help=f"how long the radio listens, from {SHORTEST}s to {LONGEST // 60}m; the default is 3m",
    )


def _add_kubectl_options(command: argparse.ArgumentParser, dest: str = "kubectl") -> None:
    """Add kubectl's own options, such as --context, to a parser.

    The parser collects them in the list `dest`, in the form `--context=home`. The options that come
    before the name of the command are collected in a separate list.
    """
    group = command.add_argument_group(
        "options of kubectl",
        "kubectl's other options that select a cluster or a user work too, such as --kubeconfig.",
    )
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
        case "use":
            from .commands.use import command

            given = {field.name: getattr(options, field.name) for field in fields(command.Options)}
            return command.use(kubectl, terminal, command.Options(**given))
        case "switch":
            from .commands import switch

            given = {field.name: getattr(options, field.name) for field in fields(switch.Options)}
            return switch.switch(kubectl, terminal, switch.Options(**given))
        case "test":
            from .commands.test.command import try_device

            arguments = (options.device, options.image, options.device_class, options.timeout)
            return try_device(kubectl, terminal, *arguments, hidraw=options.hidraw)
        case "list" | "watch" | "unpair" | "block" | "unblock" | "disconnect" | "rename" | "claim":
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


def _run_for_devices(options: argparse.Namespace, kubectl: Kubectl, terminal: Terminal) -> int:
    if options.command == "claim" and "hidraw" in options.discovery:
        from .model.claims.hidraw_parameters import WARNINGS

        terminal.say("\n".join(WARNINGS))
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
        case "rename":
            from .commands.rename import rename

            return rename(kubectl, terminal, options.device, options.name, options.yes)
        case "claim" if options.preset or options.players:
            from .commands.claim import preset

            given = {field.name: getattr(options, field.name) for field in fields(preset.Options)}
            chosen = preset.Options(**given)
            return preset.print_claim(kubectl, terminal, chosen, _parameters(options))
        case "claim" if not options.device:
            raise Problem("Name a device, or add --preset or --players for any that fits.", USAGE)
        case _:
            from .commands.claim.device import print_claim

            arguments = (options.device, options.name, options.template, options.output)
            return print_claim(
                kubectl, terminal, *arguments, _parameters(options), options.device_class
            )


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
        print(message, file=sys.stderr)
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
            " KUBECONFIG to a copy of your own: docs/start/access.md."
        )
    if error.reason == "Forbidden":
        sample = "deploy/samples/access allows reading and pairing, and no other change"
        return f"{error}\nA cluster admin can allow it; {sample}."
    return str(error)


if __name__ == "__main__":
    sys.exit(main())
