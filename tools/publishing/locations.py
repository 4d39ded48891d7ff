"""The public locations of the project: `[tool.publishing]` in pyproject.toml."""

from __future__ import annotations

import tomllib
from dataclasses import asdict, dataclass
from pathlib import Path

ROOT = Path(__file__).parents[2]


@dataclass(frozen=True)
class Locations:
    """The addresses of the project's public git repository, image registry and manual.

    A field is empty until the project controls such a place.
    """

    repository: str
    registry: str
    manual: str

    @staticmethod
    def read() -> Locations:
        """Return the locations from `[tool.publishing]` in pyproject.toml."""
        project = tomllib.loads((ROOT / "pyproject.toml").read_text())
        return Locations(**project["tool"]["publishing"])

    @property
    def is_local(self) -> bool:
        """Whether the registry is on this computer, and therefore uses no TLS."""
        return self.registry.startswith("localhost:")

    def problems(self) -> list[str]:
        """Return a message for each location that still has to be set before a release."""
        unset = (name for name, value in asdict(self).items() if not value)
        return [f"Set {name} in [tool.publishing] of pyproject.toml." for name in unset]
