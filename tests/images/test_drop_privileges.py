"""What a process in a privileged container can still do after `drop-privileges`."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from harness.containers.sandbox import Pod, missing

REASON = missing("unshare", "setpriv", "gcc")
pytestmark = pytest.mark.skipif(bool(REASON), reason=REASON)

KEPT = {"setgid": 6, "setuid": 7, "net_bind_service": 10, "net_admin": 12}
# Some of the other capabilities of a privileged container.
LOST = ("dac_override", "mknod", "setpcap", "sys_admin")
# Like the container runtime, which creates all devices of the node in the container's own /dev.
_PRIVILEGED = """
mount -t tmpfs tmpfs /dev
mkdir /dev/input
mknod /dev/null c 1 3
mknod /dev/mem c 1 1
mknod /dev/sda b 8 0
mknod /dev/uhid c 10 239
mknod /dev/input/event0 c 13 64
exec "$@"
"""


def run(folder: Path, script: str, *wrapper: str) -> subprocess.CompletedProcess[str]:
    """Run a script in a privileged container, with a program that starts it."""
    inner = ("sh", "-c", _PRIVILEGED, "sh", *wrapper, "sh", "-c", script)
    command = Pod.create(folder).command(*inner, capabilities=(*KEPT, *LOST))
    return subprocess.run(command, capture_output=True, text=True, check=False)


def test_only_harmless_devices_and_uhid_remain(tmp_path: Path) -> None:
    result = run(tmp_path, "find /dev -type b -o -type c", "drop-privileges")
    assert sorted(result.stdout.split()) == ["/dev/null", "/dev/uhid"]


@pytest.mark.parametrize(
    "command",
    [
        "mknod /run/dbus/sda b 8 0",
        "mount -t tmpfs tmpfs /tmp",
        "test -w /proc/sys/kernel/core_pattern",
        "test -w /sys/kernel/profiling",
    ],
)
def test_a_privileged_process_loses(tmp_path: Path, command: str) -> None:
    (tmp_path / "before").mkdir()
    before = run(tmp_path / "before", command)
    after = run(tmp_path, command, "drop-privileges")
    assert (before.returncode, before.stderr) == (0, "")
    assert after.returncode != 0


def test_the_capabilities_are_those_of_bluetoothd(tmp_path: Path) -> None:
    script = "grep -E 'Cap(Eff|Bnd)|NoNewPrivs' /proc/self/status"
    result = run(tmp_path, script, "drop-privileges")
    mask = sum(1 << number for number in KEPT.values())
    assert result.stdout.split() == [
        *("CapEff:", f"{mask:016x}"),
        *("CapBnd:", f"{mask:016x}"),
        *("NoNewPrivs:", "1"),
    ]
