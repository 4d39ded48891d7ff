"""An immutable mapping whose changed copies share most of its content."""

from __future__ import annotations

from collections.abc import ItemsView, Iterator, Mapping, ValuesView
from typing import TypeVar

T = TypeVar("T")

# How many changes a copy can have before its content is copied: enough that this is rarely done.
MAX_CHANGES = 64


class LayeredMap(Mapping[str, T]):
    """An immutable mapping of the items of `base` with `changes` on top; None removes an item.

    Making a changed copy takes the same time for 30 and for 3,000 items.
    """

    def __init__(self, base: dict[str, T], changes: Mapping[str, T | None] | None = None) -> None:
        self._base = base
        self._changes = changes or {}

    def changed(self, changes: Mapping[str, T | None]) -> LayeredMap[T]:
        """Return a copy with these changes."""
        copy = LayeredMap(self._base, {**self._changes, **changes})
        if len(copy._changes) > MAX_CHANGES:
            copy._merged()
        return copy

    def _merged(self) -> dict[str, T]:
        """Return all items as one dict, which replaces both layers."""
        if self._changes:
            base = self._base.copy()
            for key, value in self._changes.items():
                if value is None:
                    base.pop(key, None)
                else:
                    base[key] = value
            self._base = base
            self._changes = {}
        return self._base

    def __getitem__(self, key: str) -> T:
        value = self._changes[key] if key in self._changes else self._base[key]
        if value is None:
            raise KeyError(key)
        return value

    def __iter__(self) -> Iterator[str]:
        return iter(self._merged())

    def __len__(self) -> int:
        return len(self._merged())

    def values(self) -> ValuesView[T]:
        """Return the values, faster than the inherited method."""
        return self._merged().values()

    def items(self) -> ItemsView[str, T]:
        """Return the items, faster than the inherited method."""
        return self._merged().items()

    def __repr__(self) -> str:
        return repr(self._merged())
