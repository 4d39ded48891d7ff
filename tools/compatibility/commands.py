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
                yield from _of_parser(name, _parser_of(pkgutil.resolve_name(target)))


def _parser_of(main: Callable[[], object]) -> argparse.ArgumentParser:
    """Run a command until it parses its arguments, and return its parser."""
    stop = mock.patch.object(
        argparse.ArgumentParser, "parse_known_args", autospec=True, side_effect=SystemExit
    )
    # The relay's command blocks the import of ssl for the rest of the process.
    protected = {name: sys.modules.get(name) for name in ("ssl", "_hashlib")}
    with stop as parse, mock.patch.object(sys, "argv", ["command"]):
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
            for name, subparser in action.choices.items():
                yield Item("command", f"{command} {name}")
                yield from _of_parser(f"{command} {name}", subparser)
            continue
        for flag in action.option_strings:
            yield Item("flag", f"{command} {flag}", "" if action.nargs == 0 else "VALUE")
        for name in action.option_strings or [action.dest.upper()]:
            choices = action.choices or ()
            yield from (Item("choice", f"{command} {name}", str(word)) for word in choices)


def variables(repository: Path) -> Iterator[Item]:
    """Yield each environment variable that a package reads, with the name of the package."""
    for path in repository.glob("packages/*/src/**/*.py"):
        package, source = path.relative_to(repository).parts[1], path.read_text()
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
