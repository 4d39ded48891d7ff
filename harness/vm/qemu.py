"""Run a guest in QEMU, on Debian's own kernel."""

from __future__ import annotations

import contextlib
import os
import socket
import subprocess
import time

from harness.vm import accelerator, setpriv
from harness.vm.options import KERNEL_ARGUMENTS, Boot, Share
from harness.waiting import StateTimeoutError, wait_until
from tools.progress import print_progress

# Some CPU features are off because they are slow when emulated: "fast" string instructions (ERMS)
# copy byte by byte, and SMAP doubles the TLB misses.
EMULATED_CPU = "max,la57=off,erms=off,smap=off,smep=off"
# Name of the accelerator -> QEMU's options.
ACCELERATORS = {
    "kvm": ("-accel", "kvm", "-cpu", "host"),
    "tcg": ("-accel", "tcg,thread=multi,tb-size=1024", "-cpu", EMULATED_CPU),
    # Each instruction takes 2 ns, so the CPU time in the guest does not depend on the host.
    "icount": (
        *("-accel", "tcg,thread=single,tb-size=1024", "-cpu", EMULATED_CPU),
        *("-smp", "1", "-icount", "shift=1,sleep=off"),
    ),
}
_KERNEL_ARGUMENTS = (
    *KERNEL_ARGUMENTS,
    *("console=ttyS0", "mitigations=off", "random.trust_cpu=on", "tsc=reliable"),
    # guest/boot.sh starts the other processors, and says why.
    "maxcpus=1",
    # QEMU 7.2 finds translated code by its virtual address. With random addresses it translates
    # each program and library again at each start, which then takes 2 to 5 times as long.
    "norandmaps",
    # Debian also enables TOMOYO and other security modules, which check each opened file even
    # without a policy.
    "lsm=landlock,yama,apparmor",
)
# The kernel modules for the devices that exist only in QEMU.
_MODULES = ("virtio_console", "virtio_net", "virtio_rng", "9pnet_virtio", "9p")


class Qemu:
    """The QEMU process of one guest. Creating the object starts the process."""

    name = "QEMU"
    disks = "/dev/vd"

    def __init__(self, boot: Boot, accel: str) -> None:
        self._boot = boot
        (boot.work / "initrd").write_bytes(boot.rootfs.initramfs.read_bytes() + boot.scripts)
        self.process = self._start(accel)
        if accel == "kvm" and not self._kernel_starts():
            print_progress("KVM cannot run the guest's kernel on this machine")
            accelerator.remember_failure()
            self.stop()
            self.process = self._start("tcg")

    def connect(self) -> socket.socket | None:
        """Return the connection to the guest's agent, or None if QEMU has exited."""
        # QEMU creates the socket shortly after its start.
        while self.process.poll() is None:
            connection = socket.socket(socket.AF_UNIX)
            try:
                connection.connect(f"{self._boot.work}/agent")
            except OSError:
                connection.close()
                time.sleep(0.02)
            else:
                return connection
        return None

    def mount_command(self, number: int, path: str, *, writable: bool) -> str:
        """Return the guest's command that mounts the share with this number at `path`."""
        options = "trans=virtio,version=9p2000.L,msize=512000"
        if not writable:
            # The host's files do not change while tests run, and without the cache every import
            # would read them from the host again.
            options += ",ro,cache=loose"
        return f"mount -t 9p -o {options} share{number} '{path}'"

    def stop(self) -> None:
        """Kill QEMU if it still runs."""
        self.process.kill()
        self.process.wait()

    def _start(self, accel: str) -> subprocess.Popen[bytes]:
        boot = self._boot
        print_progress(f"booting {boot.rootfs.name} with {accel} (console: {boot.console_log})")
        # The console of an earlier boot with the same folder for results must not count.
        boot.console_log.write_text("")
        with boot.host_log.open("wb") as log:
            return subprocess.Popen(
                [*setpriv.END_WITH_PARENT, *_command(boot, accel)],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )

    def _kernel_starts(self) -> bool:
        """Wait until the guest's kernel has started its first program, and return whether it has."""

        def has_started() -> bool:
            return accelerator.STARTED in self._boot.console_log.read_text(errors="replace")

        def has_stopped() -> bool:
            log = self._boot.host_log.read_text(errors="replace")
            return self.process.poll() is not None or accelerator.STOPPED in log

        with contextlib.suppress(StateTimeoutError):
            wait_until(
                lambda: has_started() or has_stopped(), seconds=accelerator.FIRST_OUTPUT_SECONDS
            )
        return has_started()


def _command(boot: Boot, accel: str) -> list[str]:
    """Return the command line of QEMU."""
    options = boot.options
    # The kernel passes the arguments that it does not know to guest/init as variables.
    devices = ("LAB_ROOT=/dev/vda", "LAB_PORT=vport*p1", f"LAB_MODULES={','.join(_MODULES)}")
    append = " ".join([*_KERNEL_ARGUMENTS, *devices, options.append])
    command = [
        *("qemu-system-x86_64", "-nodefaults", "-no-user-config", "-display", "none"),
        *("-M", "q35,vmport=off,i8042=off", "-no-reboot", "-rtc", "base=utc"),
        *("-m", options.memory, "-smp", str(options.cpus), *ACCELERATORS[accel]),
        *("-kernel", str(boot.rootfs.vmlinuz), "-initrd", f"{boot.work}/initrd"),
        *("-append", append, "-serial", f"file:{boot.console_log}"),
        *("-drive", f"file={boot.rootfs.image},format=raw,if=virtio,readonly=on,cache=unsafe"),
        *("-device", "virtio-rng-pci", "-device", "virtio-serial-pci"),
        *("-chardev", f"socket,id=agent,path={boot.work}/agent,server=on,wait=off"),
        *("-device", "virtserialport,chardev=agent,nr=1,name=lab.agent"),
        *("-netdev", "user,id=net", "-device", "virtio-net-pci,netdev=net,romfile="),
    ]
    for disk in options.disks:
        volatile = ",snapshot=on" if disk.volatile else ""
        command += ["-drive", f"file={disk.image},format=raw,if=virtio{volatile}"]
    for number, share in enumerate(boot.shares):
        command += _share_arguments(number, share)
    return command


def _share_arguments(number: int, share: Share) -> list[str]:
    # Only root can set the file owners that the guest requests. Otherwise QEMU stores them as
    # extended attributes.
    model = "none" if os.geteuid() == 0 else "mapped-xattr"
    readonly = "" if share.mode == "rw" else ",readonly=on"
    local = f"local,id=share{number},path={share.host},security_model={model},multidevs=remap"
    return [
        *("-fsdev", local + readonly),
        *("-device", f"virtio-9p-pci,fsdev=share{number},mount_tag=share{number}"),
    ]
