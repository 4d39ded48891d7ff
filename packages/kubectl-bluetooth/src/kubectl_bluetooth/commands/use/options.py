"""The command line options of `kubectl bluetooth use`."""

from __future__ import annotations

from dataclasses import dataclass, field

from ...model.claims.selection import RESET, SETTINGS, Selection
from ...model.workloads import Workload

DEFAULT_TIMEOUT = 120


@dataclass(frozen=True)
class Options:
    """The command line options of `kubectl bluetooth use`. `timeout` is in seconds."""

    workload: str
    selection: Selection = field(default_factory=Selection)
    # The settings of the selection that the command line names even if it gives their default, as
    # in `--class bluetooth-input`.
    stated: frozenset[str] = frozenset()
    reset_options: bool = False
    container: str = ""
    screen: str | None = None
    undo: bool = False
    dry_run: bool = False
    force: bool = False
    output: str = ""
    timeout: int = DEFAULT_TIMEOUT
    page_only: bool = False
    remove_mounts: bool = False

    @property
    def named_settings(self) -> list[str]:
        """The settings of the selection that the command line names."""
        return [name for name in SETTINGS if name in (*self.stated, *self.selection.settings)]

    @property
    def is_only_for_screen(self) -> bool:
        """Whether the command line names a screen, and says nothing about controllers or pods."""
        others = (self.stated, self.reset_options, self.container, self.remove_mounts)
        return bool(self.screen) and self.selection == Selection() and not any(others)

    def command(self, workload: Workload, container: str) -> str:
        """Return the command line that repeats this call of `use` for a specific container."""
        defaults = [name for name in self.named_settings if name not in self.selection.settings]
        words = self.selection.words_for(defaults)
        flags = {
            RESET: self.reset_options,
            "--remove-mounts": self.remove_mounts,
            "--force": self.force,
            "--dry-run": self.dry_run,
        }
        words += (flag for flag, is_given in flags.items() if is_given)
        if self.screen:
            words += ["--screen", self.screen]
        if self.timeout != DEFAULT_TIMEOUT:
            words += ["--timeout", str(self.timeout)]
        if self.output:
            words += ["-o", self.output]
        return self.selection.command(workload, *words, "--container", container)
