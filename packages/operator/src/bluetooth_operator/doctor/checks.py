"""The checks of the command `doctor`, which diagnoses Bluetooth problems on one node.

Each check examines the `Facts` that were collected about the node, and does no I/O. It yields
findings: messages that say what is fine, what is wrong, or what could not be checked.

`kubectl bluetooth doctor` prints these findings together with its own. A problem that both can find
is described in the same words by both.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Literal

from bluezclient import Address, State

from ..names import FIRMWARE_ADVICE, KERNEL_LOG
from ..observe.hci import KernelRadio
from ..world import World
from .facts import Facts

Status = Literal["ok", "problem", "not visible here"]

# The findings recommend this script, because it keeps the installed components and refuses an
# installation that it did not make. Applying deploy/install.yaml would remove the components, and
# with the component encrypted-keys also the key that encrypts the bonds.
INSTALL = "sudo ./install"
_AGAIN = "Install again in the way that you did before, such as:"
REBUILD = "sudo ./install --rebuild"
FROM_OUTSIDE = "kubectl bluetooth doctor"
OLDEST_KUBERNETES = (1, 34)  # the first release with resource.k8s.io/v1
# The first release with the signal Disconnected, which says why a controller is gone (commit
# 53db78000).
OLDEST_BLUEZ = (5, 83)
OLD_IMAGE = 90  # days
# The default addresses of Broadcom's radios, such as the radio of a Raspberry Pi
# (drivers/bluetooth/btbcm.c, btbcm_check_bdaddr).
FACTORY_ADDRESSES = ("AA:AA:AA:AA:AA:AA", "43:43:A0:12:1F:AC", "43:45:C0:00:1F:AC")
SWITCH_CONTROLLERS = re.compile("v057Ep200[679]")  # drivers/hid/hid-ids.h


@dataclass(frozen=True)
class Finding:
    """One result of a check, with a command that solves the problem or shows more about it."""

    status: Status
    text: str
    command: str = ""


def _ok(text: str) -> Finding:
    return Finding("ok", text)


def _not_visible(text: str, command: str = "") -> Finding:
    """Return a finding about something that cannot be checked from where `doctor` runs."""
    return Finding("not visible here", text, command)


def _problem(text: str, command: str) -> Finding:
    return Finding("problem", text, command)


def modules(facts: Facts) -> Iterator[Finding]:
    """Check that the kernel modules uhid and uinput, which create input devices, are loaded."""
    effects = {
        "uhid": "controllers connect, but have no input node",
        "uinput": "pods get no device files",
    }
    if facts.files.misc is None:
        yield _not_visible("The kernel modules uhid and uinput.")
        return
    for module, effect in effects.items():
        if module in facts.files.misc:
            yield _ok(f"The kernel module {module} is loaded.")
        else:
            text = f"The kernel module {module} is not loaded, so {effect}. Run this on the node:"
            yield _problem(text, f"sudo modprobe {module}")


def radios(facts: Facts) -> Iterator[Finding]:
    """Check that this process can use Bluetooth, and that the node has usable radios."""
    if not facts.sockets and facts.files.bluetooth:
        text = (
            "The kernel has Bluetooth, but not for this pod, so the operator finds no radio. The"
            " DaemonSet needs hostNetwork: true, which the manifests have."
        )
        yield _problem(f"{text} {_AGAIN}", INSTALL)
    elif facts.radios is None:
        yield _not_visible("The radios. Run this command as root.")
    elif not facts.radios:
        text = (
            f"Node {facts.node} has no Bluetooth radio, so no controller can connect. Plug one in."
            " If it has one, the log of the kernel says why it cannot be used:"
        )
        yield _problem(text, KERNEL_LOG)
    else:
        yield from _addresses(facts)


def _addresses(facts: Facts) -> Iterator[Finding]:
    """Yield one finding for each radio: a fault, a problem with its address, or that it is fine."""
    found = facts.radios or ()
    count = Counter(radio.address for radio in found)
    for radio in found:
        name = f"hci{radio.index}"
        if fault := _fault(facts, facts.radio_states.get(radio.index)):
            yield fault
        elif radio.address is None:
            text = (
                f"Radio {name} has no address, so bluetoothd cannot use it. If this lasts, give it"
                " one that no other device has:"
            )
            yield _problem(text, f"sudo btmgmt --index {radio.index} public-addr ADDRESS")
        elif count[radio.address] > 1:
            text = (
                f"Radio {name} has the address {radio.address} of another radio, so controllers"
                " connect to any of them. Unplug one. This shows where they are:"
            )
            yield _problem(text, "ls -l /sys/class/bluetooth")
        elif _is_hidden(facts, radio.address):
            text = (
                f"bluetoothd cannot use radio {name}. If {radio.address} is an address from the"
                " factory, which the kernel refuses, give the radio an address that no other"
                " device has. Set the same address after each boot:"
            )
            yield _problem(text, f"sudo btmgmt --index {radio.index} public-addr ADDRESS")
        else:
            yield _ok(f"Radio {name} has the address {radio.address}.{_limit(facts, radio.index)}")


def _fault(facts: Facts, radio: KernelRadio | None) -> Finding | None:
    """Return the problem to report if a radio is unusable for a reason other than its address.

    The kernel may still be setting the radio up or may have failed to, the radio may not answer, or
    another program may use it exclusively. Otherwise the result is None.
    """
    if radio is None or radio.is_unconfigured:
        return None
    if radio.is_initialising:
        text = (
            f"The kernel is still setting up radio {radio.name}, which takes some seconds. If this"
            " lasts, the log of the kernel says why:"
        )
        return _problem(text, KERNEL_LOG)
    if radio.index in facts.unresponsive:
        text = (
            f"Radio {radio.name} does not answer commands, so no controller works. The operator"
            " resets it within a few minutes. If this lasts, unplug it and plug it in again, or"
            " restart the node. The log of the kernel shows the unanswered commands:"
        )
        return _problem(text, KERNEL_LOG)
    addresses = [other.address for other in facts.radio_states.values()]
    is_unique = radio.address is not None and addresses.count(radio.address) == 1
    is_unused = is_unique and _is_unknown_to_bluetoothd(facts, radio.address)
    # The kernel hides a radio from bluetoothd in both of these cases (net/bluetooth/mgmt.c,
    # read_index_list: HCI_USER_CHANNEL and HCI_SETUP).
    if is_unused and radio.is_up:
        text = (
            f"Another program uses radio {radio.name} exclusively, so bluetoothd cannot. Stop that"
            " program. It is one of the programs that this command lists:"
        )
        return _problem(text, "sudo lsof | grep -w HCI")
    if radio.has_failed_set_up or is_unused:
        text = f"The kernel could not set up radio {radio.name}. {FIRMWARE_ADVICE} This shows why:"
        return _problem(text, KERNEL_LOG)
    return None


def _is_unknown_to_bluetoothd(facts: Facts, address: Address | None) -> bool:
    bluez = facts.bluez
    return bool(bluez and bluez.available and address and bluez.adapter(address) is None)


def _limit(facts: Facts, index: int) -> str:
    """Return a sentence to append if the radio does not support LE, or else an empty string."""
    radio = facts.radio_states.get(index)
    if radio is None or radio.supports_le:
        return ""
    return (
        " It does not support Bluetooth Low Energy, which Xbox controllers and most remotes need."
    )


def _is_hidden(facts: Facts, address: Address) -> bool:
    """Return whether the kernel lists a radio, but hides it from bluetoothd.

    The kernel does that with an invalid address, which it still reports (HCI_QUIRK_INVALID_BDADDR).
    If bluetoothd cannot be asked, the known factory addresses count as hidden.
    """
    if facts.bluez is not None and facts.bluez.available:
        return facts.bluez.adapter(address) is None
    return address.colons in FACTORY_ADDRESSES


def autosuspend(facts: Facts) -> Iterator[Finding]:
    """Yield a hint if the kernel lets idle USB radios sleep.

    This is not reported as a problem, because it is the default and most radios work with it.
    """
    if facts.files.autosuspend:
        text = (
            "USB radios sleep while they are idle. If controllers lose their first press or do not"
            " return, run this on the node, and restart it:"
        )
        option = "options btusb enable_autosuspend=0"
        yield Finding("ok", text, f"echo '{option}' | sudo tee /etc/modprobe.d/btusb.conf")


def switch_controllers(facts: Facts) -> Iterator[Finding]:
    """Check that each radio with a Pro Controller or a Joy-Con has a name that they accept.

    These controllers drop the connection unless the name of the radio starts with "Nintendo".
    """
    bluez = facts.bluez or State()
    pads = (device for device in bluez.devices.values() if device.bonded)
    paths = {pad.adapter for pad in pads if SWITCH_CONTROLLERS.search(pad.modalias or "")}
    for radio in (bluez.adapters[path] for path in sorted(paths & bluez.adapters.keys())):
        if not radio.alias.startswith("Nintendo"):
            text = (
                f"Radio {radio.address} has a controller of the Nintendo Switch, which drops its"
                ' connection unless the name of the radio starts with "Nintendo". Rename the radio:'
            )
            patch = """--type=merge --patch='{"spec":{"alias":"Nintendo"}}'"""
            yield _problem(text, f"kubectl patch adapter {radio.address.dashes} {patch}")


def rfkill(facts: Facts) -> Iterator[Finding]:
    """Check that no radio is blocked by an rfkill switch."""
    if facts.files.blocks is None:
        yield _not_visible("The switches of rfkill.")
        return
    for block in facts.files.blocks:
        text = f"The radio {block.radio} is blocked by rfkill, so no controller can connect."
        if block.hard:
            text += " Use the switch of the computer or its firmware settings. This shows it:"
            yield _problem(text, "rfkill list bluetooth")
        elif block.soft:
            yield _problem(f"{text} Run this on the node:", "sudo rfkill unblock bluetooth")
    if not any(block.is_active for block in facts.files.blocks):
        yield _ok("rfkill blocks no Bluetooth radio.")


def bluetoothd(facts: Facts) -> Iterator[Finding]:
    """Check that the operator's bluetoothd runs, and that its version is new enough."""
    selector = f"--namespace={facts.namespace} --selector=app.kubernetes.io/name=bluetooth-operator"
    if facts.bluez is None:
        yield _not_visible(
            "The operator's bluetoothd. Its bus is only in the operator's pod.", FROM_OUTSIDE
        )
        return
    if not facts.bluez.available:
        world = World(
            now=0, node=facts.node, namespace=facts.namespace, bluez=facts.bluez,
            bluetoothd_start_error=facts.files.refusal,
        )  # fmt: skip
        command = f"kubectl logs {selector} --container=bluetoothd --prefix"
        yield _problem(f"{world.bluetoothd_problem} No controller works until then.", command)
        return
    versions = {radio.bluez_version for radio in facts.bluez.adapters.values()} - {None}
    for version in versions:
        name = "bluetoothd {}.{:02}".format(*version or ())
        if version and version < OLDEST_BLUEZ:
            text = (
                f"{name} is too old: it does not say why a controller has disconnected. Update the"
                " image:"
            )
            yield _problem(text, REBUILD)
        else:
            yield _ok(f"{name} runs.")
    if not versions:
        yield _ok("bluetoothd runs.")


