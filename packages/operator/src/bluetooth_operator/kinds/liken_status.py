"""The status of liken's Go operator, which has the same kinds: docs/start/migrating.md.

Each status is read into this operator's shape, whichever it has. The members that only the Go
operator has are a value of their own beside it, which `status` decides.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any, cast

from bluezclient import Reason

from .form import RawObject, renamed, render, section
from .metadata import parse_address

# This operator's reason of the condition Connected -> the Go operator's (connected.go).
_REASONS: Mapping[str, str] = {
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
    """`status.bond`. `secret` is namespace/name."""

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
    """`status.battery`, where this operator has a number."""

    percentage: int = 0
    source: str = ""
    charging: bool | None = None


@dataclass(frozen=True, slots=True)
class LikenPeripheral:
    """`link_reason` is this operator's reason, because the Go operator has fewer."""

    name: str = ""
    icon: str = ""
    bond: LikenBond | None = None
    battery: LikenBattery | None = None
    link_reason: str = renamed("linkReason", "")


@dataclass(frozen=True, slots=True)
class LikenAdapter:
    """The members of an Adapter's status."""

    privacy: str = ""
    btmon: bool | None = None
    deletion_refused: str = renamed("deletionRefused", "")


def liken_reason(reason: str) -> str:
    """The Go operator's reason for one of the condition Connected."""
    return _REASONS.get(reason, "NotConnected")


def split_adapter(raw: RawObject) -> LikenAdapter | None:
    """The Go operator's members of an Adapter's status; None if it has none."""
    liken, _ = section(LikenAdapter, raw, "status")
    return None if liken == LikenAdapter() else liken


def split_peripheral(raw: RawObject) -> tuple[RawObject, LikenPeripheral | None]:
    """A Peripheral with this operator's status, and the Go operator's members if it has any."""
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
    own |= {"adapter": adapter.dashes} if adapter else {}
    return own | ({"battery": liken.battery.percentage} if liken.battery else {})


def joined(
    status: Mapping[str, Any], liken: LikenAdapter | LikenPeripheral | None
) -> dict[str, Any]:
    """A rendered status with the Go operator's members, which win where both have one."""
    result = {**status, **(render(liken) or {})}
    if not isinstance(liken, LikenPeripheral):
        return result
    adapter = parse_address(result.get("adapter", ""))
    return _with_reason(result, liken_reason) | ({"adapter": adapter.colons} if adapter else {})


def _with_reason(status: dict[str, Any], translate: Callable[[str], str]) -> dict[str, Any]:
    def translated(condition: object) -> object:
        if not isinstance(condition, Mapping) or condition.get("type") != "Connected":
            return condition
        return {**condition, "reason": translate(str(condition.get("reason", "")))}

    conditions = status.get("conditions")
    if not isinstance(conditions, list):
        return status
    return {**status, "conditions": [translated(condition) for condition in conditions]}
