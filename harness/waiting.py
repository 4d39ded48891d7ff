"""Poll for a state that no event announces. A package's unit tests import `.shared.waiting`."""

from harness.shared.waiting import StateTimeoutError, timed_out, until, wait_until

__all__ = ["StateTimeoutError", "timed_out", "until", "wait_until"]
