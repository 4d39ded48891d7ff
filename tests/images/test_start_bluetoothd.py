"""When the entry point of bluetoothd's image refuses to start bluetoothd, and how it says so."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

import pytest

from harness.containers.sandbox import IMAGE, Pod, missing

REASON = missing("unshare", "setpriv", "gcc")
pytestmark = pytest.mark.skipif(bool(REASON), reason=REASON)

# Lines after [General] -> the line that is named, and the start of the remedy.
REFUSED = {
    "ClassicBondedOnly=false": '"ClassicBondedOnly=false". Set ClassicBondedOnly to true',
    "ClassicBondedOnly=": '"ClassicBondedOnly=". ',
    "ClassicBondedOnly=yes": '"ClassicBondedOnly=yes". ',
    " ClassicBondedOnly = true false": '"ClassicBondedOnly = true false". ',
    "ClassicBondedOnly=true\nClassicBondedOnly=false": '"ClassicBondedOnly=false". ',
    "UserspaceHID=false": '"UserspaceHID=false". Set UserspaceHID to persist or true',
    "LEAutoSecurity=false": '"LEAutoSecurity=false". Set LEAutoSecurity to true',
    "[Policy]\r\nAutoEnable=true\r": '"AutoEnable=true". Set AutoEnable to false',
    "AlwaysPairable=true": '"AlwaysPairable=true". Set AlwaysPairable to false',
    "JustWorksRepairing=always": '"JustWorksRepairing=always". Set JustWorksRepairing to never',
    "[GATT]\nClient=false": '"Client=false". Set Client to true',
    "TemporaryTimeout=0": '"TemporaryTimeout=0". Set it to 1 or more',
    "Privacy=device": '"Privacy=device". Remove it and set spec.privacy',
    "IdleTimeout: 30": '"IdleTimeout: 30". Write KEY=VALUE',
    "[LE": '"[LE". Write KEY=VALUE',
    "; a comment": '"; a comment". Write KEY=VALUE',
}
# These settings pass, so that the next check fails: /dev/uhid is missing.
ACCEPTED = [
    "",
    "ClassicBondedOnly = true ",
    "#ClassicBondedOnly=false",
    "UserspaceHID=true",
    "UserspaceHID=persist\r",
    "IdleTimeout=30",
]


def refusal(folder: Path, content: str, name: str = "input.conf") -> str:
    """Return why start-bluetoothd refuses this entry of the ConfigMap on a node without /dev/uhid."""
    (folder / "etc/bluetooth/user").mkdir(parents=True)
    (folder / "etc/bluetooth/user" / name).write_text(content)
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
    start = "bluetoothd was not started: input.conf in the ConfigMap bluetoothd has the line"
    assert refusal(tmp_path, f"[General]\n{settings}\n").startswith(f"{start} {expected}")


def test_a_setting_outside_of_any_group_is_refused(tmp_path):
    assert "Put a group before it" in refusal(tmp_path, "MinConnectionInterval=6", "main.conf")


def test_an_entry_with_another_name_is_refused(tmp_path):
    assert "has the entry main.cfg. Name it main.conf" in refusal(tmp_path, "", "main.cfg")


@pytest.mark.parametrize("settings", ACCEPTED)
def test_a_node_without_uhid_is_refused_after_the_settings(tmp_path: Path, settings: str) -> None:
    expected = '/dev/uhid is missing. Run "modprobe uhid" on this node.'
    reason = refusal(tmp_path, f"\ufeff[General]\n{settings}")
    assert reason == f"bluetoothd was not started: {expected}\n"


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
