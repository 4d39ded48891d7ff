# Which of the imported images the kubelet may delete. No registry could bring them back.

# The kubelet never deletes an image with this label. CRI-O has none.
PIN=io.cri-containerd.pinned
OUR_IMAGES="^$LIBRARY/($(echo "$IMAGES" | tr ' ' '|')):"

pin() { [ "$runtime" = crio ] || store label "$1" $PIN=pinned >/dev/null; }

unpin_except() {
    [ "$runtime" != crio ] || return 0
    for name in $(store list --quiet "labels.\"$PIN\"==pinned" | grep -E "$OUR_IMAGES"); do
        is_in "$name" "$*" || store label "$name" $PIN= >/dev/null
    done
}

# All names of the images that containers use, because a container has any one of them.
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
# Keeps the new images, the running ones, and the last ones besides these, for a rollback.
unpin_older() {
    ! is_in "$LIBRARY/uinputrelay:$tag" "$1" || return 0
    kept="$1 $(names_with_tag "$tag")"
    for previous in $(earlier_tags); do
        is_in "$LIBRARY/uinputrelay:$previous" "$kept" || break
    done
    unpin_except "$kept" "$(names_with_tag "$previous")"
}
