"""Samples of what `./install` stores: its ConfigMap, and a node's files `found` and `tags`."""

from __future__ import annotations

import re
import subprocess
import tempfile
from pathlib import Path

from .files import write_json

_ROOT = Path(__file__).parents[3]
_PREPARE = _ROOT / "deploy/components/prepare-node/prepare-node.sh"
STATE = "var/lib/bluetooth.liken.sh"
SWITCH = "sys/class/rfkill/rfkill0"
TAGS = ("0.3.0-0123456789-r20260921141320", "0.3.0-0123456789")  # the most recent first
CHOICES = {
    "encrypted-keys": "on",
    "web": "on",
    "web.allow": "block,unpair",
    "web.ingress.host": "pads.home.example",
    "web.radios": "*",
}


def run_steps(state: Path, commands: str) -> str:
    """Run shell commands that call the steps of `./install`, and return their output."""
    steps = 'for part in deploy/installer/*.sh; do . "./$part"; done; fail() { exit 1; }'
    with tempfile.TemporaryDirectory() as work:
        return _shell(f"STATE=$1 work=$2 replace=false; {steps}\n{commands}", state, work)


def run_prepare_node(root: Path, verb: str) -> str:
    """Run prepare-node.sh on the files below `root`; return its output and its systemctl calls.

    The fake systemctl reports the node's Bluetooth service as masked and stopped.
    """
    script = re.sub(r"(?<=[ =])/(?=(etc|run|sys|var)/)", "./", _PREPARE.read_text())
    programs = """
        modprobe() { :; }; udevadm() { :; }; readlink() { echo /sys/devices/usb1/bluetooth/hci0/rfkill0; }
        systemctl() { case $1 in is-enabled) echo masked ;; is-active) false ;; *) echo "systemctl $1" ;; esac; }
    """
    return _shell(f'cd "$1"; shift; {programs}\n{script}', root, verb)


def _shell(script: str, *arguments: str | Path) -> str:
    return subprocess.check_output(["sh", "-euc", script, "-", *arguments], cwd=_ROOT, text=True)


def add_radio(root: Path, *, is_blocked: bool) -> None:
    """Create the sysfs files of a Bluetooth rfkill switch below `root`."""
    (root / SWITCH).mkdir(parents=True)
    (root / SWITCH / "type").write_text("bluetooth\n")
    (root / SWITCH / "soft").write_text(f"{is_blocked:d}\n")


def write(folder: Path) -> None:
    """Write the samples to a folder."""
    with tempfile.TemporaryDirectory() as temporary:
        root = Path(temporary)
        add_radio(root, is_blocked=True)
        run_prepare_node(root, "")
        run_steps(root / STATE, f"for tag in {' '.join(reversed(TAGS))}; do remember_tag; done")
        for name in ("found", "tags"):
            (folder / f"installer-{name}").write_bytes((root / STATE / name).read_bytes())
        choices = "; ".join(f"choose {key} '{value}'" for key, value in CHOICES.items())
        saving = (
            f'kubectl() {{ :; }}; read_choices; {choices}; save_choices; cat "$work/saved-choices"'
        )
        lines = sorted(run_steps(root / STATE, saving).splitlines())
    write_json(folder, "installer-choices", dict(line.split("=", 1) for line in lines))
