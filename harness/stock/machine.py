"""Build and boot the node, with its control plane, registry and Bluetooth devices."""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

from harness.cluster import controlplane, ports
from harness.cluster.binaries import build
from harness.cluster.components import LOOPBACK
from harness.stock import devices, files, hub, system, warm
from harness.stock.node import StockNode
from harness.vm import fastest, kernel, qemu, recipe, root
from harness.vm.daemon import Daemon
from harness.vm.disk import Disk
from harness.vm.setpriv import END_WITH_PARENT
from tools.progress import print_progress

_MEGABYTES = 8000
# Unlike that of k3s, this control plane runs during a reboot, and would evict pods after five minutes.
_API_FLAGS = [
    f"--default-{taint}-toleration-seconds=3600" for taint in ("not-ready", "unreachable")
]
_KERNEL_OPTIONS = (
    "root=/dev/vda rw console=ttyS0 loglevel=5 net.ifnames=0"
    # The 90 s of systemd are meant for a real processor.
    " systemd.default_timeout_start_sec=600 systemd.default_device_timeout_sec=600"
    # These only save time; harness/vm/qemu.py says how.
    " mitigations=off init_on_alloc=0 norandmaps tsc=reliable lsm=landlock,yama,apparmor"
    " rcupdate.rcu_expedited=1 cgroup_favordynmods=true"
    ' init=/bin/sh -- -c "mount /dev/vdb /srv && exec sh /srv/guest/init"'
)


@contextmanager
def boot(logs: Path, *, with_release: bool = False) -> Iterator[StockNode]:
    """Yield a node that is Ready, and on which nothing of the product has run.

    With `with_release`, the node can also install the newest release.
    """
    with ThreadPoolExecutor() as pool:
        kubernetes = pool.submit(build.binaries)
        debian = pool.submit(system.build)
        # Like k3s, the guest from Debian testing has containerd 2.
        lab = root.build(recipe.TESTING).tree
    with ExitStack() as stack:
        # A short path for the sockets, and not /tmp, which may keep the disks in memory.
        folder = Path(stack.enter_context(TemporaryDirectory(prefix="stock-", dir="/var/tmp")))
        registry = stack.enter_context(hub.running())
        content = folder / "files"
        clone = files.add_user(content, _new_key(folder), with_release=with_release)
        warm.write_disk(folder / "docker.img", debian.result(), clone, registry, logs / "warm.log")
        cluster = stack.enter_context(
            controlplane.start(binaries=kubernetes.result(), api_server_flags=_API_FLAGS)
        )
        files.add_system(content, registry)
        files.add_k3s(content, cluster, lab)
        Disk(folder / "files.img").create(_MEGABYTES, content)
        shutil.rmtree(content)
        links = {"logs": logs, "kubeconfig": cluster.kubeconfig, "bin": cluster.binaries}
        for name, target in links.items():
            (folder / name).symlink_to(target)
        radio = stack.enter_context(devices.running(lab, folder, logs))
        machine = Daemon("qemu", _qemu(debian.result(), folder, radio, fastest.for_qemu()), logs)
        print_progress(f"booting the stock node {folder} (logs: {logs})")
        machine.launch()
        stack.callback(machine.kill)
        node = StockNode(folder)
        machine.wait_until((logs / "console.log").exists, "console")
        node.wait_for_boot()
        yield node


def _new_key(folder: Path) -> str:
    subprocess.run(["ssh-keygen", "-q", "-ted25519", "-N", "", "-f", folder / "key"], check=True)
    return (folder / "key.pub").read_text()


def _ssh_port(folder: Path) -> int:
    """Choose the host's port for the node's sshd, and write the settings of the client."""
    (port,) = ports.free(1)
    settings = {
        "HostName": LOOPBACK,
        "Port": port,
        "User": system.USER,
        "IdentityFile": folder / "key",
        "IdentitiesOnly": "yes",
        "UserKnownHostsFile": folder / "known_hosts",
        "StrictHostKeyChecking": "accept-new",
        "BatchMode": "yes",
        "LogLevel": "ERROR",
        # One login for all commands, because each takes seconds without KVM. It ends with the node.
        "ControlMaster": "auto",
        "ControlPath": folder / "login",
        "ControlPersist": "yes",
    }
    (folder / "ssh").write_text("".join(f"{name} {value}\n" for name, value in settings.items()))
    return port


def _qemu(debian: Path, folder: Path, radio: Path, accel: str) -> list[str]:
    (initrd,) = (debian / "tree/boot").glob("initrd.img-*")
    disk = "format=raw,if=virtio,cache=unsafe"
    return [
        *END_WITH_PARENT,
        *("qemu-system-x86_64", "-nodefaults", "-no-user-config", "-display", "none"),
        *("-M", "q35,vmport=off,i8042=off", "-m", "4G", *qemu.ACCELERATORS[accel]),
        # systemd and Docker switch static keys at any time, which can crash a second emulated
        # processor; see harness/vm/guest/boot.sh.
        *("-smp", "2" if accel == "kvm" else "1"),
        *("-kernel", str(kernel.vmlinuz(debian / "tree")), "-initrd", str(initrd)),
        *("-append", _KERNEL_OPTIONS),
        # The changes outlast a reboot, and end with QEMU.
        *("-drive", f"file={debian}/root.img,{disk},snapshot=on"),
        *("-drive", f"file={folder}/files.img,{disk}"),
        *("-drive", f"file={folder}/docker.img,{disk}"),
        *("-serial", f"file:{folder}/logs/console.log"),
        *("-device", "virtio-rng-pci", "-device", "virtio-serial-pci"),
        *("-chardev", f"file,id=journal,path={folder}/logs/journal.log"),
        *("-device", "virtserialport,chardev=journal,name=journal"),
        *("-chardev", f"socket,id=radio,path={radio}"),
        *("-device", "virtserialport,chardev=radio,name=radio"),
        *("-netdev", f"user,id=net,ipv6=off,hostfwd=tcp:{LOOPBACK}:{_ssh_port(folder)}-:22"),
        *("-device", "virtio-net-pci,netdev=net,romfile="),
    ]
