#!/bin/sh
# Prepare a node with a Bluetooth radio. Run this as root on the node, once:
#   ssh NODE sudo sh < prepare-node.sh
# When the operator has left the node, this restores what the preparation has found:
#   ssh NODE sudo sh -s undo < prepare-node.sh
# The first preparation refuses to stop a Bluetooth service that keyboards or programs of the node depend on. To
# continue, set DISCONNECT to "keyboards", "programs" or both, with a comma between them.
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

# Only the first preparation can take something away. A later one must never keep the operator's pod from starting.
would_stop_service() { [ ! -e $modules ] && has_systemd && systemctl is-active --quiet bluetooth.service; }

# Prints KIND ADDRESS NAME for each bond of the node's own bluetoothd. The file format is from BlueZ,
# doc/settings-storage.txt. A device is a keyboard if its appearance is 0x03c1, or if its class of device is of the
# major class 5 with bit 6 set (Assigned Numbers, 2.6 and 2.8). An input device that reports no kind can be one too.
bonds() {
    for info in /var/lib/bluetooth/*/*/info; do
        [ -f "$info" ] || continue
        LC_ALL=C awk '
            { sub(/^[ \t]+/, ""); sub(/[ \t\r]+$/, ""); sub(/[ \t]*=[ \t]*/, "=") }
            /^\[(LinkKey|(Peripheral|Slave)?LongTermKey)\]/ || /^CablePairing=true/ { bonded = 1 }
            /^Name=/ { name = substr($0, 6) }
            /^Alias=/ { alias = substr($0, 7) }
            /^Blocked=true/ { blocked = 1 }
            /^Services=.*0000(1124|1812)-/ { input = 1 }
            /^(Class|Appearance)=/ && tolower($0) !~ /=0x(0*|03c0)$/ { has_kind = 1 }
            tolower($0) ~ /^(appearance=0x03c1|class=0x..[02468ace]5[4-7c-f].)$/ { keyboard = 1 }
            END {
                count = split(FILENAME, folders, "/")
                kind = (keyboard || input && !has_kind) && !blocked ? "KEYBOARD" : "device  "
                if (bonded) print kind, folders[count - 1], alias != "" ? alias : name
            }' "$info"
    done
}

# Prints why a program seems to use the node's own bluetoothd, or nothing. The properties are from BlueZ,
# doc/org.bluez.Adapter.rst and its siblings. A passive scan does not set Discovering, but the devices that it
# finds have an RSSI. Connected input devices need no program. busctl escapes the quotes in a device's name.
program_activity() {
    if ! objects=$(busctl --system --auto-start=no --timeout=20 call org.bluez / \
        org.freedesktop.DBus.ObjectManager GetManagedObjects </dev/null); then
        echo "it does not answer, so its users are unknown"
        return
    fi
    printf '%s\n' "$objects" | sed 's| "/org/bluez[^" ]*" [0-9][0-9]* "org\.|\n&|g' | awk '
        / "Discovering" b true| "RSSI" n / { print "it is scanning" }
        / "ActiveInstances" y [1-9]/ { print "it is advertising" }
        / "Connected" b true/ && !(/ "Paired" b true/ && / "0000(1124|1812)-/) {
            print "it is connected to a device that is not a paired input device"
        }' | head -n 1
}

may_disconnect() { case ,${DISCONNECT-}, in *,$1,*) ;; *) return 1 ;; esac; }

refuse_losses() {
    losses=''
    keyboards=$(bonds | awk '$1 == "KEYBOARD" { printf " %s", $2 }')
    if [ -n "$keyboards" ] && ! may_disconnect keyboards; then
        losses=keyboards
        echo "These keyboards would stop working on the node:$keyboards. They work again with the operator if you \
first import their pairings with \"kubectl bluetooth import\": docs/start/import.md."
    fi
    if [ "${HOST_BUS-}" != true ] && ! may_disconnect programs; then
        activity=$(program_activity)
        if [ -n "$activity" ]; then
            losses=${losses:+$losses,}programs
            echo "A program such as Home Assistant seems to use the node's Bluetooth service: $activity. It keeps \
Bluetooth only with the component host-bus: docs/start/host-bus.md."
        fi
    fi
    [ -n "$losses" ] || return 0
    losses=${DISCONNECT:+$DISCONNECT,}$losses
    echo "The node was not prepared, and keeps its Bluetooth service. To continue, set the chart's value \
prepareNodeDisconnects={$losses}. Without the chart, set the variable DISCONNECT=$losses for this script, or for \
the container prepare-node."
    exit 1
}

prepare() {
    if [ -e $state/disabled ]; then
        echo "This node keeps its radio because of ./install undo. To prepare it, first delete $state/disabled."
        return
    fi
    ! would_stop_service || refuse_losses >&2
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
    # ./install asks these before it builds the images.
    bonds) bonds ;;
    would-stop-service) would_stop_service ;;
    program-activity) program_activity ;;
    *) echo "usage: prepare-node.sh [undo]" >&2; exit 2 ;;
esac
