"""Reads whether a request of a claim takes guests, and which gamepads it would accept.

A *guest* is a free gamepad that plays in a claim which was allocated without it; see
`plan.claims.loans`. A claim asks for guests with an annotation that names requests.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import asdict, dataclass
from functools import lru_cache

from draplugin import Allocation, Claim, Toleration
from draplugin.api.claim import RequestSpec
from draplugin.parameters import decode
from uinputrelay import NodeState

from .. import names
from .exchange import why_fixed
from .parameters import CONNECTED, SWITCHED_ON
from .players import parameters_of

# The options are stored once for each gamepad, in a file that the operator keeps in its memory.
MAX_OPTIONS = 16 << 10  # characters


@dataclass(frozen=True, slots=True)
class GuestOption:
    """One alternative of a request: what the scheduler demands of a device for it."""

    device_class: str
    selectors: tuple[str, ...] = ()
    tolerations: tuple[Toleration, ...] = ()


def request_of(allocation: Allocation) -> str:
    """Return the name of an allocation's request, without the name of its alternative."""
    return allocation.request.partition("/")[0]


def named_requests(claim: Claim, annotation: str) -> list[str]:
    """Return the names of the requests that an annotation of a claim lists, each once."""
    annotations = claim.resource_claim.metadata.annotations if claim.resource_claim else {}
    return list(dict.fromkeys(annotations.get(annotation, "").replace(",", " ").split()))


def alternatives_of(claim: Claim, request: str) -> list[RequestSpec]:
    """Return each way to satisfy a request of a claim."""
    options = claim.resource_claim.spec.devices.options if claim.resource_claim else ()
    return [spec for name, spec in options if name.partition("/")[0] == request]


def guest_options(
    claim: Claim, allocation: Allocation, mirrors: Sequence[NodeState], kind: str
) -> tuple[GuestOption, ...]:
    """Return which guests may take the player of an allocated controller; empty if none may.

    `mirrors` and `kind` are the controller's virtual input devices and its input kind.
    """
    request = request_of(allocation)
    if request not in named_requests(claim, names.GUESTS_ANNOTATION):
        return ()
    return () if why_no_guests(claim, allocation, mirrors, kind) else _options(claim, request)


def why_no_guests(
    claim: Claim, allocation: Allocation, mirrors: Sequence[NodeState], kind: str
) -> str:
    """Return why no guest can take a controller's player, as the end of a sentence, or ""."""
    parameters = parameters_of(claim, allocation)
    alternatives = alternatives_of(claim, request_of(allocation))
    if allocation.admin_access:
        return "the claim has admin access"
    if claim.resource_claim and claim.resource_claim.spec.devices.constraints:
        return "the claim has constraints"
    if any(spec.capacity or spec.derived_attributes for spec in alternatives):
        return "its request has a capacity or derived attributes"
    is_for_one = all(spec.count <= 1 and spec.allocation_mode != "All" for spec in alternatives)
    if parameters.order != SWITCHED_ON and not (is_for_one and parameters.order == CONNECTED):
        return f"the parameter order is not {SWITCHED_ON}"
    if len(write_options(_options(claim, request_of(allocation)))) > MAX_OPTIONS:
        return f"the selectors of its request have more than {MAX_OPTIONS} characters"
    return why_fixed(parameters, mirrors, kind)


def unknown_requests(claim: Claim) -> Iterator[str]:
    """Yield a message for each name in the annotations of a claim that has no effect."""
    for annotation in (names.GUESTS_ANNOTATION, names.RESERVE_ANNOTATION):
        if not all(alternatives_of(claim, name) for name in named_requests(claim, annotation)):
            yield f"The annotation {annotation} names a request that the claim lacks."
    with_guests = named_requests(claim, names.GUESTS_ANNOTATION)
    if not set(named_requests(claim, names.KEEP_ROOM_ANNOTATION)).issubset(with_guests):
        yield (
            f"The annotation {names.KEEP_ROOM_ANNOTATION} has an effect only on the requests that"
            f" {names.GUESTS_ANNOTATION} names too."
        )


def write_options(options: Iterable[GuestOption]) -> str:
    """Return the JSON in which a CDI file records these options."""
    return json.dumps([asdict(option) for option in options])


@lru_cache(maxsize=64)
def read_options(text: str) -> tuple[GuestOption, ...]:
    """Parse the result of `write_options`. Raises ValueError or ParameterError."""
    return decode(_Stored, {"options": json.loads(text)}, lenient=True).options


@dataclass(frozen=True, slots=True)
class _Stored:
    options: tuple[GuestOption, ...]


def _options(claim: Claim, request: str) -> tuple[GuestOption, ...]:
    """Return the different options of a request. Alternatives often differ only in their count."""
    options = (
        GuestOption(
            spec.device_class_name,
            tuple(selector.expression for selector in spec.selectors),
            spec.tolerations,
        )
        for spec in alternatives_of(claim, request)
    )
    return tuple(dict.fromkeys(options))
