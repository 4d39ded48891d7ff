"""The command ``uinputrelay`` with its subcommands ``mirror``, ``serve`` and ``status``."""

from __future__ import annotations

import argparse
import asyncio
import io
import json
import logging
import signal
import sys
from collections.abc import Container, Sequence
from contextlib import closing
from pathlib import Path

import inputid
from inputid import AXES, codes

from . import __version__, _serve
from . import _checks as checks
from . import _protocol as protocol
from ._checks import InvalidValueError
from ._daemon import SocketInUseError
from ._engine.reconcile import Engine
from ._feedback.rumble import IS_INSTALLED, NOT_INSTALLED
from ._forwarding.thread import COMPILED
from ._handover.store import DescriptorStore
from ._health import DIRECTORY
from ._inputs.discovery import Discovery, InputNode
from ._inputs.ownership import NamedNode, Selection
from ._inputs.source import snapshot_of
from ._kernel.ioctls import require_64_bits
from ._mirrors.spec import can_rumble
from ._model import (
    INPUT_MAJOR,
    Axis,
    DesiredNode,
    DesiredPeripheral,
    DesiredState,
    NodeState,
    Observed,
    largest,
)
from ._snapshot import Snapshot

DEFAULT_PREFIX = "uinputrelay"
RESPONSE_TIMEOUT = protocol.TIMEOUT - 1  # s; ends before the relay closes the connection
_LARGEST_SNAPSHOT = 2**20  # bytes; a snapshot with every code has a few KiB


def main(arguments: list[str] | None = None, store: DescriptorStore | None = None) -> int:
    """Run the command and return its exit status. ``serve`` keeps its devices in ``store``."""
    if isinstance(sys.stdout, io.TextIOWrapper):
        # The locale's encoding may lack some characters of a device's name.
        sys.stdout.reconfigure(errors="replace")
    options = _parser().parse_args(arguments)
    options.store = store or DescriptorStore()
    logging.basicConfig(
        level=logging.DEBUG if options.verbose else logging.INFO,
        format="%(levelname)s %(message)s",
    )
    try:
        if options.run is not _status:
            require_64_bits()  # before a running relay is replaced
        result: int = options.run(options)
    except TimeoutError:
        print("uinputrelay: the relay does not respond", file=sys.stderr)
        return 1
    except (OSError, InvalidValueError, SocketInUseError, protocol.MessageError) as error:
        print(f"uinputrelay: {_text(error)}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 130
    return result


def _text(error: Exception) -> str:
    if isinstance(error, OSError) and error.filename and error.strerror:
        return f"{error.filename}: {error.strerror}"
    return str(error)


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="uinputrelay",
        description="Create virtual evdev nodes that keep their device number while the real "
        "device sleeps or returns under another number.",
        epilog="Requires /dev/uinput and read access to /dev/input/event*. "
        "Run uinputrelay COMMAND --help for details. "
        "Exit status: 0 success, 1 failure, 2 invalid arguments, 130 interrupted.",
    )
    python = sys.version.split()[0]
    compiled = "with" if COMPILED.exists() else "without"
    parts = f"inputid {inputid.__version__}, Python {python}, {compiled} {COMPILED.name}"
    version = f"uinputrelay {__version__} ({parts})"
    parser.add_argument("--version", action="version", version=version)
    parser.add_argument("--verbose", action="store_true", help="also log debug messages")
    commands = parser.add_subparsers(required=True, metavar="COMMAND")
    _add_mirror(_command(commands, "mirror", "mirror one input node", MIRROR_HELP))
    _add_serve(_command(commands, "serve", "run the relay as a daemon", SERVE_HELP))
    _add_status(_command(commands, "status", "show the mirrors of a daemon", STATUS_HELP))
    return parser


