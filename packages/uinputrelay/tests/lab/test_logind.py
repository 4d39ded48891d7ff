"""logind turns a host off when a power key is pressed. It ignores the keys of containers."""

from __future__ import annotations

import re
import subprocess
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

import pytest
from inputid import codes
from uinputrelay import Snapshot
from uinputrelay._mirrors.udevrule import UdevRule

from .devices import OTHER, SYN, Bench, Event, Plug, Read, desired, key

if TYPE_CHECKING:
    from harness.bluetooth.radio import Bus
    from harness.vm.daemon import Daemon

pytestmark = pytest.mark.lab
# The kernel's names of the keys, and those that logind logs (src/login/logind-button.c).
KEYS = {codes.KEY_POWER: "Power", codes.KEY_SLEEP: "Suspend", codes.KEY_SUSPEND: "Hibernate"}
REMOTE = Snapshot("Remote", 5, 1, 2, 3, types={0: (), 1: (*range(1, 40), *KEYS)})
BUTTON = Snapshot("Button of the host", 3, 1, 2, 3, types={codes.EV_KEY: (codes.KEY_RESTART,)})


@pytest.fixture
def logind(logs: Path, system_bus: Bus) -> Iterator[Daemon]:
    """The real logind. It cannot turn the guest off, because process 1 is not systemd."""
    from harness.vm.daemon import Daemon

    Path("/run/systemd").mkdir(exist_ok=True)
    daemon = Daemon("logind", ["/usr/lib/systemd/systemd-logind"], logs)
    daemon.launch({"SYSTEMD_LOG_TARGET": "console"})
    yield daemon
    daemon.stop()


def _uses(logind: Daemon, path: str | None) -> bool:
    return f"system buttons on {path} " in logind.output()


def _pressed(logind: Daemon) -> set[str]:
    return set(re.findall(r"(\w+) key pressed", logind.output()))


def _tap(code: int) -> list[Event]:
    return [key(code, 1), SYN, key(code, 0), SYN]


@pytest.mark.parametrize("hidden", [False, True], ids=["without the rule", "with the rule"])
def test_logind_reacts_to_the_power_keys_of_a_remote_only_without_the_udev_rule(
    bench: Bench, plug: Plug, read: Read, logind: Daemon, udev_rule: UdevRule, hidden: bool
) -> None:
    if hidden:
        udev_rule.install()
    remote = plug(REMOTE)
    bench.apply(replace(desired(REMOTE), exclusive=True))
    (node,) = bench.wait_connected()
    mirror = read(node.path or "")
    subprocess.run(["udevadm", "settle"], check=True)
    button = plug(BUTTON, OTHER)  # logind handles it after the remote
    logind.wait_until(lambda: _uses(logind, button.path), "button")
    assert _uses(logind, node.path) is not hidden
    presses = [event for code in KEYS for event in _tap(code)]
    remote.emit(*presses)
    bench.step_until_idle()
    assert mirror.events() == presses
    button.emit(*_tap(codes.KEY_RESTART))
    expected = {"Reboot", *(() if hidden else KEYS.values())}
    logind.wait_until(lambda: _pressed(logind) >= expected, "key press")
    assert _pressed(logind) == expected
