"""Check that the built manual describes every public name of the libraries.

`python -m tools.api_reference SITE` is the last step of `./dev nox -s docs`.
"""

from __future__ import annotations

import inspect
import pkgutil
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

PAGES = Path(__file__).parents[1] / "docs/reference/python"


def public_names(path: str) -> Iterator[str]:
    """Yield a name, what it exports if it is a module, and the methods of each class."""
    return _names(path, pkgutil.resolve_name(path))


def _names(path: str, value: Any) -> Iterator[str]:
    name = path.rpartition(".")[2]
    is_alias = inspect.isclass(value) and value.__name__ != name
    # The reference lists another name of a class only under the path of its definition.
    if is_alias:
        path = f"{value.__module__}.{value.__name__}"
    yield path
    if inspect.ismodule(value):
        for name in getattr(value, "__all__", ()):
            if not inspect.ismodule(getattr(value, name)):
                yield from _names(f"{path}.{name}", getattr(value, name))
    elif inspect.isclass(value):
        package = path.partition(".")[0]
        for base in value.__mro__:
            members = vars(base).items() if base.__module__.startswith(package) else ()
            yield from (f"{path}.{name}" for name, member in members if _is_method(name, member))


def _is_method(name: str, member: object) -> bool:
    function = getattr(member, "fget", None) or getattr(member, "__func__", member)
    if name.startswith("_") or not inspect.isfunction(function):
        return False
    return function.__name__ == name


def missing(page: str, html: str) -> list[str]:
    """Return the public names below the `:::` lines of a page that have no entry in its HTML."""
    anchors = set(re.findall(r'\bid="([\w.]+)"', html))
    listed = re.findall(r"^::: (\S+)", page, re.MULTILINE)
    return sorted({name for path in listed for name in public_names(path)} - anchors)


def main(site: Path) -> None:
    """Exit with the missing names, if there are any."""
    names = []
    for page in sorted(PAGES.glob("*.md")):
        (built,) = site.glob(f"**/reference/python/{page.stem}/index.html")
        names += missing(page.read_text(), built.read_text())
    if names:
        sys.exit("\n".join(("The API reference lacks these names:", *names)))


if __name__ == "__main__":
    main(Path(sys.argv[1]))
