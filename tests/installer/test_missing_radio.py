"""The installer and the node's doctor name the same cause for a node that shows no radio."""

import re
import subprocess

import pytest
from bluetooth_operator.config import Config
from bluetooth_operator.doctor.facts import Facts, read_files
from bluetooth_operator.doctor.radio_checks import radios, rfkill

from tools.manifests import DEPLOY

DEBIAN, UBUNTU = "Linux version (debian-kernel@lists.debian.org)", "Linux version #50-Ubuntu SMP"
HWE = "Linux version (gcc 12.3.0-1ubuntu1~22.04) #50~22.04.1-Ubuntu SMP"
# The kernel's release and version, the vendor and the product, whether it has Bluetooth -> the cure.
MACHINES = {
    "a cloud image in Proxmox": ("6.12.43+deb13-cloud-amd64", DEBIAN, "QEMU", "Standard PC", False, "linux-image-amd64,"),
    "a cloud image for arm64": ("6.1.0-40-cloud-arm64", DEBIAN, "QEMU", "", False, "linux-image-arm64,"),
    "Debian in Proxmox": ("6.12.43+deb13-amd64", DEBIAN, "QEMU", "Standard PC", True, "pass a USB dongle through"),
    "Hyper-V": ("6.8.0-50-generic", UBUNTU, "Microsoft Corporation", "Virtual Machine", True, "pass a USB dongle through"),
    "WSL": ("6.6.87.2-microsoft-standard-WSL2", "Linux version", "", "", True, "under WSL"),
    "Ubuntu without extra modules": ("6.8.0-50-generic", UBUNTU, "QEMU", "", False, "package linux-generic, and"),
    "Ubuntu with a later release's kernel": ("6.8.0-50-generic", HWE, "QEMU", "", False, "linux-generic-hwe-22.04,"),
    "Ubuntu on a Raspberry Pi": ("5.15.0-1070-raspi", UBUNTU, "", "", False, "linux-modules-extra-raspi,"),
    "Ubuntu's kernel for KVM": ("5.15.0-1070-kvm", UBUNTU, "QEMU", "", False, "linux-generic, remove the kvm kernel"),
    "Talos": ("6.12.40-talos", "Linux version", "Intel", "NUC", False, "a dongle does not help"),
    "a computer from Microsoft": ("6.12.43+deb13-amd64", DEBIAN, "Microsoft Corporation", "Surface Go", True, "Plug a dongle"),
}  # fmt: skip

CONFIG = "boot/firmware/config.txt"
MODULES = "etc/modprobe.d/off.conf"
SERIAL = "sys/firmware/devicetree/base/soc/serial@7e201000"
OTHER_SERIAL = "sys/firmware/devicetree/base/soc/serial@7e215040"
USB = "sys/bus/usb/devices/1-4"
# The descriptors of a device, its configuration and its first interface, up to the class.
DESCRIPTORS = "12010002 ef020140 8d0e0806 00010506 0701 0902b100 020100e0 32 0904000003"
DONGLE = {f"{USB}/descriptors": bytes.fromhex(f"{DESCRIPTORS} e0010100")}
MOUSE = {f"{USB}/descriptors": bytes.fromhex(f"{DESCRIPTORS} 03010200")}
SWITCH = "sys/class/rfkill/rfkill0"
NO_CAUSE = "Plug a dongle in."


def switch(**changes):
    usual = {"type": "bluetooth", "name": "tpacpi_bluetooth_sw", "soft": "0", "hard": "0"}
    return {f"{SWITCH}/{name}": text for name, text in (usual | changes).items()}


