"""Generate JSON schemas for editors, from the CRDs and from the parameters of the operator.

python -m tools.schemas      # writes schemas/*.json
"""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import inputid
from bluetooth_operator import names
from bluetooth_operator.claims import parameters
from uinputrelay._lights import PLAYERS

from tools.manifests import Manifest
from tools.reference import definitions

FOLDER = Path(__file__).parents[1] / "schemas"
_DRAFT = {"$schema": "http://json-schema.org/draft-07/schema#"}


def _closed(**properties: Manifest) -> Manifest:
    return {"type": "object", "properties": properties, "additionalProperties": False}


def _from_openapi(schema: Manifest) -> Manifest:
    """Convert a CRD's OpenAPI schema to a JSON schema that refuses unknown fields, like kubectl.

    The CEL rules are dropped and left to the API server.
    """
    result = {key: value for key, value in schema.items() if not key.startswith("x-kubernetes-")}
    if "items" in result:
        result["items"] = _from_openapi(result["items"])
    if "properties" in result:
        fields = {name: _from_openapi(field) for name, field in result["properties"].items()}
        result |= _closed(**fields)
    return result


def of_kind(crd: Manifest) -> Manifest:
    """Return the schema of the objects of a CRD."""
    (version,) = crd["spec"]["versions"]
    schema = _from_openapi(version["schema"]["openAPIV3Schema"])
    schema["properties"] |= {
        "apiVersion": {"const": names.API_VERSION},
        "kind": {"const": crd["spec"]["names"]["kind"]},
        "metadata": {"type": "object"},
    }
    return _DRAFT | schema


def _words(accepted: Any) -> Manifest:
    return {"type": "array", "items": {"enum": sorted(accepted)}}


def _parameters() -> Manifest:
    amount = {"type": "integer", "minimum": 0, "maximum": parameters.MAX_AMOUNT}
    axis = _closed(fuzz=amount, flat=amount) | {"minProperties": 1}
    return _closed(
        apiVersion={"const": names.API_VERSION},
        kind={"const": parameters.KIND},
        inputs=_words(inputid.CLASSES) | {"minItems": 1},
        axes={
            "type": "object",
            "propertyNames": {"enum": list(parameters.AXES)},
            "additionalProperties": axis,
        },
        discovery=_words(parameters.DISCOVERY),
        feedback=_words(parameters.FEEDBACK),
        lights=_closed(
            player={"type": "integer", "minimum": 1, "maximum": PLAYERS},
            # maxLength is needed because in some languages $ also matches before a final line
            # break.
            color={"type": "string", "pattern": "^#[0-9a-fA-F]{6}$", "maxLength": 7},
        ),
        order={"enum": list(parameters.ORDERS)},
        hostUsers={"type": "boolean"},
        wakePress={"type": "boolean"},
    )


def of_claims() -> Manifest:
    """Return a JSON schema for ResourceClaims, ResourceClaimTemplates and DeviceClasses.

    It checks only this driver's parameters.
    """
    opaque = {
        "if": {"properties": {"driver": {"const": names.DRIVER}}, "required": ["driver"]},
        "then": {"properties": {"parameters": _parameters()}},
    }
    inner = {"$ref": "#"}
    config = {"items": {"properties": {"opaque": opaque}}}
    return _DRAFT | {"properties": {"spec": inner, "devices": inner, "config": config}}


def files() -> dict[str, str]:
    """Return the text of each schema by the name of its file."""
    schemas = {crd["spec"]["names"]["singular"]: of_kind(crd) for crd in definitions()}
    schemas["claim"] = of_claims()
    return {f"{name}.json": json.dumps(schema, indent=1) + "\n" for name, schema in schemas.items()}


if __name__ == "__main__":
    for name, text in files().items():
        (FOLDER / name).write_text(text)
