# Pinning the imported images, so that the kubelet's garbage collection does not delete them. They
# are in no registry, so a deleted image could not be pulled again.

# The kubelet never deletes a containerd image with this label. CRI-O does not support such a label.
PIN=io.cri-containerd.pinned
OUR_IMAGES="^$LIBRARY/($(echo "$IMAGES" | tr ' ' '|')):"

pin() { [ "$runtime" = crio ] || store label "$1" $PIN=pinned >/dev/null; }

unpin_except() {
    [ "$runtime" != crio ] || return 0
    for name in $(store list --quiet "labels.\"$PIN\"==pinned" | grep -E "$OUR_IMAGES"); do
        is_in "$name" "$*" || store label "$name" $PIN= >/dev/null
    done
}

# Prints every name of each of our images that a container uses. An image can have several names,
# and a container may refer to it by any of them.
running_images() {
    [ "$runtime" != crio ] || return 0
    containerd_client containers list >"$work/containers"
    store list | awk '
        FILENAME != "-" { used[$2]; next }
        { digest[$1] = $3; if ($1 in used) running[$3] }
        END { for (name in digest) if (digest[name] in running) print name }
    ' "$work/containers" - | grep -E "$OUR_IMAGES" | xargs
}

# Usage: unpin_older RUNNING
# Unpins all of our images except the new images, the RUNNING images, and the most recent other tag,
# which stays for a rollback.
unpin_older() {
    ! is_in "$LIBRARY/uinputrelay:$tag" "$1" || return 0
    kept="$1 $(names_with_tag "$tag")"
    for previous in $(earlier_tags); do
        is_in "$LIBRARY/uinputrelay:$previous" "$kept" || break
    done
    unpin_except "$kept" "$(names_with_tag "$previous")"
}
