"""What this operator leaves alone until `kubectl bluetooth migrate` has run, and what it says."""

from __future__ import annotations

from bluezclient import Address

from .. import names
from .adapter import Adapter


def is_unmigrated(adapter: Adapter) -> bool:
    """Whether it belongs to the Go operator. One that 0.1.0 has adopted has both finalizers."""
    has = adapter.metadata.has_finalizer
    return has(names.GO_ADAPTER_FINALIZER) and not has(names.ADAPTER_FINALIZER)


def unmigrated_message(radio: Address) -> str:
    """What a user has to do about a radio of the Go operator."""
    return (
        f"Radio {radio.dashes} belongs to liken's Go operator, so this operator leaves it alone."
        ' Run "kubectl bluetooth migrate" to take its pairings over.'
    )
