"""Decides whether the scheduler could have given a free gamepad to a request of a claim.

The gamepad has to pass one alternative of the request: its selectors, the present selectors of its
DeviceClass, and its tolerations. The operator's own taints count even if the cluster drops them.
"""

from __future__ import annotations

from collections.abc import Iterator

from bluezclient import Address
from draplugin import Device, Taint

from ... import names
from ...claims.guests import GuestOption
from ...claims.prepared import PreparedController
from ...kinds.conditions import seconds
from ...kinds.device_policies import TaintRule
from ...kinds.reasons import Reason
from ...world import World
from .eviction_after_device_change import reason_to_evict
from .refusal import Refusal
from .selectors import Matcher, Outcome
from .tolerations import DISCONNECTED, EXPIRED

# The scheduler ignores every other effect, such as None (k8s.io/api/resource/v1, DeviceTaint).
_EFFECTS = ("NoSchedule", "NoExecute")
_NO_MIRROR = Taint(names.TAINT_NO_INPUT_NODE, "NoSchedule")


def why_ineligible(
    world: World, host: PreparedController, device: Device, matcher: Matcher
) -> Refusal | None:
    """Return why the request of the claimed gamepad `host` does not accept a device, or None."""
    refusals = []
    for option in host.guest_options:
        refusal = _why_not_selected(world, host, option, matcher)
        refusal = refusal or next(_taints(world, host, option, device, matcher), None)
        if refusal is None:
            return None
        refusals.append(refusal)
    return most_helpful(refusals)


def most_helpful(refusals: list[Refusal]) -> Refusal:
    """Return the refusal to show. A taint comes first, because nothing else is in the way then."""
    return min(refusals, key=lambda refusal: refusal.reason != Reason.TAINTED)


def _why_not_selected(
    world: World, host: PreparedController, option: GuestOption, matcher: Matcher
) -> Refusal | None:
    name = option.device_class
    classes = world.policies.classes
    if classes is not None and name not in classes:
        message = f"The DeviceClass {name} of claim {host.claim} does not exist. Create it again."
        return Refusal(Reason.NOT_SELECTED, message)
    for owner, expressions, remedy in (
        (f"the DeviceClass {name}", classes[name] if classes else (), "Change that class"),
        (f"claim {host.claim}", option.selectors, "Restart its program with another claim"),
    ):
        outcome = matcher.outcome(expressions)
        if outcome is not Outcome.MATCHES:
            message = f"A selector of {owner} {outcome.value}. {remedy} if the gamepad should play."
            return Refusal(Reason.NOT_SELECTED, message)
    return None


def _taints(
    world: World, host: PreparedController, option: GuestOption, device: Device, matcher: Matcher
) -> Iterator[Refusal]:
    """Yield a refusal for each taint of a device that an alternative does not tolerate."""
    for rule in world.policies.rules:
        if not _forbids(world, option, rule.taint):
            continue
        outcome = _outcome_of(world, rule, device, matcher)
        if outcome in (Outcome.EXCLUDES, Outcome.FAILS):
            continue
        is_certain = outcome is Outcome.MATCHES
        message = (
            f"The DeviceTaintRule {rule.name} {'gives' if is_certain else 'may give'} the gamepad"
            f" the taint {rule.taint.key}, which claim {host.claim} does not tolerate."
        )
        if not is_certain:
            message += f" A selector of that rule {outcome.value}."
        yield Refusal(Reason.TAINTED, f"{message} Ask an administrator about it.")
    for taint in device.taints:
        # Every gamepad has this taint while the relay restarts, which must not end a loan. Its
        # lasting causes, such as a block, are checked in `loans`.
        if taint == _NO_MIRROR or any(found.tolerates(taint) for found in option.tolerations):
            continue
        message = f"Claim {host.claim} takes the gamepad only while it is on. Switch it on."
        if taint not in (DISCONNECTED, EXPIRED):
            message = reason_to_evict(world, Address(device.name))
        yield Refusal(Reason.TAINTED, message)


def _forbids(world: World, option: GuestOption, taint: Taint) -> bool:
    """Return whether a rule's taint keeps a device from a claim, or would have evicted its pods."""
    if taint.effect not in _EFFECTS:
        return False
    if taint.effect == "NoSchedule":
        return not any(toleration.tolerates(taint) for toleration in option.tolerations)
    limits = [
        toleration.toleration_seconds
        for toleration in option.tolerations
        if toleration.prevents_eviction(taint, world.kubernetes)
    ]
    if None in limits:
        return False
    added = (seconds(taint.time_added or "") or 0) - world.server_clock_offset
    return not limits or world.has_reached(added + min(limit or 0 for limit in limits))


def _outcome_of(world: World, rule: TaintRule, device: Device, matcher: Matcher) -> Outcome:
    """Return whether a rule selects a device. The scheduler ignores a rule whose selector fails.

    The source is `applyPatches` in k8s.io/dynamic-resource-allocation/resourceslice/tracker. Before
    Kubernetes 1.37, it applies a rule without a selector to all devices.
    """
    if not rule.has_selector:
        selects_all = world.kubernetes is None or world.kubernetes < (1, 37)
        return Outcome.MATCHES if selects_all else Outcome.EXCLUDES
    classes = world.policies.classes or {}
    if rule.device not in ("", device.name) or rule.device_class not in ("", *classes):
        return Outcome.EXCLUDES
    return matcher.outcome((*classes.get(rule.device_class, ()), *rule.selectors))
