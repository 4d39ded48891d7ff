"""Find the commands that the product's messages suggest, by reading its source."""

from __future__ import annotations

import ast
import re
from collections.abc import Callable, Collection, Iterator, Mapping
from functools import partial
from itertools import product
from pathlib import Path

_ROOT = Path(__file__).parents[1]
_SOURCES = ("packages/operator/src", "packages/kubectl-bluetooth/src")
_SCRIPT = _ROOT / "deploy/images/bluetooth-bluetoothd/bin/start-bluetoothd"
_QUOTED = re.compile(r'(?:[Rr]un \\?"|"(?=kubectl ))([^"\\]+)\\?"')
# Name of a callable that creates a finding of a `doctor` command -> the position of the argument
# with the suggested command.
_FINDINGS = {"problem_finding": 1, "Finding": 2}


def suggested_commands(values: Mapping[str, str], without: Collection[str] = ()) -> set[str]:
    """Return every shell command that the product's messages tell a user to run.

    `values` maps the source text of an expression in an f-string to the text that replaces it. An
    unknown expression stays in braces. A module is skipped if `without` contains its name or the name
    of its folder.
    """
    commands = set(_QUOTED.findall(_SCRIPT.read_text()))
    for path in (path for folder in _SOURCES for path in (_ROOT / folder).rglob("*.py")):
        if path.parent.name in without or path.stem in without:
            continue
        module = ast.parse(path.read_text())
        constants = _imported(module, path.parent) | _assigned(module)
        for scope in module.body:
            commands.update(_commands(scope, partial(_texts, constants | _assigned(scope), values)))
    return commands - {""}


def _imported(module: ast.Module, folder: Path) -> dict[str, list[ast.expr]]:
    """Return the values of the constants that a module imports from modules in its own folder."""
    found: dict[str, list[ast.expr]] = {}
    for node in module.body:
        if isinstance(node, ast.ImportFrom) and node.level == 1:
            source = folder / f"{node.module}.py"
            assigned = _assigned(ast.parse(source.read_text())) if source.is_file() else {}
            found |= {
                alias.name: assigned[alias.name] for alias in node.names if alias.name in assigned
            }
    return found


def _assigned(scope: ast.AST) -> dict[str, list[ast.expr]]:
    assigned: dict[str, list[ast.expr]] = {}
    for node in scope.body if isinstance(scope, ast.Module) else ast.walk(scope):
        if isinstance(node, ast.Assign):
            assigned.setdefault(ast.unparse(node.targets[0]), []).append(node.value)
    return assigned


def _commands(scope: ast.AST, texts: Callable[[ast.expr], list[str]]) -> Iterator[str]:
    for node in ast.walk(scope):
        if isinstance(node, ast.Constant | ast.JoinedStr):
            yield from (command for text in texts(node) for command in _QUOTED.findall(text))
        elif isinstance(node, ast.Call) and (at := _FINDINGS.get(ast.unparse(node.func))):
            yield from (text for argument in node.args[at : at + 1] for text in texts(argument))


def _texts(
    assigned: Mapping[str, list[ast.expr]], values: Mapping[str, str], node: ast.expr
) -> list[str]:
    """Return every string that the expression `node` can evaluate to.

    A variable that is assigned in several places gives one string for each assignment.
    """
    name = ast.unparse(node)
    texts = partial(_texts, assigned, values)
    match node:
        case _ if name in values:
            return [values[name]]
        case ast.Constant(str(text)):
            return [text]
        case ast.FormattedValue(value):
            return texts(value)
        case ast.JoinedStr(parts):
            return ["".join(pieces) for pieces in product(*map(texts, parts))]
        case ast.Name() if name in assigned:
            # An assignment can use the earlier value of its own variable.
            values_of = assigned[name]
            return [
                text
                for index, value in enumerate(values_of)
                for text in _texts({**assigned, name: values_of[:index]}, values, value)
            ]
    return [f"{{{name}}}"]
