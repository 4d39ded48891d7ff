"""The command ``inputid``: print the udev properties of nodes, sysfs directories and dumps."""

from __future__ import annotations

import argparse
import io
import os
import stat
import sys

from . import __version__
from . import _properties as props
from . import _rules as rules
from . import _sources as sources
from ._capabilities import Capabilities
from ._device import Device

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

CLASS_DIRECTORY = "/sys/class/input"
NODE_DIRECTORY = "/dev/input"

_EPILOG = """\
The output has the format of udevadm info: P: is the path below /sys, N: the node below /dev and
E: a property. Lines starting with # are comments, and an empty line ends a device. With --json,
each line is an object with the members name, path, node, classes, properties and capabilities.
The member guess is added if something had to be guessed, and the member explain with --explain.

Exit status: 0 on success; 1 if a device could not be read, after printing all others; 2 for wrong
usage; 130 after Ctrl-C."""


class _SourceError(Exception):
    """A node, directory or dump cannot be read. The text is the error message for the user."""


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="inputid",
        description="Print the ID_INPUT properties that udev gives to input devices.",
        epilog=_EPILOG,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument(
        "paths",
        nargs="*",
        metavar="PATH",
        help="device node such as /dev/input/event3, or a sysfs directory or a copy of one",
    )
    parser.add_argument(
        "--all", action="store_true", help="print all event devices of this machine"
    )
    parser.add_argument(
        "--from",
        dest="dumps",
        action="append",
        default=[],
        metavar="FILE",
        help="read a copy of /proc/bus/input/devices or the output of evtest, evemu-describe or "
        "libinput record; - reads standard input",
    )
    parser.add_argument(
        "--systemd",
        type=_release,
        default=rules.NEWEST_CHANGE,
        metavar="RELEASE",
        help="use the rules of this release of systemd: 252, or 253 and later (the default)",
    )
    parser.add_argument(
        "--word-bits",
        type=int,
        choices=(32, 64),
        help="word size of the machine that a copy or dump comes from (default: detected)",
    )
    parser.add_argument("--json", action="store_true", help="print one JSON object per line")
    parser.add_argument("--explain", action="store_true", help="print the effect of each rule")
    parser.add_argument("--version", action="version", version=f"%(prog)s {__version__}")
    return parser


def _release(text: str) -> int:
    try:
        release = int(text)
        rules.check_version(release)
    except ValueError as error:
        raise argparse.ArgumentTypeError(str(error)) from None
    return release


def _reason(error: Exception) -> str:
    """Return the error as text without the path, which the message already names."""
    if isinstance(error, OSError) and error.strerror:
        return error.strerror
    return str(error)


# --- sources ----------------------------------------------------------------------------------


def _from_node(path: str) -> Device:
    """Read a device node. For other nodes than event nodes (js0, mouse1), read sysfs instead."""
    fd = sources.open_node(path)
    try:
        capabilities = Capabilities.from_fd(fd)
        return Device(capabilities, name=sources.node_name(fd), node=path)
    except sources.NotAnInputDeviceError:
        status = os.fstat(fd)
    finally:
        os.close(fd)
    number = f"{os.major(status.st_rdev)}:{os.minor(status.st_rdev)}"
    directory = f"/sys/dev/char/{number}"
    if not os.path.isdir(directory):
        raise sources.NotAnInputDeviceError("not an input device")
    device = _from_directory(directory, None)
    return Device(device.capabilities, name=device.name, devpath=device.devpath, node=path)


def _from_directory(path: str, word_bits: int | None) -> Device:
    directory = sources.input_directory(path)
    real = os.path.realpath(path)
    return Device(
        Capabilities.from_sysfs(path, word_bits=word_bits),
        name=sources.attribute(directory, "name").strip(),
        devpath=real.removeprefix("/sys") if real.startswith("/sys/") else "",
        node=sources.sysfs_node(path) or "",
    )


def _from_path(path: str, word_bits: int | None) -> Device:
    """Read one path of the command line. Raises _SourceError."""
    try:
        mode = os.stat(path).st_mode
        if stat.S_ISCHR(mode):
            return _from_node(path)
        if stat.S_ISDIR(mode):
            return _from_directory(path, word_bits)
    except sources.NotAnInputDeviceError:
        raise _SourceError(f"{path}: not an input device") from None
    except PermissionError as error:
        raise _SourceError(f"{path}: {_reason(error)}{_hint(path)}") from None
    except (OSError, ValueError) as error:
        raise _SourceError(f"{path}: {_reason(error)}") from None
    raise _SourceError(f"{path}: not a device node or directory (to read a dump, use --from)")


def _hint(path: str) -> str:
    """Return a hint that names the node's sysfs directory, which every user can read."""
    directory = os.path.join(CLASS_DIRECTORY, os.path.basename(path))
    return f" (try {directory}, which needs no permission)" if os.path.isdir(directory) else ""


