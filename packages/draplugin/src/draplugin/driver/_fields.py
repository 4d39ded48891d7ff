"""Refuse a value of the wrong type in the constructor, so that the traceback shows its origin."""

from __future__ import annotations

import os
from collections.abc import Iterable


def check_type(label: str, value: object, kind: type) -> None:
    """Raise TypeError unless the value has this type. A bool is no number in JSON."""
    if not isinstance(value, kind) or isinstance(value, bool):
        raise TypeError(f"{label} must be {kind.__name__}, not {type(value).__name__}")


def check_fields(owner: object, kind: type, *names: str) -> None:
    """Check those of these fields that are set, and store paths as text."""
    for name in names:
        value = getattr(owner, name)
        if isinstance(value, os.PathLike):
            object.__setattr__(owner, name, value := os.fspath(value))
        if value is not None:
            check_type(f"{type(owner).__name__}.{name}", value, kind)


def check_items(owner: object, **kinds: type) -> None:
    """Check the items of these fields, and store them as tuples."""
    for name, kind in kinds.items():
        label, items = f"{type(owner).__name__}.{name}", getattr(owner, name) or ()
        if isinstance(items, str) or not isinstance(items, Iterable):
            raise TypeError(f"{label} must be a tuple or list, not {type(items).__name__}")
        object.__setattr__(owner, name, items := tuple(items))
        for item in items:
            check_type(f"an item of {label}", item, kind)
