"""The story of the demo: the commands of the README, as a user types them on another computer."""

from __future__ import annotations

import os
import shlex
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from demo import keys
from demo.cues import Cue
from demo.printer import StepPrinter
from demo.watch import DemoError
from harness.cluster.controlplane import ControlPlane
from harness.shared.terminal import Terminal
from tools.picture import screen_lines

GAME = "demo/game.yaml"
_COLUMNS = 110
# As long as a pairing window.
_SECONDS = 180.0
# The value of --controller -> the name that the user gives it, and the options of `use`.
_CHOICES = {"dualsense": ("Blue pad", "--players 4"), "remote": ("TV remote", "--preset kiosk")}
_PODS = "{range .items[*]}{.metadata.uid} {.status.containerStatuses[*].restartCount}{end}"


class Story:
    """The user at the terminal. `cue` lets the guest take a step, and returns when it is done."""

    def __init__(
        self, cluster: ControlPlane, steps: StepPrinter, cue: Callable[[Cue], None], controller: str
    ) -> None:
        self._cluster = cluster
        self._steps = steps
        self._cue = cue
        self._name, self._options = _CHOICES[controller]
        self._button = keys.BUTTONS[controller]["1"]

    def play(self) -> None:
        """Pair the controller, give it to the game, and press a button before and after a sleep."""
        self._cue(Cue.WAIT_FOR_RADIO)
        self._pair()
        self._use()
        self._press()
        self._sleep_and_press()

    def _pair(self) -> None:
        self._steps.step(
            "The user holds the pairing buttons, and chooses the controller from a list"
        )
        with self._typed("kubectl bluetooth pair") as terminal:
            terminal.expect("The window closes in")
            self._cue(Cue.ENTER_PAIRING_MODE)
            # The lab has one controller, so it is the first row below the table's heading.
            terminal.press(terminal.expect(r"HEARD (\w) ")[1])
            terminal.expect("Give it a name")
            terminal.press(f"{self._name}\n")
        self._cue(Cue.WAIT_FOR_DEVICE)

    def _use(self) -> None:
        self._steps.step(f"The user gives it to an unprivileged Deployment, {GAME}")
        with self._typed(f"kubectl bluetooth use deployment/game {self._options}") as terminal:
            terminal.expect(f"It has {self._name}")
        self._cue(Cue.WAIT_FOR_GAME)

    def _press(self) -> None:
        self._steps.step(f"The user presses {self._button}, and the pod reads it")
        self._cue(Cue.PRESS)
        self._steps.note("$ kubectl logs deployment/game")
        self._steps.note("\n".join(self._log()))

    def _sleep_and_press(self) -> None:
        pod = self._pod()
        known_lines = len(self._log())
        self._steps.step("The controller goes to sleep, and the pod keeps running")
        self._cue(Cue.SLEEP)
        # The guest has waited for the ResourceSlice, but the list shows the Peripheral.
        self._cluster.kubectl("wait", "peripherals", "--all", "--for=condition=Connected=false")
        with self._typed("kubectl bluetooth list") as terminal:
            terminal.expect(self._name)
        self._steps.step("The controller reconnects, and the same pod reads the next press")
        self._cue(Cue.WAKE)
        self._cue(Cue.PRESS)
        self._steps.note("$ kubectl logs deployment/game")
        self._steps.note("\n".join(self._log()[known_lines:]))
        if self._pod() != pod:
            raise DemoError("the game was restarted while its controller slept")

    def _pod(self) -> str:
        """Return the UID of the game's pod, and how often its container was restarted."""
        return self._cluster.kubectl("get", "pods", f"--output=jsonpath={_PODS}")

    def _log(self) -> list[str]:
        lines = self._cluster.kubectl("logs", "deployment/game").splitlines()
        # The kernel repeats a key that is held, with the value 2.
        return [line for line in lines if not line.endswith(f"{self._button} 2")]

    @contextmanager
    def _typed(self, command: str) -> Iterator[Terminal]:
        """Run a command on a terminal during the block, and print what remains on its screen."""
        self._steps.note(f"$ {command}")
        folders = (self._cluster.binaries, Path(sys.executable).parent, os.environ["PATH"])
        environment = {
            "PATH": os.pathsep.join(map(str, folders)),
            "HOME": str(self._cluster.path),
            "KUBECONFIG": str(self._cluster.kubeconfig),
        }
        words = shlex.split(command)
        with Terminal(*words, environment=environment, columns=_COLUMNS, timeout=_SECONDS) as shown:
            try:
                yield shown
                status = shown.finish()
            except AssertionError as error:  # `Terminal.expect` has waited in vain
                raise DemoError(f'"{command}" has not printed what was expected') from error
            finally:
                self._steps.note("\n".join(screen_lines(shown.text)))
        if status:
            raise DemoError(f'"{command}" ended with status {status}')