MIRROR_HELP = """
Prints the path of the mirror and forwards events until SIGINT or SIGTERM. The mirror stays when the
device disconnects, with all keys released. Forwarding continues when a device with the same name
and uniq (or phys, if it has no uniq) connects. If several such nodes return together, as on an
adapter for two players, their order decides. Other programs can still read the input node, unless
--exclusive is given.

  uinputrelay mirror /dev/input/event3
  uinputrelay mirror /dev/input/event3 --types EV_KEY --axis ABS_RX:fuzz=4,flat=8
  uinputrelay mirror /dev/input/event3 --save pad.json
  uinputrelay mirror --from pad.json        # before the device is connected
"""
SERVE_HELP = """
Runs until SIGTERM and creates the mirrors that a client requests (see uinputrelay.Client). The
mirrors stay when the client disconnects. A new client replaces the previous one as soon as it sends
a desired state. The socket has mode 0600. The file PATH.devices next to it keeps the addresses of
connected devices while the relay restarts.

The relay is a child process. If it is killed, its parent starts it again, and programs that have
opened a mirror keep reading. To replace a running relay by another version without an interruption,
start the new one with the same arguments, and then end the old one.

  uinputrelay serve --socket /run/uinputrelay.sock
"""
STATUS_HELP = """
Prints one line for each mirror: its path, whether its device is connected, the number of forwarded
events, how often events were lost because the relay was too slow, and the name. The client of the
daemon is not affected.

  uinputrelay status --socket /run/uinputrelay.sock
  uinputrelay status --socket /run/uinputrelay.sock --json | jq .peripherals
"""


def _command(
    commands: argparse._SubParsersAction[argparse.ArgumentParser], name: str, line: str, more: str
) -> argparse.ArgumentParser:
    return commands.add_parser(
        name,
        help=line,
        description=f"{line.capitalize()}.\n{more}",
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )


def _add_serve(serve: argparse.ArgumentParser) -> None:
    serve.add_argument("--socket", required=True, metavar="PATH", help="socket to create")
    serve.add_argument(
        "--owner",
        type=int,
        metavar="UID",
        help="user ID that may connect to the socket (default: the current user)",
    )
    serve.add_argument(
        "--handoff",
        metavar="PATH",
        help="socket on which another relay takes over the mirrors. A program that connects to it "
        "gets access to all input (default: the path of the socket with the suffix .handoff)",
    )
    serve.add_argument(
        "--linger",
        type=_seconds,
        default=0,
        metavar="SECONDS",
        help="if the parent process gets SIGTERM while device numbers are reserved, go on for at "
        "most this time, so that another relay can take over (default: %(default)s)",
    )
    serve.add_argument(
        "--in-use-file",
        default="",
        metavar="FILE",
        help="create this empty file. If the parent process gets SIGTERM and no other relay takes "
        "over, go on for as long as a container has the file mounted",
    )
    serve.add_argument(
        "--in-use-advice",
        default="",
        metavar="TEXT",
        help="add this text to the log message about such a container",
    )
    serve.add_argument(
        "--health",
        type=Path,
        default=DIRECTORY,
        metavar="DIR",
        help="if this directory exists, keep files in it for the probes of a container "
        "(default: %(default)s)",
    )
    serve.add_argument(
        "--udev-rule",
        type=Path,
        metavar="FILE",
        help=(
            "write a udev rule to this file, such as /run/udev/rules.d/72-uinputrelay.rules. The"
            " rule hides the mirrors and all Bluetooth input devices from the programs of the"
            " host. The file name must start with 72, because udev's rules 70 and 71 add the tags"
            " that this rule removes, and rule 73 acts on them"
        ),
    )
    serve.add_argument(
        "--openable-nodes",
        type=Path,
        metavar="FOLDER",
        help=(
            "create device nodes for the mirrors in this folder, so that they can be mounted"
            " into containers that have a user namespace. The nodes have the mode 0666, and only"
            " root can enter the folder"
        ),
    )
    _add_prefix(serve)
    serve.set_defaults(run=_serve.serve)


def _add_status(status: argparse.ArgumentParser) -> None:
    status.add_argument("--socket", required=True, metavar="PATH", help="socket of the daemon")
    status.add_argument(
        "--json", action="store_true", help="print the whole observed state as one line of JSON"
    )
    status.set_defaults(run=_status)


def _add_prefix(command: argparse.ArgumentParser) -> None:
    command.add_argument(
        "--phys-prefix",
        default=DEFAULT_PREFIX,
        metavar="TEXT",
        help="prefix of the phys (EVIOCGPHYS) of all mirrors, which identifies them "
        "(default: %(default)s)",
    )


