# Explaining why this node shows no Bluetooth radio. The sentences are those of the operator's
# doctor/machine.py and doctor/switched_off.py, and a test compares them.

BLUETOOTH_MODULES='bluetooth btusb hci_uart net_pf_31'

# Prints the cause and its cure.
why_no_radio() {
    case $(cat /proc/sys/kernel/osrelease) in *[Mm]icrosoft*)
        echo "It runs under WSL, which does not get the radio of Windows. Install Linux on the computer, or use \
a virtual machine to which you pass a USB dongle."
        return
        ;;
    esac
    causes=$({ disabling_settings; blocked_switches; } | paste -s -d ' ')
    if [ -n "$causes" ]; then
        echo "$causes"
    elif ! has_bluetooth; then
        why_no_bluetooth
    elif port=$(usb_radios | head -n 1) && [ -n "$port" ]; then
        echo "The USB device ${port##*/} is a radio, but no driver has taken it. Run \"sudo modprobe btusb\", and \
read the log of the kernel."
    else
        case $(cat /sys/class/dmi/id/sys_vendor /sys/class/dmi/id/product_name 2>/dev/null) in
        *QEMU* | *VMware* | *innotek* | *Xen* | *Parallels* | *'Virtual Machine'*)
            echo "It is a virtual machine, so pass a USB dongle through to it. In Proxmox, choose Hardware, Add, USB Device."
            ;;
        *) echo "Plug a dongle in. If the computer has its own radio, switch that on in its firmware settings." ;;
        esac
    fi
}

has_bluetooth() { [ -d /sys/module/bluetooth ] || modprobe --dry-run --quiet bluetooth; }

# Prints the cure for a kernel without Bluetooth.
why_no_bluetooth() {
    release=$(cat /proc/sys/kernel/osrelease)
    case "$release $(cat /proc/version)" in
    *-cloud-*)
        echo "Debian's cloud kernel has neither Bluetooth nor USB. Install the package linux-image-${release##*-}, \
remove the cloud kernel, and restart the node."
        ;;
    *Ubuntu*) echo "Its kernel lacks the Bluetooth modules. $(ubuntu_advice)" ;;
    *) echo "Its kernel has no Bluetooth, so a dongle does not help. Install a kernel that has it." ;;
    esac
}

# Prints which metapackage brings Ubuntu's extra modules for this kernel and for each later one.
ubuntu_advice() {
    release=$(cat /proc/sys/kernel/osrelease)
    series=$(sed -n 's/.*#[0-9]*~\([0-9][0-9]\.[0-9][0-9]\).*/\1/p' /proc/version)
    case $release in
    *-kvm) steps="linux-generic, remove the kvm kernel" ;;
    *-generic) steps=linux-generic${series:+-hwe-$series} ;;
    *) steps=linux-modules-extra-${release#*-*-} ;;
    esac
    echo "Install the package $steps, and restart the node."
}

# Prints one line for each setting that keeps a radio away, and that only the node's owner can change.
disabling_settings() {
    boot_files | grep . || device_tree
    module_files
    command_line
    deauthorized_radios
}

# The firmware of a Raspberry Pi reads config.txt, which can include other files.
boot_files() {
    pattern='^[[:space:]]*(dtoverlay=(pi3-)?disable-bt|dtparam=([^#]*,)?krnbt=(off|no|false|0))[^#[:space:]]*'
    for file in /boot/firmware/*.txt /boot/*.txt; do
        line=$(grep -asoE "$pattern" "$file" | head -n 1 | tr -d '[:space:]')
        [ -z "$line" ] || echo "The line $line in $file switches the radio off. Remove it, and restart the node."
    done
}

# A device tree can describe its radio once for each serial port, and enables at most one of them.
device_tree() {
    tree=/sys/firmware/devicetree/base disabled=''
    for radio in "$tree"/*/bluetooth "$tree"/*/*/bluetooth "$tree"/*/*/*/bluetooth; do
        [ -d "$radio" ] || continue
        grep -aqs '^disabled' "$radio/status" "${radio%/*}/status" || return 0
        disabled=yes
    done
    [ -z "$disabled" ] || echo "The device tree switches the radio off. Change the overlays in the settings of the \
boot loader, such as config.txt or armbianEnv.txt, and restart the node."
}

