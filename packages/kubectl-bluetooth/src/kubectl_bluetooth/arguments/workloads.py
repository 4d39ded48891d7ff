"""The options of `use`, `switch` and `claim`."""

from __future__ import annotations

import argparse
import re

from ..model.workloads import START_TIMEOUT
from . import values
from .common import add_class_option

DISCOVERY = ("udev", "names", "joydev", "hidraw")


def add_use_options(command: argparse.ArgumentParser) -> None:
    """Add the arguments of `use`."""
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
        " has them; if it is not clear which one reads the input, the command asks"
    )
    add("--container", default="", metavar="NAME", help=text)
    text = (
        "the screen on which the workload takes turns with others, such as living-room; alone,"
        " this option changes nothing else and restarts nothing"
    )
    add("--screen", type=values.screen, metavar="NAME", help=text)
    add_class_option(command, default=None)
    _add_wake_press_option(command)
    text = (
        "also give the workload the filtered hidraw device of a DualSense or DualShock 4,"
        " for motion sensors, touchpad and adaptive triggers"
    )
    add("--hidraw", action="store_true", help=text)
    text = (
        "let each gamepad keep the player number that it has when the pod starts; otherwise a"
        " gamepad gets the lowest free number at its first press"
    )
    add("--fixed-order", action="store_true", help=text)
    text = (
        "give the game all its --players from the start, so that a gamepad that is paired later"
        " joins without a restart; some programs count the vacant players as connected gamepads"
    )
    add("--keep-room", action="store_true", help=text)
    text = (
        "name the gamepads /dev/input/js0, js1 and so on, for a program that opens only these"
        " paths; Chromium then finds no gamepad"
    )
    add("--js0", action="store_true", help=text)
    add(
        "--end-after",
        type=values.duration,
        metavar="DURATION",
        help=(
            "end the pod when a controller has been off for this long, such as 10m; the next pod"
            " waits until the controller is switched on"
        ),
    )
    text = (
        "do not keep the --class, --no-wake-press, --hidraw, --fixed-order, --keep-room, --js0 and"
        " --end-after of the workload's earlier use"
    )
    add("--reset-options", action="store_true", help=text)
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


def add_switch_options(command: argparse.ArgumentParser) -> None:
    """Add the arguments of `switch`."""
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
        default=START_TIMEOUT,
        metavar="SECONDS",
        help="how long to wait for the pod; the default is 120, and 0 does not wait",
    )


def add_claim_options(command: argparse.ArgumentParser) -> None:
    """Add the arguments of `claim`."""
    text = "the address or the name of the device; not needed with --preset or --players"
    command.add_argument("device", metavar="DEVICE", nargs="?", default="", help=text)
    _add_preset_options(command)
    command.add_argument("--name", default="", help="the name of the claim")
    command.add_argument(
        "--template",
        action="store_true",
        help="print a ResourceClaimTemplate instead of a ResourceClaim",
    )
    add_class_option(command)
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


def parameters(options: argparse.Namespace) -> dict[str, object]:
    """Return the opaque parameters of a ResourceClaim, from the options of the command `claim`.

    They say how programs discover the device, whether it may rumble, and what its lights show.
    """
    lights = {"player": int(options.player or 0), "color": options.color}
    given = {
        "discovery": [word for word in DISCOVERY if word in options.discovery],
        "feedback": ["rumble"] if options.rumble else [],
        "lights": {name: value for name, value in lights.items() if value},
    }
    return {name: value for name, value in given.items() if value}
