"""`draplugin cel`: evaluate selectors on devices."""

from __future__ import annotations

import argparse
import json
import sys
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

from draplugin import cel
from draplugin.api._files import Document, read_documents
from draplugin.api._text import MAX_BYTES
from draplugin.explain._domains import domain_hint
from draplugin.validation._slices import LIST_KINDS, LISTS_SINCE

from . import common
from .common import UsageError, add_server_option, server_version

HELP = """Evaluate device selectors as Kubernetes does.

With -e, evaluate the expression on one device, which is a JSON object with driver, attributes and
capacity as in a ResourceSlice. Without -e, read JSON lines from standard input, each with the keys
"expression" and "device". For each evaluation, print a JSON line with the keys "compile_error",
"match" and "eval_error". If a valid expression has the name of an attribute in place of a domain,
print the corrected expression to standard error.
"""


def add_options(parser: argparse.ArgumentParser) -> None:
    """Add the options of the subcommand."""
    parser.add_argument("-e", "--expression", help="the expression to evaluate")
    parser.add_argument(
        "-d",
        "--device",
        metavar="FILE",
        help="JSON or YAML file with the device; - for standard input",
    )
    add_server_option(parser)
    text = "compile as the API server does for a new object, not as the scheduler does"
    parser.add_argument("--new", action="store_true", help=text)


def run(options: argparse.Namespace) -> int:
    """Evaluate every query; return 1 unless all devices match."""
    server = server_version(options)
    all_match = True
    for query in _queries(options):
        result = evaluate(query, server, new=options.new)
        print(json.dumps(result, ensure_ascii=False))
        if not result["compile_error"] and (hint := _hint(query)):
            print(f"warning: {hint}", file=sys.stderr)
        all_match = all_match and result["match"] is True
    return 0 if all_match else 1


def evaluate(query: Mapping[str, Any], server: cel.Version, *, new: bool) -> dict[str, Any]:
    """Evaluate the `expression` of a query on its `device`; raises UsageError."""
    result: dict[str, Any] = {"compile_error": None, "match": None, "eval_error": None}
    expression = query.get("expression")
    device = query.get("device") or {}
    if not isinstance(expression, str) or not isinstance(device, Mapping):
        raise UsageError('each line needs a string "expression" and an object "device"')
    if unknown := sorted(device.keys() & {"kind", "spec", "basic", "devices"}):
        raise UsageError(
            f"the device has the key {unknown[0]}; give only driver, attributes and capacity"
        )
    try:
        values = (device.get("attributes") or {}).values()
        if server < LISTS_SINCE and any(LIST_KINDS & value.keys() for value in values):
            raise UsageError("attributes can be lists only since Kubernetes 1.36")
        selector = (cel.compile_new if new else cel.compile_stored)(expression, server)
        result["match"] = selector.matches(device)
    except cel.CompileError as error:
        result["compile_error"] = _compile_message(error, query)
    except (cel.EvaluationError, cel.AbortedError) as error:
        result["eval_error"] = str(error)
    except (AttributeError, TypeError, ValueError) as error:
        raise UsageError(f"the device is not written as in a ResourceSlice: {error}") from None
    return result


def _compile_message(error: cel.CompileError, query: Mapping[str, Any]) -> str:
    """Return the correction of a misplaced name if that causes the error, or else the error."""
    first = error.issues[0]
    try:
        cel.compile_stored(query["expression"])
    except cel.CompileError as stored:
        # An error elsewhere is about a limit for new expressions, or about an older server.
        other = stored.issues[0]
        if (other.line, other.column) == (first.line, first.column) and (hint := _hint(query)):
            return str(replace(first, message=hint))
    return str(error)


def _hint(query: Mapping[str, Any]) -> str:
    return domain_hint(query["expression"], [query.get("device") or {}])


def _queries(options: argparse.Namespace) -> Iterator[Mapping[str, Any]]:
    if options.expression is not None:
        yield {"expression": options.expression, "device": _device(options.device)}
        return
    if options.device:
        raise UsageError("--device needs --expression")
    for number, line in enumerate(_lines(), 1):
        if line.strip():
            yield _only_object(read_documents(line), f"line {number}")


def _lines() -> Iterator[str]:
    """Yield the lines of standard input as they arrive."""
    stream = common.standard_input()
    while line := stream.readline(MAX_BYTES + 1):
        if len(line) > MAX_BYTES:
            raise UsageError(f"a line of standard input has more than {MAX_BYTES >> 20} MiB")
        try:
            yield line.decode("utf-8-sig")
        except UnicodeDecodeError:
            raise UsageError("standard input is not text in UTF-8") from None


def _device(name: str | None) -> Mapping[str, Any]:
    if name is not None and Path(name).is_dir():
        raise UsageError(f"{name}: Is a directory")
    return {} if name is None else _only_object(common.read_documents(name), name)


def _only_object(documents: Iterable[Document], source: str) -> Mapping[str, Any]:
    found = list(documents)
    for document in found:
        if document.problem:
            raise UsageError(f"{source}: invalid JSON or YAML: {document.problem}")
    if len(found) != 1:
        raise UsageError(f"{source}: must be one JSON object")
    return found[0].object
