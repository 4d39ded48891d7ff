"""Load the plugins that select a tier, and run tests in a virtual machine and against a cluster."""

from __future__ import annotations

import asyncio

from harness.vm import IN_GUEST

pytest_plugins: list[str] = [
    "harness.tiers",
    "harness.vm.plugin",
    "harness.cluster.plugin",
    "harness.scenario.guest_programs",
]

# The import takes seconds in the guest, where the few tests that use it have their own settings.
if not IN_GUEST:
    import hypothesis

    # No deadline, because a slow example on a busy machine is not a failure.
    hypothesis.settings.register_profile("repository", deadline=None, print_blob=True)
    hypothesis.settings.load_profile("repository")


def pytest_configure() -> None:
    """Keep looptime from creating an event loop for synchronous tests, which would stay open."""
    asyncio.set_event_loop(None)
