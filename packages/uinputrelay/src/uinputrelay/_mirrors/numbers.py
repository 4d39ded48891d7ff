"""Plan the minor numbers of new mirrors.

A container keeps access to its device number while the relay restarts. A number that is reserved
for one mirror must therefore never be assigned to another; while its own mirror does not exist, a
placeholder device occupies it. The kernel always assigns the lowest free number. To get a higher
one, temporary devices occupy the free numbers below it. MirrorFactory executes the plans.

Order of evdev minors (drivers/input/evdev.c, input_get_new_minor): 64..95, then 256..1023.
"""

from __future__ import annotations

import os
from collections.abc import Container, Iterable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from .._model import INPUT_MAJOR, MirrorId, ReservedNumber

MINORS = (*range(64, 96), *range(256, 1024))
MAX_CONSIDERED = 256  # free numbers per plan; higher reserved numbers are not occupied
_NUMBERS = Path("/sys/dev/char")


@dataclass(frozen=True)
class CreateMirror:
    """Create this mirror. The kernel will assign ``minor`` to it."""

    mirror_id: MirrorId
    minor: int


@dataclass(frozen=True)
class CreatePlaceholder:
    """Create a device that keeps ``minor`` occupied."""

    minor: int


@dataclass(frozen=True)
class CreateTemporary:
    """Create a device that occupies ``minor`` until the end of the plan."""

    minor: int


@dataclass(frozen=True)
class DestroyPlaceholder:
    """Destroy the placeholder on ``minor``."""

    minor: int


Step = CreateMirror | CreatePlaceholder | CreateTemporary | DestroyPlaceholder


def used_minors(numbers: Path = _NUMBERS) -> frozenset[int]:
    """Return the minor numbers that input devices use, including mouse* and js* nodes."""
    # A waking controller waits for this, and pathlib would take a fifth of that time.
    names = os.listdir(numbers) if numbers.is_dir() else ()  # noqa: PTH208
    devices = (name.partition(":") for name in names)
    return frozenset(int(minor) for major, _, minor in devices if int(major) == INPUT_MAJOR)


def reserved_minors(mirror_id: MirrorId, reserved: Iterable[ReservedNumber]) -> tuple[int, ...]:
    """List the minors that are reserved for a mirror, in the order of ``reserved``.

    Identical nodes of one device share all minors that are reserved for any of them.
    """
    minors = [
        number.minor
        for number in reserved
        if number.major == INPUT_MAJOR
        and (number.address, number.fingerprint) == (mirror_id.address, mirror_id.fingerprint)
    ]
    return tuple(dict.fromkeys(minors))


def plan(
    used: frozenset[int],
    placeholders: frozenset[int],
    reserved: Sequence[ReservedNumber],
    missing: Sequence[MirrorId],
) -> list[Step]:
    """Return the steps that create the missing mirrors and occupy every free reserved minor.

    ``placeholders`` are the minors of existing placeholders, ``used`` all others that are in use.
    """
    free = [minor for minor in MINORS if minor not in used][:MAX_CONSIDERED]
    kept_free = {number.minor for number in reserved if number.major == INPUT_MAJOR} & set(free)
    assigned = assign(missing, reserved, kept_free)
    steps: list[Step] = [DestroyPlaceholder(minor) for minor in sorted(placeholders - kept_free)]
    steps.extend(_create_in_order(used, placeholders & kept_free, kept_free, assigned, missing))
    return steps


def assign(
    missing: Sequence[MirrorId], reserved: Sequence[ReservedNumber], free: Container[int]
) -> dict[int, MirrorId]:
    """Map a free reserved minor to each missing mirror for which such a minor is reserved.

    Of identical nodes that are missing together, the n-th gets the n-th reserved minor.
    """
    assigned: dict[int, MirrorId] = {}
    identical = {mirror_id[:2] for mirror_id in missing if mirror_id.ordinal}
    for mirror_id in missing:
        minors = reserved_minors(mirror_id, reserved)
        if mirror_id[:2] in identical:
            minors = minors[mirror_id.ordinal : mirror_id.ordinal + 1]
        minor = next((minor for minor in minors if minor in free and minor not in assigned), None)
        if minor is not None:
            assigned[minor] = mirror_id
    return assigned


def _create_in_order(
    used: frozenset[int],
    placeholders: frozenset[int],
    reserved: set[int],
    assigned: dict[int, MirrorId],
    missing: Sequence[MirrorId],
) -> Iterator[Step]:
    """Yield the steps that create devices, in the order in which the kernel assigns free minors."""
    unassigned = [mirror_id for mirror_id in missing if mirror_id not in assigned.values()]
    ahead = set(assigned) | (reserved - placeholders)
    for minor in MINORS:
        if not ahead and not unassigned:
            return
        if minor in used:
            continue
        ahead.discard(minor)
        if minor in assigned:
            if minor in placeholders:
                yield DestroyPlaceholder(minor)
            yield CreateMirror(assigned[minor], minor)
        elif minor in reserved:
            if minor not in placeholders:
                yield CreatePlaceholder(minor)
        elif unassigned:
            yield CreateMirror(unassigned.pop(0), minor)
        else:
            yield CreateTemporary(minor)
