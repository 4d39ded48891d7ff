#!/bin/sh
# Process 1 of the guest, started by init. It mounts file systems, loads modules, starts udev and the
# network, and then runs the agent. It keeps running to reap orphans and to power the machine off.
export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
mount -t proc none /proc
mount -t sysfs none /sys
mount -t cgroup2 none /sys/fs/cgroup
# containerd only uses AppArmor if it can read this.
mount -t securityfs none /sys/kernel/security
# For the settings of the scheduler.
mount -t debugfs none /sys/kernel/debug
mkdir -p /dev/pts /dev/shm
mount -t devpts -o gid=5,mode=620,ptmxmode=666 none /dev/pts
for place in /dev/shm /run /tmp /var/lib/bluetooth; do
    mkdir -p "$place"
    mount -t tmpfs none "$place"
done
chmod 1777 /tmp /dev/shm
chmod 700 /var/lib/bluetooth
mkdir -p /run/dbus /run/lock
# The kubelet and containers need shared mount propagation.
mount --make-rshared /
hostname lab
echo "127.0.0.1 localhost lab" > /etc/hosts

# The kubelet does not start without a clock speed (cAdvisor, GetClockSpeed). User-Mode Linux states none.
if ! grep -q '^cpu MHz' /proc/cpuinfo; then
    { cat /proc/cpuinfo; printf 'cpu MHz\t\t: 2000.000\n'; } > /run/cpuinfo
    mount --bind /run/cpuinfo /proc/cpuinfo
    # A user namespace can mount proc only if some mount of it hides no file (fs/namespace.c, mount_too_revealing).
    mkdir -p /run/lab/proc
    mount -t proc none /run/lab/proc
fi

# shellcheck disable=SC2046 # one word for each module
modprobe --all $(echo "$LAB_MODULES" | tr , ' ') $(cat /lab/modules)
# With the first cgroup of a controller, the kernel rewrites code of its page allocator (static keys).
# If another processor runs that code meanwhile, QEMU 7.2 can keep a temporary int3 in its translation,
# which crashes the guest. So this cgroup stays, and the other processors only start now (maxcpus=1).
for controller in cpuset memory; do
    if grep -qw "$controller" /sys/fs/cgroup/cgroup.controllers; then
        echo "+$controller" > /sys/fs/cgroup/cgroup.subtree_control
    fi
done
mkdir /sys/fs/cgroup/static-keys
for online in /sys/devices/system/cpu/cpu[1-9]*/online; do
    [ ! -e "$online" ] || echo 1 > "$online"
done
/usr/lib/systemd/systemd-udevd --daemon
# Only the subsystems that tests need. A full coldplug takes half a minute under TCG.
udevadm trigger --action=add --subsystem-match=misc --subsystem-match=input --subsystem-match=net
udevadm settle --timeout=30

# The addresses of slirp, the network of QEMU and User-Mode Linux, are fixed, so no DHCP client is needed.
ip link set lo up
# shellcheck disable=SC2010 # the kernel chooses these names
card=$(ls /sys/class/net | grep -v '^lo$' | head -n 1)
if [ -n "$card" ]; then
    ip link set "$card" up
    ip addr add 10.0.2.15/24 dev "$card"
    ip route add default via 10.0.2.2
    echo "nameserver 10.0.2.3" > /etc/resolv.conf
fi

python3 /lab/agent.py &
wait $!
echo "lab: the agent exited with status $?"
sync
# Started before the disks are switched off, from which it could not be loaded.
sleep 30 &
echo o > /proc/sysrq-trigger
wait
