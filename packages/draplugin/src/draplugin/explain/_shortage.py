"""Prove by counting that a node lacks the devices for a claim, without trying combinations.

For example, 21 requests need devices with the same value of an attribute, and no value occurs on
more than 20 devices. The scheduler's search would try every order of those 20 devices.

Each test relaxes the rules of the allocation. A shortage is therefore certain, but the absence of
a shortage proves nothing. Devices are identified by their position in the node's list.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from collections.abc import Set as AbstractSet
from fractions import Fraction
from itertools import accumulate
from typing import NamedTuple

from ._usage import Counters

# The position of a request, how many items it needs, and the items that it can use.
_Choices = tuple[int, int, AbstractSet[Hashable]]


class Need(NamedTuple):
    """The request at position `request` needs at least `number` of `devices`."""

    request: int
    number: int
    devices: frozenset[int]


class Constraint(NamedTuple):
    """A constraint on the `requests` at these positions, with the attribute's values by device."""

    is_match: bool
    requests: AbstractSet[int]
    values: Sequence[AbstractSet[Hashable]]


def without_devices(
    needs: Sequence[Need], shared: AbstractSet[int], constraints: Iterable[Constraint]
) -> Iterator[int]:
    """Yield requests that cannot get their devices together with the requests before them.

    The devices in `shared` can serve several requests.
    """
    yield from _unserved(_exclusive(needs, shared))
    for constraint in constraints:
        bound = [need for need in needs if need.request in constraint.requests and need.number]
        if constraint.is_match:
            yield from _without_common_value(bound, shared, constraint.values)
        else:
            yield from _unserved(_distinct(bound, constraint.values))


def without_counters(
    needs: Sequence[Need], consumption: Sequence[Counters], available: Counters
) -> Iterator[int]:
    """Yield requests that exceed a counter together with the requests before them.

    `consumption` lists what each device consumes. Counters of one name are added up over all sets,
    such as the memory of all GPUs.
    """
    totals = _by_name(available)
    amounts = [_by_name(counters) for counters in consumption] if totals else []
    for name, total in totals.items():
        devices: set[int] = set()
        ranked = sorted(range(len(amounts)), key=[own.get(name, 0) for own in amounts].__getitem__)
        for need, number in zip(needs, accumulate(need.number for need in needs), strict=True):
            devices |= need.devices
            smallest = [device for device in ranked if device in devices][:number]
            if sum(amounts[device].get(name, 0) for device in smallest) > total:
                yield need.request
                break


def _by_name(counters: Counters) -> Mapping[str, Fraction]:
    totals: dict[str, Fraction] = {}
    for (*_, name), amount in counters.items():
        totals[name] = totals.get(name, Fraction(0)) + max(amount, Fraction(0))
    return totals


def _without_common_value(
    needs: Sequence[Need], shared: AbstractSet[int], values: Sequence[AbstractSet[Hashable]]
) -> Iterator[int]:
    """Yield the first request that no group of devices with a common value can serve."""
    groups: dict[Hashable, set[int]] = {}
    for device, own in enumerate(values):
        for value in own:
            groups.setdefault(value, set()).add(device)
    furthest = [need.request for need in needs[:1]]
    for group in set(map(frozenset, groups.values())):
        within = (need._replace(devices=need.devices & group) for need in needs)
        unserved = next(_unserved(_exclusive(within, shared)), None)
        if unserved is None:
            return
        furthest = [max(unserved, *furthest)]
    yield from furthest


def _exclusive(needs: Iterable[Need], shared: AbstractSet[int]) -> Iterator[_Choices]:
    """Yield what each request needs of the other devices if it takes all shared devices."""
    for need in needs:
        yield need.request, need.number - len(need.devices & shared), need.devices - shared


def _distinct(needs: Iterable[Need], values: Sequence[AbstractSet[Hashable]]) -> Iterator[_Choices]:
    """Yield what each request needs of the values, if each of its devices takes one value."""
    for need in needs:
        choices = {value for device in need.devices for value in values[device]}
        yield need.request, need.number, choices


def _unserved(requests: Iterable[_Choices]) -> Iterator[int]:
    """Yield the first request that cannot get its number of items if no item is given twice.

    This is a bipartite matching with augmenting paths.
    """
    choices_of_owner: dict[Hashable, AbstractSet[Hashable]] = {}

    def take(choices: AbstractSet[Hashable], visited: set[Hashable]) -> bool:
        for item in sorted(choices, key=choices_of_owner.__contains__):
            if item not in visited:
                visited.add(item)
                if item not in choices_of_owner or take(choices_of_owner[item], visited):
                    choices_of_owner[item] = choices
                    return True
        return False

    for request, number, choices in requests:
        if not all(take(choices, set()) for _ in range(number)):
            yield request
            return
