# Checking that this node meets the requirements, and preparing it.

PREPARE=deploy/components/prepare-node/prepare-node.sh
RADIO_SECONDS=20

check_node() {
    [ "$(getconf LONG_BIT)" = 64 ] || fail "this is a 32-bit system. Install a 64-bit one."
    # The kernel offers Bluetooth only in its first network namespace, which has this file.
    [ "$(cat /run/systemd/container 2>/dev/null)" != lxc ] || [ -e /proc/net/hci ] ||
        fail "this node is an LXC container, in which Linux offers no Bluetooth. Use a virtual machine instead."
    if has_radio; then
        check_radios
    elif preparation_brings_radio; then
        say "An rfkill switch keeps the radio off. The preparation of this node will unblock it."
    else
        fail_without_radio
    fi
    modprobe --dry-run -a uhid uinput ||
        fail "this kernel lacks uhid or uinput.$(! grep -q Ubuntu /proc/version || echo " $(ubuntu_advice)")"
}

has_radio() { ls -d /sys/class/bluetooth/hci* >/dev/null 2>&1; }
fail_without_radio() { fail "this node has no Bluetooth radio in /sys/class/bluetooth. $(why_no_radio)"; }

# Reports each radio that the kernel could not set up, and fails if no radio is usable. The kernel
# adds the file `features` to a radio's folder in debugfs when it has set the radio up
# (net/bluetooth/hci_debugfs.c). If debugfs is not mounted, every radio counts as usable.
check_radios() {
    failed='' usable=''
    for radio in /sys/class/bluetooth/hci*; do
        radio=${radio##*/}
        case $radio in *:*) continue ;; esac # a connection
        folder=/sys/kernel/debug/bluetooth/$radio
        if [ -d "$folder" ] && [ ! -e "$folder/features" ]; then failed="$failed $radio"; else usable=$radio; fi
    done
    [ -n "$failed" ] || return 0
    problem=''
    for radio in $failed; do
        problem="${problem:+$problem It also }could not set up the radio $radio. $(set_up_advice "${radio#hci}")"
    done
    problem="$problem This shows the cause: sudo dmesg | grep -i bluetooth"
    [ -n "$usable" ] || fail "the kernel $problem"
    say "The radio $usable works, but the kernel $problem"
}

# Prints the remedy for the radio with the index $1, whose set-up has failed. The advice is that of
# the operator's radio_advice.py.
set_up_advice() {
    firmware="Usually its firmware is missing. Install the package linux-firmware, or on Debian the package \
for its maker, such as firmware-realtek. Then plug the radio in again or restart the node."
    address="After each boot, give it the same address, which no other device has: \
\"sudo btmgmt --index $1 public-addr ADDRESS\"."
    case $(radio_state "$1" 2>/dev/null) in
    unconfigured) echo "It has no address of its own. $address" ;;
    answered) echo "It has answered at first, and then failed. Restart the node, or plug the radio in again." ;;
    silent) echo "$firmware" ;;
    *) echo "$firmware If that does not help, it may have no address of its own. $address" ;;
    esac
}

# Prints how far the kernel got with the radio with the index $1. Only an ioctl tells that
# (HCIGETDEVINFO of include/net/bluetooth/hci_sock.h), so without Python this prints nothing.
radio_state() {
    python3 -I - "$1" <<'END'
import fcntl, socket, struct, sys

AF_BLUETOOTH, BTPROTO_HCI, HCIGETDEVINFO, HCI_RAW = 31, 1, 0x800448D3, 1 << 8
hci = socket.socket(AF_BLUETOOTH, socket.SOCK_RAW, BTPROTO_HCI)
info = fcntl.ioctl(hci, HCIGETDEVINFO, struct.pack("=H126x", int(sys.argv[1])))
flags, acl_mtu = struct.unpack_from("=16xI24xH", info)
print("unconfigured" if flags & HCI_RAW else "answered" if acl_mtu else "silent")
END
}

prepare_node() {
    say "Preparing this node"
    rm -f "$STATE/disabled"
    # confirm_losses has settled both before the build.
    DISCONNECT=keyboards,programs sh $PREPARE
    has_radio || wait_for_radio
}

# Waits for the radio that the preparation has just unblocked. The radio brings an rfkill switch of
# its own, which a second preparation unblocks.
wait_for_radio() {
    for _ in $(seq $RADIO_SECONDS); do
        sleep 1
        if has_radio; then
            sh $PREPARE
            return
        fi
    done
    fail_without_radio
}
