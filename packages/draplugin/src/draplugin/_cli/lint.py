"""`draplugin lint`: check manifests."""

from __future__ import annotations

import argparse
import json
from collections.abc import Iterable, Iterator
from dataclasses import replace
from itertools import chain

from draplugin.api._files import Document
from draplugin.explain._lint import KINDS, Context, Report, is_checked, lint
from draplugin.explain._matching import limited_cost
from draplugin.validation import Cause

from . import common
from .common import clean, paint, place

HELP = """\
Check DeviceClasses, ResourceClaims, ResourceClaimTemplates, ResourceSlices, and everything that
creates pods with claims: Pods, Deployments, DaemonSets, StatefulSets, Jobs and CronJobs.

An error is something that the API server would refuse, or a parameter that an installed driver
would refuse. It is printed with the field path that the API server would report. A warning is
something valid that is probably a mistake, such as an attribute that is read without has(), a
selector that matches no device, or a claim that no container lists. Selectors are evaluated on the
devices of all ResourceSlices in the files and in --slices.
"""


def add_options(parser: argparse.ArgumentParser) -> None:
    """Add the options of the subcommand."""
    parser.add_argument("files", nargs="+", metavar="FILE", help=common.FILES)
    common.add_server_option(parser)
    text = "file with ResourceSlices to evaluate selectors on; can be repeated"
    parser.add_argument("--slices", action="append", default=[], metavar="FILE", help=text)
    parser.add_argument("--strict", action="store_true", help="exit with 1 on warnings as well")
    parser.add_argument("--json", action="store_true", help="print a JSON line for each object")


def run(options: argparse.Namespace) -> int:
    """Check all objects; return 1 on errors and, with --strict, on warnings."""
    server = common.server_version(options)
    documents = [document for name in options.files for document in common.read_documents(name)]
    others = [
        replace(document, is_unrelated=False)
        for name in options.slices
        for document in common.read_documents(name)
    ]
    context = Context.of((document.object for document in [*documents, *others]), server)
    failures = []
    with limited_cost():
        # For the files of --slices, report only refused objects, so that no file is ignored
        # silently.
        refused = (report for report in check(others, Context(server)) if not report.accepted)
        for report in chain(check(documents, context), refused):
            print(_json(report) if options.json else render(report))
            failures.append(not report.accepted or (options.strict and bool(report.warnings)))
    if not failures:
        unread = [f"{place(it)}: not read: {clean(it.problem)}" for it in documents if it.problem]
        nothing = f"the files contain no {', '.join(KINDS)} and no pod with claims"
        raise common.UsageError("\n".join([nothing, *unread[:1]]))
    return 1 if any(failures) else 0


def check(documents: Iterable[Document], context: Context) -> Iterator[Report]:
    """Yield a report for each document about devices, even if it is unreadable.

    `draplugin explain` prints these reports too.
    """
    for document in documents:
        file = document.file
        line = document.line
        if document.problem and not document.is_unrelated:
            yield Report(file, line, "", "", False, (Cause("", "Unreadable", document.problem),))
        elif is_checked(document.object):
            report = lint(document.object, context, file=file, line=line)
            twice = (
                Cause(
                    "",
                    "DuplicateKey",
                    f"line {key_line}: `{key}` occurs twice, and only the last counts",
                )
                for key, key_line in document.duplicates
            )
            yield replace(report, warnings=(*twice, *report.warnings))


def _json(report: Report) -> str:
    return json.dumps(report.as_json(), ensure_ascii=False)


def render(report: Report) -> str:
    """Format a report as text."""
    verdict = paint("accepted", "good") if report.accepted else paint("refused", "bad")
    described = (
        f"{clean(report.kind)} {clean(report.name) or '(no name)'}" if report.kind else "not read"
    )
    lines = [f"{place(report)}: {described}: {verdict}"]
    lines += [f"  {paint('error', 'bad')} {_indented(error)}" for error in report.errors]
    lines += [
        f"  {paint('warning', 'warning')} {_indented(warning)}" for warning in report.warnings
    ]
    return "\n".join(lines)


def _indented(cause: Cause) -> str:
    text = str(cause) if cause.field else cause.message
    return "\n      ".join(clean(line) for line in text.splitlines())
