"""Correct objects with unknown fields, if it is clear what their author meant."""

from __future__ import annotations

import copy
import re
from collections.abc import Mapping
from typing import Any

from draplugin.api._versions import GROUP, VERSIONS, convert, version_of
from draplugin.api._yaml import dump
from draplugin.cel import NEWEST, Version
from draplugin.validation import SERVED, Cause
from draplugin.validation._decoding import decoding_errors

# Each correction decodes the whole object again.
_MOST_CORRECTED = 100
_STEP = re.compile(r"\[(\d+)\]|([^.\[\]]+)")


def correct(
    obj: Mapping[str, Any], errors: tuple[Cause, ...], server: Version = NEWEST
) -> tuple[Cause, ...]:
    """Replace errors about unknown fields by what should be written instead, if that is clear."""
    if not 0 < sum(error.reason == "UnknownField" for error in errors) <= _MOST_CORRECTED:
        return errors
    other_form = _other_form(obj, server)
    if other_form is not None:
        return (other_form, *(error for error in errors if error.reason != "UnknownField"))
    return tuple(dict.fromkeys(_indented(obj, error, errors, server) or error for error in errors))


def _other_form(obj: Mapping[str, Any], server: Version) -> Cause | None:
    """Return the correction of an object that has the form of another API version."""
    version = version_of(obj)
    for other in VERSIONS:
        candidate = {**obj, "apiVersion": f"{GROUP}/{other}"}
        first, last = SERVED[other]
        # `convert` knows v1alpha3 as it is in its first release.
        release = first if other == "v1alpha3" else min(max(server, first), last)
        if other == version or _has_unknown_field(candidate, release):
            continue
        converted = convert(candidate, version)
        if not converted.lost and not _has_unknown_field(converted.object, server):
            path, block = _difference(obj, converted.object, "")
            text = f"this is the form of {GROUP}/{other}; in {version} write\n{dump(block)}"
            return Cause(path, "OtherVersion", text)
    return None


def _has_unknown_field(obj: Mapping[str, Any], server: Version) -> bool:
    return any(error.reason == "UnknownField" for error in decoding_errors(obj, server))


def _difference(before: Any, after: Any, path: str) -> tuple[str, Any]:
    """Return the smallest part of `after` that contains all differences, and its path."""
    pairs: list[tuple[str, Any, Any]] = []
    if isinstance(before, Mapping) and isinstance(after, Mapping) and set(before) == set(after):
        pairs = [(f"{path}.{name}".lstrip("."), before[name], after[name]) for name in after]
    elif isinstance(before, list) and isinstance(after, list) and len(before) == len(after):
        items = enumerate(zip(before, after, strict=True))
        pairs = [(f"{path}[{index}]", *pair) for index, pair in items]
    changed = [pair for pair in pairs if pair[1] != pair[2]]
    if len(changed) != 1:
        return path, after
    return _difference(changed[0][1], changed[0][2], changed[0][0])


def _indented(
    obj: Mapping[str, Any], error: Cause, errors: tuple[Cause, ...], server: Version
) -> Cause | None:
    """Return a correction if unknown fields only lack indentation under a sibling such as `cel`."""
    path = error.field.rpartition(".")[0]
    parent = _part(obj, path)
    if error.reason != "UnknownField" or not isinstance(parent, Mapping):
        return None
    unknown = {other.field for other in errors if other.reason == "UnknownField"}
    inner = {key: value for key, value in parent.items() if f"{path}.{key}".lstrip(".") in unknown}
    outer = {key: value for key, value in parent.items() if key not in inner}
    for target, present in outer.items():
        if not inner or not isinstance(present, Mapping | None) or inner.keys() & (present or {}):
            continue
        block = {**outer, target: {**(present or {}), **inner}}
        # A map such as `labels` accepts any key, so it does not prove wrong indentation.
        takes_any = _fits(obj, path, {**outer, target: {"-": ""}}, server)
        if _fits(obj, path, block, server) and not takes_any:
            names = ", ".join(f"`{name}`" for name in inner)
            text = f"{names} must be indented, so that it belongs to `{target}`:\n"
            return Cause(path, "WrongIndentation", text + dump(block))
    return None


def _fits(obj: Mapping[str, Any], path: str, block: Mapping[str, Any], server: Version) -> bool:
    """Return whether `block` can be decoded if it replaces the part of `obj` at `path`."""
    changed = copy.deepcopy(dict(obj))
    part = _part(changed, path)
    part.clear()
    elsewhere = decoding_errors(changed, server) if path else []
    part.update(block)
    return all(problem in elsewhere for problem in decoding_errors(changed, server))


def _part(obj: Any, path: str) -> Any:
    for match in _STEP.finditer(path):
        index, name = match.groups()
        try:
            obj = obj[int(index)] if index else obj[name]
        except (KeyError, IndexError, TypeError):
            return None
    return obj
