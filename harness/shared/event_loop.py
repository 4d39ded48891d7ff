"""pytest plugin that leaves synchronous tests without an event loop."""

import asyncio


def pytest_configure() -> None:
    """Keep looptime from creating an event loop for synchronous tests, which would stay open."""
    asyncio.set_event_loop(None)
