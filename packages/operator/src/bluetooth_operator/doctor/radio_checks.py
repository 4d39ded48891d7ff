"""The checks of `doctor` for the node's radios: kernel modules, faults, autosuspend and rfkill."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator

from bluezclient import Address, State
from bluezclient.kernel import KernelRadio

from ..names import KERNEL_LOG
from ..plan.controllers.descriptions import is_switch_controller
from ..plan.controllers.radio_name import NINTENDO
from ..radio_advice import set_up_advice
from .facts import Facts
from .finding import (
    INSTALL,
    INSTALL_AGAIN,
    Finding,
    not_visible,
    ok,
    problem_finding,
)
from .machine import why_no_radio
from .switched_off import SEARCH_FILES

# The default addresses of Broadcom's radios, such as the radio of a Raspberry Pi
# (drivers/bluetooth/btbcm.c, btbcm_check_bdaddr).
FACTORY_ADDRESSES = ("AA:AA:AA:AA:AA:AA", "43:43:A0:12:1F:AC", "43:45:C0:00:1F:AC")


def modules(facts: Facts) -> Iterator[Finding]:
    """Check that the kernel modules uhid and uinput, which create input devices, are loaded."""
    effects = {
        "uhid": "controllers connect, but have no device file",
        "uinput": "pods get no device files",
    }
    if facts.files.misc is None:
        yield not_visible("The kernel modules uhid and uinput.")
        return
    for module, effect in effects.items():
        if module in facts.files.misc:
            yield ok(f"The kernel module {module} is loaded.")
        else:
            text = f"The kernel module {module} is not loaded, so {effect}. Run this on the node:"
            yield problem_finding(text, f"sudo modprobe {module}")


def radios(facts: Facts) -> Iterator[Finding]:
    """Check that this process can use Bluetooth, and that the node has usable radios."""
    # Opening a Bluetooth socket loads the module, if the kernel has it.
    has_bluetooth = facts.sockets or facts.files.bluetooth
    if not facts.sockets and facts.files.bluetooth:
        text = (
            "The kernel has Bluetooth, but not for this pod, so the operator finds no radio. The"
            " DaemonSet needs hostNetwork: true, which the manifests have. A node in an LXC"
            " container cannot use Bluetooth at all, so use a virtual machine there."
        )
        yield problem_finding(f"{text} {INSTALL_AGAIN}", INSTALL)
    elif facts.radios == () or not has_bluetooth:
        yield _no_radio(facts, has_bluetooth=has_bluetooth)
    elif facts.radios is None:
        yield not_visible("The radios. Run this command as root.")
    else:
        yield from _addresses(facts)


def _no_radio(facts: Facts, *, has_bluetooth: bool) -> Finding:
    """Return the problem of a node that shows no radio, with its likely cause."""
    machine = facts.files.machine
    cause = why_no_radio(machine, has_bluetooth=has_bluetooth)
    text = f"Node {facts.node} has no Bluetooth radio, so no controller can connect. {cause}"
    if facts.files.on_node or machine.switched_off or machine.is_wsl:
        return problem_finding(text, KERNEL_LOG)
    hint = (
        "But first check whether a file of the node switches Bluetooth off, as config.txt can on a"
        " Raspberry Pi. A pod cannot read these files, so run this on the node:"
    )
    return problem_finding(f"{text} {hint}", f"{SEARCH_FILES}; {KERNEL_LOG}")


def _addresses(facts: Facts) -> Iterator[Finding]:
    """Yield one finding for each radio: a fault, a problem with its address, or that it is fine."""
    found = facts.radios or ()
    count = Counter(radio.address for radio in found)
    for radio in found:
        name = f"hci{radio.index}"
        if name in _unused(facts):
            yield ok(f"Radio {name} has the address {radio.address}. It is marked as unused.")
        elif fault := _fault(facts, facts.radio_states.get(radio.index)):
            yield fault
        elif radio.address is None:
            text = (
                f"Radio {name} has no address, so bluetoothd cannot use it. If this lasts, give it"
                " one that no other device has:"
            )
            yield problem_finding(text, f"sudo btmgmt --index {radio.index} public-addr ADDRESS")
        elif count[radio.address] > 1:
            text = (
                f"Radio {name} has the address {radio.address} of another radio, so controllers"
                " connect to any of them. Unplug one. This shows where they are:"
            )
            yield problem_finding(text, "ls -l /sys/class/bluetooth")
        elif _is_hidden(facts, radio.address):
            text = (
                f"bluetoothd cannot use radio {name}. If {radio.address} is an address from the"
                " factory, which the kernel refuses, give the radio an address that no other"
                " device has. Set the same address after each boot:"
            )
            yield problem_finding(text, f"sudo btmgmt --index {radio.index} public-addr ADDRESS")
        else:
            yield ok(f"Radio {name} has the address {radio.address}.{_limit(facts, radio.index)}")


def _unused(facts: Facts) -> set[str]:
    """Return the kernel's names, such as hci0, of the radios that are marked as unused."""
    if facts.cluster is None:
        return set()
    unused = facts.cluster.unused
    return {radio.name for radio in facts.radio_states.values() if radio.address in unused}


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
        return problem_finding(text, KERNEL_LOG)
    if radio.index in facts.unresponsive:
        text = (
            f"Radio {radio.name} does not answer commands, so no controller can connect. The"
            " operator resets it within a few minutes. If this lasts, unplug it and plug it in"
            " again, or restart the node. The log of the kernel shows the unanswered commands:"
        )
        return problem_finding(text, KERNEL_LOG)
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
        return problem_finding(text, "sudo lsof | grep -w HCI")
    if radio.has_failed_set_up(facts.bluez):
        text = f"The kernel could not set up radio {radio.name}. {set_up_advice(radio)}"
        return problem_finding(f"{text} This shows why:", KERNEL_LOG)
    if is_unique and _stays_down(facts, radio):
        text = (
            f"Radio {radio.name} is down although the operator tries to switch it on, so no"
            " controller works. If this lasts, unplug it and plug it in again, or restart the node."
            " This shows why:"
        )
        return problem_finding(text, KERNEL_LOG)
    return None


