"""Recognises the radios that still belong to liken's Go operator, and tells the user what to do.

This operator leaves such a radio alone until `kubectl bluetooth migrate` has run.
"""

from __future__ import annotations

from bluezclient import Address

from .. import names
from .adapter import Adapter


def is_unmigrated(adapter: Adapter) -> bool:
    """Return whether an Adapter still belongs to liken's Go operator, judging by its finalizers.

    An Adapter with the finalizers of both operators belongs to this operator.
    """
    has_finalizer = adapter.metadata.has_finalizer
    return has_finalizer(names.GO_ADAPTER_FINALIZER) and not has_finalizer(names.ADAPTER_FINALIZER)


def unmigrated_message(radio: Address) -> str:
    """Return the message that tells a user how to take over a radio from liken's Go operator."""
    return (
        f"Radio {radio.dashes} belongs to liken's Go operator, so this operator leaves it alone."
        ' Run "kubectl bluetooth migrate" to take its pairings over.'
    )