def _from_dump(path: str, word_bits: int | None) -> list[Device]:
    """Read one dump. Raises _SourceError."""
    from . import dumps

    try:
        if path == "-":
            data = sys.stdin.buffer.read(dumps.MAX_BYTES + 1) if sys.stdin else b""
        else:
            with open(path, "rb") as file:
                data = file.read(dumps.MAX_BYTES + 1)
        return dumps.read(dumps.decode(data), word_bits)
    except (OSError, ValueError) as error:
        source = "standard input" if path == "-" else path
        raise _SourceError(f"{source}: {_reason(error)}") from None


def _event_paths() -> list[str]:
    """Return the path of each event device: in sysfs, which needs no permission, else in /dev.

    Raises _SourceError if there is none.
    """
    for directory in (CLASS_DIRECTORY, NODE_DIRECTORY):
        try:
            names = [name for name in os.listdir(directory) if name[:5] == "event"]
        except OSError:
            continue
        names = sorted(
            (name for name in names if name[5:].isdigit()), key=lambda name: int(name[5:])
        )
        if not names:
            raise _SourceError("this machine has no event devices")
        return [os.path.join(directory, name) for name in names]
    raise _SourceError(f"cannot read {CLASS_DIRECTORY} or {NODE_DIRECTORY}")


def _missing_size(device: Device) -> str:
    """Return a message if the size is unknown because the node cannot be opened, else \"\"."""
    capabilities = device.capabilities
    if not device.node or capabilities.x is not None or capabilities.abs & 3 != 3:
        return ""
    try:
        os.close(sources.open_node(device.node))
    except OSError as error:
        return f"{device.node}: {_reason(error)}; the size of the device is unknown"
    return ""


# --- output -----------------------------------------------------------------------------------


def _text(device: Device, systemd: int, explain: bool) -> Iterator[str]:
    if device.devpath:
        yield f"P: {device.devpath}"
    if device.node:
        yield f"N: {device.node.removeprefix('/dev/')}"
    if device.name:
        yield f"# {device.name}"
    if device.guess:
        yield f"# {device.guess}"
    for name, value in props.properties(device.capabilities, systemd).items():
        yield f"E: {name}={value}"
    if explain:
        yield from (f"# {step}" for step in rules.explain(device.capabilities, systemd))
    yield ""


def _object(device: Device, systemd: int, explain: bool) -> dict[str, object]:
    capabilities = device.capabilities
    form: dict[str, object] = {
        "name": device.name,
        "path": device.devpath,
        "node": device.node,
        "classes": rules.classes(capabilities, systemd),
        "properties": props.properties(capabilities, systemd),
        "capabilities": capabilities.to_mapping(),
    }
    if device.guess:
        form["guess"] = device.guess
    if explain:
        form["explain"] = [_step(step) for step in rules.explain(capabilities, systemd)]
    return form


def _step(step: rules.Step) -> dict[str, object]:
    return {
        "rule": step.rule.name,
        "summary": step.rule.summary,
        "example": step.rule.example,
        "applied": step.applied,
        "added": step.added,
        "removed": step.removed,
        "facts": dict(step.facts),
    }


def _printable(line: str) -> str:
    """Replace control characters: a device chooses its name, and the output may be a terminal."""
    return "".join(character if character.isprintable() else "?" for character in line)


def _print(device: Device, arguments: argparse.Namespace) -> None:
    if arguments.json:
        import json

        print(json.dumps(_object(device, arguments.systemd, arguments.explain)))
        return
    for line in _text(device, arguments.systemd, arguments.explain):
        print(_printable(line))


def _devices(arguments: argparse.Namespace) -> Iterator[Device | _SourceError]:
    """Read the devices that the arguments name, in order, and yield errors in place of devices."""
    try:
        paths = [*arguments.paths, *(_event_paths() if arguments.all else ())]
    except _SourceError as error:
        paths = arguments.paths
        yield error
    for path in paths:
        try:
            yield (device := _from_path(path, arguments.word_bits))
            if device.devpath and (message := _missing_size(device)):
                yield _SourceError(message)
        except _SourceError as error:
            yield error
    for path in arguments.dumps:
        try:
            yield from _from_dump(path, arguments.word_bits)
        except _SourceError as error:
            yield error


def run(arguments: argparse.Namespace) -> int:
    """Print the devices that the arguments name and return the exit status."""
    status = 0
    for result in _devices(arguments):
        if isinstance(result, _SourceError):
            print(_printable(f"inputid: {result}"), file=sys.stderr)
            status = 1
        else:
            _print(result, arguments)
    return status


def main(argv: Sequence[str] | None = None) -> int:
    """Run the command and return its exit status."""
    if isinstance(sys.stdout, io.TextIOWrapper):
        # The locale's encoding may lack some characters of a device's name.
        sys.stdout.reconfigure(errors="replace")
    parser = _parser()
    arguments = parser.parse_args(argv)
    if not (arguments.paths or arguments.all or arguments.dumps):
        parser.error("specify a device node, a sysfs directory, --all or --from FILE")
    try:
        status = run(arguments)
        sys.stdout.flush()
    except KeyboardInterrupt:
        return 130
    except BrokenPipeError:
        # The reader, such as head(1), has closed the pipe. Without this redirection, Python would
        # report at exit that it cannot flush standard output.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        status = 1
    return status
