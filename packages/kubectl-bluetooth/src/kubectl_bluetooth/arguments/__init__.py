"""The parser of the command line. It imports no command, so that the plugin starts fast."""

from __future__ import annotations

import argparse
from collections.abc import Sequence

from .. import __version__
from .common import CommandParser, add_kubectl_options
from .devices import (
    add_import_options,
    add_key_options,
    add_migrate_options,
    add_pair_options,
    add_player_options,
    add_test_options,
)
from .workloads import add_claim_options, add_switch_options, add_use_options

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
FORMATS = ("json", "yaml", "name")


def parser() -> argparse.ArgumentParser:
    """Return the parser of the whole command line."""
    top = argparse.ArgumentParser(
        prog="kubectl bluetooth",
        description="Pair Bluetooth controllers with a Kubernetes cluster, and give them to pods.",
        epilog=EPILOG,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    top.add_argument("--version", action="version", version=f"%(prog)s {__version__}")
    add_kubectl_options(top, "before")
    commands = top.add_subparsers(dest="command", metavar="COMMAND", parser_class=CommandParser)

    def add(name: str, text: str, formats: Sequence[str] = FORMATS) -> argparse.ArgumentParser:
        command = commands.add_parser(name, help=text, description=f"{text}.")
        if formats:
            command.add_argument(
                "-o", "--output", choices=formats, default="", help="the output format"
            )
        add_kubectl_options(command)
        return command

    add_pair_options(add("pair", "Pair a controller, a keyboard or another device"))
    add_use_options(add("use", "Give controllers to a Deployment or a StatefulSet", ("yaml",)))
    add_switch_options(
        add("switch", "Let a workload play now, and stop the workloads that are in its way", ())
    )
    add_player_options(
        add("player", "Give a gamepad another player number, in the running game", formats=())
    )
    add_test_options(add("test", "Try a controller in a pod, and print a report", formats=()))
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
    add_claim_options(add("claim", "Print a ResourceClaim for a paired device"))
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
    add_key_options(
        add("backup", "Save the keys and the settings of all devices in a file", formats=()),
        add("restore", "Write the keys and the settings of a backup to the cluster", formats=()),
        add("adopt", "Accept or discard a key that the operator has set aside", formats=()),
    )
    add_import_options(
        add("import", "Take over the pairings of a node's own Bluetooth service", formats=())
    )
    add_migrate_options(add("migrate", "Take over the pairings of liken's Go operator", formats=()))
    return top
