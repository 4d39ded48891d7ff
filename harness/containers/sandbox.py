"""Run a program of the image bluetooth-bluetoothd on this machine as if it were in its container.

The program gets its own mount and PID namespaces and the image's configuration and scripts, but it
uses the libraries of this machine. That needs root, but no container runtime.
"""

from __future__ import annotations

import os
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path

from tools import needs

IMAGE = Path(__file__).parents[2] / "deploy/images/bluetooth-bluetoothd"
BUS_SOCKET = "system_bus_socket"

# The operator's manifest adds these capabilities to bluetoothd's container.
BLUETOOTHD_CAPABILITIES = ("net_admin", "net_bind_service", "net_raw", "setuid", "setgid")

_SETUP = """
set -eu
mount -t overlay -o "lowerdir=$ETC:/etc" overlay /etc
mount -t tmpfs tmpfs /run
mkdir -p /run/dbus /run/bluetooth.liken.sh/dbus
mount --bind "$BUS" /run/dbus
mount --bind "$MEDIA" /run/bluetooth.liken.sh/dbus
for folder in /tmp /var/lib/bluetooth; do [ ! -d $folder ] || mount --rbind $folder $folder; done
mount -o remount,bind,ro /
exec setpriv --no-new-privs --bounding-set "$CAPABILITIES" --inh-caps "$CAPABILITIES" "$@"
"""


@dataclass(frozen=True)
class Pod:
    """The folders that the containers of the operator's pod share."""

    # The volume with the socket of the private bus.
    bus: Path
    # The folder of the host that claims on the media bus mount.
    media: Path
    # What the Containerfile would make: the compiled programs, and files in etc/.
    programs: Path

    @classmethod
    def create(cls, folder: Path) -> Pod:
        """Create the folders in `folder`, with the permissions that the kubelet gives them."""
        bus = folder / "bus"
        media = folder / "media"
        programs = folder / "programs"
        bus.mkdir()
        bus.chmod(0o777)
        media.mkdir()
        media.chmod(0o755)
        programs.mkdir()
        for source in IMAGE.glob("*.c"):
            compiler = ["gcc", "-Wall", "-Wextra", "-Werror", "-o", str(programs / source.stem)]
            subprocess.run([*compiler, str(source)], check=True)
        (programs / "etc/bluetooth").mkdir(parents=True)
        (programs / "etc/bluetooth/image").touch()
        (programs / "etc/bluetooth/warning").touch()
        for name in ("main.conf", "input.conf"):
            (programs / "etc/bluetooth" / name).symlink_to(f"/var/lib/bluetooth/settings/{name}")
        return cls(bus, media, programs)

    def command(self, *argv: str, capabilities: tuple[str, ...] = ()) -> list[str]:
        """Return the command that runs `argv` as PID 1 of a container with these capabilities."""
        layers = (IMAGE / "etc", self.programs / "etc")
        variables = {
            "ETC": ":".join(map(str, layers)),
            "BUS": self.bus,
            "MEDIA": self.media,
            "CAPABILITIES": ",".join(["-all", *(f"+{name}" for name in capabilities)]),
            "PATH": f"{IMAGE}/bin:{self.programs}:{os.environ['PATH']}",
        }
        own = ["unshare", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
        assignments = [f"{name}={value}" for name, value in variables.items()]
        return ["env", *assignments, *own, "sh", "-c", _SETUP, "sh", *argv]


def missing(*programs: str) -> str:
    """Return why this machine cannot run the programs, or "" if it can."""
    if obstacle := needs.why_no_mounts():
        return f"a container needs mounts, and {obstacle}"
    absent = [program for program in programs if not shutil.which(program)]
    return f"not installed: {', '.join(absent)}" if absent else ""
