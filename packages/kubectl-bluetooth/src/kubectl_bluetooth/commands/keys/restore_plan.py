"""Plans the writes of a restore by comparing a backup with the cluster's current objects.

The plan contains only what still differs, so an interrupted restore can simply be run again.

The order of the writes matters while the operator is running. The operator creates a new identity
key when it sees `spec.privacy` on an Adapter, so identity keys are written before Adapters. It lets
a device connect as soon as it sees the device's key, so Peripherals, which can block a device, are
written before bonds.
"""

from __future__ import annotations

import base64
import json
from collections.abc import Collection, Iterator
from dataclasses import dataclass, field
from typing import Literal

from ...cluster import stored_keys
from ...cluster.kubectl import Object
from ...cluster.stored_keys import BLOCKED, Objects
from ...model.ownership import RESERVED_FOR
from ...model.text import readable
from .key_comparison import has_same_key
from .replacement import Replacement
from .unpaired import SAVED_FROM

_WHAT = {
    "bond": "the key of {}",
    "held": "the held key of {}",
    "identity": "the identity key of radio {}",
    "spec": "the settings of {}",
}
# The fields of a Peripheral that a restore may always set. `trusted` and `reservedFor` have their
# own rules. Every other field, such as useCable or sharedWithNode, gives access to the device.
_PREFERENCES = ("alias", "idleTimeoutSeconds", "inputKind", "trusted", RESERVED_FOR)


@dataclass(frozen=True)
class Write:
    """One write to the cluster in the plan of a restore or an import."""

    # The description that the user sees.
    text: str
    verb: Literal["create", "patch", "replace", "delete"]
    # The object to create, write or delete, or the merge patch.
    body: Object = field(repr=False)
    # For "replace", the existing Secret that is overwritten.
    over: Object = field(default_factory=dict, repr=False)


@dataclass(frozen=True)
class Restore:
    """Compares a backup with the cluster, and plans the writes that restore the backup."""

    backup: Objects
    cluster: Objects
    # Whether the CRDs are installed. Without them, Adapters and Peripherals are stored in Secrets,
    # from which the operator creates them later.
    has_crds: bool = True
    # The addresses of the devices and radios whose keys in the cluster may be replaced.
    replaced: Collection[str] = ()
    # The word that begins the description of a step that creates a key.
    verb: str = "Restore"
    # The addresses of the devices that were unpaired after the backup. They return blocked.
    unpaired: Collection[str] = ()

    def plan(self) -> list[Write | str]:
        """Return the writes that restore the backup to the cluster, in the order in which they run.

        Nothing is written yet. The strings among the steps are notes for the user about what is not
        restored, such as a key that differs from the key in the cluster.
        """
        return [
            *self._secrets("identity"),
            *(entry for kind in ("Peripheral", "Adapter") for entry in self._objects(kind)),
            *self._secrets("spec", "held", "bond"),
            *(
                f"{device} is restored as blocked, because it was removed after the backup. If you"
                f" still have the device, run: kubectl bluetooth unblock {device}"
                for device in sorted(self.unpaired)
            ),
        ]

    def _objects(self, kind: str) -> Iterator[Write | str]:
        """Yield the steps and notes that restore all Adapters or all Peripherals of the backup."""
        is_radio = kind == "Adapter"
        saved, present = (
            objects.adapters if is_radio else objects.peripherals
            for objects in (self.backup, self.cluster)
        )
        for name, original in sorted(saved.items()):
            item = original
            secret = self.cluster.secrets.get(f"bluetooth-bond-{name}")
            is_blocked = name not in present and stored_keys.is_blocked(None, secret)
            is_blocked_since = is_blocked and not stored_keys.is_blocked(item, None)
            if not is_radio and (is_blocked_since or name in self.unpaired):
                spec = {field: value for field, value in item["spec"].items() if value is not True}
                item = {**item, "spec": spec | {"trusted": False}}
            if not is_radio and (kept := self._withheld(name)):
                spec = {field: value for field, value in item["spec"].items() if field not in kept}
                item = {**item, "spec": spec}
                yield (
                    f"{name} was changed after the backup, so it does not get {_listed(kept, '')}."
                    f" To set that, run: kubectl edit peripheral {name}"
                )
            waiting = _spec_secret(item)
            left = self.cluster.secrets.get(waiting["metadata"]["name"])
            if self.has_crds:
                yield from _object(item, present.get(name))
                if left is not None:
                    yield Write(f"Delete the waiting settings of {name}", "delete", left)
            elif left is None or left["data"] != waiting["data"]:
                text = f"Leave the settings of {name} for the operator, which is not installed yet"
                text += _listed(item["spec"], ": ")
                yield Write(text, "patch" if left else "create", waiting)

    def _withheld(self, device: str) -> Object:
        """Return the saved fields that would give access which a user may have taken away since.

        A Peripheral that the operator has created from the same key, and that nobody has edited,
        has only the defaults. It gets all fields of the backup.
        """
        present = self.cluster.peripherals.get(device)
        if present is None:
            return {}
        saved = self.backup.peripherals[device]
        saved_key = self.backup.secrets.get(f"bluetooth-bond-{device}")
        present_key = self.cluster.secrets.get(f"bluetooth-bond-{device}")
        is_edited = present["metadata"].get("generation", 1) > 1
        is_paired_again = saved_key and present_key and not has_same_key(saved_key, present_key)
        was_trusted = not stored_keys.is_blocked(saved, None)
        is_blocked_since = was_trusted and stored_keys.is_blocked(present, None)
        if not (is_edited or is_paired_again or is_blocked_since):
            return {}
        spec = present.get("spec") or {}
        return {
            field: value
            for field, value in saved["spec"].items()
            if field not in _PREFERENCES and value and spec.get(field) != value
        }

    def _secrets(self, *roles: str) -> Iterator[Write | str]:
        """Yield the steps and notes that restore the backup's Secrets of these `roles`, in order.

        A role says what a Secret stores, such as "bond" or "identity"; see `stored_keys.role`.
        """
        for role in roles:
            for name, secret in sorted(self.backup.secrets.items()):
                if stored_keys.role(name) == role:
                    yield from self._secret(name, secret)

    def _secret(self, name: str, secret: Object) -> Iterator[Write | str]:
        """Yield the steps that restore one Secret of the backup, or a note that says why it is not.

        A missing Secret is created. A different key in the cluster is replaced only if the user has
        asked for that. A device that is blocked in the backup or in the cluster stays blocked.
        """
        role = stored_keys.role(name)
        address = stored_keys.address(name)
        what = _WHAT[role].format(address)
        present = self.cluster.secrets.get(name)
        known = self.cluster.peripherals.get(address)
        saved = self.backup.peripherals.get(address)
        if known is not None and "deletionTimestamp" in known["metadata"]:
            yield f"{address} is being unpaired. To restore it, run this command again afterwards."
            return
        if role == "spec" and (known or address in (*self.cluster.adapters, *self.unpaired)):
            return
        if role in ("bond", "held") and address in self.unpaired:
            secret = stored_keys.annotated(secret, {BLOCKED: "true"})
        elif role == "bond" and stored_keys.is_blocked(saved, secret):
            secret = stored_keys.annotated(secret, {BLOCKED: "true"})
            if known is not None and saved is None and not stored_keys.is_blocked(known, None):
                yield Write(f"Block {address}", "patch", _with_spec(known, {"trusted": False}))
        elif role == "bond" and stored_keys.is_blocked(known, present):
            # The Secret that is replaced may be the only record of the block.
            secret = stored_keys.annotated(secret, {BLOCKED: "true"})
        if present is None:
            yield Write(f"{self.verb} {what}", "create", secret)
        elif role in ("held", "spec") or has_same_key(secret, present):
            return
        else:
            yield self._other_key(name, secret, present)

    def _other_key(self, name: str, secret: Object, present: Object) -> Write | str:
        """Return the step that replaces a key with the different key of the backup, or a note."""
        address = stored_keys.address(name)
        what = _WHAT[stored_keys.role(name)].format(address)
        replacement = Replacement(present, secret, self.cluster.adapters)
        radios = replacement.radios("the backup's key")
        if address in self.replaced:
            text = f"REPLACE {what}, which the cluster then loses.{radios}".removesuffix(".")
            return Write(text, "replace", secret, present)
        note = f"The cluster keeps its own version of {what}, which differs.{radios}"
        if replacement.strands_device:
            return f"{note} So the device would stop working with the backup's key."
        return f"{note} To use the version in the backup, add --replace {address}."