def host_bus(facts: Facts) -> Iterator[Finding]:
    """Report whether programs outside Kubernetes can reach bluetoothd on the node's system D-Bus.

    Nothing is reported unless the optional component host-bus, which connects bluetoothd to that
    bus, is installed.
    """
    if facts.files.host_bus:
        # This is not a problem, because most nodes of a cluster run no such program.
        text = (
            "The node's own programs have no Bluetooth, which matters only if one needs it."
            f" {facts.files.host_bus} Then run:"
        )
        restart = "kubectl rollout restart daemonset/bluetooth-operator"
        yield Finding("ok", text, f"{restart} --namespace={facts.namespace}")
    elif facts.files.host_bus is not None:
        yield _ok("bluetoothd is on the node's system bus, where every local user can call it.")


def settings(facts: Facts) -> Iterator[Finding]:
    """Check the ConfigMap with bluetoothd's settings, and report each line that is ignored."""
    if facts.files.settings is None:
        yield _not_visible("The settings of bluetoothd.", FROM_OUTSIDE)
    elif not facts.files.settings:
        yield _ok("bluetoothd has all its settings.")
    for fault in facts.files.settings or ():
        text = f"{fault} Correct the ConfigMap bluetoothd, and then restart the operator:"
        restart = "kubectl rollout restart daemonset/bluetooth-operator"
        yield _problem(text, f"{restart} --namespace={facts.namespace}")


