"""Select the opaque parameters of a claim for a request, and decode them.

The parameter blocks of device classes come first, then the claim's blocks, in the order of the
allocation; a later block overrides an earlier one. A block for a request also applies to its
subrequests. Parameters from users are decoded strictly. Data that the driver has stored itself can
be decoded with `lenient=True`, so that a new version of the driver can remove fields.
Rules: KEP-4381 "config"; k8s.io/dynamic-resource-allocation/resourceclaim `ConfigForResult`.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from typing import Any, TypeVar

from draplugin.api import _codec as codec

from .driver._model import Allocation, Claim, OpaqueConfig, Refused

__all__ = ["ParameterError", "combine", "configs_for", "decode", "parameters_for"]

T = TypeVar("T")
# `axes[ABS_X]` is written as `axes.ABS_X` in messages for users.
_MEMBER = re.compile(r"\[([^\]\d][^\]]*)\]")
_ORDER = {"FromClass": 0, "FromClaim": 1}


def configs_for(claim: Claim, request: str, driver: str) -> tuple[OpaqueConfig, ...]:
    """Return the driver's parameter blocks for a request, in order of rising priority.

    `request` is the name of a request, or `request/subrequest`. Blocks without requests apply to
    all requests. Servers before Kubernetes 1.35 also store blocks of a class without requests; the
    plugin adds the requests of that class before the handler gets the claim.
    """
    chosen = [
        config for config in claim.configs if config.driver == driver and _covers(config, request)
    ]
    return tuple(sorted(chosen, key=lambda config: _ORDER[config.source]))


def _covers(config: OpaqueConfig, request: str) -> bool:
    if not config.requests:
        return True
    return request in config.requests or request.partition("/")[0] in config.requests


class ParameterError(Refused):
    """A parameter block is invalid; `path` is the field, for example `axes.ABS_RX.fuzz`."""

    def __init__(self, path: str, problem: str) -> None:
        self.path = path
        self.problem = problem
        super().__init__(f"{path or 'parameters'}: {problem}", "InvalidParameters")


def decode(kind: type[T], value: Any, *, path: str = "", lenient: bool = False) -> T:
    """Convert a JSON value to the dataclass `kind`.

    Fields can be dataclasses, lists, tuples, sets, dicts, unions, Literal, enums, paths, UUIDs and
    the types of `ipaddress`.

    The JSON name of a field is its Python name, in camel case or as it is, unless
    `field(metadata={"json": "other"})` sets another one.

    Raises ParameterError for unknown fields, missing fields without a default and
    wrong types; a bool is not accepted as an int, nor null for a field that can be left out. With
    `lenient`, unknown fields are ignored, and null means that a field is not set.
    """
    decoded, problems = codec.decode(kind, value, path, strict=True, null_is_unset=lenient)
    for problem in problems:
        if not (lenient and problem.unknown):
            raise ParameterError(_MEMBER.sub(r".\1", problem.path), problem.message)
    return decoded


def parameters_for(claim: Claim, allocation: Allocation, kind: type[T]) -> T:
    """Decode the parameters for an allocated device to `kind`; raises ParameterError."""
    configs = configs_for(claim, allocation.request, allocation.driver)
    return combine(kind, (config.parameters for config in configs))


def combine(kind: type[T], blocks: Iterable[Any]) -> T:
    """Decode several parameter blocks; each key is taken from the last block that has it.

    A block can leave a required field to another block. Its own values are checked even if later
    blocks override them. `apiVersion` and `kind` are ignored unless the dataclass declares them.
    Raises ParameterError.
    """
    given = [codec.without_type(kind, block) for block in blocks]
    combined: dict[str, Any] = {}
    for block in given:
        if not isinstance(block, Mapping):
            raise ParameterError("", f"must be an object, not {codec.json_type(block)}")
        combined |= block
    for block in given:
        # Only a block that is wrong alone is checked with the values of the other blocks.
        if codec.block_problems(kind, block):
            decode(kind, combined | block)
    return decode(kind, combined)
