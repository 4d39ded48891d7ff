"""The functions that expressions can call, each with its signatures and its implementation.

Rules: cel-go common/stdlib, cel/library.go, ext at v0.29; k8s.io/apiserver/pkg/cel/library at v0.37
"""

from __future__ import annotations

from typing import NoReturn

from . import arithmetic, collections, conversions, formats, kubernetes, network, text, time
from .library import Library


def _evaluated_by_interpreter(*_: object) -> NoReturn:
    raise AssertionError


# Operators that do not always evaluate all operands, or accept errors as operands.
_OPERATORS: Library = dict.fromkeys(
    (
        "_?_:_(bool, A, A) A",
        "_&&_(bool, bool) bool",
        "_||_(bool, bool) bool",
        "@not_strictly_false(bool) bool",
        "_==_(A, A) bool",
        "_!=_(A, A) bool",
        "_[_](list(A), int) A",
        "_[_](map(A, B), A) B",
        "_[_](optional(list(V)), int) optional(V)",
        "_[_](optional(map(K, V)), K) optional(V)",
        "_[?_](list(V), int) optional(V)",
        "_[?_](optional(list(V)), int) optional(V)",
        "_[?_](map(K, V), K) optional(V)",
        "_[?_](optional(map(K, V)), K) optional(V)",
        "optional(V).or(optional(V)) optional(V)",
        "optional(V).orValue(V) V",
    ),
    _evaluated_by_interpreter,
)
#: The functions that every supported version has.
STANDARD: Library = {
    **_OPERATORS,
    **arithmetic.FUNCTIONS,
    **conversions.FUNCTIONS,
    **text.FUNCTIONS,
    **collections.FUNCTIONS,
    **time.FUNCTIONS,
    **kubernetes.FUNCTIONS,
    **network.FUNCTIONS,
}
#: The libraries that only newer versions offer; `draplugin.cel._environment` lists since when.
FORMATS = formats.FUNCTIONS
TOLERANT_VERSIONS = kubernetes.TOLERANT_VERSIONS
MAP_INSERT = collections.MAP_INSERT
LISTS = collections.LISTS
INCLUDES = collections.INCLUDES
