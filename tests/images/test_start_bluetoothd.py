"""When the entry point of bluetoothd's image refuses to start bluetoothd, and how it says so."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

import pytest

from harness.containers.sandbox import IMAGE, Pod, missing

REASON = missing("unshare", "setpriv", "gcc")
pytestmark = pytest.mark.skipif(bool(REASON), reason=REASON)


REFUSALS = {
    "mount -t tmpfs tmpfs /dev": '/dev/uhid is missing. Run "modprobe uhid" on this node.',
    "mount -t tmpfs tmpfs /var/lib && mount -t tmpfs tmpfs /mnt && touch /mnt/null /mnt/uhid"
    " && mount --bind /dev/null /mnt/uhid && mount --rbind /mnt /dev": (
        "the operator has written no settings. Use the images of one release for both containers."
    ),
}


@pytest.mark.parametrize(("node", "reason"), REFUSALS.items(), ids=["uhid", "settings"])
def test_the_reason_is_printed_and_left_for_the_operator(tmp_path: Path, node, reason) -> None:
    pod = Pod.create(tmp_path)
    # The capability is needed for the mounts.
    command = pod.command(
        "sh", "-c", f"{node} && exec start-bluetoothd", capabilities=("sys_admin",)
    )
    environment = {**os.environ, "REFUSED_SECONDS": "0"}
    result = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
    assert result.returncode == 1
    assert result.stderr == (pod.bus / "refused").read_text()
    assert result.stderr == f"bluetoothd was not started: {reason}\n"


@pytest.mark.parametrize(
    "program",
    ["start-bluetoothd", IMAGE.parent / "uinputrelay/bin/uinputrelay"],
    ids=["bluetoothd", "relay"],
)
def test_the_containers_obey_the_mark_of_undo(tmp_path, program):
    mark = (
        "mount -t tmpfs tmpfs /var/lib && install -D /dev/null /var/lib/bluetooth.liken.sh/disabled"
    )
    script = f"{mark} && mount -t tmpfs tmpfs /dev && REFUSED_SECONDS=0 exec {program}"
    command = Pod.create(tmp_path).command("sh", "-c", script, capabilities=("sys_admin",))
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    assert result.returncode == 1
    assert "was not started: ./install undo has given the radio back" in result.stderr