def _stays_down(facts: Facts, radio: KernelRadio) -> bool:
    """Return whether a radio is down although the operator wants it to be up."""
    blocked = {block.radio for block in facts.files.blocks or () if block.is_active}
    if radio.is_up or radio.name in blocked or facts.cluster is None:
        return False
    return radio.address in facts.cluster.failing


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
    paths = {pad.adapter for pad in pads if is_switch_controller(pad.name, pad.modalias)}
    for radio in (bluez.adapters[path] for path in sorted(paths & bluez.adapters.keys())):
        if not radio.alias.startswith(NINTENDO):
            text = (
                f"Radio {radio.address} has a controller of the Nintendo Switch, which drops its"
                ' connection unless the name of the radio starts with "Nintendo". Remove its'
                " alias, so that the operator names it:"
            )
            patch = """--type=merge --patch='{"spec":{"alias":null}}'"""
            yield problem_finding(text, f"kubectl patch adapter {radio.address.dashes} {patch}")


def rfkill(facts: Facts) -> Iterator[Finding]:
    """Check that no radio is blocked by an rfkill switch."""
    if facts.files.blocks is None:
        yield not_visible("The switches of rfkill.")
        return
    if facts.radios == ():  # the check of the radios has named each blocked switch
        return
    for block in facts.files.blocks:
        text = f"The radio {block.radio} is blocked by rfkill, so no controller can connect."
        if block.is_active and block.radio in _unused(facts):
            yield ok(f"rfkill blocks the radio {block.radio}, which is marked as unused.")
        elif block.hard:
            text += " Use the switch of the computer or its firmware settings. This shows it:"
            yield problem_finding(text, "rfkill list bluetooth")
        elif block.soft:
            yield problem_finding(f"{text} Run this on the node:", "sudo rfkill unblock bluetooth")
    if not any(block.is_active for block in facts.files.blocks):
        yield ok("rfkill blocks no Bluetooth radio.")
