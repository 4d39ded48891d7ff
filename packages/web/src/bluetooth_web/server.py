"""Assembles the aiohttp application of the web page, and serves it."""

from __future__ import annotations

import time
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager

from aiohttp import web
from draplugin.kube import Api

from .cluster import Cluster
from .middleware import HEADERS, MAX_BODY, guard
from .open_page_updates import STREAMS, end_streams
from .pages import CLUSTER
from .programs import PROGRAMS, Programs
from .rate_limits import add_limits
from .renderings import RENDERINGS, Renderings
from .routes import routes
from .routes.pairings import closing_after_logout
from .settings import Settings
from .turns import TURNS, Turns


def application(cluster: Cluster) -> web.Application:
    """Return the aiohttp application with all routes, behind the middleware that checks logins."""
    app = web.Application(middlewares=[guard], client_max_size=MAX_BODY)
    app[CLUSTER] = cluster
    app[PROGRAMS] = Programs(cluster)
    app[TURNS] = Turns(cluster, app[PROGRAMS])
    app.cleanup_ctx.append(app[TURNS].running)
    app.cleanup_ctx.append(closing_after_logout)
    app[RENDERINGS] = Renderings(cluster)
    add_limits(app)
    app[STREAMS] = {}
    app.on_shutdown.append(end_streams)
    app.add_routes(routes)
    app.on_response_prepare.append(_add_headers)
    return app


@asynccontextmanager
async def serve(
    api: Api, settings: Settings, host: str, port: int, clock: Callable[[], float] = time.time
) -> AsyncIterator[str]:
    """Serve the web page within this context, and yield its URL.

    With an empty `host`, the server listens on all addresses.
    """
    cluster = Cluster(api, settings, clock)
    app = application(cluster)
    runner = web.AppRunner(app, access_log=None, shutdown_timeout=0.2, keepalive_timeout=75)
    async with cluster.running(), AsyncExitStack() as stack:
        await runner.setup()
        # The handlers end before the watches, because an open page would start new ones.
        stack.push_async_callback(runner.cleanup)
        await cluster.until(lambda: cluster.answers)
        if settings.has_own_tls:
            from . import tls  # only then is the library cryptography loaded

            assert runner.server is not None
            context = await tls.own_certificate(api, settings.namespace, clock())
            port = await stack.enter_async_context(tls.listen(host, port, runner.server, context))
        else:
            await web.TCPSite(runner, host or None, port).start()
            port = runner.addresses[0][1]
        shown = f"[{host}]" if ":" in host else host or "localhost"
        yield f"{'https' if settings.has_own_tls else 'http'}://{shown}:{port}"


async def _add_headers(_: web.Request, response: web.StreamResponse) -> None:
    response.headers.update(HEADERS)
