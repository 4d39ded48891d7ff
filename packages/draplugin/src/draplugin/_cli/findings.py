"""What `draplugin lint` finds in the objects of `draplugin explain`."""

from __future__ import annotations

import sys
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any, TextIO

from draplugin.api._files import Document
from draplugin.explain._cluster import read_cluster
from draplugin.explain._lint import Context, Report
from draplugin.explain._workloads import POD_SPECS

from . import lint
from .common import clean, place


def why_unreadable(document: Document) -> str:
    """Return why the object of a document cannot be explained, or an empty string."""
    try:
        read_cluster([document.object])
    except ValueError as error:
        return str(error)
    return document.problem


@dataclass(slots=True)
class Findings:
    """The reports that have errors or warnings, and a message for each object that is ignored."""

    reports: list[Report] = field(default_factory=list)
    ignored: list[str] = field(default_factory=list)

    @property
    def has_errors(self) -> bool:
        """Whether an object is refused or ignored."""
        return bool(self.ignored) or not all(report.accepted for report in self.reports)

    def check(self, document: Document, context: Context, problem: str = "") -> None:
        """Run lint on a document. `problem` is the result of `why_unreadable`."""
        reports = list(lint.check([document], context))
        self.reports += [report for report in reports if report.errors or report.warnings]
        refused = next((report for report in reports if report.kind and report.errors), None)
        if problem and refused:
            # The reader's message can have a path of the object after its conversion to v1. The
            # report has the paths of the file.
            problem = f"{refused.kind} {refused.name or '(no name)'} has errors"
        if problem:
            self.ignored.append(f"{place(document)}: {problem}; this object is ignored")

    def check_stored(self, objects: Iterable[dict[str, Any]], context: Context) -> None:
        """Run lint on objects of the cluster."""
        for obj in objects:
            self.check(Document("cluster", 0, obj), context)

    def correction(self, names: Mapping[str, Collection[str]]) -> str:
        """Return advice for the first of these objects that is refused, or an empty string.

        `names` lists names by kind. "Pod" stands for every kind that creates pods.
        """
        for report in self.reports:
            kind = "Pod" if report.kind in POD_SPECS else report.kind
            if report.errors and report.name in names.get(kind, ()):
                error = report.errors[0]
                text = error.field if "\n" in error.message else str(error)
                return f"correct {report.kind} {report.name}, which is refused: {text}"
        return ""

    def show(self, file: TextIO) -> None:
        """Print the reports to `file`, and the ignored objects to standard error."""
        for report in self.reports:
            print(lint.render(report), end="\n\n", file=file)
        for message in self.ignored:
            print(f"draplugin: {clean(message)}", file=sys.stderr)