# Reads names of modules, and prints those that belong to Bluetooth and are not loaded.
missing_modules() {
    named=$(tr -- '-\n' '_ ')
    for module in $BLUETOOTH_MODULES; do
        if is_in "$module" "$named" && ! [ -d "/sys/module/$module" ]; then echo "$module"; fi
    done | paste -s -d ' ' | sed -e 's/ /, /g' -e 's/net_pf_31/net-pf-31/'
}

# A file hides the files of the same name in the later folders (modprobe.d(5)).
module_files() {
    names=''
    for file in /etc/modprobe.d/*.conf /run/modprobe.d/*.conf /usr/local/lib/modprobe.d/*.conf \
        /usr/lib/modprobe.d/*.conf /lib/modprobe.d/*.conf; do
        if [ ! -r "$file" ] || is_in "${file##*/}" "$names"; then continue; fi
        names="$names ${file##*/}"
        modules=$(tr '\r' '\n' <"$file" | awk '$1 == "blacklist" || $1 == "alias" && $3 == "off" ||
            $1 == "install" && $3 ~ /(^|\/)(true|false)$/ { print $2 }' | missing_modules)
        [ -z "$modules" ] || echo "The file $file disables $modules. Remove that, and restart the node."
    done
}

command_line() {
    tr ' ' '\n' </proc/cmdline | while read -r option; do
        case $option in
        module[_-]blacklist=* | modprobe.blacklist=*)
            [ -n "$(echo "${option#*=}" | tr , ' ' | missing_modules)" ] || continue
            ;;
        nousb | usbcore.nousb | usbcore.nousb=[1yY]) ;;
        *) continue ;;
        esac
        echo "The kernel's command line has $option. Remove that in the settings of the boot loader, and restart the node."
    done
}

# Prints the folder of each USB device that has an interface of the class Bluetooth (e0 01 01). The
# kernel shows the descriptors even if it may not use the device.
usb_radios() {
    for device in /sys/bus/usb/devices/*; do
        if od -An -v -tx1 "$device/descriptors" 2>/dev/null | tr -d '\n' | grep -q ' 09 04 .. .. .. e0 01 01'; then
            echo "$device"
        fi
    done
}

deauthorized_radios() {
    for device in $(usb_radios); do
        file=$(grep -lsx 0 "$device/authorized" "$device":*.0/authorized | head -n 1)
        [ -z "$file" ] || echo "The radio is not authorized, because $file contains 0. Allow it in USBGuard, or \
remove the udev rule or the kernel option that forbids it."
    done
}

rfkill_switches() { grep -lsx bluetooth /sys/class/rfkill/*/type | sed 's|/type$||'; }

# A laptop's own switch, such as tpacpi_bluetooth_sw, takes the radio off USB while it is blocked.
blocked_switches() {
    for switch in $(rfkill_switches); do
        if grep -qsx 1 "$switch/hard"; then
            echo "The switch $(cat "$switch/name") keeps the radio off. Use the computer's wireless switch or key, or \
its firmware settings."
        elif grep -qsx 1 "$switch/soft"; then
            echo "The switch $(cat "$switch/name") keeps the radio off. Run \"sudo rfkill unblock bluetooth\"."
        fi
    done
}

# Succeeds if only a switch keeps the radio off, and the preparation is going to unblock it. As
# unblock_new_radios of prepare-node.sh explains, it leaves a switch alone that it has seen before.
preparation_brings_radio() {
    [ -z "$(disabling_settings)" ] && has_bluetooth || return 1
    for switch in $(rfkill_switches); do
        if grep -qsx 1 "$switch/hard" || ! grep -qsx 1 "$switch/soft"; then continue; fi
        [ -e /etc/modules-load.d/bluetooth.liken.sh.conf ] || return 0
        place=$(readlink -f "$switch" | sed 's|/rfkill/rfkill[0-9]*$||')
        if grep -qsx 'lists radios' "$STATE/found" && ! grep -qxF "seen $place" "$STATE/found"; then return 0; fi
    done
    return 1
}
