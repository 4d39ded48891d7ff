"""The folder of a running control plane, which the next start deletes if its owner was killed.

The owner holds a lock on the folder. The kernel releases the lock when the owner ends, so an
unlocked folder is stale.
"""

from __future__ import annotations

import fcntl
import os
import pwd
import shutil
import tempfile
from dataclasses import dataclass
from pathlib import Path

_PREFIX = "bluetooth-cluster-"
_LOCK = "lock"
# The path of a unix socket is limited to 108 bytes (unix(7)). The longest socket name here takes
# 16.
_LONGEST_FOLDER = 90


@dataclass(frozen=True)
class Account:
    """The user and group that the components run as."""

    uid: int
    gid: int


def component_account() -> Account | None:
    """Return the account `nobody` if this process runs as root, otherwise None."""
    if os.geteuid() != 0:
        return None
    nobody = pwd.getpwnam("nobody")
    return Account(nobody.pw_uid, nobody.pw_gid)


class RunDirectory:
    """A new private folder, locked until `remove` or `release`."""

    def __init__(self, account: Account | None) -> None:
        self._account = account
        # Lock the folder before it gets a name that `delete_stale` looks for.
        draft = Path(tempfile.mkdtemp(prefix=f".{_PREFIX}"))
        self._lock = os.open(draft / _LOCK, os.O_RDWR | os.O_CREAT, 0o600)
        fcntl.flock(self._lock, fcntl.LOCK_EX)
        self.path = draft.parent / draft.name.removeprefix(".")
        draft.rename(self.path)
        if len(os.fsencode(self.path)) > _LONGEST_FOLDER:
            self.remove()
            raise OSError(
                f"{self.path} is too long for a unix socket; set TMPDIR to a shorter path"
            )

    def change_owner(self) -> None:
        """Give all files in the folder to the account that the components run as."""
        if self._account is None:
            return
        for path in (self.path, *self.path.rglob("*")):
            os.chown(path, self._account.uid, self._account.gid, follow_symlinks=False)

    def release(self) -> None:
        """Unlock the folder. It can be read until the next `delete_stale`."""
        if self._lock >= 0:
            os.close(self._lock)
            self._lock = -1

    def remove(self) -> None:
        """Delete the folder."""
        shutil.rmtree(self.path, ignore_errors=True)
        self.release()


def delete_stale(account: Account | None) -> list[Path]:
    """Delete the folders that no process has locked, and return their paths."""
    owners = {os.geteuid()} | ({account.uid} if account else set())
    removed = []
    for folder in Path(tempfile.gettempdir()).glob(f"{_PREFIX}*"):
        if _is_stale(folder, owners):
            shutil.rmtree(folder, ignore_errors=True)
            removed.append(folder)
    return removed


def _is_stale(folder: Path, owners: set[int]) -> bool:
    try:
        if folder.lstat().st_uid not in owners:
            return False
        lock = os.open(folder / _LOCK, os.O_RDWR | os.O_NOFOLLOW | os.O_NONBLOCK)
    except OSError:
        return False
    try:
        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    finally:
        os.close(lock)
    return True
