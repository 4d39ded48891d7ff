"""Imitate a kill of the driver right after `prepare` has made its last change to the hardware.

The driver runs in the process of the tests, so it cannot really be killed. Instead, the state of
the hardware and the node's files are copied each time that the driver is about to change a file.
Afterwards the files are set back to the first copy in which the hardware had its final state. A
driver that records a change only after making it has then lost that record, as it would in a kill.
"""

from __future__ import annotations

import contextlib
import functools
import os
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

Files = dict[Path, bytes]


class FileHistory:
    """The states of the hardware and of the files below `root`, before each change of a file."""

    def __init__(self, root: Path, hardware: Callable[[], object]) -> None:
        self._root = root
        self._hardware = hardware
        self._states: list[tuple[object, Files]] = []

    @property
    def is_empty(self) -> bool:
        """Whether this process has not changed any file below `root` during the recording."""
        return not self._states

    @contextlib.contextmanager
    def recording(self) -> Iterator[None]:
        """Record the states until the `with` block ends."""
        _install_audit_hook()
        _recording.append(self)
        try:
            yield
        finally:
            _recording.remove(self)

    def go_back_to(self, hardware: object) -> None:
        """Restore the files as they were when the hardware first had this state."""
        current = self._files()
        earlier = next((files for state, files in self._states if state == hardware), current)
        for path in current.keys() - earlier.keys():
            path.unlink()
        for path, content in earlier.items():
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(content)

    def before_change(self, path: Path) -> None:
        """Copy the current state, if `path` is below `root`."""
        if path.is_relative_to(self._root):
            self._states.append((self._hardware(), self._files()))

    def _files(self) -> Files:
        files = {}
        for path in self._root.rglob("*"):
            # Another thread of the driver can delete a file at any time.
            with contextlib.suppress(FileNotFoundError):
                if path.is_file():
                    files[path] = path.read_bytes()
        return files


_recording: list[FileHistory] = []


@functools.cache
def _install_audit_hook() -> None:
    # An audit hook cannot be removed, so one hook serves all recordings.
    sys.addaudithook(_on_audit_event)


def _on_audit_event(event: str, arguments: tuple[Any, ...]) -> None:
    if not _recording or not _changes_a_file(event, arguments):
        return
    if isinstance(arguments[0], (str, bytes, os.PathLike)):
        for history in tuple(_recording):
            history.before_change(Path(os.fsdecode(arguments[0])))


def _changes_a_file(event: str, arguments: tuple[Any, ...]) -> bool:
    if event == "open":
        return bool(arguments[2] & (os.O_WRONLY | os.O_RDWR))
    return event in ("os.rename", "os.remove")