def image(facts: Facts) -> Iterator[Finding]:
    """Report the version of BlueZ in bluetoothd's image, and advise a rebuild if the image is old.

    Updates of the node's own packages do not change the image.
    """
    package = facts.files.bluez_package
    day = facts.files.packages_date
    if not package:
        yield _not_visible("The BlueZ in the image of bluetoothd, and its age.")
    elif day is None:
        yield _ok(f"The image has BlueZ {package}. The age of its packages is not known.")
    else:
        age = max(0, (facts.today - day).days)
        days = "1 day" if age == 1 else f"{age} days"
        text = f"The image has BlueZ {package}, from Debian's packages of {day}: {days} old."
        if age < OLD_IMAGE:
            yield _ok(text)
        else:  # not a problem, because the exit status must not change with the date alone
            advice = (
                "Build it again for security updates; docs/start/install.md has the steps for Helm:"
            )
            yield Finding("ok", f"{text} {advice}", REBUILD)


def untested_bluez(facts: Facts) -> Iterator[Finding]:
    """Yield a hint if this release was not tested with the version of BlueZ in the image."""
    version = facts.files.bluez_package.rpartition("-")[0]
    tested = facts.files.tested_bluez
    if tested and version not in tested:
        # This is not a problem, because a security update must not change the exit status.
        text = (
            f"This release was tested with BlueZ {' and '.join(tested)}, but not with the BlueZ"
            f" {version} in the image. If controllers have stopped working, return to the earlier"
            ' images with "sudo ./install --tag TAG". This lists their tags, the newest first:'
        )
        yield Finding("ok", text, "cat /var/lib/bluetooth.liken.sh/tags")


