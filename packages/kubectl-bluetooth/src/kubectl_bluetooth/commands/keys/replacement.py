"""Describes the replacement of a device's key with another key, for `restore` and `adopt`.

A key works only with the radio that it was made with. So neither command advises giving up the key
of a radio that is in use for the key of a radio that is gone.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from ...cluster.kubectl import Object
from ...cluster.stored_keys import RADIO, marks


@dataclass(frozen=True)
class Replacement:
    """The Secret of a key in the cluster, and the Secret of the key that would take its place."""

    present: Object
    new: Object
    # The cluster's Adapters, indexed by name.
    adapters: Mapping[str, Object]

    @property
    def strands_device(self) -> bool:
        """Whether a node has the radio of the present key, and none has that of the new key."""
        is_usable = has_radio(self.present, self.adapters)
        return is_usable and not has_radio(self.new, self.adapters)

    def radios(self, new_key: str) -> str:
        """Return a space and a sentence that names both radios, or nothing if they are the same.

        `new_key` is what the sentence calls the new key, such as "the held key".
        """
        if radio_of(self.present) == radio_of(self.new):
            return ""
        return (
            f" The cluster's key is for {self._radio(self.present)}, and {new_key} is for"
            f" {self._radio(self.new)}."
        )

    def _radio(self, secret: Object) -> str:
        words = f"radio {radio_of(secret)}"
        return words if has_radio(secret, self.adapters) else f"{words}, which no node has"


def radio_of(secret: Object) -> str:
    """Return the address of the radio that a device's key was made with."""
    return marks(secret, "labels").get(RADIO, "")


def has_radio(secret: Object, adapters: Mapping[str, Object]) -> bool:
    """Return whether an Adapter shows that the radio of a device's key is plugged into a node."""
    status = adapters.get(radio_of(secret), {}).get("status", {})
    reasons = {condition.get("reason") for condition in status.get("conditions", ())}
    return bool(status.get("node")) and "AdapterRemoved" not in reasons
