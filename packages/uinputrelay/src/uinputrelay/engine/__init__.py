"""The engine, which makes the mirrors match the desired state.

``_plan`` makes the decisions, and the other modules carry them out.
"""

from __future__ import annotations

from importlib import import_module
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from ._reconcile import Engine

__all__ = ["Engine"]


def __getattr__(name: str) -> object:
    """Look up a public name in ``_reconcile`` or ``_plan``, which are imported on first use.

    This keeps the names importable that earlier releases defined in a single module ``engine``.
    """
    for part in ("._reconcile", "._plan"):
        if not name.startswith("_") and hasattr(module := import_module(part, __name__), name):
            return getattr(module, name)
    raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
