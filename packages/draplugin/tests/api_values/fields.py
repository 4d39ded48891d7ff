"""Objects that each set one field, for every field that a server or draplugin knows."""

import dataclasses
import typing
from collections.abc import Mapping

from draplugin.api._codec import RawJson, fields_of

# The steps of a path into a list and into a map.
ITEM = 0
KEY = "example.com/key"

#: Values, and whether the API server can decode them.
TIMES = {
    **dict.fromkeys(
        (
            *("2026-01-02T15:04:05Z", "2026-01-02T15:04:05.123456789012+01:00"),
            *("2026-01-02T5:04:05Z", "2026-01-02T15:04:05,5Z", "2026-01-02T15:04:05-24:60"),
            *("2024-02-29T00:00:00Z", "2000-02-29T00:00:00Z", "0000-02-29T00:00:00Z", None),
        ),
        True,
    ),
    **dict.fromkeys(
        (
            *("", "yesterday", "2026-01-02", "2026-01-02T15:04:05", "2026-01-02 15:04:05Z"),
            *("2026-01-02t15:04:05z", "2026-01-02T15:04Z", "2026-1-2T15:04:05Z", 1767366245),
            *("2026-02-29T00:00:00Z", "1900-02-29T00:00:00Z", "2026-04-31T00:00:00Z"),
            *("2026-13-01T00:00:00Z", "2026-01-00T00:00:00Z", "2026-01-02T24:00:00Z"),
            *("2026-01-02T23:59:60Z", "2026-01-02T15:04:05+0100", "2026-01-02T15:04:05+25:00"),
            *("2026-01-02T15:04:05.Z", "2026-01-02T15:04:05Z\n", "\u0662026-01-02T15:04:05Z"),
        ),
        False,
    ),
}
QUANTITIES = {
    **dict.fromkeys(("1Gi", " 1 ", "\xa01", "+1.", ".5", "1e3", "-1m", 2, 1.5, 1e30, None), True),
    **dict.fromkeys(
        ("", " ", "1GB", "1 Gi", "1K", "1,5", "1e", "1Gi\n", "\t1", "\x1c1", True), False
    ),
}


def served_fields(schemas, schema, path=()):
    """Yield the path of every field in an OpenAPI schema, with the name of its type."""
    reference = schema.get("allOf", [schema])[0].get("$ref", "").rpartition("/")[2]
    schema = schemas.get(reference, schema)
    yield path, reference.rpartition(".")[2]
    parts = {**schema.get("properties", {})}
    parts |= {ITEM: schema.get("items"), KEY: schema.get("additionalProperties")}
    for step, part in parts.items():
        if part:
            yield from served_fields(schemas, part, (*path, step))


def own_fields(annotation, path=()):
    """Yield the path of every field in a class of draplugin.api."""
    yield path
    arguments = typing.get_args(annotation)
    if dataclasses.is_dataclass(annotation) and annotation is not RawJson:
        for name, field in fields_of(annotation).items():
            yield from own_fields(field.type, (*path, name))
    elif arguments:
        step = {tuple: (ITEM,), Mapping: (KEY,)}.get(typing.get_origin(annotation), ())
        yield from own_fields(arguments[step == (KEY,)], (*path, *step))


def nested(path, value):
    """Return a JSON value that has only `value`, at the path."""
    for step in reversed(path):
        value = [value] if step == ITEM else {step: value}
    return value


def with_field(version, kind, path, value):
    """Return an object of resource.k8s.io that sets only this field."""
    return {"apiVersion": f"resource.k8s.io/{version}", "kind": kind, **nested(path, value)}
