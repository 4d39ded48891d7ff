"""Sends the changed parts of an open page to the browser as server-sent events."""

from __future__ import annotations

import json
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress

from aiohttp import web

from .middleware import login_of
from .pages import CLUSTER

MAX_STREAMS = 6  # for each login
#: The open streams of each login, the oldest first.
STREAMS = web.AppKey("streams", dict[str, list[object]])
# The longest pause between two events, in seconds. An empty event shows the browser that the
# connection is alive.
_TICK = 1.0


async def stream(
    request: web.Request, parts: Callable[[], Awaitable[Mapping[str, str]]]
) -> web.StreamResponse:
    """Answer a request with server-sent events that contain the changed parts of a page.

    `parts` renders the current HTML of each part, by the id of its element. The stream ends when
    the browser disconnects, when the login ends, or when the same login has opened `MAX_STREAMS`
    newer streams.
    """
    login = login_of(request)
    assert login is not None
    # End the oldest stream instead of refusing the new one, because a phone that locks its screen
    # does not close its connection.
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
                known = sent
                sent = await parts()
                changed = {name: html for name, html in sent.items() if known.get(name) != html}
                await response.write(f"data: {json.dumps(changed)}\n\n".encode())
                await request.app[CLUSTER].changed(_TICK)
    finally:
        streams[:] = [other for other in streams if other is not own]
    return response


async def end_streams(app: web.Application) -> None:
    """Let all streams end. aiohttp does not cancel a handler whose browser has disconnected."""
    for streams in app[STREAMS].values():
        streams.clear()
