#!/bin/sh
# native.sh TREE [SOURCE TARGET]... -- PROGRAM...; native.py starts it in new namespaces.
set -eu
PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
tree=$1
shift
# The tree is in the cache, so changes go to memory.
mount -t tmpfs none /run
mkdir /run/upper /run/work /run/root
mount -t overlay -o "lowerdir=$tree,upperdir=/run/upper,workdir=/run/work" none /run/root
cd /run/root
while [ "$1" != -- ]; do
    mkdir -p ".$2"
    mount --bind "$1" ".$2"
    shift 2
done
shift

# dockerd would load modules, create cgroups and raise limits of the kernel, which the host shares.
mount -t tmpfs none usr/lib/modules
mount -t sysfs -o ro none sys
mount -t cgroup2 none sys/fs/cgroup
mount -o remount,bind,ro sys/fs/cgroup
mount -t proc none proc
mount --bind -o ro proc/sys/kernel proc/sys/kernel
mount -t tmpfs none run

# Not chroot, in which a container runtime cannot change its root again.
pivot_root . media
umount --lazy /media
exec env -i HOME=/root PATH=$PATH "$@"
