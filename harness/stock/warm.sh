#!/bin/sh
# warm.sh REGISTRY UPDATE: build the clone in /mnt before and after the command UPDATE; see warm.py.
# If /release exists, build that too.
set -eu
echo "The network namespace exists."
exec >&2

wait_for() { timeout 120 sh -c "until $1; do sleep 0.5; done"; }

build() {
    image=$1
    shift
    docker build --pull --build-arg REBUILT= "$@" -f "deploy/images/$image/Containerfile" .
}

build_all() {
    for recipe in deploy/images/*/Containerfile; do
        build "$(basename "$(dirname "$recipe")")"
    done
    build bluetooth-operator --target plugin
}

# runc cannot do without cgroups, and those of the host are read-only here.
printf '#!/bin/sh\nexec crun --cgroup-manager=disabled "$@"\n' >/usr/local/bin/runc
chmod +x /usr/local/bin/runc
echo "nameserver 10.0.2.3" >/etc/resolv.conf
wait_for "ip route | grep -q ^default"
dockerd --storage-driver=overlay2 --registry-mirror="$1" --insecure-registry="${1#http://}" &
wait_for "docker version >/dev/null 2>&1"

cp -a /mnt /run/clone
cd /run/clone
start=$(date +%s)
build_all
sh -c "$2"
build_all
if [ -d /release ]; then (cd /release && build_all); fi
# The node starts without images. The steps of earlier sources must not fill its disk.
docker image prune --all --force
docker builder prune --all --force --keep-storage=3GB --filter "until=$(($(date +%s) - start))s"
kill $!
wait
