"""Load the plugins that select a tier, and run tests in a virtual machine and against a cluster."""

from __future__ import annotations

import gc

from harness.vm import IN_GUEST

pytest_plugins: list[str] = [
    "harness.tiers",
    "harness.collection",
    "harness.seeds",
    "harness.random_waits",
    "harness.shared.event_loop",
    "harness.vm.plugin",
    "harness.cluster.plugin",
    "harness.scenario.guest_programs",
]

# The import takes seconds in the guest, where the few tests that use it have their own settings.
if not IN_GUEST:
    import hypothesis

    # A slow example on a busy machine is not a failure, and neither is slow generation of examples.
    # A test that sets `suppress_health_check` replaces this list, and must repeat `too_slow`.
    hypothesis.settings.register_profile(
        "repository",
        deadline=None,
        # Hypothesis sets this in CI, and then ignores the seed of harness/seeds.py.
        derandomize=False,
        # Otherwise a run would first repeat the examples that failed in earlier runs.
        database=None,
        print_blob=True,
        suppress_health_check=[hypothesis.HealthCheck.too_slow],
    )
    hypothesis.settings.load_profile("repository")


def pytest_collection() -> None:
    """Pause the garbage collector, because nearly all that the imports create stays in use."""
    gc.disable()


def pytest_collection_finish() -> None:
    """Start the garbage collector again, and let it ignore the imported modules and the tests."""
    gc.freeze()
    gc.enable()
