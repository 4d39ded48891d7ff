"""The command ``uinputrelay``."""

from __future__ import annotations

import sys

# Defined here to avoid importing `typing`, which costs memory (see _handover.store.Kept).
TYPE_CHECKING = False
if TYPE_CHECKING:
    from ._handover.store import DescriptorStore


def main() -> int:
    """Run the command and return its exit status."""
    # asyncio and hashlib load OpenSSL if they can, which takes 5 MiB. The relay needs no TLS, and
    # Python has its own SHA-256.
    sys.modules.update({"ssl": None, "_hashlib": None})  # type: ignore[dict-item]
    command = next((argument for argument in sys.argv[1:] if not argument.startswith("-")), "")
    if command == "serve":
        from ._handover.supervisor import Supervisor

        return Supervisor(_run).run()
    return _run()


def _run(store: DescriptorStore | None = None) -> int:
    # Imported here, because the parent process of the relay does not need it.
    from ._cli import main as run

    return run(store=store)


if __name__ == "__main__":
    sys.exit(main())
