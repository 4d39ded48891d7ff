"""Find the messages that a test outside of CI expects, and that the product has lost.

Tests in the lab look for parts of the product's messages. CI does not run them, so a rewording
would only fail hours or days later. A text in a test counts as a quotation if some version of the
product has contained it.
"""

from __future__ import annotations

import ast
import re
import subprocess
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path

# The files with the product's messages, as patterns for git.
_PRODUCT = (
    *(f"packages/*/src/*.{suffix}" for suffix in ("py", "html", "js")),
    *("install", "deploy/*.sh", "deploy/images/*/bin/*"),
)
_TESTS = ("tests/*.py", "*/tests/*.py")
# These modules expect messages on behalf of the tests.
_HELPERS = ("demo/*.py", "harness/scenario/*.py", "harness/stock/*.py")
_OUTSIDE_OF_CI = re.compile(r"\bmark\.(?:cluster|images|lab|release|vm)\b")
# Shorter texts are mostly names, which the tests of the releases protect.
_FEWEST_WORDS = 3


def stale(repository: Path, release: str) -> list[tuple[str, str]]:
    """Return the path and the text of each quotation that the product has lost since `release`."""
    product = _product_text(_files(repository, _PRODUCT).items())
    earlier = _product_text(_replaced_files(repository, release))
    tests = _files(repository, _TESTS)
    quoting = {path: source for path, source in tests.items() if _OUTSIDE_OF_CI.search(source)}
    quoting |= _files(repository, _HELPERS)
    return [
        (path, text)
        for path, source in quoting.items()
        for text in dict.fromkeys(_strings(source))
        if len(text.split()) >= _FEWEST_WORDS and text in earlier and text not in product
    ]


def _files(repository: Path, patterns: Iterable[str]) -> Mapping[str, str]:
    """Return the content of the working tree's files that match a pattern, by their paths."""
    command = ("ls-files", "-z", "--cached", "--others", "--exclude-standard", "--", *patterns)
    paths = _git(repository, *command).split("\0")
    return {
        path: (repository / path).read_text() for path in paths if (repository / path).is_file()
    }


def _replaced_files(repository: Path, release: str) -> Iterator[tuple[str, str]]:
    """Yield the path and the content of each version of a product file that an edit has replaced.

    This includes versions that were written after the release, and edits that are not committed.
    """
    options = ("--raw", "--no-renames", "--no-abbrev", "--diff-filter=DM")
    changes = _git(repository, "log", "--format=", *options, f"{release}..HEAD", "--", *_PRODUCT)
    changes += _git(repository, "diff", *options, "HEAD", "--", *_PRODUCT)
    # A line is ":OLD_MODE NEW_MODE OLD_BLOB NEW_BLOB STATUS\tPATH" (git-diff-tree(1)).
    for blob, path in set(re.findall(r"^:\d+ \d+ (\w+) .*?\t(.*)$", changes, re.MULTILINE)):
        yield path, _git(repository, "cat-file", "blob", blob)


def _product_text(files: Iterable[tuple[str, str]]) -> str:
    """Return the strings of the Python files, and the whole content of the other files."""
    texts: list[str] = []
    for path, content in files:
        texts += _strings(content) if path.endswith(".py") else [content]
    return "\0".join(texts)


def _strings(source: str) -> Iterator[str]:
    """Yield the strings in Python source, including the fixed parts of f-strings.

    Docstrings are left out, because no user sees them in a message.
    """
    nodes = list(ast.walk(ast.parse(source)))
    docstrings = {id(node.value) for node in nodes if isinstance(node, ast.Expr)}
    for node in nodes:
        if (
            isinstance(node, ast.Constant)
            and isinstance(node.value, str)
            and id(node) not in docstrings
        ):
            yield node.value


def _git(repository: Path, *arguments: str) -> str:
    return subprocess.check_output(["git", *arguments], cwd=repository, text=True)