# The files of the node -> what is said about them, and whether a pod can find that out.
SETTINGS = {
    "an overlay": ({CONFIG: "[all]\r\n dtoverlay=disable-bt # Zigbee\r"}, f"dtoverlay=disable-bt in /{CONFIG} ", False),
    "the overlay of a Pi 5": ({CONFIG: "dtoverlay=disable-bt-pi5\r"}, "line dtoverlay=disable-bt-pi5 in", False),
    "the overlay of an old system": ({"boot/config.txt": "dtoverlay=pi3-disable-bt"}, "in /boot/config.txt", False),
    "an included file": ({"boot/firmware/usercfg.txt": "dtoverlay=disable-bt"}, "/usercfg.txt", False),
    "a parameter": ({CONFIG: "dtparam=audio=on,krnbt=off"}, "dtparam=audio=on,krnbt=off in", False),
    "harmless lines": ({CONFIG: "#dtoverlay=disable-bt\ndtoverlay=miniuart-bt\ndtparam=krnbt=on"}, NO_CAUSE, True),
    "the device tree": ({f"{SERIAL}/bluetooth/status": b"disabled\0"}, "The device tree", False),
    "a disabled serial port": ({f"{SERIAL}/bluetooth/name": "", f"{SERIAL}/status": b"disabled\0"}, "The device tree", False),
    "a radio on the other port": ({f"{SERIAL}/bluetooth/status": b"disabled\0", f"{OTHER_SERIAL}/bluetooth/status": b"okay\0"}, NO_CAUSE, True),
    "DietPi": (
        {CONFIG: "dtoverlay=disable-bt", f"{SERIAL}/bluetooth/status": b"disabled\0", MODULES: "blacklist hci_uart\nblacklist hidp\nblacklist bluetooth"},
        f"Remove it, and restart the node. The file /{MODULES} disables bluetooth, hci_uart. ", False,
    ),
    "a blacklist": ({MODULES: "\tblacklist  hci-uart"}, f"/{MODULES} disables hci_uart.", False),
    "a blacklist of a package": ({"usr/lib/modprobe.d/off.conf": "blacklist btusb"}, "/usr/lib/modprobe.d/off.conf", False),
    "a blacklist that is overridden": ({"usr/lib/modprobe.d/off.conf": "blacklist btusb", MODULES: ""}, NO_CAUSE, True),
    "a blacklist without effect": ({MODULES: "blacklist btusb", "sys/module/btusb/refcnt": "0"}, NO_CAUSE, True),
    "a hardened node": ({MODULES: "install bluetooth /bin/false\ninstall btusb /usr/bin/true"}, "disables bluetooth, btusb.", False),
    "a file from Windows": ({MODULES: "install btusb /bin/false\r"}, "disables btusb.", False),
    "an alias": ({MODULES: "alias net-pf-31 off"}, "disables net-pf-31.", False),
    "harmless options": ({MODULES: "# blacklist btusb\noptions btusb reset=1\nblacklist bluetooth_6lowpan\ninstall btusb /sbin/modprobe -i btusb"}, NO_CAUSE, True),
    "a blacklist for the kernel": ({"proc/cmdline": "ro module_blacklist=nouveau,btusb quiet"}, "has module_blacklist=nouveau,btusb.", True),
    "a blacklist for modprobe": ({"proc/cmdline": "modprobe.blacklist=hci_uart"}, "has modprobe.blacklist=hci_uart.", True),
    "a blacklist of other modules": ({"proc/cmdline": "modprobe.blacklist=nouveau btusb.reset=1"}, NO_CAUSE, True),
    "no USB": ({"proc/cmdline": "usbcore.nousb"}, "has usbcore.nousb.", True),
    "a deauthorized radio": (DONGLE | {f"{USB}/authorized": "0"}, f"/{USB}/authorized contains 0", True),
    "a deauthorized interface": (DONGLE | {f"{USB}:1.0/authorized": "0"}, f"/{USB}:1.0/authorized contains 0", True),
    "a deauthorized mouse": (MOUSE | {f"{USB}/authorized": "0"}, NO_CAUSE, True),
    "a radio without a driver": (DONGLE | {f"{USB}/authorized": "1"}, "The USB device 1-4 is a radio", True),
    "a blocked switch": (switch(soft="1"), 'tpacpi_bluetooth_sw keeps the radio off. Run "sudo rfkill', True),
    "a switch on the case": (switch(soft="1", hard="1"), "wireless switch or key", True),
    "a switch that is on": (switch(), NO_CAUSE, True),
    "a switch for Wi-Fi": (switch(soft="1", type="wlan"), NO_CAUSE, True),
}  # fmt: skip


def write(root, files):
    usual = {"proc/sys/kernel/osrelease": "6.12.43", "proc/version": DEBIAN, "proc/cmdline": "ro"}
    for name, content in (usual | files).items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_bytes(
            content if isinstance(content, bytes) else f"{content}\n".encode()
        )


def below(root, script):
    """Return a script of the installer whose absolute paths lead to the files below `root`."""
    folders = r'(?<=[ "<=])/(proc|sys|boot|etc|run|usr|lib|var)/'
    return re.sub(folders, rf"{root}/\1/", (DEPLOY / script).read_text())


def installer(root, commands, *, has_bluetooth=True):
    """Run functions of the installer, and return all that they print."""
    helpers = re.findall(
        r"^(?:say|fail|is_in)\(\).*", (DEPLOY.parent / "install").read_text(), re.M
    )
    script = (
        *helpers,
        below(root, "installer/machine.sh"),
        below(root, "installer/node.sh"),
        f"STATE={root}/var/lib/bluetooth.liken.sh",
        f"modprobe() {{ {str(has_bluetooth).lower()}; }}",
        commands,
    )
    done = subprocess.run(
        ["sh", "-euc", "\n".join(script)],
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
    )
    return done.stdout.replace(str(root), "").strip()


