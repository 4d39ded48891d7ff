"""Decide whose a slice is, and whether a running process still publishes it, without any I/O.

An owner is whoever is responsible for a set of pools, across restarts and upgrades. The slices of
a named owner have the label `DRIVER/pool-owner`. A slice without that label belongs to the unnamed
owner on its node.

Several processes can have one owner. In a rolling update, the old instance may publish the pools a
and b, and the new one a and c. A heartbeat would tell the new instance when b is abandoned, but
every idle driver would pay for it. So the new instance asks instead:

1. It sets the annotation `DRIVER/in-use` of b's slices to `asked`.
2. A running publisher of b replaces that value with the ID of its process. The question is then
   repeated later, at growing intervals.
3. If nobody answers, the slices are deleted, on the condition that they have not changed.

Silence proves nothing about a program that never answers, such as a Go controller. A slice is
therefore deletable only if it existed at the publisher's start, or if it has had an answer.
"""

from __future__ import annotations

import os
from dataclasses import dataclass, replace

from draplugin.api._versions import Object
from draplugin.kube._resources import resource_version_of

# Seconds until the first question about a slice. The delay lets the other publishers of this
# process start.
FIRST_QUESTION = 5.0
# The shortest and the longest interval between later questions, in seconds.
QUESTION_INTERVAL = (30.0, 600.0)
# Seconds to wait for an answer. A publisher's back-off and its pause between corrections last 30 s.
ANSWER_TIMEOUT = 45.0
_ASKED = "asked"
_RANDOM_ID = os.urandom(6).hex()


@dataclass(frozen=True, slots=True)
class Sighting:
    """What a publisher has observed of a slice of its owner that is in none of its own pools.

    `waiting_since` is the time of the last change or request. An inherited slice has not changed
    since the publisher's start. `is_refused` means that the server did not accept the question.
    A deletable slice existed at the start or has had an answer.
    """

    version: str
    first_seen: float
    waiting_since: float
    is_inherited: bool = False
    is_refused: bool = False
    is_deletable: bool = False


def owner_label(driver: str) -> str:
    """Return the key of the label that names the owner of a slice."""
    return f"{driver.lower()}/pool-owner"


def owner_of(slice_: Object) -> str:
    """Return the name of the slice's owner, or an empty string for the unnamed owner."""
    labels = slice_["metadata"].get("labels") or {}
    return str(labels.get(owner_label(slice_["spec"]["driver"]), ""))


def with_owner(slice_: Object, owner: str) -> Object:
    """Return a copy of the slice with the label of this owner."""
    labels = slice_["metadata"].get("labels") or {}
    return _with_metadata(slice_, labels={**labels, owner_label(slice_["spec"]["driver"]): owner})


def with_question(slice_: Object) -> Object:
    """Return a copy of the slice that asks whether a running process publishes it."""
    return _with_use(slice_, _ASKED)


def with_answer(slice_: Object, references: list[Object]) -> Object:
    """Return a copy of the slice that says that this process publishes it.

    A stored question can lack the owner reference to the Node, so the answer sets `references`.
    """
    answered = _with_use(slice_, _process_id())
    return _with_metadata(answered, ownerReferences=references or _references(slice_))


def is_asked(slice_: Object) -> bool:
    """Return whether the slice's annotation is a question."""
    return _use_of(slice_) == _ASKED


def observe(earlier: Sighting | None, slice_: Object, now: float, *, at_start: bool) -> Sighting:
    """Return the sighting of a slice; each change of the slice starts the wait again."""
    version = resource_version_of(slice_)
    has_answer = _use_of(slice_) not in ("", _ASKED)
    if earlier is None:
        is_deletable = at_start or has_answer
        return Sighting(version, now, now, is_inherited=at_start, is_deletable=is_deletable)
    if earlier.version == version:
        return earlier
    is_deletable = earlier.is_deletable or has_answer
    return Sighting(version, earlier.first_seen, now, is_deletable=is_deletable)


def after_refusal(sighting: Sighting) -> Sighting:
    """Return the sighting after the server has refused the question.

    An admission policy can allow an owner to delete a slice that it may not write. No process of
    that owner can publish such a slice. If another client creates it again, the new slice is not
    inherited, and so it stays.
    """
    return replace(sighting, is_refused=sighting.is_inherited)


def is_unanswered(slice_: Object, sighting: Sighting) -> bool:
    """Return whether the next step for this slice is its deletion, and not a question."""
    return sighting.is_deletable and (is_asked(slice_) or sighting.is_refused)


def wait_before_next_step(slice_: Object, sighting: Sighting, spread: float = 1.0) -> float | None:
    """Return the seconds from `waiting_since` to the next question or the deletion; None is never.

    `spread` lengthens the wait for a question, so that publishers do not all ask at once.
    """
    if is_unanswered(slice_, sighting):
        return ANSWER_TIMEOUT
    if is_asked(slice_) and not sighting.is_deletable:
        return None
    known_for = sighting.waiting_since - sighting.first_seen
    if sighting.is_inherited or not known_for:
        return FIRST_QUESTION * spread
    if _use_of(slice_) == _process_id():
        # The pool's publisher is in this process, so the next process will have to ask.
        return None
    shortest, longest = QUESTION_INTERVAL
    return min(max(known_for, shortest) * spread, longest)


def _process_id() -> str:
    # A forked process has the random part of its parent.
    return f"{_RANDOM_ID}-{os.getpid()}"


def _use_key(slice_: Object) -> str:
    return f"{slice_['spec']['driver'].lower()}/in-use"


def _use_of(slice_: Object) -> str:
    return str((slice_["metadata"].get("annotations") or {}).get(_use_key(slice_), ""))


def _with_use(slice_: Object, value: str) -> Object:
    annotations = slice_["metadata"].get("annotations") or {}
    return _with_metadata(slice_, annotations={**annotations, _use_key(slice_): value})


def _references(slice_: Object) -> list[Object]:
    return slice_["metadata"].get("ownerReferences") or []


def _with_metadata(slice_: Object, **fields: object) -> Object:
    return {**slice_, "metadata": {**slice_["metadata"], **fields}}
