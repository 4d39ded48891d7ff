"""List what bookmarks, proxies and browsers know of the web page: its routes and its cookie."""

from __future__ import annotations

import itertools
import re
from collections.abc import Iterator

from aiohttp import web
from bluetooth_web.middleware import COOKIE
from bluetooth_web.routes import routes

from .listing import Item


def page_names() -> Iterator[Item]:
    """Yield each path with its method, and the name of the cookie."""
    yield Item("cookie", COOKIE)
    for route in routes:
        if isinstance(route, web.RouteDef):
            yield from (Item("route", path, route.method) for path in paths(route.path))
        elif isinstance(route, web.StaticDef):
            yield Item("route", f"{route.prefix}/*", "GET")


def paths(pattern: str) -> list[str]:
    """Expand a route pattern into one path for each alternative of a part like `{action:a|b}`.

    A later release can then add alternatives without changing the recorded paths. A variable
    without alternatives becomes `*`.
    """
    choices = []
    for segment in pattern.split("/"):
        variable = re.fullmatch(r"\{\w+(?::(.+))?\}", segment)
        choices.append((variable[1] or "*").split("|") if variable else [segment])
    return ["/".join(segments) for segments in itertools.product(*choices)]
