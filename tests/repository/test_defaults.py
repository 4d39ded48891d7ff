"""`help()` prints default arguments, and people paste that into bug reports."""

import ast
from pathlib import Path

PACKAGES = Path(__file__).parents[2] / "packages"


def reads_the_environment(node):
    return any(word in ast.unparse(node) for word in ("os.environ", "getenv"))


def test_no_default_argument_comes_from_the_environment():
    found = [
        f"{path.relative_to(PACKAGES)}:{default.lineno}"
        for path in PACKAGES.glob("*/src/**/*.py")
        if "environ" in (text := path.read_text()) or "getenv" in text
        for node in ast.walk(ast.parse(text))
        if isinstance(node, ast.arguments)
        for default in (*node.defaults, *node.kw_defaults)
        if default is not None and reads_the_environment(default)
    ]
    assert found == []
