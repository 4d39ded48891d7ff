"""Run the main function of a developer's program."""

from __future__ import annotations

import sys
from collections.abc import Callable
from typing import NoReturn

INTERRUPTED = 130  # the status of a shell after Ctrl-C


def run(main: Callable[[], int]) -> NoReturn:
    """Exit with the status that `main` returns. Ctrl-C prints no traceback."""
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        print("stopped", file=sys.stderr)
        sys.exit(INTERRUPTED)
