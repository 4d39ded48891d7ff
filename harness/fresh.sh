#!/bin/sh
# fresh.sh TREE PROGRAM...; fresh.py starts it with mounts and process IDs of its own.
set -eu
mount --bind "$1" "$1"
cd "$1"
shift
mount -t proc none proc
mount --rbind /dev dev
mount --rbind /sys sys
# Not chroot, in which unshare and container runtimes fail.
pivot_root . media
# The tree may not have the package mount yet. 2 is MNT_DETACH.
python3 -c 'import ctypes; ctypes.CDLL(None).umount2(b"/media", 2)'
exec "$@"
