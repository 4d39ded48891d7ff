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

# Sets $tag, $rebuilt to the time of the last --rebuild, and $present_tag to the tag that is in use,
# if there are any. The optional argument lists the images that the cluster uses, because another
# server may have rebuilt them.
choose_tag() {
    source_tag=$(manifest_tag)-$(source_hash)
    cluster_tag=$(echo "${1-}" | tr ' ' '\n' | sed -n "s|^$LIBRARY/uinputrelay:||p")
    node_tag=$(earlier_tags | head -n 1)
    present_tag=${cluster_tag:-$node_tag}
    if [ -n "$tag" ]; then
        check_given_tag
    elif ! $rebuild && [ "$cluster_tag" = "$node_tag" ] && [ "${node_tag%-r[0-9]*}" = "$source_tag" ]; then
        # A user who has undone a rebuild keeps the earlier images until the source changes.
        tag=$node_tag
    fi
    if $rebuild; then rebuilt=$(date -u +%Y%m%d%H%M%S); else rebuilt=$(last_rebuild "$tag"); fi
    rebuilt=${rebuilt:-$(last_rebuild "${1-}" "$(earlier_tags)")}
    tag=${tag:-$source_tag${rebuilt:+-r$rebuilt}}
}

# Fails if the tag names another source than this clone's, and an image would have to be built. A
# rollback would otherwise install the new code under the old tag.
check_given_tag() {
    release=${tag%%-*}
    commit=$(awk -v release="$release" '$1 == release { print $2 }' deploy/installer/releases.txt)
    if [ "$tag" = "$release" ]; then
        # A bare version is the user's own name, unless it is that of an earlier release.
        [ -n "$commit" ] && [ "$tag" != "$(manifest_tag)" ] || return 0
    else
        echo "$tag" | grep -Eqx '[0-9]+[.][0-9]+[.][0-9]+-[0-9a-f]{10}(-r[0-9]{14})?' || return 0
        [ "${tag%-r*}" != "$source_tag" ] || return 0
    fi
    [ -n "$(missing_images)" ] || return 0
    fail "this node lacks images with the tag $tag, and this clone cannot build them. They were built from \
version $release, and the source in this clone is $source_tag.
Check out the commit that they were built from, without local changes, and run this command again.\
${commit:+ For release $release, run: git checkout $commit}"
}

# Prints those of $IMAGES that the container runtime lacks with the tag $tag.
missing_images() {
    present=$(images | xargs)
    for image in $IMAGES; do
        is_in "$LIBRARY/$image:$tag" "$present" || echo "$image"
    done | xargs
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
    # An existing tag is never built again, so that a rollback returns to the same image.
    missing=$(missing_images)
    # All images are built first, so that a failed build leaves nothing in the container runtime.
    for image in $missing; do
        find_builder
        say "Building $LIBRARY/$image:$tag"
        build "$image" -t "$LIBRARY/$image:$tag" || explain_failed_build "$image"
    done
    ! is_in bluetooth-bluetoothd "$missing" || report_bluez "$LIBRARY/bluetooth-bluetoothd:$tag"
    for image in $IMAGES; do
        if [ "$runtime" != crio ] && is_in "$image" "$missing"; then import "$LIBRARY/$image:$tag"; fi
        pin "$LIBRARY/$image:$tag"
    done
    for image in $IMAGES; do
        add_second_name "$LIBRARY/$image:$tag" "$LIBRARY/$image:$(manifest_tag)"
    done
    remember_tag
}

# Prints the command that installs the images that are in use, if this node has all of them.
command_for_present_images() {
    [ -n "$present_tag" ] && [ -z "$(tag=$present_tag missing_images)" ] || return 0
    if [ "$action" = node ]; then
        echo "sudo ./install node --tag $present_tag"
    else
        echo "sudo ./install --tag $present_tag"
    fi
}

explain_failed_build() {
    keep=$(command_for_present_images)
    fail "$1 was not built. The node and the cluster are unchanged.
The messages above give the reason. If a download has failed, run the same command again later.${keep:+
To continue with your present images, which needs no build, run: $keep}"
}

# Prints a warning if the image's BlueZ is not Debian's newest, lacks a patch, or was not tested with
# this release. The installation continues, because security updates have to reach the node.
report_bluez() {
    description=$($builder run --rm --network=none --entrypoint cat "$1" /etc/bluetooth/image /etc/bluetooth/warning || true)
    package=$(echo "$description" | sed -n '1s/ .*//p')
    warning=$(echo "$description" | sed 1,2d)
    [ -z "$warning" ] || say "$warning To try again later, update this clone, and run this script with --rebuild."
    tested=$(grep -v '^#' deploy/images/bluetooth-bluetoothd/bluez/tested | xargs)
    ! is_in "${package%-*}" "$tested" || return 0
    keep=$(command_for_present_images)
    way_back="sudo ./install undo gives the node its own Bluetooth back"
    [ -z "$keep" ] || way_back="return to the present images with: $keep"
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
    if [ "$runtime" = crio ]; then
        podman tag "$1" "$2"
    elif [ "$1" != "$2" ]; then
        store tag --force "$1" "$2" >/dev/null
        # The ctr of containerd 1.7 copies the labels, and only names that a pod uses are pinned.
        store label "$2" "$PIN=" >/dev/null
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
