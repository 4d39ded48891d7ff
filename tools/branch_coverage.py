"""Print the line and branch coverage of each package from .coverage: `./dev nox -s coverage`."""

from __future__ import annotations

import json
import subprocess
import sys
from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

_COLUMNS = (("covered_lines", "num_statements"), ("covered_branches", "num_branches"))


def rows(files: Mapping[str, Any]) -> Iterator[str]:
    """Yield the lines of a table with the line and branch coverage of each package.

    `files` is the member of that name in coverage.py's JSON report.
    """
    totals: defaultdict[str, Counter[str]] = defaultdict(Counter)
    for path, file in files.items():
        totals[Path(path).parts[1]].update(
            {key: file["summary"][key] for column in _COLUMNS for key in column}
        )
    yield f"{'package':18}{'lines':>20}{'branches':>20}"
    for package, total in sorted(totals.items()):
        cells = (
            f"{total[run] / (total[all_] or 1):.0%} of {total[all_]}" for run, all_ in _COLUMNS
        )
        yield f"{package:18}" + "".join(f"{cell:>20}" for cell in cells)


if __name__ == "__main__":
    command = [sys.executable, "-m", "coverage", "json", "--quiet", "-o", "-"]
    report = subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout
    print(*rows(json.loads(report)["files"]), sep="\n")
    print("The lines that do not run: .nox/shared/bin/coverage report --show-missing")
