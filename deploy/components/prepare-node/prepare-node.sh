#!/bin/sh
# Prepare a node with a Bluetooth radio. Run this as root on the node, once:
#   ssh NODE sudo sh < prepare-node.sh
# When the operator has left the node, this restores what the preparation has found:
#   ssh NODE sudo sh -s undo < prepare-node.sh
set -eu

modules=/etc/modules-load.d/bluetooth.liken.sh.conf
state=/var/lib/bluetooth.liken.sh
# If $state/found has this line, it also has a line "seen PLACE" for each radio that this script has seen.
LISTS_RADIOS='lists radios'

switches() { grep -lsx bluetooth /sys/class/rfkill/*/type | sed 's|/type$||'; }
# Where the radio of a switch is plugged in. The numbers of both can change at each boot.
place() { readlink -f "$1" | sed -e 's|/bluetooth/hci[0-9]*/.*||' -e 's|/rfkill/rfkill[0-9]*$||'; }
has_systemd() { command -v systemctl >/dev/null; }

# Only what differs from a node with working Bluetooth, which is what a node without this record returns to.
describe() {
    echo '# format 2'
    if has_systemd; then
        [ "$(systemctl is-enabled bluetooth.service 2>/dev/null)" != masked ] || echo masked
        systemctl is-active --quiet bluetooth.service || echo stopped
    fi
}

was() { grep -qsxF "$1" $state/found; }

# Raspberry Pi OS blocks every radio that it does not know (rfkill.default_state=0), including a dongle that is
# plugged in later. systemd restores the state of a known radio at each boot. So a radio is unblocked only when this
# script first sees it, and a later block is the owner's decision.
unblock_new_radios() {
    for switch in $(switches); do
        radio=$(place "$switch")
        ! was "seen $radio" || continue
        [ "$(cat "$switch/soft")" = 0 ] || echo "blocked $radio" >>$state/found
        echo 0 >"$switch/soft"
        echo "seen $radio" >>$state/found
    done
}

prepare() {
    if [ -e $state/disabled ]; then
        echo "This node keeps its radio because of ./install undo. To prepare it, first delete $state/disabled."
        return
    fi
    mkdir -p $state "${modules%/*}"
    if [ ! -e $modules ]; then
        { describe; echo "$LISTS_RADIOS"; } >$state/found
    elif ! was "$LISTS_RADIOS"; then
        # A record without the list of radios means that each one was unblocked, so a radio that is blocked now
        # was probably blocked by the owner.
        [ -e $state/found ] || echo '# format 2' >$state/found
        for switch in $(switches); do echo "seen $(place "$switch")"; done >>$state/found
        echo "$LISTS_RADIOS" >>$state/found
    fi

    # bluetoothd creates input devices with uhid, and the relay with uinput. This loads them at every boot.
    printf '%s\n' uhid uinput >$modules
    modprobe -a uhid uinput

    # A controller whose driver is loaded late first gets other input nodes, which would evict its pod. joydev makes
    # the nodes jsN. Not every kernel has these modules. With -b, modprobe skips a module that the owner has
    # blacklisted, and so does systemd-modules-load.
    for driver in hid-microsoft hid-nintendo hid-playstation hid-sony hid-wiimote joydev; do
        if modprobe -q -b "$driver"; then
            echo "$driver" >>$modules
        fi
    done

    unblock_new_radios

    # The node's own bluetoothd must not run, because two cannot share a radio. Disabling it is not enough: on a
    # Raspberry Pi the service bthelper@hci0 starts it at every boot.
    ! has_systemd || systemctl mask --now bluetooth.service
}

# The record stays, so that a second run does not start a service that was off.
undo() {
    # The relay's rule hides Bluetooth keyboards from the node. udevd notices its removal only after seconds.
    rm -f /run/udev/rules.d/72-bluetooth.liken.sh.rules
    udevadm control --reload 2>/dev/null || true
    for switch in $(switches); do
        if [ -e $modules ] && was "blocked $(place "$switch")"; then
            echo 1 >"$switch/soft"
            echo "A radio is blocked by rfkill, as it was before the installation."
        fi
    done
    if has_systemd; then
        was masked || systemctl unmask bluetooth.service
        if was stopped; then
            echo "The node's Bluetooth service is not started, because it did not run before the installation."
        else
            systemctl start bluetooth.service || echo "The node's own Bluetooth service did not start."
        fi
    fi
    rm -f $modules
}

case ${1-} in
    '') prepare ;;
    undo) undo ;;
    *) echo "usage: prepare-node.sh [undo]" >&2; exit 2 ;;
esac
