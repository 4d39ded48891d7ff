"""A fake node on which `./install` can run without changing this computer.

kubectl, the API server and containerd are real. The node gets its own mount and PID namespaces, and
what it writes stays in a folder of the test. busctl, docker, k3s, modprobe and systemctl are
scripts that log their calls to a file.
"""

from __future__ import annotations

import json
import shlex
import shutil
import subprocess
import sys
import sysconfig
from dataclasses import dataclass
from pathlib import Path

from harness.cluster.kubectl import Kubectl

ROOT = Path(__file__).parents[2]
NAME = "mini-pc"
RADIO_LABEL = "bluetooth.liken.sh/radio"
BOOT_ID = Path("/proc/sys/kernel/random/boot_id").read_text().strip()

_SAVE = (
    "import sys; from pathlib import Path; from harness.cluster.node.images import Image, write;"
    " write([Image(sys.argv[1], {'name': sys.argv[1].encode()}, ['/none'])], Path(sys.argv[2]))"
)
# The fake docker. Like a Docker that was installed as a snap, it saves an image only to a pipe.
_DOCKER = f"""
case $1 in
    save) [ -p /dev/stdout ] && cd {ROOT} &&
        {shlex.join([sys.executable, "-c", _SAVE])} "$2" "$NODE/image.tar" && cat "$NODE/image.tar" ;;
    run) case $* in
            *--entrypoint*) cat "$NODE/bluez" ;;
            *) tar -c -C {sysconfig.get_path("purelib")} rich segno yaml ;;
        esac ;;
esac
"""
_SYSTEMCTL = """
cd "$NODE/service"
case $1 in
    is-enabled) if [ -e masked ]; then echo masked; exit 1; else echo enabled; fi ;;
    is-active) [ -e active ] ;;
    mask) touch masked; rm -f active ;;
    unmask) rm -f masked ;;
    start) [ ! -e masked ] && touch active ;;
esac
"""
# The script that enters the fake node. /usr is an overlay because Python can be in /usr/local, and
# /etc/alternatives stays visible because awk is a link through it.
_ENTER = """
mount -t overlay -o "lowerdir=/usr,upperdir=$NODE/usr,workdir=$NODE/overlay" overlay /usr
mount --bind /etc/alternatives "$NODE/etc/alternatives"
mount --bind "$NODE/class" /sys/class
mount --bind "$NODE/kernel" /sys/kernel
for folder in etc run var/lib; do mount --rbind "$NODE/$folder" "/$folder"; done
exec "$@"
"""
_FOLDERS = (
    *("bin", "service", "overlay", "usr/local/bin", "var/lib", "run/udev/rules.d"),
    *("etc/alternatives", "etc/modules-load.d", "class/bluetooth/hci0", "kernel"),
)


@dataclass
class InstallerNode:
    folder: Path
    kubectl: Kubectl
    ctr: list[str]

    @property
    def clone(self) -> Path:
        return self.folder / "clone"

    def set_up(self) -> None:
        """Create the files of a 64-bit k3s server with Docker, whose radio is blocked by rfkill."""
        for name in _FOLDERS:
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
        self.write("service/active")
        self.write("calls")
        (self.folder / "run/cdi").mkdir()
        tested = (ROOT / "deploy/images/bluetooth-bluetoothd/bluez/tested").read_text().split()[-1]
        self.write("bluez", f"{tested}-1 2027-01-01\n{tested}\n")
        self.program("docker", _DOCKER)
        self.program("k3s", f'[ "$1" = ctr ] && shift && exec {shlex.join(self.ctr)} "$@"')
        self.program("python3", f'exec {sys.executable} -S "$@"')  # without any packages
        self.program("busctl", "echo 'a{oa{sa{sv}}} 0'")
        self.program("modprobe")
        self.program("udevadm")
        self.program("systemctl", _SYSTEMCTL)
        # No kubelet runs, so the script `rollout` says whether a rollout ends.
        self.program("rollout")
        real = f"GOGC=400 KUBECACHEDIR={self.folder}/cache exec {self.kubectl.program}"
        self.program("kubectl", f'[ "$3" != rollout ] || exec rollout "$5"; {real} "$@"')
        self.register(NAME, bootID=BOOT_ID)

    def write(self, name: str, text: str = "") -> None:
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / name).write_text(text)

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

    def command(self, script: str) -> list[str]:
        """Return the command that runs shell commands as root in the clone."""
        path = f"{self.folder}/bin:/usr/local/bin:/usr/bin:/bin"
        variables = [f"NODE={self.folder}", f"PATH={path}", f"KUBECONFIG={self.kubectl.kubeconfig}"]
        own = ["unshare", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
        enter = ["env", f"--chdir={self.clone}", *variables, *own, "sh", "-ec", _ENTER, "-"]
        return [*enter, "sh", "-ec", script]

    def run(self, command: str) -> subprocess.CompletedProcess[str]:
        """Run shell commands without a terminal."""
        return subprocess.run(
            self.command(command),
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )

    def succeed(self, command: str) -> str:
        done = self.run(command)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    def fail(self, command: str) -> str:
        done = self.run(command)
        assert done.returncode == 1, done.stdout + done.stderr
        return done.stderr

    def calls(self, start: str) -> list[str]:
        lines = (self.folder / "calls").read_text().splitlines()
        return [line for line in lines if line.startswith(start)]

    def images(self) -> dict[str, list[str]]:
        """Return the type, digest, size, platform and labels of each containerd image, by name."""
        listing = [*self.ctr, "-n", "k8s.io", "images", "list"]
        rows = map(str.split, subprocess.check_output(listing, text=True).splitlines())
        return {name: rest for name, *rest in rows}

    def pinned(self) -> set[str]:
        label = "io.cri-containerd.pinned=pinned"
        return {name for name, row in self.images().items() if label in row[-1]}

    def running(self) -> set[str]:
        """Return the names of the images that the DaemonSets use."""
        path = "jsonpath={.items[*].spec.template..image}"
        return set(self.kubectl("get", "daemonsets", "-A", "-o", path).split())

    def is_prepared(self) -> bool:
        return (self.folder / "etc/modules-load.d/bluetooth.liken.sh.conf").exists()

    def bluetooth(self) -> set[str]:
        """Return which of "active", "masked" and "blocked" apply to the node's own Bluetooth."""
        is_blocked = (self.folder / "class/rfkill/rfkill1/soft").read_text() == "1\n"
        service = {file.name for file in (self.folder / "service").iterdir()}
        return service | ({"blocked"} if is_blocked else set())

    def change_source(self, text: str) -> None:
        (self.clone / "packages/operator/src/bluetooth_operator/new.py").write_text(text)

    def add_radio_node(self, name: str = "kitchen") -> None:
        self.register(name, ["docker.io/library/uinputrelay:0.1.0"])
        self.kubectl("label", "node", name, f"{RADIO_LABEL}=true")


def tags(images: set[str]) -> set[str]:
    return {image.rpartition(":")[2] for image in images}
