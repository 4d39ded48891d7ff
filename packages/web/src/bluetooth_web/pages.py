"""Renders the HTML pages from their templates, and collects the values that they show.

The module also defines `Refusal`, the exception for error pages.

A template block whose name begins with `live_` is sent to the browser again whenever it changes.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

from aiohttp import web
from jinja2 import Environment, PackageLoader, StrictUndefined

from .cluster import OWN, Cluster
from .offers import (
    concerned,
    could_keep_room,
    may_yet_join,
    play_offer,
    players_of,
    restart_offer,
    restart_offers,
)
from .views import Controller, Pairing, Radio, taken_by_others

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
    """An exception that ends an HTTP request with an error page.

    `status` is the HTTP status. `title` and `text` explain the error to the user, and `detail`
    explains it to the administrator. `back` is the path of the form that the user can correct.
    """

    status: int
    title: str
    text: str
    detail: str = ""
    back: str = ""


def household(cluster: Cluster, mark: str) -> dict[str, Any]:
    """Return the template variables with the radios, controllers and pairings that a login sees.

    `mark` identifies the login (see `invitation_exchange.label_of`), which sees only its own
    pairings. The variables also say which actions are allowed, and whether the cluster and the
    operator answer.
    """
    has_radio = cluster.settings.has_radio
    now = cluster.clock()
    peripherals = cluster.peripherals.items.values()
    controllers = sorted(Controller.all_of(peripherals, now, has_radio), key=_order)
    radios = sorted(map(Radio.of, cluster.adapters.items.values()), key=_order)
    requests = cluster.requests.items.values()
    own = (item for item in requests if item["metadata"]["labels"][OWN] == mark)
    shown = [controller for controller in controllers if has_radio(controller.radio)]
    paired = {controller.address: controller for controller in shown}
    pairings = (Pairing.of(item, now, taken_by_others(item, requests), paired) for item in own)
    return {
        "radios": {radio.name: radio for radio in radios if has_radio(radio.name)},
        "controllers": {controller.name: controller for controller in shown},
        "pairings": {pairing.name: pairing for pairing in pairings if has_radio(pairing.radio)},
        "allowed": cluster.settings.allowed,
        "cluster_answers": cluster.answers,
        "operator_answers": not cluster.is_waiting_for_operator(),
    }


def _order(item: Radio | Controller) -> tuple[str, str]:
    return item.label.casefold(), item.name


def page(request: web.Request, name: str, values: Values, status: int = 200) -> web.Response:
    """Render the template `name` with these values, and return it as an HTML response."""
    text = _TEMPLATES.get_template(f"{name}.html").render(values, is_read=request.method == "GET")
    return web.Response(text=text, status=status, content_type="text/html")


def live_parts(name: str, values: Values) -> dict[str, str]:
    """Render the `live_` blocks of a page, and return their HTML by the id of their element.

    `name` is the page's template. The blocks of the common layout household.html are included.
    """
    templates = [_TEMPLATES.get_template(f"{stem}.html") for stem in ("household", name)]
    parts: dict[str, str] = {}
    for template in templates:
        blocks: Mapping[str, Callable[[Any], Any]] = template.blocks
        for block in filter(lambda block_name: block_name.startswith("live_"), blocks):
            parts[block] = "".join(blocks[block](template.new_context(dict(values))))
    return parts


_TEMPLATES.globals.update(
    concerned=concerned,
    could_keep_room=could_keep_room,
    may_yet_join=may_yet_join,
    play_offer=play_offer,
    players_of=players_of,
    restart_offer=restart_offer,
    restart_offers=restart_offers,
)
_TEMPLATES.globals["ui"] = _TEMPLATES.get_template("parts.html").module
