"""Files from which the probes of a container read the state of this process.

The script deploy/images/healthy reads them. The file ``ready`` exists while the process is ready,
and ``problem`` says why it is not. ``alive`` contains the uptime in seconds at the last report, and
not the time of day, which a Raspberry Pi learns only some time after it has started.
"""

from __future__ import annotations

import logging
from pathlib import Path

_log = logging.getLogger("uinputrelay")

DIRECTORY = Path("/run/health")
_UPTIME = Path("/proc/uptime")


class Health:
    """Writes the files for the container's probes, and logs each change of readiness.

    Nothing is written unless the directory exists. The files of an earlier process are removed.
    """

    def __init__(self, directory: Path = DIRECTORY) -> None:
        self._directory = directory
        self._problem: str | None = None
        for name in ("ready", "problem", "alive"):
            (directory / name).unlink(missing_ok=True)

    def report(self, problem: str = "") -> None:
        """Record that the process is alive, and that it is ready if there is no problem."""
        if problem != self._problem:
            self._problem = problem
            _log.info("not ready: %s" if problem else "ready%s", problem)
        if not self._directory.is_dir():
            return
        try:
            self._write("problem" if problem else "ready", problem)
            (self._directory / ("ready" if problem else "problem")).unlink(missing_ok=True)
            self._write("alive", _UPTIME.read_text().partition(".")[0])
        except OSError as error:
            _log.warning("cannot write the files for the probes: %s", error)

    def _write(self, name: str, text: str) -> None:
        """Replace a file atomically, so that a probe never reads half of it."""
        temporary = self._directory / f".{name}"
        temporary.write_text(f"{text}\n")
        temporary.replace(self._directory / name)
