"""Plans the writes of a restore by comparing a backup with the cluster's current objects.

The plan contains only what still differs, so an interrupted restore can simply be run again.
`settings_merge` decides which fields of an existing object a backup may overwrite.

The order of the writes matters while the operator is running. The operator creates a new identity
key when it sees `spec.privacy` on an Adapter, so identity keys are written before Adapters. It lets
a device connect as soon as it sees the device's key, so Peripherals, which can block a device, are
written before bonds.
"""

from __future__ import annotations

import base64
import json
import shlex
from collections.abc import Collection, Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cached_property
from typing import Literal

from ...cluster import stored_keys
from ...cluster.kubectl import Object
from ...cluster.stored_keys import BLOCKED, RESTORED, Objects, marks
from ...model.text import readable
from .key_comparison import has_same_key
from .replacement import Replacement
from .settings_merge import SAVED_FROM, is_saved_from, merged, settings

_WHAT = {
    "bond": "the key of {}",
    "held": "the held key of {}",
    "identity": "the identity key of radio {}",
    "spec": "the settings of {}",
}
# The fields of a Peripheral that let a USB device speak for the device, or let the device type on
# the node.
_ACCESS = ("useCable", "sharedWithNode")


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
    # Whether `backup` contains the objects of an import. Its settings are a user's decisions, which
    # no later restore overwrites.
    is_import: bool = False
    # The addresses of the devices that may have been unpaired since. They return blocked.
    unpaired: Collection[str] = ()

    def plan(self) -> list[Write | str]:
        """Return the writes that restore the backup to the cluster, in the order in which they run.

        Nothing is written yet. The strings among the steps are notes for the user about what is not
        restored, such as a key that differs from the key in the cluster.
        """
        peripherals = self.cluster.peripherals | self._devices
        return [
            *self._secrets("identity"),
            *(entry for kind in ("Peripheral", "Adapter") for entry in self._objects(kind)),
            *self._secrets("spec", "held", "bond"),
            *(
                f"{device} is restored as blocked, because this cluster lacks it, so it may have"
                f" been unpaired. {stored_keys.advice_to_unblock(device, peripherals)}"
                for device in sorted(self.unpaired)
            ),
        ]

    def _objects(self, kind: str) -> Iterator[Write | str]:
        """Yield the steps and notes that restore all Adapters or all Peripherals of the backup."""
        is_radio = kind == "Adapter"
        items, existing = (
            objects.adapters if is_radio else objects.peripherals
            for objects in (self.backup, self.cluster)
        )
        for name, saved in sorted(items.items()):
            item = self._radio(saved) if is_radio else self._devices[name]
            waiting = _spec_secret(item)
            left = self.cluster.secrets.get(waiting["metadata"]["name"])
            if name in existing:
                yield from update(saved, existing[name], item)
            else:
                yield from _left_out(saved, self._present(saved), item)
            if self.has_crds:
                if name not in existing:
                    text = f"Create {kind} {name}{_listed(item['spec'], ' with ')}"
                    yield Write(text, "create", item)
                if left is not None:
                    yield Write(f"Delete the waiting settings of {name}", "delete", left)
            elif left is None or left["data"] != waiting["data"]:
                text = f"Leave the settings of {name} for the operator, which is not installed yet"
                text += _listed(item["spec"], ": ")
                yield Write(text, "patch" if left else "create", waiting)

    def _present(self, saved: Object) -> Object:
        """Return the cluster's version of an object, or the one that the operator would create."""
        name = saved["metadata"]["name"]
        existing = self.cluster.adapters if saved["kind"] == "Adapter" else self.cluster.peripherals
        if name in existing:
            return existing[name]
        waiting: Object = {"metadata": {}, "spec": {}}
        with suppress(KeyError, ValueError):
            left = self.cluster.secrets[_spec_secret(saved)["metadata"]["name"]]
            waiting |= json.loads(base64.b64decode(left["data"]["object"]))
        key = self.cluster.secrets.get(f"bluetooth-bond-{name}")
        return waiting | {"spec": waiting["spec"] | stored_keys.restrictions(None, key)}

    def _radio(self, saved: Object) -> Object:
        """Return an Adapter of the backup as it is after the restore."""
        return saved if self.is_import else merged(saved, self._present(saved))

    @cached_property
    def _devices(self) -> dict[str, Object]:
        """The Peripherals of the backup as they are after the restore, indexed by name.

        A device does not get a name that a user has given to another device since the backup,
        because a claim that selects this name could then get either device.
        """
        saved = self.backup.peripherals
        if self.is_import:
            return saved
        devices = {name: self._device(name) for name in saved}
        taken = [
            alias
            for name, item in (self.cluster.peripherals | devices).items()
            if (alias := settings(item).get("alias")) != settings(saved.get(name, {})).get("alias")
        ]
        return devices | {
            name: self._device(name, "alias")
            for name, item in saved.items()
            if (alias := settings(item).get("alias")) and alias in taken
        }

    def _device(self, name: str, *fields: str) -> Object:
        """Return a Peripheral of the backup as it is after the restore. `fields` stay unchanged.

        Some decisions are not edits of a Peripheral, and only the keys show them.
        """
        saved = self.backup.peripherals[name]
        present = self._present(saved)
        if name in self.unpaired:
            present = present | {"spec": {"trusted": False}}
        saved_key = self.backup.secrets.get(f"bluetooth-bond-{name}")
        present_key = self.cluster.secrets.get(f"bluetooth-bond-{name}")
        differs = saved_key and present_key and not has_same_key(saved_key, present_key)
        is_paired_again = differs and name not in self.replaced
        is_blocked = stored_keys.is_blocked(present, None)
        is_blocked_since = is_blocked and not stored_keys.is_blocked(saved, None)
        kept = set(fields)
        if is_paired_again or is_blocked_since or name in self.unpaired:
            kept |= settings(saved).keys() & _ACCESS
        has_history = is_saved_from(saved, present) or RESTORED in marks(present, "annotations")
        if present_key and not has_history:
            # The key repeats a sharing or a reservation, so it shows that a user has ended one,
            # even if the Peripheral was created again since. A new pairing ends both.
            recorded = stored_keys.restrictions(saved if is_paired_again else None, saved_key)
            kept |= recorded.keys() - stored_keys.restrictions(None, present_key).keys()
        return merged(saved, present, kept)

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
        if known is not None and "deletionTimestamp" in known["metadata"]:
            yield f"{address} is being unpaired. To restore it, run this command again afterwards."
            return
        if role == "spec" and (known or address in (*self.cluster.adapters, *self.unpaired)):
            return
        if role in ("bond", "held") and address in self.unpaired:
            secret = stored_keys.annotated(secret, {BLOCKED: "true"})
        is_same = present and (role in ("held", "spec") or has_same_key(secret, present))
        if role == "bond":
            spec = stored_keys.with_arriving_key(secret, known, present)
            if address in self._devices:
                spec = stored_keys.restrictions(self._devices[address], None)
            elif known and spec != stored_keys.restrictions(known, None):
                text = f"Block {address}, because its saved key is marked as blocked"
                yield Write(text, "patch", _with_spec(known, {"trusted": False}))
            secret = stored_keys.restricted(secret, spec)
            stays = is_same or address not in self.replaced
            # Without a Peripheral, the operator takes the restrictions from the key.
            if present and stays and not known and spec != stored_keys.restrictions(None, present):
                text = f"Update the settings that are kept with {what}{_listed(spec, ': ')}"
                yield Write(text, "patch", stored_keys.restriction_patch(present, spec))
        if present is None:
            yield Write(f"{'Import' if self.is_import else 'Restore'} {what}", "create", secret)
        elif not is_same:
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


