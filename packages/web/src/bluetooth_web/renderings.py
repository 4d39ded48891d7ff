"""Computes the live parts of a page once for each change, for all phones that have it open.

Each open page asks for its parts every second. While nothing changes, it gets the earlier ones.
"""

from __future__ import annotations

from collections.abc import Hashable, Mapping

from aiohttp import web

from .cluster import OWN, Cluster
from .pages import Values, household, live_parts
from .views import SET_UP_WITHIN

# How many different pages are remembered.
_PAGES = 32
# This is not a valid value of a label, so no PairingRequest has it.
_NOBODY = "*"


class Renderings:
    """Remembers what each login sees, and the HTML that was last rendered for each page."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._state: Hashable = None
        self._households: dict[str, Values] = {}
        # The page that was asked for last comes last.
        self._pages: dict[Hashable, tuple[Values | None, Mapping[str, str]]] = {}

    def household(self, mark: str) -> Values:
        """Return `pages.household` for a login, which is computed again only if it can differ."""
        cluster = self._cluster
        now = cluster.clock()
        # A pairing counts its seconds, and some notices come or go a few seconds after a change.
        # Otherwise only texts such as "Last seen 5 min ago" depend on the time.
        requests = cluster.requests.items.values()
        is_pairing = any("finishedAt" not in item.get("status", {}) for item in requests)
        is_recent = now - cluster.changed_at <= 2 * SET_UP_WITHIN
        period = 1 if is_pairing or is_recent else 60
        state = cluster.version, cluster.answers, period, now // period
        if state != self._state:
            self._state = state
            self._households = {}
        # All logins without a pairing see the same.
        if all(item["metadata"]["labels"][OWN] != mark for item in requests):
            mark = _NOBODY
        if mark not in self._households:
            self._households[mark] = household(cluster, mark)
        return self._households[mark]

    def parts(self, path: str, template: str, values: Values) -> Mapping[str, str]:
        """Return `pages.live_parts`, which are rendered only if the values have changed."""
        key = path, *values["pairings"]
        known, parts = self._pages.pop(key, (None, {}))
        if known != values:
            parts = live_parts(template, values)
        self._pages[key] = values, parts
        if len(self._pages) > _PAGES:
            del self._pages[next(iter(self._pages))]
        return parts


RENDERINGS = web.AppKey("renderings", Renderings)