def doctor(root, *, on_node, has_bluetooth=True):
    (root / "proc/2").mkdir(exist_ok=True)
    (root / "proc/2/comm").write_text("kthreadd" if on_node else "python")
    seen = read_files(Config(node="desk"), root)
    facts = Facts(node="desk", files=seen, radios=(), sockets=has_bluetooth)
    (finding,) = (found for found in (*radios(facts), *rfkill(facts)) if found.status == "problem")
    return finding


@pytest.mark.parametrize(
    ("release", "version", "vendor", "product", "has_bluetooth", "cure"),
    MACHINES.values(),
    ids=MACHINES,
)
def test_both_name_the_cure(tmp_path, release, version, vendor, product, has_bluetooth, cure):
    files = {
        "proc/sys/kernel/osrelease": release,
        "proc/version": version,
        "sys/class/dmi/id/sys_vendor": vendor,
        "sys/class/dmi/id/product_name": product,
    }
    write(tmp_path, files)
    said = installer(tmp_path, "why_no_radio", has_bluetooth=has_bluetooth)
    assert cure in said
    assert doctor(tmp_path, on_node=True, has_bluetooth=has_bluetooth).text.endswith(said)
    assert said in doctor(tmp_path, on_node=False, has_bluetooth=has_bluetooth).text


@pytest.mark.parametrize(("files", "cause", "pod_sees_it"), SETTINGS.values(), ids=SETTINGS)
def test_both_name_the_setting_that_switches_bluetooth_off(tmp_path, files, cause, pod_sees_it):
    write(tmp_path, files)
    said = installer(tmp_path, "why_no_radio")
    assert cause in said
    assert (NO_CAUSE in said) is (cause == NO_CAUSE)
    assert doctor(tmp_path, on_node=True).text.endswith(f"can connect. {said}")
    in_pod = doctor(tmp_path, on_node=False)
    assert (said in in_pod.text) is pod_sees_it
    assert pod_sees_it or in_pod.command.startswith("grep ")


def test_a_disabled_module_is_not_taken_for_a_kernel_without_bluetooth(tmp_path):
    write(tmp_path, {MODULES: "install bluetooth /bin/false"})
    assert MODULES in installer(tmp_path, "why_no_radio", has_bluetooth=False)
    assert MODULES in doctor(tmp_path, on_node=True, has_bluetooth=False).text


def test_the_advice_for_a_missing_uhid_outlasts_an_update_of_the_kernel(tmp_path):
    files = {"proc/sys/kernel/osrelease": "6.8.0-50-generic", "proc/version": UBUNTU}
    write(tmp_path, files | {"sys/class/bluetooth/hci0/uevent": ""})
    said = installer(tmp_path, "check_node", has_bluetooth=False)
    assert "lacks uhid or uinput. Install the package linux-generic," in said


def laptop(root, files, *, has_radio=True):
    """Check and prepare a laptop whose radio appears a moment after its switch was unblocked."""
    write(root, files)
    stubs = "modprobe() { :; }; systemctl() { :; }\n"
    (root / "prepare").write_text(stubs + below(root, "components/prepare-node/prepare-node.sh"))
    appear = f"mkdir -p {root}/sys/class/bluetooth/hci0" if has_radio else ":"
    commands = f"""
        PREPARE={root}/prepare
        sleep() {{ if grep -qx 0 {root}/{SWITCH}/soft; then {appear}; fi; }}
        check_node
        prepare_node
        echo installed
    """
    return installer(root, commands)


@pytest.mark.parametrize(
    ("files", "has_radio", "is_prepared", "end"),
    [
        (switch(soft="1"), True, True, "installed"),
        (switch(soft="1"), False, True, "switch that on in its firmware settings."),
        (switch(soft="1", hard="1"), True, False, "or its firmware settings."),
        (switch(soft="1") | {MODULES: "blacklist btusb"}, True, False, 'unblock bluetooth".'),
    ],
    ids=["blocked", "no radio behind the switch", "blocked by hardware", "also blacklisted"],
)
def test_a_switch_that_the_preparation_unblocks_does_not_stop_the_installation(
    tmp_path, files, has_radio, is_prepared, end
):
    said = laptop(tmp_path, files, has_radio=has_radio)
    assert said.endswith(end)
    assert ("Preparing this node" in said) is is_prepared


def test_a_switch_that_the_owner_has_blocked_after_the_installation_is_named(tmp_path):
    laptop(tmp_path, switch(soft="1"))
    (tmp_path / "sys/class/bluetooth/hci0").rmdir()
    said = laptop(tmp_path, switch(soft="1"))
    assert "sudo rfkill unblock bluetooth" in said
    assert "Preparing this node" not in said