def _add_mirror(mirror: argparse.ArgumentParser) -> None:
    mirror.add_argument("node", nargs="?", metavar="/dev/input/eventN", help="input node to mirror")
    mirror.add_argument(
        "--types",
        type=_types,
        default=None,
        metavar="EV_KEY,EV_ABS",
        help="forward only these event types; the kernel filters out the others (default: all)",
    )
    mirror.add_argument(
        "--axis",
        type=_axis,
        action="append",
        default=[],
        metavar="ABS_RX:fuzz=4,flat=8",
        help="set fuzz and flat of an axis of the input node; can be repeated",
    )
    mirror.add_argument(
        "--exclusive",
        action="store_true",
        help="grab the input node, so that no other program receives its events",
    )
    mirror.add_argument(
        "--rumble",
        action="store_true",
        help="let programs move the motors of the device; needs the extra uinputrelay[rumble]",
    )
    mirror.add_argument(
        "--save",
        type=Path,
        metavar="FILE",
        help="save a snapshot of the node's capabilities in a file, for use with --from",
    )
    mirror.add_argument(
        "--from",
        dest="stored",
        type=Path,
        metavar="FILE",
        help="create the mirror from a file that --save has written",
    )
    mirror.add_argument(
        "--json",
        action="store_true",
        help="instead of the path, print the state of the mirror as one line of JSON per change",
    )
    _add_prefix(mirror)
    mirror.set_defaults(run=_mirror)


def _seconds(text: str) -> int:
    if not (text.isascii() and text.isdigit() and len(text) <= 4):
        raise argparse.ArgumentTypeError(f"{text!r} is not a number of seconds from 0 to 9999")
    return int(text)


def _types(text: str) -> frozenset[int]:
    """Parse the option ``--types``, such as ``EV_KEY,EV_ABS``, into the numbers of event types."""
    return frozenset(map(_type, text.split(",")))


def _type(name: str) -> int:
    number = getattr(codes, name, None)
    if not name.startswith("EV_") or not isinstance(number, int):
        accepted = ", ".join(known for known in vars(codes) if known.startswith("EV_"))
        raise argparse.ArgumentTypeError(f"unknown event type {name}; accepted: {accepted}")
    return number


def _axis(text: str) -> tuple[int, Axis]:
    """Parse the option ``--axis``, such as ``ABS_RX:fuzz=4,flat=8``, into a code and settings."""
    name, _, settings = text.partition(":")
    if name not in AXES:
        raise argparse.ArgumentTypeError(
            f"unknown axis {name}; accepted: the ABS_* names of linux/input-event-codes.h"
        )
    if name == "ABS_MT_SLOT":
        raise argparse.ArgumentTypeError("the kernel does not allow changing ABS_MT_SLOT")
    axis: dict[str, int] = {}
    for setting in settings.split(","):
        field, _, value = setting.partition("=")
        if field not in Axis._fields or not value.isdigit() or int(value) > checks.INT32[1]:
            raise argparse.ArgumentTypeError(
                f"invalid setting in {text}; accepted: {name}:fuzz=4, {name}:flat=8 and "
                f"{name}:fuzz=4,flat=8"
            )
        axis[field] = int(value)
    return AXES[name], Axis(**axis)


def _read_snapshot(path: Path) -> Snapshot:
    """Read a file that ``--save`` has written. Raises InvalidValueError or OSError."""
    with path.open("rb") as file:
        data = file.read(_LARGEST_SNAPSHOT + 1)
    if len(data) > _LARGEST_SNAPSHOT:
        limit = f"{_LARGEST_SNAPSHOT // 2**20} MiB"
        raise InvalidValueError(f"{path} has more than {limit}; name a file that --save wrote")
    return Snapshot.from_json(data)


