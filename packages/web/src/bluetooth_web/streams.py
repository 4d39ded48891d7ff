"""Server-sent events with the parts of a page that have changed."""

from __future__ import annotations

import json
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress

from aiohttp import web

from .guard import login_of
from .pages import CLUSTER

MAX_STREAMS = 6  # for each login
#: The open streams of each login, the oldest first.
STREAMS = web.AppKey("streams", dict[str, list[object]])
# Seconds. An event without parts shows the browser that the connection is alive.
_TICK = 1.0


async def stream(
    request: web.Request, parts: Callable[[], Awaitable[Mapping[str, str]]]
) -> web.StreamResponse:
    """Send events until the browser leaves, the login ends, or it has too many newer streams."""
    login = login_of(request)
    assert login is not None
    # The oldest gives way, because a phone that locks its screen does not close its connection.
    streams = request.app[STREAMS].setdefault(login["metadata"]["name"], [])
    own = object()
    streams[:] = [*streams, own][-MAX_STREAMS:]
    headers = {"Content-Type": "text/event-stream", "X-Accel-Buffering": "no"}
    response = web.StreamResponse(headers=headers)
    sent: Mapping[str, str] = {}
    try:
        with suppress(ConnectionError):
            await response.prepare(request)
            while own in streams and login_of(request) is not None:
                known, sent = sent, await parts()
                changed = {name: html for name, html in sent.items() if known.get(name) != html}
                await response.write(f"data: {json.dumps(changed)}\n\n".encode())
                await request.app[CLUSTER].changed(_TICK)
    finally:
        streams[:] = [other for other in streams if other is not own]
    return response
