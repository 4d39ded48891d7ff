"""Decides whether the radios of this node use private addresses for LE (`Adapter.spec.privacy`).

bluetoothd has one privacy setting for all radios, and reads the setting and the radios' identity
keys only when it starts. A change makes the LE bonds of a radio useless, so the radios of a node
have to agree.

A radio without `spec.privacy` and without bonds has nothing to lose, so it follows the mode of the
other radios. An annotation of its Adapter records the mode that it has followed. After the radio's
first pairing, that annotation distinguishes it from a radio whose devices were paired while privacy
was off.
"""

from __future__ import annotations

from collections.abc import Iterator

from bluezclient import Address

from ...kinds.adapter import NO_PRIVACY
from ...kinds.conditions import Condition, condition
from ...kinds.reasons import Reason
from ...kinds.resources import ADAPTERS
from ...names import FOLLOWED_PRIVACY_ANNOTATION
from ...world import Privacy, World, derived
from ..actions import Annotate, SetPrivacy
from ..radio_ownership import local_radios, unread_radios
from .identity_keys import to_replace


def _is_follower(world: World, radio: Address) -> bool:
    """Return whether a radio adopts the privacy mode of the other radios on its node.

    It does if it has no `spec.privacy`, and has either followed a mode before or no stored bonds.
    """
    adapter = world.objects.adapters.get(radio)
    if adapter is not None and (adapter.spec.privacy or adapter.followed_privacy):
        return not adapter.spec.privacy
    return not any(bond.adapter == radio for bond in world.objects.bonds.values())


@derived
def _modes(world: World) -> frozenset[str]:
    """Return the privacy modes that the radios of this node need; empty if any mode suits them."""
    adapters = [
        world.objects.adapters[radio]
        for radio in local_radios(world)
        if radio in world.objects.adapters
    ]
    chosen = {adapter.spec.privacy for adapter in adapters} - {""}
    followed = {adapter.followed_privacy for adapter in adapters} - {""}
    stated = {adapter.address for adapter in adapters if adapter.spec.privacy}
    keep_off = any(not _is_follower(world, radio) for radio in local_radios(world).keys() - stated)
    return frozenset((chosen or followed) | ({NO_PRIVACY} if keep_off else set()))


def desired(world: World) -> Privacy:
    """Return the LE privacy mode with which bluetoothd should run, and the radios that use it.

    If the radios of this node need different modes, privacy is off. The present setting is kept
    while the node serves no radio, or while the Kubernetes objects of a radio have not been listed.
    """
    if not local_radios(world) or unread_radios(world):
        return world.privacy
    mode, *others = _modes(world) or {NO_PRIVACY}
    return (
        Privacy() if others or mode == NO_PRIVACY else Privacy(mode, frozenset(local_radios(world)))
    )


def records(world: World) -> Iterator[Annotate]:
    """Yield the actions that record in an Adapter's annotation which privacy mode it has adopted.

    A radio without `spec.privacy` can follow the mode of the node's other radios. The annotation is
    removed when a user sets `spec.privacy`. Nothing is yielded for an annotation that is already
    correct, or while the radios need different modes.
    """
    if unread_radios(world) or len(_modes(world)) > 1:
        return
    mode = desired(world).mode
    for radio in sorted(local_radios(world).keys() & world.objects.adapters.keys()):
        adapter = world.objects.adapters[radio]
        is_recorded = _is_follower(world, radio) and (
            mode != NO_PRIVACY or bool(adapter.followed_privacy)
        )
        wanted = mode if is_recorded else ""
        if wanted != adapter.followed_privacy and not adapter.problem:
            yield Annotate(ADAPTERS, adapter.metadata, FOLLOWED_PRIVACY_ANNOTATION, wanted or None)


def replaced_keys(world: World) -> frozenset[Address]:
    """Return the radios that use privacy and must get the identity key from their Secret.

    The key from the Secret overwrites the different key that this node has.
    """
    return to_replace(world) & desired(world).radios


def awaits_privacy(world: World) -> bool:
    """Return whether bluetoothd has yet to be restarted with the desired privacy setting.

    That is the case if its present setting differs or cannot be read, or if it lacks the right
    identity key of a radio.
    """
    if world.privacy.problem or replaced_keys(world):
        return True
    wanted = desired(world)
    return wanted.mode != world.privacy.mode or not wanted.radios <= world.privacy.radios


def privacy_problem(world: World) -> str:
    """Return why the desired privacy setting cannot be applied; empty if no problem is known."""
    if world.privacy.problem:
        return world.privacy.problem
    return world.failures.get(SetPrivacy(Privacy()).target, "") if awaits_privacy(world) else ""


def conflict(world: World) -> Iterator[Condition]:
    """Yield the condition PrivacyConflict if this node's radios need different privacy modes."""
    if len(_modes(world)) > 1:
        radios = ", ".join(radio.dashes for radio in sorted(local_radios(world)))
        message = (
            "Privacy is off, because it can only be switched on for all radios of node"
            f" {world.node} together. Give these Adapters the same spec.privacy: {radios}."
        )
        yield condition("PrivacyConflict", True, Reason.PRIVACY_CONFLICT, message)