def _mirror(options: argparse.Namespace) -> int:
    """Run ``uinputrelay mirror``, and return the exit status.

    The command mirrors the given input node, or any input node that matches the saved snapshot,
    even if the device connects later.
    """
    if options.node is None and options.stored is None:
        print("uinputrelay: specify an input node or --from FILE", file=sys.stderr)
        return 2
    named = _find(options.node) if options.node else None
    if options.stored:
        snapshot = _read_snapshot(options.stored)
    elif named is not None:
        snapshot = snapshot_of(named.node.path, named.node.identity)
    if named is not None and options.stored and named.node.name != snapshot.name:
        raise InvalidValueError(
            f"{options.node} is {named.node.name!r}, but {options.stored} describes"
            f" {snapshot.name!r}"
        )
    if options.rumble and not (IS_INSTALLED and can_rumble(snapshot)):
        why = f"{snapshot.name!r} cannot rumble" if IS_INSTALLED else NOT_INSTALLED
        print(f"uinputrelay: {why}", file=sys.stderr)
        return 1
    if options.save:
        options.save.write_text(snapshot.to_json() + "\n")

    def select(
        _: DesiredPeripheral, input_nodes: Sequence[InputNode], __: Container[str]
    ) -> Selection:
        if named is not None:
            return Selection(named.follow(input_nodes))
        return Selection([node for node in input_nodes if node.name == snapshot.name])

    peripheral = DesiredPeripheral(
        "STANDALONE",
        nodes=(DesiredNode(snapshot, options.types),),
        axes=largest(*({code: axis} for code, axis in options.axis)),
        exclusive=options.exclusive,
        rumble=options.rumble,
    )
    engine = Engine(phys_prefix=options.phys_prefix, select=select, mirror_unlisted=False)
    if options.json:
        engine.watch(_print_json)
    _run_until_stopped(engine, DesiredState((peripheral,)), print_path=not options.json)
    return 0


def _print_json(observed: Observed) -> None:
    for node in observed.peripherals[0].nodes:
        print(node.to_json(), flush=True)


def _find(path: str) -> NamedNode:
    """Return the input node at a path, which may be a symbolic link. Raises OSError."""
    Path(path).stat()
    resolved = Path(path).resolve()
    with closing(Discovery("")) as discovery:
        input_nodes = discovery.scan()
    for node in input_nodes:
        if Path(node.path) == resolved:
            return NamedNode(node, input_nodes)
    raise FileNotFoundError(2, "not an evdev node", path)


def _run_until_stopped(engine: Engine, desired: DesiredState, *, print_path: bool) -> None:
    """Mirror one node until SIGINT or SIGTERM."""
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, lambda *_: engine.stop())
    try:
        nodes = engine.apply(desired).peripherals[0].nodes
        if errors := [node.error for node in nodes if node.path is None]:
            raise OSError(errors[0])
        if print_path:
            for node in nodes:
                for difference in node.differences:
                    print(f"The mirror differs from the input node. {difference}", file=sys.stderr)
                print(node.path, flush=True)
        engine.run()
    finally:
        engine.close()


def _status(options: argparse.Namespace) -> int:
    observed = asyncio.run(_read_state_in_time(options.socket))
    if options.json:
        print(json.dumps(observed.to_mapping(), separators=(",", ":")))
        return 0
    for peripheral in observed.peripherals:
        for node in peripheral.nodes:
            print(peripheral.address, _describe(node))
        if peripheral.error:
            print(peripheral.address, f"error: {peripheral.error}")
        elif not peripheral.nodes:
            print(peripheral.address, "has no input node yet")
    for minor in observed.placeholders:
        print(f"{INPUT_MAJOR}:{minor} is reserved and occupied by a placeholder")
    return 0


def _describe(node: NodeState) -> str:
    parts = [
        f"{node.path or 'no mirror'} {'connected' if node.connected else 'disconnected'}",
        f"{node.events} events",
        f"{node.losses} losses",
        repr(node.snapshot.name),
    ]
    if node.rumble:
        parts.append("with rumble")
    if node.replaced:
        parts.append("the device has other input nodes now")
    if node.error:
        parts.append(f"error: {node.error}")
    return ", ".join(parts)


async def _read_state_in_time(path: str) -> Observed:
    """Return the state of a relay. Raises TimeoutError if the relay does not send it."""
    async with asyncio.timeout(RESPONSE_TIMEOUT):
        return await _read_state(path)


async def _read_state(path: str) -> Observed:
    """Return the state that a relay sends first to each peer. Raises OSError or MessageError."""
    try:
        reader, writer = await asyncio.open_unix_connection(path, limit=protocol.LIMIT)
    except OSError as error:
        raise ConnectionError(f"no relay answers at {path}: {error.strerror}") from None
    try:
        message = protocol.read_response(await reader.readuntil(b"\n"))
    except asyncio.IncompleteReadError:
        raise ConnectionError(f"{path}: the relay closed the connection") from None
    finally:
        writer.close()
    if not isinstance(message, Observed):
        raise message or ConnectionError(f"{path}: unexpected response")
    return message
