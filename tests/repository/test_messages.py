"""No message advises deleting what may have the only copy of a key."""

import ast
import re
from pathlib import Path

import pytest

from harness.advice import suggested_commands

ROOT = Path(__file__).parents[2]
ADVICE = re.compile(
    r"\b(delete|remove) (it, so|(the |this |its )?(secret|peripheral|adapter|namespace))", re.I
)


def texts(path):
    """All strings except docstrings."""
    tree = ast.parse(path.read_text())
    docstrings = {node.value for node in ast.walk(tree) if isinstance(node, ast.Expr)}
    constants = (node for node in ast.walk(tree) if isinstance(node, ast.Constant))
    return [
        node.value for node in constants if isinstance(node.value, str) and node not in docstrings
    ]


@pytest.mark.parametrize("package", ["operator", "kubectl-bluetooth"])
def test_no_text_says_so(package):
    paths = (ROOT / "packages" / package / "src").rglob("*.py")
    assert [text for path in paths for text in texts(path) if ADVICE.search(text)] == []


def test_no_suggested_command_deletes_or_unpairs():
    harmful = "(?<!--for=)delete|unpair|rm "
    assert [line for line in suggested_commands({}) if re.search(harmful, line)] == []
