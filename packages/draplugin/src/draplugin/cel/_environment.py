"""The functions, macros and variables that an expression can use, by Kubernetes version.

A new expression can use only what the previous release supports as well, so that it still works
after a rollback. A stored expression can use everything. Rules at v0.31 and v0.37:
k8s.io/apiserver/pkg/cel/environment/base.go, k8s.io/dynamic-resource-allocation/cel/compile.go.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from functools import cache
from itertools import chain

from . import _functions as functions
from . import _macros as macros
from . import _types as types
from ._functions.library import Library, Overload, overload
from ._macros import Macros
from ._types import Type

Version = tuple[int, int]
#: The Kubernetes version whose rules apply if none is named. It is the newest one that serves
#: resource.k8s.io/v1beta1, so that an update of draplugin refuses no manifest that it accepted.
NEWEST: Version = (1, 37)
#: The oldest Kubernetes version with known rules.
OLDEST: Version = (1, 31)
# The newest version with known rules. They also apply to all later versions.
_LAST_KNOWN: Version = (1, 38)

#: The maximum cost of one evaluation.
COST_LIMIT = 1_000_000
#: The maximum length of a new expression in bytes.
LENGTH_LIMIT = 10 * 1024

# The libraries and macros that were added over time, each with its first Kubernetes version.
_LIBRARIES: tuple[tuple[Version, Library], ...] = (
    ((1, 31), functions.FORMATS),
    ((1, 32), functions.MAP_INSERT),
    ((1, 33), functions.TOLERANT_VERSIONS),
    ((1, 34), functions.LISTS),
    ((1, 37), functions.INCLUDES),
)
_MACROS: tuple[tuple[Version, Macros], ...] = (
    ((1, 0), macros.STANDARD),
    ((1, 32), macros.TWO_VARIABLES),
    ((1, 34), macros.SORTING),
)


@dataclass(frozen=True, slots=True, eq=False)
class Environment:
    """The features that an expression can use, and the types of the device's fields.

    `attribute` is the type of attributes: `dyn`, or `any`, over which macros cannot loop.
    """

    functions: Mapping[str, tuple[Overload, ...]]
    macros: Macros
    device: Mapping[str, Type]
    attribute: Type


def parse_version(text: str) -> Version:
    """Parse `1.37` or `v1.37.2`, and return the version whose rules apply to it.

    That is the newest known version if `text` names a later one. Raises ValueError for a version
    before `OLDEST`.
    """
    version = version_numbers(text)
    if version < OLDEST:
        raise ValueError("version {} is not supported, only {}.{} or later".format(text, *OLDEST))
    return min(version, _LAST_KNOWN)


def version_numbers(text: str) -> Version:
    major, _, rest = text.removeprefix("v").partition(".")
    minor = rest.partition(".")[0]
    if not (major.isdecimal() and minor.isdecimal()):
        raise ValueError(f"{text!r} is not a version such as 1.37")
    return int(major), int(minor)


@cache
def environment(
    *, stored: bool, server: Version = NEWEST, list_attributes: bool = False
) -> Environment:
    """Return the functions, macros and device fields that a Kubernetes version offers to selectors.

    `stored` selects the rules for an existing selector instead of a new one. `list_attributes` is
    the server's feature gate DRAListTypeAttributes, which counts as on from 1.38.
    """
    list_attributes = list_attributes or server >= (1, 38)
    supported = server if stored else (server[0], server[1] - 1)
    libraries = [functions.STANDARD]
    libraries += [library for since, library in _LIBRARIES if since <= supported]
    if (stored or list_attributes) and server >= (1, 36) and functions.INCLUDES not in libraries:
        # Selectors can use includes() in an earlier version than other expressions can.
        libraries.append(functions.INCLUDES)
    overloads: dict[str, tuple[Overload, ...]] = {}
    for signature, function in chain.from_iterable(library.items() for library in libraries):
        variant = overload(signature, function)
        overloads[variant.name] = (*overloads.get(variant.name, ()), variant)
    supported_macros: Macros = {}
    for since, definitions in _MACROS:
        if since <= supported:
            supported_macros |= definitions
    # Stored expressions use the newest declaration of the device, regardless of feature gates.
    has_lists = server >= (1, 36) if stored else list_attributes
    attribute = types.DYN if has_lists else types.ANY
    by_name = types.map_of(types.STRING, attribute)
    device = {
        "driver": types.STRING,
        "attributes": types.map_of(types.STRING, by_name),
        "capacity": types.map_of(types.STRING, types.map_of(types.STRING, types.QUANTITY)),
    }
    if server >= (1, 34):
        device["allowMultipleAllocations"] = types.BOOL
    return Environment(overloads, supported_macros, device, attribute)
