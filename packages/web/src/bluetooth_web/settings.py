"""What the administrator allows. In a cluster, the admission policies have the same values."""

from __future__ import annotations

from dataclasses import dataclass

ALL_RADIOS = "*"
ACTIONS = ("block", "unpair", "restart")


@dataclass(frozen=True, kw_only=True)
class Settings:
    """`namespace` has the logins, and `household` the PairingRequests.

    `url` is where a phone reaches the page, if that is known.
    """

    household: str
    namespace: str = "bluetooth-web"
    radios: frozenset[str] = frozenset({ALL_RADIOS})
    allowed: frozenset[str] = frozenset()
    url: str = ""
    has_own_tls: bool = False

    def __post_init__(self) -> None:
        if self.household == self.namespace:
            # Whoever may edit the household's namespace could write a login for themselves.
            raise ValueError("the household needs another namespace than the page")

    def has_radio(self, name: str) -> bool:
        """Whether the page may show and use the Adapter with this name."""
        return bool(self.radios & {name, ALL_RADIOS, "all"})
