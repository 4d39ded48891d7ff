"""Converts between this operator's status and the status that liken's Go operator writes.

Both operators use the same kinds, with different members in the status; see
docs/start/migrating.md. A status in either form is parsed into this operator's form. The members
that only the Go operator defines are kept in a separate value, and `plan.liken_status` decides
whether they are written.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any, cast

from bluezclient import Reason

from .json_conversion import RawObject, renamed, render, section
from .metadata import parse_address
from .reasons import Reason as OwnReason

# Maps this operator's reasons for the condition Connected to the Go operator's (connected.go).
_REASONS: Mapping[str, str] = {
    OwnReason.CONNECTED_BY_CABLE: "LinkUp",  # first, so that the next entry wins in `_OWN_REASONS`
    Reason.CONNECTED: "LinkUp",
    Reason.ASLEEP: "Asleep",
    Reason.LINK_LOST: "LinkLost",
    Reason.AUTHENTICATION_FAILED: "AuthenticationFailed",
    Reason.DISCONNECTED_BY_DEVICE: "ClosedByDevice",
    Reason.DISCONNECTED_BY_REQUEST: "ClosedByRadio",
    Reason.DISCONNECTED_BY_HOST: "ClosedByRadio",
    Reason.BOND_REMOVED: "NotBonded",
    Reason.UNSPECIFIED: "NotConnected",
}
_OWN_REASONS = {theirs: str(ours) for ours, theirs in _REASONS.items()}


@dataclass(frozen=True, slots=True)
class LikenBond:
    """The member `status.bond` of a Peripheral, as liken's Go operator defines it.

    `secret` names the bond's Secret as namespace/name.
    """

    held: bool = False
    paired: bool = False
    bonded: bool = False
    trusted: bool = False
    connected: bool = False
    secret: str = ""
    paired_at: str = renamed("pairedAt", "")
    request: str = ""


@dataclass(frozen=True, slots=True)
class LikenBattery:
    """The member `status.battery` of a Peripheral, as liken's Go operator defines it.

    The Go operator writes an object there, and this operator writes only a percentage.
    """

    percentage: int = 0
    source: str = ""
    charging: bool | None = None


@dataclass(frozen=True, slots=True)
class LikenPeripheral:
    """The members of a Peripheral's status that are written in the form of liken's Go operator."""

    name: str = ""
    icon: str = ""
    bond: LikenBond | None = None
    battery: LikenBattery | None = None
    # This operator's reason for the condition Connected. It is kept here because the Go operator
    # distinguishes fewer reasons.
    link_reason: str = renamed("linkReason", "")


@dataclass(frozen=True, slots=True)
class LikenAdapter:
    """The members of an Adapter's status that only liken's Go operator defines."""

    privacy: str = ""
    btmon: bool | None = None
    deletion_refused: str = renamed("deletionRefused", "")


def liken_reason(reason: str) -> str:
    """Translate a reason of the condition Connected into the reason of liken's Go operator."""
    return _REASONS.get(reason, "NotConnected")


def split_adapter(raw: RawObject) -> LikenAdapter | None:
    """Return the members of an Adapter's status that only liken's Go operator defines.

    These are `privacy`, `btmon` and `deletionRefused`. Returns None if none of them is set.
    """
    liken, _ = section(LikenAdapter, raw, "status")
    return None if liken == LikenAdapter() else liken


def split_peripheral(raw: RawObject) -> tuple[RawObject, LikenPeripheral | None]:
    """Separate the status members of liken's Go operator from a raw Peripheral.

    Returns the raw object with its status converted to this operator's form, and the Go operator's
    members. If the status contains none of them, the result is the unchanged object and None.
    """
    status = raw.get("status") if isinstance(raw, Mapping) else None
    if not isinstance(status, Mapping):
        return raw, None
    battery = status.get("battery")
    theirs = {**status, "battery": battery if isinstance(battery, Mapping) else None}
    theirs = {name: value for name, value in theirs.items() if value is not None}
    liken, _ = section(LikenPeripheral, RawObject({"status": theirs}), "status")
    if liken == LikenPeripheral():
        return raw, None
    return RawObject({**cast("Mapping[str, Any]", raw), "status": _own(status, liken)}), liken


def _own(status: Mapping[str, Any], liken: LikenPeripheral) -> dict[str, Any]:
    """Convert a Peripheral's status from the Go operator's form into this operator's form."""

    def own_reason(reason: str) -> str:
        is_current = liken.link_reason and liken_reason(liken.link_reason) == reason
        return liken.link_reason if is_current else _OWN_REASONS.get(reason, reason)

    bond = liken.bond or LikenBond()
    adapter = parse_address(str(status.get("adapter")))
    unless_set = {
        "deviceName": liken.name,
        "connected": bond.connected,
        "bonded": bond.bonded,
        "pairedAt": bond.paired_at,
        "request": bond.request,
    }
    own = _with_reason({**unless_set, **status}, own_reason)
    if adapter:
        own["adapter"] = adapter.dashes
    if liken.battery:
        own["battery"] = liken.battery.percentage
    return own


def with_liken_members(
    status: Mapping[str, Any], liken: LikenAdapter | LikenPeripheral | None
) -> dict[str, Any]:
    """Return the JSON of a status with the members of liken's Go operator added.

    Where both define a member, the value from `liken` is used. For a Peripheral, the radio's
    address and the reason of the condition Connected are also converted to the Go operator's form.
    If `liken` is None, the result equals `status`.
    """
    result = {**status, **(render(liken) or {})}
    if not isinstance(liken, LikenPeripheral):
        return result
    adapter = parse_address(result.get("adapter", ""))
    return _with_reason(result, liken_reason) | ({"adapter": adapter.colons} if adapter else {})


def _with_reason(status: dict[str, Any], translate: Callable[[str], str]) -> dict[str, Any]:
    """Return the status with `translate` applied to the reason of its condition Connected."""

    def translated(condition: object) -> object:
        if not isinstance(condition, Mapping) or condition.get("type") != "Connected":
            return condition
        return {**condition, "reason": translate(str(condition.get("reason", "")))}

    conditions = status.get("conditions")
    if not isinstance(conditions, list):
        return status
    return {**status, "conditions": [translated(condition) for condition in conditions]}
