"""Converts the Secrets of liken's Go operator into the format of this operator.

The Go operator defines its format in bonds/secret.go, identity.go and evdev.go.
"""

from __future__ import annotations

import base64
import json
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from ...cluster.kubectl import Object
from ...cluster.stored_keys import IDENTITY, RADIO, new_secret
from ...model.names import is_address, name_of

_BOND = "bluetooth-bond-"
_IDENTITY = "bluetooth-identity-"
# linux/input-event-codes.h
_EVENT_TYPES = {"EV_KEY": 1, "EV_REL": 2, "EV_ABS": 3, "EV_MSC": 4, "EV_SW": 5, "EV_LED": 0x11}
_AXIS = ("minimum", "maximum", "fuzz", "flat", "resolution")


@dataclass(frozen=True)
class Copy:
    """A bond or identity key of liken's Go operator, converted into a Secret of this operator."""

    # The manifest of the new Secret, without a namespace.
    secret: Object
    # The Go operator's Secret from which the key comes.
    source: Object
    # The name of the radio's Adapter.
    adapter: str
    # The name of the device's Peripheral; empty for the identity key of a radio.
    device: str = ""

    @property
    def name(self) -> str:
        """The name of the new Secret."""
        return str(self.secret["metadata"]["name"])


def copies(secrets: Iterable[Object]) -> list[Copy]:
    """Convert the Go operator's Secrets into one `Copy` for each device and each identity key.

    A Secret of the Go operator can contain several bonds. If a device is in several Secrets, the
    Secret for that single bond (`bluetooth-bond-ADDRESS`) wins. The result is sorted by name.
    """
    oldest_first = sorted(secrets, key=lambda item: item["metadata"]["name"].startswith(_BOND))
    by_name = {copy.name: copy for secret in oldest_first for copy in _copies(secret)}
    return [by_name[name] for name in sorted(by_name)]


def _copies(secret: Object) -> Iterator[Copy]:
    """Yield a `Copy` for the identity key and for each bond in one Secret of the Go operator."""
    labels = secret["metadata"].get("labels", {})
    data = secret.get("data") or {}
    if (radio := labels.get(IDENTITY)) and data.get("identity"):
        files = {"identity": data["identity"]}
        yield Copy(new_secret(_IDENTITY + radio, {IDENTITY: radio}, files), secret, radio)
    radio = labels.get(RADIO)
    if not radio:
        return
    for address in sorted({key.partition(".")[0] for key in data}):
        files = {
            "info": data.get(f"{address}.info") or data.get(address),
            "cache": data.get(f"{address}.cache"),
            "nodes.json": _nodes(data.get(f"{address}.evdev", "")),
        }
        if is_address(address) and files["info"]:
            new = new_secret(_BOND + name_of(address), {RADIO: radio}, files)
            yield Copy(new, secret, radio, name_of(address))


def _nodes(encoded: str) -> str:
    """Convert the Go operator's record of a device's input nodes into the file nodes.json.

    The argument and the result are encoded in base64. The result is empty if the record is missing,
    damaged or of an unknown version. That is harmless, because the device reports its input nodes
    when it connects.
    """
    try:
        stored = json.loads(base64.b64decode(encoded))
        nodes = [_snapshot(node) for node in stored["nodes"]] if stored["version"] == 1 else []
    except (ValueError, KeyError, TypeError, AttributeError):
        return ""
    return base64.b64encode(json.dumps(nodes).encode()).decode() if nodes else ""


def _snapshot(node: Object) -> Object:
    """Convert the Go operator's record of one evdev device into this operator's JSON format.

    The result lists the name, IDs, properties, event codes and axes of the device. It lacks EV_SYN.
    From that, the relay knows that force feedback and key repeat are missing from it too.
    """
    ids = node["id"]
    codes = node.get("codes", {})
    return {
        "name": str(node["name"]),
        "id": [int(ids.get(part, 0)) for part in ("bus", "vendor", "product", "version")],
        "props": [int(number) for number in node.get("properties", [])],
        "types": {str(_EVENT_TYPES[name]): [int(code) for code in codes[name]] for name in codes},
        "abs": {str(int(axis.get("code", 0))): _axis(axis) for axis in node.get("axes", [])},
    }


def _axis(axis: Object) -> list[int]:
    """Convert an axis of the Go operator into [position, minimum, maximum, fuzz, flat, resolution].

    The Go operator does not store the position. So a stick is put at its centre, and any other axis
    at the value in its range that is nearest to 0.
    """
    minimum, maximum, *others = (int(axis.get(part, 0)) for part in _AXIS)
    is_stick = axis.get("code", 0) in (0, 1, 3, 4)  # ABS_X, ABS_Y, ABS_RX, ABS_RY
    position = (minimum + maximum + 1) // 2 if is_stick else min(max(0, minimum), maximum)
    return [position, minimum, maximum, *others]
