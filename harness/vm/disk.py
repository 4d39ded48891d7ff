"""A disk that keeps folders of the guest after its end, for tests that boot it again.

It is an ext4 file system on a block device, as on a real node: after a power failure, files that
were not written with fsync may be empty or missing.
"""

from __future__ import annotations

import os
import subprocess
from dataclasses import dataclass
from pathlib import Path
from string import ascii_lowercase

_MEGABYTES = 256


@dataclass(frozen=True)
class Disk:
    """An image file on the host, created at its first use, that stores some folders of the guest.

    The default folders contain what bluetoothd and the kubelet keep on a real node. If the disk is
    `volatile`, the image stays unchanged, and the guest's changes are lost when the guest ends.
    """

    image: Path
    folders: tuple[str, ...] = ("/var/lib/bluetooth", "/var/lib/kubelet")
    volatile: bool = False

    def create(self, megabytes: int = _MEGABYTES, content: Path | None = None) -> None:
        """Create the image unless it exists, with the files of the folder `content`."""
        if not self.image.exists():
            path = f"{os.environ.get('PATH', '')}:/usr/sbin:/sbin"
            files = ["-d", str(content)] if content else []
            command = ["mke2fs", "-q", "-t", "ext4", *files, str(self.image), f"{megabytes}M"]
            environment = {**os.environ, "PATH": path}
            subprocess.run(command, env=environment, stdout=subprocess.DEVNULL, check=True)

    def mount_lines(self, prefix: str, number: int) -> list[str]:
        """Return the shell commands that mount the folders in the guest.

        `prefix` is the start of each disk's path, such as /dev/vd. `number` is the position among
        the guest's disks. The first disk, 0, is the root file system.
        """
        device = f"{prefix}{ascii_lowercase[number]}"
        mount = f"/run/lab/disk{number}"
        lines = [f"mkdir -p {mount}", f"mount -t ext4 {device} {mount}"]
        for folder in self.folders:
            lines += [
                f"mkdir -p '{mount}{folder}' '{folder}'",
                f"mount --bind '{mount}{folder}' '{folder}'",
            ]
        return lines
