"""Render the pages. A block whose name begins with `live_` is sent again when it changes."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

from aiohttp import web
from jinja2 import Environment, PackageLoader, StrictUndefined

from .cluster import Cluster
from .views import Controller, Pairing, Radio

CLUSTER = web.AppKey("cluster", Cluster)
Values = Mapping[str, Any]
_TEMPLATES = Environment(
    loader=PackageLoader(__package__),
    autoescape=True,
    undefined=StrictUndefined,
    trim_blocks=True,
    lstrip_blocks=True,
    auto_reload=False,
)


@dataclass
class Refusal(Exception):  # noqa: N818 - an answer
    """A page that says why a request has failed."""

    status: int
    title: str
    text: str


def household(cluster: Cluster) -> dict[str, Any]:
    """Return everything that a logged-in user may see, by the names that the templates use."""
    has_radio, now = cluster.settings.has_radio, cluster.clock()
    controllers = sorted(map(Controller.of, cluster.peripherals.items.values()), key=_order)
    radios = sorted(map(Radio.of, cluster.adapters.items.values()), key=_order)
    pairings = (Pairing.of(item, now) for item in cluster.requests.items.values())
    return {
        "radios": {it.name: it for it in radios if has_radio(it.name)},
        "controllers": {it.name: it for it in controllers if has_radio(it.radio)},
        "pairings": {it.name: it for it in pairings if has_radio(it.radio)},
        "allowed": cluster.settings.allowed,
        "cluster_answers": cluster.answers,
        "operator_answers": not cluster.is_waiting_for_operator(),
    }


def _order(item: Radio | Controller) -> tuple[str, str]:
    return item.label.casefold(), item.name


def page(request: web.Request, name: str, values: Values, status: int = 200) -> web.Response:
    """Return a whole page."""
    text = _TEMPLATES.get_template(f"{name}.html").render(values, path=request.path)
    return web.Response(text=text, status=status, content_type="text/html")


def live_parts(name: str, values: Values) -> dict[str, str]:
    """Return the HTML of the parts that can change, by the id of their element."""
    templates = [_TEMPLATES.get_template(f"{it}.html") for it in ("household", name)]
    parts: dict[str, str] = {}
    for template in templates:
        blocks: Mapping[str, Callable[[Any], Any]] = template.blocks
        for block in filter(lambda it: it.startswith("live_"), blocks):
            parts[block] = "".join(blocks[block](template.new_context(dict(values))))
    return parts


_TEMPLATES.globals["ui"] = _TEMPLATES.get_template("parts.html").module
