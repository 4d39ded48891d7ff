"""Decides which events of an input node reach pods, from the claims' parameter `inputs`."""

from __future__ import annotations

from collections.abc import Iterable

import inputid
from inputid.codes import EV_KEY, EV_MSC
from uinputrelay import Snapshot

from .input_classes import node_classes
from .parameters import Parameters

MSC_SCAN = 4  # linux/input-event-codes.h


def event_types(
    snapshot: Snapshot, all_parameters: Iterable[Parameters], kind: str
) -> frozenset[int] | None:
    """Return the event types of one input node that at least one of the claims receives.

    None means all events. A claim receives all events if it does not set `inputs`, and so do claims
    that together name all classes of the node. If the result is empty, the relay does not read the
    input node. `kind` is the input kind of the device.
    """
    classes = node_classes(snapshot, kind)
    wanted: frozenset[str] = frozenset()
    for parameters in all_parameters:
        if parameters.inputs is None:
            return None
        wanted |= parameters.inputs & classes
    if wanted and wanted == classes:
        return None
    types = [inputid.event_types(name, snapshot.capabilities) for name in wanted]
    return frozenset().union(*types, _scan_codes(snapshot, types))


def _scan_codes(snapshot: Snapshot, types: Iterable[frozenset[int]]) -> frozenset[int]:
    """Return {EV_MSC} if the claims receive keys, and the node uses EV_MSC only for scan codes.

    Otherwise return an empty set. `types` are the event types of each requested input class.
    """
    has_keys = any(EV_KEY in found for found in types)
    sends_scan_codes = tuple(snapshot.types.get(EV_MSC, ())) == (MSC_SCAN,)
    return frozenset({EV_MSC}) if has_keys and sends_scan_codes else frozenset()
