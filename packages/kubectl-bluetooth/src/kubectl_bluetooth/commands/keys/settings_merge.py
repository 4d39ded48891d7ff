"""Decides which fields of an Adapter or a Peripheral a backup may overwrite.

A restore must not undo what a user has changed since the backup. Suppose that Monday's backup
reserves a gamepad, and the Peripheral has no reservation. Either a user has ended it, or the
Peripheral is new and has never had one. Three records tell the cases apart:

* A backup names the UID and the generation of each object. If the cluster still has that object,
  each difference is a later edit. The exception is an object with a lower generation, whose
  datastore was restored from a snapshot.
* A restore annotates the object with the backup's spec and time. A field that still has that value
  was not edited, so a newer backup may overwrite it. This is a three-way merge.
* An object of generation 1 was never edited, so a backup may fill in the fields that it lacks.

Any other object was edited at an unknown time, and keeps all its fields.
"""

from __future__ import annotations

import json
from collections.abc import Collection

from ...cluster import stored_keys
from ...cluster.kubectl import Object
from ...cluster.stored_keys import RESTORED, marks
from ...model.names import GROUP

# The annotations of an object in a backup: its UID, its generation, and the time of the backup.
SAVED_FROM = f"{GROUP}/saved-from"
SAVED_GENERATION = f"{GROUP}/saved-generation"
SAVED_AT = f"{GROUP}/saved-at"


def with_origin(item: Object) -> Object:
    """Return an Adapter or a Peripheral of a cluster annotated with its UID and its generation."""
    metadata = item["metadata"]
    if item["kind"] == "Secret" or not metadata.get("uid"):
        return item
    origin = {SAVED_FROM: metadata["uid"], SAVED_GENERATION: str(metadata.get("generation", 1))}
    return stored_keys.annotated(item, origin)


def without_origin(item: Object) -> Object:
    """Return an object of a backup without the annotations that only describe the backup.

    An Adapter keeps SAVED_FROM, by which the module `unpaired` recognises the cluster later.
    """
    dropped = (SAVED_AT, SAVED_GENERATION, SAVED_FROM if item["kind"] == "Peripheral" else "")
    kept = {name: text for name, text in marks(item, "annotations").items() if name not in dropped}
    return {**item, "metadata": {**item["metadata"], "annotations": kept}}


def is_saved_from(saved: Object, present: Object) -> bool:
    """Return whether an object of a backup is a copy of this very object of the cluster."""
    return bool(marks(saved, "annotations").get(SAVED_FROM, "") == present["metadata"].get("uid"))


def settings(item: Object) -> Object:
    """Return the fields of an object's spec that differ from their default, except `trusted`."""
    return {
        field: value
        for field, value in (item.get("spec") or {}).items()
        if field != "trusted" and value is not False and value not in (None, "")
    }


def merged(saved: Object, present: Object, kept: Collection[str] = ()) -> Object:
    """Return the object that results if `saved` from a backup is restored over `present`.

    The fields in `kept` stay as they are. A device is blocked if either object blocks it.
    """
    own = settings(present)
    base = _overwritable(saved, present)
    edited = {
        field
        for field in (*own, *saved["spec"])
        if base is None or field in kept or own.get(field) != base.get(field)
    }
    spec = {field: value for field, value in saved["spec"].items() if field not in edited}
    spec |= {field: value for field, value in own.items() if field in edited}
    if stored_keys.is_blocked(saved, None) or stored_keys.is_blocked(present, None):
        spec["trusted"] = False
    record = marks(present, "annotations").get(RESTORED)
    if base is not None:
        record = json.dumps({"savedAt": _saved_at(saved), "spec": settings(saved)}, sort_keys=True)
    item = without_origin(saved) | {"spec": spec}
    return stored_keys.annotated(item, {RESTORED: record} if record else {})


def _overwritable(saved: Object, present: Object) -> Object | None:
    """Return the values that the fields of `present` have unless a user has edited them.

    Returns None if the backup may overwrite no field at all.
    """
    generation = present["metadata"].get("generation", 1)
    saved_generation = marks(saved, "annotations").get(SAVED_GENERATION, "")
    is_same_object = is_saved_from(saved, present)
    is_ahead = saved_generation.isdecimal() and int(saved_generation) > generation
    if is_same_object and generation > 1 and not is_ahead:
        return None
    try:
        record = json.loads(marks(present, "annotations")[RESTORED])
        restored_at = str(record["savedAt"])
        restored = dict(record["spec"])
    except (KeyError, TypeError, ValueError):
        if is_same_object:
            return settings(present)
        return {} if generation == 1 else None
    if _saved_at(saved) < restored_at:
        return None
    return settings(present) if is_same_object and _saved_at(saved) > restored_at else restored


def _saved_at(saved: Object) -> str:
    """Return the time of a backup, which sorts as text. A backup without a time sorts first."""
    return marks(saved, "annotations").get(SAVED_AT, "")