def other_daemons(facts: Facts) -> Iterator[Finding]:
    """Check that no bluetoothd runs on the node outside a pod, because two cannot share a radio."""
    if facts.files.daemons is None:
        text = "Another bluetoothd. The container of bluetoothd looks for one before it starts."
        yield _not_visible(text)
    effect = "Two daemons cannot share a radio, so the operator's bluetoothd does not start."
    for process, cgroup in facts.files.daemons or ():
        if "/system.slice/bluetooth.service" in cgroup:
            text = f"The node's own bluetoothd runs as process {process}. {effect}"
            yield _problem(f"{text} Run this on the node:", "sudo systemctl mask --now bluetooth")
        else:
            text = f"A bluetoothd runs as process {process}. {effect} Stop what has started it:"
            yield _problem(text, f"systemctl status {process}")
    if facts.files.daemons == ():
        yield _ok("The node's own bluetoothd does not run.")


def apparmor(facts: Facts) -> Iterator[Finding]:
    """Check that AppArmor neither confines this pod nor has denied Bluetooth programs anything."""
    profile = facts.files.profile
    if not facts.files.on_node and profile:
        text = (
            f"The AppArmor profile {profile} applies to this pod, so it cannot use D-Bus. The"
            " DaemonSet needs appArmorProfile: {type: Unconfined}, which the manifests have."
        )
        yield _problem(f"{text} {_AGAIN}", INSTALL)
    if facts.files.denials is None:
        command = "sudo dmesg | grep apparmor=.DENIED"
        yield _not_visible("What AppArmor has denied. Run this on the node:", command)
    elif facts.files.denials:
        text = f"AppArmor has denied something to a Bluetooth program: {facts.files.denials[-1]}"
        yield _problem(text, "sudo aa-status")
    else:
        yield _ok("The log of the kernel has no denial of AppArmor for a Bluetooth program.")


def cluster(facts: Facts) -> Iterator[Finding]:
    """Check that the API server answers, that it is new enough, and that it knows this node."""
    found = facts.cluster
    if found is None:
        yield _not_visible("The API server, because no kubeconfig can be used.", FROM_OUTSIDE)
        return
    if found.version is None:
        text = f"The API server cannot be used, so nothing is published or paired: {found.error}"
        yield _problem(text, "kubectl get --raw=/readyz")
        return
    name = "Kubernetes v{}.{}".format(*found.version)
    if found.version < OLDEST_KUBERNETES:
        text = f"{name} is too old. The operator needs 1.34 or newer. Update the cluster."
        yield _problem(text, "kubectl get nodes")
    else:
        yield _ok(name)
    if found.node is None:
        text = f"The cluster has no node {facts.node}, so no pod gets its devices. Use --node NAME:"
        yield _problem(text, "kubectl get nodes")
    gate = "The feature gate DRADeviceTaints. It is on by default since Kubernetes 1.36."
    yield _not_visible(gate, FROM_OUTSIDE)


