#!/bin/sh
# Prepare a node with a Bluetooth radio. Run this as root on the node, once:
#   ssh NODE sudo sh < prepare-node.sh
# To undo it: systemctl unmask bluetooth.service; rm /etc/modules-load.d/bluetooth.liken.sh.conf
set -eu

# bluetoothd creates input devices with uhid, and the relay with uinput. This loads them at every boot.
printf '%s\n' uhid uinput >/etc/modules-load.d/bluetooth.liken.sh.conf
modprobe -a uhid uinput

# A controller whose driver is loaded late first gets other input nodes, which would evict its pod. joydev makes
# the nodes jsN. Not every kernel has these modules.
for driver in hid-microsoft hid-nintendo hid-playstation hid-sony hid-wiimote joydev; do
    if modprobe -q "$driver"; then
        echo "$driver" >>/etc/modules-load.d/bluetooth.liken.sh.conf
    fi
done

# Raspberry Pi OS blocks every radio that it does not know (rfkill.default_state=0). systemd restores this
# setting at each boot, but a dongle that is plugged in later is blocked again.
for switch in /sys/class/rfkill/*; do
    if grep -qsx bluetooth "$switch/type"; then
        echo 0 >"$switch/soft"
    fi
done

# The node's own bluetoothd must not run, because two cannot share a radio. Disabling it is not enough: on a
# Raspberry Pi the service bthelper@hci0 starts it at every boot.
if command -v systemctl >/dev/null; then
    systemctl mask --now bluetooth.service
fi
