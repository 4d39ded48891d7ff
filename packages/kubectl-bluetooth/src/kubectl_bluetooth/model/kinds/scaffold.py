"""Lets a typed value also act as its raw JSON, for code that does not read attributes yet."""

from __future__ import annotations

from typing import Any


class Scaffold(dict[str, Any]):
    """A dict that fills itself from the field `raw` of a dataclass."""

    raw: dict[str, Any]

    def __post_init__(self) -> None:
        self.update(self.raw)
