"""Refuse a value of the wrong type in the constructor, so that the traceback shows its origin."""

from __future__ import annotations

import os
from collections.abc import Iterable, Mapping
from dataclasses import is_dataclass
from typing import Any

from draplugin.api.codec import decode, encode, fields_of

# In JSON an absent field has the meaning that CDI gives it, and not the default of our classes.
_ABSENT = {"options": [], "permissions": ""}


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
        label = f"{type(owner).__name__}.{name}"
        items = getattr(owner, name) or ()
        if isinstance(items, str) or not isinstance(items, Iterable):
            raise TypeError(f"{label} must be a tuple or list, not {type(items).__name__}")
        checked = tuple(_item(f"an item of {label}", item, kind) for item in items)
        object.__setattr__(owner, name, checked)


def completed(kind: type, item: Mapping[str, Any]) -> dict[str, Any]:
    """Return the JSON form of a device node or a mount, with CDI's values for absent fields."""
    absent = {name: value for name, value in _ABSENT.items() if name in fields_of(kind)}
    return {**absent, **encode(item)}


def _item(label: str, item: Any, kind: type) -> Any:
    """Releases up to 0.2.0 also accept the JSON form of a device node or a mount."""
    if isinstance(item, Mapping) and is_dataclass(kind):
        item, problems = decode(kind, completed(kind, item))
        if problems:
            raise TypeError(f"{label}: {problems[0].path} {problems[0].message}")
    check_type(label, item, kind)
    return item