def cdi(facts: Facts) -> Iterator[Finding]:
    """Check that CDI, which gives devices to pods, is enabled in the container runtime."""
    node = (facts.cluster and facts.cluster.node) or {}
    name = node.get("status", {}).get("nodeInfo", {}).get("containerRuntimeVersion", "")
    found = re.match(r"containerd://(\d+)\.(\d+)", name)
    version = (int(found[1]), int(found[2])) if found else None
    effect = "so pods with a claim have no /dev/input."
    by_default = version and version >= (2, 0)
    option = facts.files.cdi
    if version and version < (1, 7):
        text = f"{name} does not know CDI, {effect} Update it to containerd 2."
        yield _problem(text, "kubectl get nodes --output=wide")
    elif option == "off" or (option == "absent" and version and not by_default):
        text = (
            f"CDI is off in containerd, {effect} Set enable_cdi = true in its configuration, and"
            " restart it:"
        )
        yield _problem(text, f"sudo systemctl restart {facts.files.containerd}")
    elif name.startswith("cri-o://") or option == "on" or (option and by_default):
        yield _ok("The container runtime gives devices to pods (CDI).")
    else:
        text = "Whether CDI is on in the container runtime. It is by default since containerd 2."
        # crictl asks the runtime that the kubelet uses. The program containerd on the PATH can
        # belong to Docker instead.
        yield _not_visible(text, "sudo crictl info | grep enableCDI")


def relay(facts: Facts) -> Iterator[Finding]:
    """Check that the relay, which forwards input events to pods, answers and reports no errors.

    Each distinct error is yielded as a problem, with a command that solves or explains it.
    """
    pods = f"pods --namespace={facts.namespace} --selector=app.kubernetes.io/name=uinputrelay"
    if facts.relay is None:
        text = f"The relay on node {facts.node} does not answer, so pods receive no input."
        yield _problem(text, f"kubectl describe {pods}")
        return
    errors = {
        error
        for peripheral in facts.relay.peripherals
        for error in (peripheral.error, *(node.error for node in peripheral.nodes))
        if error
    }
    for error in sorted(errors):
        text = f"The relay on node {facts.node} reports an error: {error}."
        device = re.search("/dev/(uinput|uhid)", error)
        if device and re.search("Permission denied|Operation not permitted", error):
            yield _problem(
                f"{text} This shows the settings of its pod:", f"kubectl get {pods} -o yaml"
            )
        elif device:
            yield _problem(f"{text} Run this on the node:", f"sudo modprobe {device[1]}")
        else:  # most often another program has grabbed the input device
            yield _problem(f"{text} This shows who reads input:", "sudo fuser -v /dev/input/event*")
    if not errors:
        yield _ok("The relay answers, and reads all input devices of the paired controllers.")


def operator(facts: Facts) -> Iterator[Finding]:
    """Check that the operator is ready, and that it can write to the folders that it needs."""
    for folder in facts.files.read_only:
        text = f"The operator cannot write to {folder}, so pods with a claim do not start."
        yield _problem(f"{text} {_AGAIN}", INSTALL)
    if facts.files.readiness is None:
        yield _not_visible("Whether the operator is ready.", FROM_OUTSIDE)
    elif facts.files.readiness:
        selector = "--selector=app.kubernetes.io/name=bluetooth-operator"
        command = f"kubectl logs --namespace={facts.namespace} {selector} --prefix"
        yield _problem(facts.files.readiness, command)
    else:
        yield _ok("The operator is ready.")


def udev(facts: Facts) -> Iterator[Finding]:
    """Check that the udev rule exists that hides controllers from the node's own programs."""
    if facts.files.udev_rule is None:
        yield _not_visible("The udev rule of the relay.")
    elif facts.files.udev_rule:
        yield _ok("A udev rule hides the controllers from the node's own programs.")
    else:
        text = (
            "The udev rule of the relay is missing, so the node's own programs use the controllers"
            " too: the power button of a remote turns the node off. Restart the relay; pods keep"
            " their controllers:"
        )
        command = f"kubectl rollout restart daemonset/uinputrelay --namespace={facts.namespace}"
        yield _problem(text, command)


CHECKS = (
    *(
        modules,
        radios,
        autosuspend,
        rfkill,
        bluetoothd,
        host_bus,
        settings,
        image,
        untested_bluez,
        switch_controllers,
        other_daemons,
        apparmor,
    ),
    *(cluster, cdi, relay, operator, udev),
)


def findings(facts: Facts) -> Iterator[Finding]:
    """Run all checks of `doctor` on the data collected about a node, and yield their results."""
    for check in CHECKS:
        yield from check(facts)
