"""Runs the command `doctor`: checks this node for problems, and prints text or JSON."""

from __future__ import annotations

import json
import sys
from collections.abc import Iterable
from dataclasses import asdict

from bluezclient import readable

from ..config import Config
from .checks import findings
from .facts import read_facts
from .finding import Finding

# The exit statuses, which are the same as for `kubectl bluetooth doctor`.
OK = 0  # no check has found a problem
PROBLEM = 3  # at least one check has found a problem


async def run(config: Config, *, as_json: bool) -> int:
    """Run all checks of `doctor` on this node, print the findings, and return the exit status."""
    if not as_json:
        print("Checking this node. This takes up to 20 seconds.", file=sys.stderr, flush=True)
    found = list(findings(await read_facts(config)))
    if as_json:
        print(json.dumps({"findings": [asdict(finding) for finding in found]}, indent=4))
    else:
        print(as_text(found))
    return PROBLEM if any(finding.status == "problem" for finding in found) else OK


def as_text(found: Iterable[Finding]) -> str:
    """Format findings for a terminal: one line for each, and its command indented below it."""
    lines = []
    for finding in found:
        lines.append(f"{finding.status}: {readable(finding.text)}")
        if finding.command:
            lines.append(f"    {finding.command}")
    return "\n".join(lines)
