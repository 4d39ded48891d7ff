"""Boot a stock node and keep it until Ctrl-C: `python -m harness.stock`."""

from __future__ import annotations

import signal

from harness.stock import machine
from harness.stock.node import KEPT
from harness.vm import results
from tools import program


def main() -> int:
    """Print how to use the node, and wait."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with machine.boot(results.folder()) as node:
        print(f"Log in:    {' '.join(node.ssh)}")
        print(f"Run tests: {KEPT}={node.folder} ./dev test -- tests/stock -k NAME", flush=True)
        signal.pause()
    return 0


if __name__ == "__main__":
    program.run(main)
