"""The engine, which makes the mirrors match the desired state: ``_plan`` decides, the rest acts."""

from __future__ import annotations

from importlib import import_module
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from ._reconcile import Engine

__all__ = ["Engine"]


def __getattr__(name: str) -> object:
    """Return a name that this package had as a module. Its parts are imported only when needed."""
    for part in ("._reconcile", "._plan"):
        if not name.startswith("_") and hasattr(module := import_module(part, __name__), name):
            return getattr(module, name)
    raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
