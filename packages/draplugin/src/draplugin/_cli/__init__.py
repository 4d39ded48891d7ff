"""The command `draplugin` with its subcommands `cel`, `explain` and `lint`.

Exit status: 0 on success; 1 if an object is refused, a selector does not match or a claim cannot be
allocated; 2 if the command line or its input is wrong; 130 after Ctrl-C.
"""

from __future__ import annotations

import argparse
import io
import os
import sys
from collections.abc import Sequence
from importlib import import_module

from .. import __version__

_COMMANDS = {
    "cel": "evaluate selectors on devices",
    "explain": "explain why a claim can or cannot be allocated",
    "lint": "check manifests that use or publish devices",
}

_EPILOG = (
    "Exit status: 0 success; 1 an object is refused, a selector does not match or a claim cannot "
    "be allocated; 2 wrong arguments or input; 130 interrupted."
)


def main(argv: Sequence[str] | None = None) -> int:
    """Run the command and return its exit status."""
    arguments = sys.argv[1:] if argv is None else list(argv)
    for stream in (sys.stdout, sys.stderr):
        # Write UTF-8 whatever the locale is, as kubectl does.
        if isinstance(stream, io.TextIOWrapper):
            stream.reconfigure(encoding="utf-8", errors="replace")
    try:
        options = _parser(arguments).parse_args(arguments)
        status: int = options.run(options)
        sys.stdout.flush()
    except SystemExit:
        # argparse has printed the version, the help or an error.
        raise
    except KeyboardInterrupt:
        return 130
    except BrokenPipeError:
        # The reader closed the pipe early, as in `draplugin cel | head`.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return 0
    except _input_errors() as error:
        print(f"draplugin: {_text(error)}", file=sys.stderr)
        return 2
    return status


def _parser(arguments: Sequence[str]) -> argparse.ArgumentParser:
    """Create the parser; only the subcommand that is used is imported, because that takes time."""
    description = "Check and explain Kubernetes Dynamic Resource Allocation (DRA)."
    parser = argparse.ArgumentParser(prog="draplugin", description=description, epilog=_EPILOG)
    parser.add_argument("--version", action="version", version=f"draplugin {__version__}")
    commands = parser.add_subparsers(dest="command", required=True, metavar="COMMAND")
    used = next((argument for argument in arguments if not argument.startswith("-")), "")
    for name, text in _COMMANDS.items():
        module = import_module(f"{__name__}.{name}") if name == used else None
        subparser = commands.add_parser(
            name,
            help=text,
            description=module.HELP if module else text,
            formatter_class=argparse.RawDescriptionHelpFormatter,
        )
        if module is not None:
            module.add_options(subparser)
            subparser.set_defaults(run=module.run)
    return parser


def _input_errors() -> tuple[type[Exception], ...]:
    """Return the exception classes that mean wrong input.

    The imports take time, so this is called only after an exception was raised.
    """
    from draplugin.api import DecodeError
    from draplugin.api._quantity import QuantityError
    from draplugin.cel import UnavailableError
    from draplugin.explain._matching import TooCostlyError

    from .common import UsageError

    return (
        *(UsageError, UnavailableError, DecodeError, TooCostlyError, QuantityError),
        *(OSError, UnicodeDecodeError, RecursionError),
    )


def _text(error: Exception) -> str:
    if isinstance(error, OSError) and error.filename and error.strerror:
        return f"{error.filename}: {error.strerror}"
    if isinstance(error, UnicodeDecodeError):
        return "the input is not text in UTF-8"
    return "the input is nested too deeply" if isinstance(error, RecursionError) else str(error)
