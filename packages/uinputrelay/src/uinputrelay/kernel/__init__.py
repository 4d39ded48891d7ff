"""The kernel's input interface: ioctls, the state of a node, and the rest positions of axes."""

from __future__ import annotations

from importlib import import_module


def __getattr__(name: str) -> object:
    """Look up a public name in ``_ioctls``, which is imported on first use.

    This keeps the names importable that earlier releases defined in a single module ``kernel``.
    """
    for part in ("._ioctls",):
        if not name.startswith("_") and hasattr(module := import_module(part, __name__), name):
            return getattr(module, name)
    raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
