"""A node on which `./install` can run without touching this computer.

kubectl, the API server and containerd are real. /etc, /run/udev and /sys/class are folders of the test
in a mount namespace. docker, k3s, modprobe and systemctl are scripts that write their calls to a file.
"""

from __future__ import annotations

import json
import os
import shlex
import shutil
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

from harness.cluster.kubectl import Kubectl

ROOT = Path(__file__).parents[2]
NAME = "mini-pc"
BOOT_ID = Path("/proc/sys/kernel/random/boot_id").read_text().strip()

# docker save -o FILE NAME
_SAVE = (
    "import sys; from pathlib import Path; from harness.cluster.images import Image, write;"
    " write([Image(sys.argv[4], {'name': sys.argv[4].encode()}, ['/none'])], Path(sys.argv[3]))"
)
_ENTER = """
mount --bind "$NODE/class" /sys/class
mount --bind "$NODE/etc" /etc
[ ! -d /run/udev ] || mount --bind "$NODE/udev" /run/udev
exec "$@"
"""


@dataclass
class InstallerNode:
    folder: Path
    kubectl: Kubectl
    ctr: list[str]

    @property
    def clone(self) -> Path:
        return self.folder / "clone"

    def set_up(self) -> None:
        """Make it a 64-bit k3s server with Docker, whose radio is blocked."""
        for name in ("bin", "etc/modules-load.d", "udev/rules.d", "class/bluetooth/hci0"):
            (self.folder / name).mkdir(parents=True)
        for number, kind in enumerate(("wlan", "bluetooth")):
            switch = self.folder / f"class/rfkill/rfkill{number}"
            switch.mkdir(parents=True)
            (switch / "type").write_text(f"{kind}\n")
            (switch / "soft").write_text("1\n")
        ignore = shutil.ignore_patterns("tests", "__pycache__")
        for name in ("deploy", "packages"):
            shutil.copytree(ROOT / name, self.clone / name, ignore=ignore)
        shutil.copy(ROOT / "install", self.clone)
        save = f"cd {ROOT} && {shlex.join([sys.executable, '-c', _SAVE])}"
        self.program("docker", f'[ "$1" != save ] || {{ {save} "$@"; }}')
        self.program("k3s", f'shift; exec {shlex.join(self.ctr)} "$@"')
        self.program("modprobe")
        self.program("systemctl")
        # No kubelet runs, so no rollout ends.
        real = f"{self.kubectl.program} --cache-dir={self.folder}/cache"
        self.program("kubectl", f'[ "$3" = rollout ] || exec {real} "$@"')
        self.register(NAME, bootID=BOOT_ID)

    def program(self, name: str, body: str = "") -> None:
        file = self.folder / "bin" / name
        file.write_text(f'#!/bin/sh\necho "{name} $*" >>{self.folder}/calls\n{body}\n')
        file.chmod(0o755)

    def register(self, name: str, images: list[str] | None = None, **info: str) -> None:
        """Create or change a Node object, as its kubelet would."""
        self.kubectl.apply({"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}})
        usual = {"kubeletVersion": "v1.36.4+k3s1", "containerRuntimeVersion": "containerd://2.2.3"}
        listed = [{"names": [image]} for image in images or ()]
        patch = json.dumps({"status": {"nodeInfo": usual | info, "images": listed}})
        self.kubectl("patch", "node", name, "--subresource=status", "--type=merge", "-p", patch)

    def run(self, command: str) -> subprocess.CompletedProcess[str]:
        """Run shell commands as root in the clone."""
        environment = os.environ | {
            "NODE": str(self.folder),
            "PATH": f"{self.folder}/bin:{os.environ['PATH']}",
            "KUBECONFIG": str(self.kubectl.kubeconfig),
        }
        enter = ["unshare", "--mount", "sh", "-ec", _ENTER, "-"]
        return subprocess.run(
            [*enter, "sh", "-ec", command],
            cwd=self.clone,
            env=environment,
            capture_output=True,
            text=True,
            check=False,
        )

    def succeed(self, command: str) -> str:
        done = self.run(command)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    def calls(self, start: str) -> list[str]:
        lines = (self.folder / "calls").read_text().splitlines()
        return [line for line in lines if line.startswith(start)]

    def images(self) -> dict[str, list[str]]:
        """The type, digest, size, platform and labels of each image, by its name."""
        listing = [*self.ctr, "-n", "k8s.io", "images", "list"]
        rows = map(str.split, subprocess.check_output(listing, text=True).splitlines())
        return {name: rest for name, *rest in rows}

    def pinned(self) -> set[str]:
        label = "io.cri-containerd.pinned=pinned"
        return {name for name, row in self.images().items() if label in row[-1]}

    def running(self) -> set[str]:
        """The images in the DaemonSets."""
        path = "jsonpath={.items[*].spec.template..image}"
        return set(self.kubectl("get", "daemonsets", "-A", "-o", path).split())

    def is_prepared(self) -> bool:
        return (self.folder / "etc/modules-load.d/bluetooth.liken.sh.conf").exists()
