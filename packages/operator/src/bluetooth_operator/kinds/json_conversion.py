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
    """Raised for an API object that the operator must ignore, such as one with an invalid name."""


def section(kind: type[Section], raw: RawObject, name: str) -> tuple[Section, str]:
    """Parse one top-level member of an object, such as `spec`, into the dataclass `kind`.

    Returns the dataclass and an error text, which is empty if the member is valid. For a malformed
    member, the dataclass contains only default values, and the text names the invalid field and
    says what it must be.
    """
    value = cast("Mapping[str, Any]", raw).get(name) if isinstance(raw, Mapping) else None
    try:
        return decode(kind, {} if value is None else value, path=name, lenient=True), ""
    except ParameterError as error:
        return kind(), str(error)


def status_of(kind: type[Section], raw: RawObject) -> tuple[Section, tuple[str, ...]]:
    """Parse the status of an object, and return it with the names of its malformed members.

    Each malformed member gets its default value. All valid members are kept.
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
    """Return a dataclass field with this default that is called `json_name` in JSON."""
    return dataclasses.field(default=default, metadata={"json": json_name})


def required_text() -> Any:
    """Return a dataclass field for a required string, which is rendered even if it is empty."""
    return dataclasses.field(default="", metadata={"required": True})


def render(value: Any) -> Any:
    """Convert a dataclass, recursively, into the dicts and lists of its JSON form.

    Fields that are None, an empty string or an empty tuple are left out, unless they are required.
    """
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
