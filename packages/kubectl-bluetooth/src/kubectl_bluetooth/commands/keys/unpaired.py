"""Tells which devices of a backup may have been unpaired in the cluster into which it is restored.

An unpairing leaves no record. So a device counts as unpaired if the cluster has neither its key nor
its Peripheral, although the backup is related to the cluster. For example, a backup of Monday is
restored on Friday into the same cluster, which has lost one gamepad meanwhile. A new cluster lacks
that gamepad too, but it has never had it. The result is a suspicion: a cluster that has got only an
older backup looks the same.

The Adapters tell the two clusters apart, because they outlast every unpairing. Each Adapter in a
backup is annotated with its UID. A restore copies that annotation after it has written the
Peripherals, so a cluster into which the backup was once restored is recognised too.
"""

from __future__ import annotations

from ...cluster import stored_keys
from ...cluster.stored_keys import FIRST_PAIRED, RADIO, Objects, marks
from .key_comparison import has_same_key
from .settings_merge import SAVED_FROM


def unpaired_devices(backup: Objects, cluster: Objects) -> set[str]:
    """Return the addresses of the backup's devices that this cluster lacks, but may have had."""
    missing = _devices(backup) - _devices(cluster)
    if _shares_a_key(backup, cluster):
        return missing
    if not _origins(backup):
        return {device for device in missing if _was_paired_here(device, backup, cluster)}
    uids = {adapter["metadata"].get("uid") for adapter in cluster.adapters.values()}
    if _origins(backup) & (uids | _origins(cluster)):
        # A key without a Peripheral can come from the namespace of an earlier installation.
        return missing & backup.peripherals.keys()
    return set()


def _devices(objects: Objects) -> set[str]:
    """Return the addresses of the devices with a Peripheral, waiting settings or a key in use."""
    return set(objects.peripherals) | {
        stored_keys.address(name)
        for name in objects.secrets
        if name.startswith("bluetooth-bond-") and stored_keys.role(name) in ("bond", "spec")
    }


def _origins(objects: Objects) -> set[str]:
    """Return the UIDs of the Adapters from which these Adapters were saved."""
    annotations = (marks(adapter, "annotations") for adapter in objects.adapters.values())
    return {known[SAVED_FROM] for known in annotations if SAVED_FROM in known}


def _shares_a_key(backup: Objects, cluster: Objects) -> bool:
    """Return whether the cluster stores a device's key that it can only share with its own backup.

    This recognises a cluster whose Adapters were created again. A new cluster can get an imported
    key from the node's disk, so such a key counts only if the backup names no origin.
    """
    return any(
        stored_keys.role(name) == "bond"
        and name in backup.secrets
        and has_same_key(backup.secrets[name], present)
        and (FIRST_PAIRED in marks(present, "annotations") or not _origins(backup))
        for name, present in cluster.secrets.items()
    )


def _was_paired_here(device: str, backup: Objects, cluster: Objects) -> bool:
    """Return whether the cluster already had the device's radio when the device was first paired.

    This recognises the cluster of a backup that names no origin, as those before 0.7.0.
    """
    secret = backup.secrets.get(f"bluetooth-bond-{device}")
    if secret is None:
        return False
    adapter = cluster.adapters.get(marks(secret, "labels").get(RADIO, ""), {})
    created_at = adapter.get("metadata", {}).get("creationTimestamp")
    # The API server writes all times in UTC and in one format, so they sort as text.
    return bool(created_at and created_at < marks(secret, "annotations").get(FIRST_PAIRED, ""))
