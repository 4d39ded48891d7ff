"""The administrator's settings for the web page.

In a cluster, the admission policies are configured with the same values.
"""

from __future__ import annotations

from dataclasses import dataclass

ALL_RADIOS = "*"
ACTIONS = ("block", "unpair", "restart", "play")


@dataclass(frozen=True, kw_only=True)
class Settings:
    """The configuration of the web page: its namespaces, radios, allowed actions and address."""

    # The namespace in which the page creates PairingRequests.
    household: str
    # The namespace of the login Secrets.
    namespace: str = "bluetooth-web"
    # The names of the Adapters that the page offers. "*" and "all" stand for every Adapter.
    radios: frozenset[str] = frozenset({ALL_RADIOS})
    # The optional `ACTIONS` that users may take.
    allowed: frozenset[str] = frozenset()
    # The URL at which a phone reaches the page, or empty if it is unknown.
    url: str = ""
    # Whether the page serves TLS itself, with a self-signed certificate.
    has_own_tls: bool = False

    def __post_init__(self) -> None:
        if self.household == self.namespace:
            # Whoever may edit the household's namespace could write a login for themselves.
            raise ValueError("the household and the page must be in different namespaces")

    def has_radio(self, name: str) -> bool:
        """Return whether the page may show and use the Adapter with this name."""
        return bool(self.radios & {name, ALL_RADIOS, "all"})
