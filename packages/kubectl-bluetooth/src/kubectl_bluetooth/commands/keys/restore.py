"""`kubectl bluetooth restore`: show what a backup adds to the cluster, and write that."""

from __future__ import annotations

from collections.abc import Sequence

from ...cluster import stored_keys
from ...cluster.kubectl import Kubectl
from ...model.names import name_of
from ...problem import USAGE, Problem
from ...terminal import Terminal
from . import backup_files
from .restore_plan import Restore
from .target import Target
from .unpaired import unpaired_devices

_MOST_NOTES = 20  # about ignored objects


def restore(
    kubectl: Kubectl,
    terminal: Terminal,
    files: Sequence[str],
    *,
    replace: Sequence[str],
    dry_run: bool,
    yes: bool,
) -> int:
    """Write the keys and settings in backup files to the cluster. Return the exit status.

    The plan is printed first, and the user has to confirm it unless `yes` is set. If the cluster
    stores a different key than the backup, that key is replaced only if the address of its device
    or radio is in `replace`.
    """
    terminal.wait()
    backup, others = backup_files.read(files)
    replaced = {name_of(address) for address in replace}
    if unknown := ", ".join(sorted(replaced - set(map(stored_keys.address, backup.secrets)))):
        raise Problem(f"The backup has no key of {unknown}.", USAGE)
    target = Target.read(kubectl)
    unpaired = unpaired_devices(backup, target.objects)
    work = Restore(backup, target.objects, target.has_crds, replaced, unpaired=unpaired)
    plan = [*work.plan(), *_notes(work, others)]
    return target.write(terminal, plan, "Restore", dry_run=dry_run, yes=yes)


def _notes(work: Restore, others: Sequence[str]) -> list[str]:
    """Return the remarks that are printed below the plan of a restore.

    They name the objects in the backup that are ignored (`others`) and the encryption keys that the
    nodes need. They also say that a replaced identity key takes effect only after bluetoothd has
    restarted.
    """
    named = others[:_MOST_NOTES]
    notes = [f"Left out, because it is not part of a pairing: {other}." for other in named]
    if len(others) > len(named):
        notes.append(f"Left out in all: {len(others)} objects.")
    secrets = work.backup.secrets
    names = {
        stored_keys.marks(secret, "labels").get(stored_keys.KEY, "") for secret in secrets.values()
    }
    if needed := ", ".join(sorted(names - {""})):
        notes.append(
            f"The nodes need these keys in their key file: {needed}. See docs/how-to/encryption.md."
        )
    if any(
        stored_keys.role(name) == "identity" and stored_keys.address(name) in work.replaced
        for name in secrets
    ):
        notes.append("A replaced identity key is used once bluetoothd has been restarted.")
    return notes