def _object(saved: Object, present: Object | None) -> Iterator[Write | str]:
    """Yield the step that creates or updates an Adapter or a Peripheral from its backup.

    The fields of the saved spec overwrite the present values, except that a blocked device stays
    blocked, and a reserved device keeps its namespace. Both yield a note. Labels and annotations
    are only added. No step is yielded if nothing differs.
    """
    kind = saved["kind"]
    name = saved["metadata"]["name"]
    if present is None:
        yield Write(f"Create {kind} {name}{_listed(saved['spec'], ' with ')}", "create", saved)
        return
    spec = present.get("spec") or {}
    changed = {field: value for field, value in saved["spec"].items() if spec.get(field) != value}
    if changed.get("trusted") and stored_keys.is_blocked(present, None):
        del changed["trusted"]
        yield f"{name} stays blocked, although the backup trusts it."
    if RESERVED_FOR in changed and (owner := spec.get(RESERVED_FOR)):
        del changed[RESERVED_FOR]
        yield f"{name} stays reserved for the namespace {owner}, unlike in the backup."
    metadata = {}
    for part in ("labels", "annotations"):
        own = stored_keys.marks(present, part)
        if stored_keys.marks(saved, part).get(SAVED_FROM, "") == present["metadata"].get("uid"):
            # The Adapter from which the backup was saved is recognised without the annotation.
            own[SAVED_FROM] = ""
        if new := {
            key: text for key, text in stored_keys.marks(saved, part).items() if key not in own
        }:
            metadata[part] = new
    if changed or metadata:
        body = _with_spec(saved, changed)
        body["metadata"] |= metadata
        yield Write(f"Update {kind} {name}{_listed(changed, ': ')}", "patch", body)


def _with_spec(item: Object, spec: Object) -> Object:
    """Return a merge patch that sets these fields in the spec of an object."""
    kind = {name: item[name] for name in ("apiVersion", "kind")}
    return {**kind, "metadata": {"name": item["metadata"]["name"]}, "spec": spec}


def _listed(spec: Object, before: str) -> str:
    """Return `before` and a spec's fields as name=value, or an empty string for an empty spec."""
    shown = (f"{name}={json.dumps(value, ensure_ascii=False)}" for name, value in spec.items())
    return before + readable(", ".join(shown)) if spec else ""


def _spec_secret(item: Object) -> Object:
    """Return a Secret with an Adapter or a Peripheral as JSON, for the operator to create later.

    This is needed while the CRDs are missing. The plugin does not install them itself, because Helm
    would refuse CRDs that the plugin has created.
    """
    prefix = "identity" if item["kind"] == "Adapter" else "bond"
    name = f"bluetooth-{prefix}-{item['metadata']['name']}-spec"
    content = base64.b64encode(json.dumps(item, sort_keys=True).encode()).decode()
    return stored_keys.new_secret(name, {}, {"object": content})
