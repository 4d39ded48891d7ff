"""Let griffe compare the libraries with what the API reference of another checkout shows.

griffe does not notice a changed value of an enum, or a coroutine that has become a function.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path

import griffe


def breakages(old: Path, new: Path) -> Iterator[str]:
    """Yield each breaking change between two checkouts, as `LIBRARY NAME: WHAT`."""
    for page in sorted(old.glob("docs/reference/python/*.md")):
        listed = set(re.findall(r"^::: (\S+)", page.read_text(), re.MULTILINE))
        for library in sorted({path.partition(".")[0] for path in listed}):
            before = _load(old, library)
            shown = _hide_unlisted(before, listed)
            for breakage in griffe.find_breaking_changes(before, _load(new, library)):
                if not _is_harmless(breakage, library, shown):
                    yield f"{library} {_name(breakage)}: {breakage.kind.value}"


def _name(breakage: griffe.Breakage) -> str:
    """Return the name of what has changed without its module, which is usually private."""
    name, parent = breakage.obj.name, breakage.obj.parent
    if parent is not None and parent.is_class:
        name = f"{parent.name}.{name}"
    if isinstance(breakage.old_value, griffe.Parameter):
        return f"{name}({breakage.old_value.name})"
    return name


def _is_harmless(breakage: griffe.Breakage, library: str, shown: set[str]) -> bool:
    """Return whether a change concerns a private parameter, or a private or moved base class.

    griffe identifies a base class by the module that defines it, even if that module is private.
    """
    if isinstance(breakage.old_value, griffe.Parameter):
        return breakage.old_value.name.startswith("_")
    if breakage.kind is not griffe.BreakageKind.CLASS_REMOVED_BASE:
        return False
    (base,) = breakage.old_value
    assert isinstance(breakage.obj, griffe.Class)
    name = base.canonical_name
    is_private = base.canonical_path.startswith(f"{library}.") and name not in shown
    return is_private or name in {ancestor.name for ancestor in breakage.obj.mro()}


def _load(repository: Path, library: str) -> griffe.Module:
    module = griffe.load(
        library,
        search_paths=[repository / "packages" / library / "src"],
        allow_inspection=False,
        try_relative_path=False,
        resolve_aliases=True,
        resolve_external=False,
    )
    assert isinstance(module, griffe.Module)
    return module


def _hide_unlisted(module: griffe.Module, listed: set[str]) -> set[str]:
    """Mark what the reference does not show as private for griffe, and return the other names."""
    shown = set()
    for name, member in module.members.items():
        path = f"{module.path}.{name}"
        if any(f"{entry}.".startswith(f"{path}.") for entry in listed):
            member.public = True
        elif module.path not in listed or name.startswith("_"):
            member.public = False
        elif isinstance(member, griffe.Module):
            member.public = name in (module.exports or ())
        if member.is_public:
            shown.add(name)
        if isinstance(member, griffe.Module):
            shown |= _hide_unlisted(member, listed)
    return shown
