# Choosing the tag of the images, building them, and importing them.

IMAGES="bluetooth-operator bluetooth-bluetoothd uinputrelay"
LIBRARY=docker.io/library
builder=''

names_with_tag() { for image in $IMAGES; do echo "$LIBRARY/$image:$1"; done | xargs; }

# Prints the image tag in deploy/install.yaml. It is not read from components/images, because a user
# may have set that to a tag that this script built earlier, and add_second_name must not move such
# a tag to the new image.
manifest_tag() { sed -n "s|.*image: $LIBRARY/uinputrelay:||p" deploy/install.yaml; }

# Prints a hash of the sources of the images. Every node with the same source has to get the same
# hash, because a DaemonSet uses one tag on all nodes.
source_hash() {
    find deploy/images packages/*/src packages/*/*.toml packages/*/*.py -type f \
        ! -name '*.pyc' ! -name '*.so' ! -name '*.md' ! -name '.*' -exec sha256sum {} + |
        LC_ALL=C sort | sha256sum | cut -c 1-10
}

# Prints the tags that this node has imported, the most recent first.
earlier_tags() { grep -sv '^#' "$STATE/tags" || true; }

remember_tag() {
    mkdir -p "$STATE"
    { echo '# format 2'; echo "$tag"; earlier_tags | grep -vxF "$tag" || true; } >"$STATE/tags.new"
    mv "$STATE/tags.new" "$STATE/tags"
}

# Prints the latest rebuild time among the given tags. A tag that --rebuild made ends with -r and
# the time, so that the tag alone tells another node to rebuild too.
last_rebuild() { echo "$*" | tr ' ' '\n' | sed -n 's/.*-r\([0-9]\{14\}\)$/\1/p' | sort | tail -n 1; }

# Sets $tag, and $rebuilt to the time of the last --rebuild, if any. The optional argument lists the
# images that the cluster uses, because another server may have rebuilt them.
choose_tag() {
    if $rebuild; then rebuilt=$(date -u +%Y%m%d%H%M%S); else rebuilt=$(last_rebuild "$tag"); fi
    rebuilt=${rebuilt:-$(last_rebuild "${1-}" "$(earlier_tags)")}
    tag=${tag:-$(manifest_tag)-$(source_hash)${rebuilt:+-r$rebuilt}}
}

# Sets $builder to docker or podman. CRI-O needs podman, because it reads podman's image store.
find_builder() {
    [ -z "$builder" ] || return 0
    if [ "$runtime" != crio ] && docker version >/dev/null 2>&1; then builder=docker
    elif has podman; then builder=podman
    elif [ "$runtime" = crio ]; then fail "the images for CRI-O have to be built with podman. Install podman."
    elif has docker; then fail "Docker does not answer. Start it, or install podman."
    else fail "docker or podman is needed to build the images. Install one of them."
    fi
}

# Usage: build FOLDER OPTION...
build() {
    recipe=deploy/images/$1/Containerfile
    shift
    $builder build --pull --build-arg "REBUILT=$rebuilt" "$@" -f "$recipe" .
}

build_and_import() {
    present=$(images | xargs)
    for image in $IMAGES; do
        name=$LIBRARY/$image:$tag
        # An existing tag is never built again, so that a rollback returns to the same image.
        if ! is_in "$name" "$present"; then
            find_builder
            say "Building $name"
            build "$image" -t "$name" || fail "$image was not built. The node and the cluster are unchanged."
            [ "$image" != bluetooth-bluetoothd ] || report_untested_bluez "$name"
            [ "$runtime" = crio ] || import "$name"
        fi
        pin "$name"
    done
    for image in $IMAGES; do
        add_second_name "$LIBRARY/$image:$tag" "$LIBRARY/$image:$(manifest_tag)"
    done
    remember_tag
}

# Prints a warning if the image contains a BlueZ version that this release was not tested with. The
# installation continues, because security updates have to reach the node.
report_untested_bluez() {
    package=$($builder run --rm --network=none --entrypoint cat "$1" /etc/bluetooth/image | sed -n '1s/ .*//p')
    tested=$(grep -v '^#' deploy/images/bluetooth-bluetoothd/bluez/tested | xargs)
    ! is_in "${package%-*}" "$tested" || return 0
    earlier=$(earlier_tags | head -n 1)
    way_back="sudo ./install undo gives the node its own Bluetooth back"
    [ -z "$earlier" ] || way_back="return to the present images with: sudo ./install --tag $earlier"
    say "The new image has BlueZ ${package:-of an unknown version}, but this release was tested only with \
BlueZ $tested. If controllers do not work with it, $way_back"
}

# Moves an image from the builder to containerd. The image goes through a pipe, because a Docker
# that was installed as a snap can write files only into the home folder.
import() {
    { { $builder save "$1" && : >"$work/saved"; } | store import - >/dev/null && rm "$work/saved"; } ||
        fail "$1 was not imported. The node and the cluster are unchanged."
    $builder rmi "$1" >/dev/null || true # a container of the user may use it
}

# Also tags an image with the name that deploy/ and the Helm chart use, because a user may apply
# these manifests later.
add_second_name() {
    if [ "$runtime" = crio ]; then podman tag "$1" "$2"
    elif [ "$1" != "$2" ]; then store tag --force "$1" "$2" >/dev/null
    fi
}

# Tells the user how to delete the builder's cache. The script does not delete it, because the cache
# does not record which project a layer belongs to.
explain_build_cache() {
    case $builder in
        docker) prune="sudo docker builder prune --all; sudo docker image prune" ;;
        podman) prune="sudo podman image prune" ;;
        *) return 0 ;;
    esac
    say "$builder keeps about 1 GB of layers for faster updates. To delete them, and those of your other builds: $prune"
}
