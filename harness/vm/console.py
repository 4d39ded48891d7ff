"""Find the reason why a guest died in the output of its console."""

from __future__ import annotations

import re

# Messages of fatal kernel errors, from lib/bug.c, arch/x86/kernel/dumpstack.c, kernel/panic.c,
# kernel/hung_task.c, kernel/watchdog.c, mm/oom_kill.c and kernel/rcu/tree_stall.h.
_KERNEL_ERROR = re.compile(
    r"Kernel panic - not syncing"
    r"|BUG: (?!.*workqueue lockup)"
    r"|kernel BUG at"
    r"|Oops: "
    r"|general protection fault"
    r"|Out of memory: Killed process"
    r"|blocked for more than \d+ seconds"
    r"|rcu: INFO: .* detected stalls"
)
_BEFORE = 3
_AFTER = 25


def find_kernel_error(console: str) -> str:
    """Return the lines around the first kernel error, or "" if there is none."""
    lines = console.splitlines()
    for number, line in enumerate(lines):
        if _KERNEL_ERROR.search(line):
            return "\n".join(lines[max(0, number - _BEFORE) : number + _AFTER])
    return ""


def tail(console: str, lines: int = 25) -> str:
    """Return the last lines of a console."""
    return "\n".join(console.splitlines()[-lines:])
