"""The installer and the node's doctor name the same cause for a node that shows no radio."""

import subprocess

import pytest
from bluetooth_operator.config import Config
from bluetooth_operator.doctor.facts import Facts, read_files
from bluetooth_operator.doctor.radio_checks import radios

from tools.manifests import DEPLOY

DEBIAN, UBUNTU = "Linux version (debian-kernel@lists.debian.org)", "Linux version #50-Ubuntu SMP"
# The kernel's release and version, the vendor and the product, whether it has Bluetooth -> the cure.
MACHINES = {
    "a cloud image in Proxmox": ("6.12.43+deb13-cloud-amd64", DEBIAN, "QEMU", "Standard PC", False, "linux-image-amd64,"),
    "a cloud image for arm64": ("6.1.0-40-cloud-arm64", DEBIAN, "QEMU", "", False, "linux-image-arm64,"),
    "Debian in Proxmox": ("6.12.43+deb13-amd64", DEBIAN, "QEMU", "Standard PC", True, "pass a USB dongle through"),
    "Hyper-V": ("6.8.0-50-generic", UBUNTU, "Microsoft Corporation", "Virtual Machine", True, "pass a USB dongle through"),
    "WSL": ("6.6.87.2-microsoft-standard-WSL2", "Linux version", "", "", True, "under WSL"),
    "Ubuntu without extra modules": ("6.8.0-50-generic", UBUNTU, "QEMU", "", False, "linux-modules-extra-6.8.0-50-generic,"),
    "Ubuntu's kernel for KVM": ("5.15.0-1070-kvm", UBUNTU, "QEMU", "", False, "linux-generic,"),
    "Talos": ("6.12.40-talos", "Linux version", "Intel", "NUC", False, "a dongle does not help"),
    "a computer from Microsoft": ("6.12.43+deb13-amd64", DEBIAN, "Microsoft Corporation", "Surface Go", True, "Plug "),
}  # fmt: skip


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
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(f"{text}\n")
    source = (DEPLOY / "installer/node.sh").read_text()
    for folder in ("proc", "sys"):
        source = source.replace(f" /{folder}/", f" {tmp_path}/{folder}/")
    script = f"{source}\nmodprobe() {{ {str(has_bluetooth).lower()}; }}\nwhy_no_radio"
    said = subprocess.run(["sh", "-ec", script], capture_output=True, text=True, check=True).stdout
    seen = read_files(Config(node="desk"), tmp_path)
    (finding,) = radios(Facts(node="desk", files=seen, radios=(), sockets=has_bluetooth))
    assert cure in said
    assert cure in finding.text
    assert cure == "Plug " or finding.text.endswith(said.strip())
