"""Converts between the JSON of API objects and frozen dataclasses."""

from __future__ import annotations

import dataclasses
from collections.abc import Mapping
from typing import Any, NewType, TypeVar, cast

from draplugin.parameters import ParameterError, decode

# An object as the API server sent it. Only this package looks into it.
RawObject = NewType("RawObject", object)

Section = TypeVar("Section")


class MalformedObject(ValueError):  # noqa: N818 - named like the errors of Kubernetes' clients
    """The name of the object is missing or invalid, so the operator ignores the object."""


def section(kind: type[Section], raw: RawObject, name: str) -> tuple[Section, str]:
    """Parse one top-level member of an object; returns it and its problem, which can be "".

    A malformed member gets its default values, and the problem names the field and what it must be.
    """
    value = cast("Mapping[str, Any]", raw).get(name) if isinstance(raw, Mapping) else None
    try:
        return decode(kind, {} if value is None else value, path=name, lenient=True), ""
    except ParameterError as error:
        return kind(), str(error)


def status_of(kind: type[Section], raw: RawObject) -> tuple[Section, tuple[str, ...]]:
    """Parse the status of an object; returns it and the names of its malformed members.

    Each of these has its default value, and all others are kept.
    """
    status, problem = section(kind, raw, "status")
    members = raw.get("status") if problem and isinstance(raw, Mapping) else None
    if not isinstance(members, Mapping):
        return status, ()
    alone = {name: RawObject({"status": {name: value}}) for name, value in members.items()}
    malformed = tuple(name for name in members if section(kind, alone[name], "status")[1])
    rest = {name: value for name, value in members.items() if name not in malformed}
    return section(kind, RawObject({"status": rest}), "status")[0], malformed


def renamed(json_name: str, default: Any) -> Any:
    """A dataclass field that has another name in JSON."""
    return dataclasses.field(default=default, metadata={"json": json_name})


def required_text() -> Any:
    """A string field that the API requires, so that it is rendered even if it is empty."""
    return dataclasses.field(default="", metadata={"required": True})


def render(value: Any) -> Any:
    """The JSON form of a dataclass. None, empty strings and empty lists are left out."""
    if dataclasses.is_dataclass(value):
        members = (
            (item.metadata, item.name, getattr(value, item.name))
            for item in dataclasses.fields(value)
        )
        return {
            metadata.get("json", name): render(member)
            for metadata, name, member in members
            if member not in (None, "", ()) or "required" in metadata
        }
    if isinstance(value, tuple):
        return [render(item) for item in value]
    return value