def update(saved: Object, present: Object, desired: Object) -> Iterator[Write | str]:
    """Yield the step that turns an Adapter or a Peripheral into `desired`, and notes about it.

    `saved` is the object in the backup. Labels and annotations are only added. No step is yielded
    if nothing differs.
    """
    name = saved["metadata"]["name"]
    changed = _changes(present, desired)
    blocks = stored_keys.is_blocked(desired, None) and not stored_keys.is_blocked(present, None)
    if blocks:
        changed["trusted"] = False
    is_from_elsewhere = SAVED_FROM in marks(saved, "annotations") and not is_saved_from(
        saved, present
    )
    metadata = {}
    for part in ("labels", "annotations"):
        own = marks(present, part)
        wanted = marks(desired, part)
        if not is_from_elsewhere:
            # The Adapter from which the backup was saved is recognised without the annotation.
            wanted.pop(SAVED_FROM, None)
        if not (changed or is_from_elsewhere or RESTORED in own):
            # A restore into the unchanged cluster writes nothing.
            wanted.pop(RESTORED, None)
        elif own.get(RESTORED) != wanted.get(RESTORED):
            own.pop(RESTORED, None)
        if new := {key: text for key, text in wanted.items() if key not in own}:
            metadata[part] = new
    if changed or metadata:
        body = _with_spec(saved, changed)
        body["metadata"] |= metadata
        yield Write(f"Update {saved['kind']} {name}{_listed(changed, ': ')}", "patch", body)
    if blocks:
        yield (
            f"{name} gets blocked, because the backup blocks it. To use it, run: kubectl bluetooth"
            f" unblock {name}"
        )
    yield from _left_out(saved, present, desired)


def _left_out(saved: Object, present: Object, desired: Object) -> Iterator[str]:
    """Yield notes about the settings in a backup that an Adapter or a Peripheral does not get."""
    name = saved["metadata"]["name"]
    if stored_keys.is_blocked(present, None) and not stored_keys.is_blocked(saved, None):
        yield f"{name} stays blocked, although the backup trusts it."
    if missing := _changes(desired, saved):
        kind = saved["kind"].lower()
        patch = shlex.quote(json.dumps({"spec": missing}))
        yield (
            f"{name} does not get {_listed(missing, '')}, because that could undo a later decision."
            f" To set that, run: kubectl patch {kind} {name} --type merge -p {patch}"
        )


def _changes(before: Object, after: Object) -> Object:
    """Return the merge patch from the settings of one object to the settings of another."""
    old = settings(before)
    new = settings(after)
    return {name: new.get(name) for name in new | old if new.get(name) != old.get(name)}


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
