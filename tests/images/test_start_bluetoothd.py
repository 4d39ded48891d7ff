"""When the entry point of bluetoothd's image refuses to start bluetoothd, and how it says so."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

import pytest

from harness.containers.sandbox import Pod, missing

REASON = missing("unshare", "setpriv", "gcc")
pytestmark = pytest.mark.skipif(bool(REASON), reason=REASON)

# Lines of input.conf -> the start of the reason.
REFUSED = {
    "ClassicBondedOnly=false": 'has the line "ClassicBondedOnly=false". Set ClassicBondedOnly to true',
    "ClassicBondedOnly=": 'has the line "ClassicBondedOnly=". ',
    "ClassicBondedOnly=yes": 'has the line "ClassicBondedOnly=yes". ',
    " ClassicBondedOnly = true false": 'has the line " ClassicBondedOnly = true false". ',
    "ClassicBondedOnly=true\nClassicBondedOnly=false": 'has the line "ClassicBondedOnly=false". ',
    "UserspaceHID=false": 'has the line "UserspaceHID=false". Set UserspaceHID to true',
    "UserspaceHID=persist": 'has the line "UserspaceHID=persist". ',
}
# These settings pass, so that the next check fails: /dev/uhid is missing.
ACCEPTED = [
    "",
    "ClassicBondedOnly = true ",
    "#ClassicBondedOnly=false",
    "UserspaceHID=true",
    "IdleTimeout=30",
]


def refusal(folder: Path, settings: str) -> str:
    """Return why start-bluetoothd refuses these settings on a node without /dev/uhid."""
    (folder / "etc/bluetooth").mkdir(parents=True)
    (folder / "etc/bluetooth/input.conf").write_text(f"[General]\n{settings}\n")
    pod = Pod.create(folder, folder / "etc")
    without_uhid = "mount -t tmpfs tmpfs /dev && exec start-bluetoothd"
    # The capability is needed for the mount.
    command = pod.command("sh", "-c", without_uhid, capabilities=("sys_admin",))
    environment = {**os.environ, "REFUSED_SECONDS": "0"}
    result = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
    assert result.returncode == 1
    reason = (pod.bus / "refused").read_text()
    assert result.stderr == reason
    assert reason.count("\n") == 1
    return reason


@pytest.mark.parametrize(("settings", "expected"), REFUSED.items(), ids=REFUSED)
def test_other_settings_are_refused(tmp_path: Path, settings: str, expected: str) -> None:
    reason = refusal(tmp_path, settings)
    assert reason.startswith(f"bluetoothd was not started: /etc/bluetooth/input.conf {expected}")


@pytest.mark.parametrize("settings", ACCEPTED)
def test_a_node_without_uhid_is_refused_after_the_settings(tmp_path: Path, settings: str) -> None:
    expected = '/dev/uhid is missing. Run "modprobe uhid" on this node.'
    assert refusal(tmp_path, settings) == f"bluetoothd was not started: {expected}\n"
