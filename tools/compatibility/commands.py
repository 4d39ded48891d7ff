"""List the commands with their flags, and the environment variables that the packages read."""

from __future__ import annotations

import argparse
import ast
import pkgutil
import re
import sys
import tomllib
from collections.abc import Callable, Iterator
from pathlib import Path
from unittest import mock

from .listing import Item


def commands(repository: Path) -> Iterator[Item]:
    """Yield each command and subcommand, its flags, and the words that they accept."""
    for path in sorted(repository.glob("packages/*/pyproject.toml")):
        for name, target in tomllib.loads(path.read_text())["project"]["scripts"].items():
            yield Item("command", name)
            if not name.startswith("kubectl_complete-"):  # its arguments are defined by kubectl
                yield from _of_command(name, pkgutil.resolve_name(target))


def _of_command(command: str, main: Callable[[], object]) -> Iterator[Item]:
    parser = _parser_of(main)
    yield from _of_parser(command, parser)
    for name, subparser in _subcommands(parser).items():
        # Draplugin adds a subcommand's flags only when that subcommand is called.
        if len(subparser._actions) == 1:
            subparser = _subcommands(_parser_of(main, name))[name]
        yield Item("command", f"{command} {name}")
        yield from _of_parser(f"{command} {name}", subparser)


def _subcommands(parser: argparse.ArgumentParser) -> dict[str, argparse.ArgumentParser]:
    lists = (action for action in parser._actions if isinstance(action, argparse._SubParsersAction))
    return next((action.choices for action in lists), {})


def _parser_of(main: Callable[[], object], *arguments: str) -> argparse.ArgumentParser:
    """Run a command until it parses its arguments, and return its parser."""
    stop = mock.patch.object(
        argparse.ArgumentParser, "parse_known_args", autospec=True, side_effect=SystemExit
    )
    # Save these modules, because the relay's command blocks the import of ssl for the rest of the
    # process.
    protected = {name: sys.modules.get(name) for name in ("ssl", "_hashlib")}
    with stop as parse, mock.patch.object(sys, "argv", ["command", *arguments]):
        try:
            main()
        except SystemExit:
            parser: argparse.ArgumentParser = parse.call_args.args[0]
            return parser
        finally:
            for name, module in protected.items():
                sys.modules.pop(name, None)
                sys.modules.update({name: module} if module else {})
    raise AssertionError(f"{main} does not use argparse")


def _of_parser(command: str, parser: argparse.ArgumentParser) -> Iterator[Item]:
    for action in parser._actions:
        if isinstance(action, argparse._SubParsersAction):
            continue
        for flag in action.option_strings:
            yield Item("flag", f"{command} {flag}", "" if action.nargs == 0 else "VALUE")
        for name in action.option_strings or ["ARGUMENT"]:
            choices = action.choices or ()
            yield from (Item("choice", f"{command} {name}", str(word)) for word in choices)


def variables(repository: Path) -> Iterator[Item]:
    """Yield each environment variable that a package reads, with the name of the package."""
    for path in repository.glob("packages/*/src/**/*.py"):
        package = path.relative_to(repository).parts[1]
        source = path.read_text()
        for node in ast.walk(ast.parse(source)) if "environ" in source else ():
            mapping, key = _lookup(node)
            is_name = isinstance(key, ast.Constant) and re.fullmatch("[A-Z_]+", str(key.value))
            if is_name and mapping and "env" in ast.unparse(mapping):
                yield Item("variable", f"{package} ${getattr(key, 'value', '')}")


def _lookup(node: ast.AST) -> tuple[ast.AST | None, ast.AST | None]:
    """Return the mapping and the key of `mapping.get(key)`, `mapping[key]` or `key in mapping`."""
    match node:
        case ast.Call(func=mapping, args=[key, *_]) | ast.Subscript(value=mapping, slice=key):
            return mapping, key
        case ast.Compare(left=key, comparators=[mapping]):
            return mapping, key
    return None, None
