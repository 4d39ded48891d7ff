# Waiting for the pods, and saying why they do not start.

ROLLOUT_SECONDS=600
only_page_is_left=false
OUR_PODS='app.kubernetes.io/name in (bluetooth-operator,uinputrelay,bluetooth-web)'

# Prepares the node, applies the manifests, and waits for the pods.
#
# The file $STATE/unfinished exists from the start of a rollout until a rollout succeeds. It
# contains `first` during a first installation, and `update` otherwise.
roll_out() {
    before=$(installed_images)
    unfinished=$(cat "$STATE/unfinished" 2>/dev/null || true)
    mkdir -p "$STATE"
    if is_first_installation; then undo_on_failure=true; echo first; else echo update; fi >"$STATE/unfinished"
    was_first_installation=$undo_on_failure
    prepare_node
    components=$(chosen_components)
    say "Installing $tag on $node${components:+, with $components}"
    forget_failures "$namespace"
    ! is_on web || forget_failures bluetooth-web
    kubectl label --overwrite node "$node" "$LABEL=true" >/dev/null
    apply
    wait_for "$namespace" daemonset/uinputrelay
    wait_for "$namespace" daemonset/bluetooth-operator
    undo_on_failure=false
    rm "$STATE/unfinished"
    # Keep the previous images pinned for a rollback, and unpin older images. Skip this after an
    # unfinished rollout, because the previous images are then not the last images that worked.
    after=$(installed_images)
    [ "$before" = "$after" ] || [ -n "$unfinished" ] || unpin_except "$before" "$after"
    is_on web || return 0
    only_page_is_left=true
    wait_for bluetooth-web deployment/bluetooth-web
}

# Succeeds if this is a first installation on this node, which is undone if it fails. If the cluster
# does not answer a query, the run is assumed to be an update, because an update must never be
# undone.
is_first_installation() {
    [ -e "$STATE/disabled" ] || [ -z "$before" ] ||
        [ -z "$(node_field '.metadata.labels.bluetooth\.liken\.sh/radio' || echo unknown)" ] ||
        { [ "$unfinished" = first ] && [ -z "$(claims_in_use || echo unknown)" ] && ! is_ready_here; }
}

is_ready_here() {
    for app in bluetooth-operator uinputrelay; do
        kubectl -n "$namespace" get pods -l "app.kubernetes.io/name=$app" --field-selector "spec.nodeName=$node" \
            -o 'jsonpath={.items[*].status.conditions[?(@.type=="Ready")].status}' | grep -q True || return
    done
}

# Prints RESTARTS POD NODE CONTAINER REASON MESSAGE for each container in a namespace that is not
# ready. A running container has no reason. During its back-off, the state of a container is
# `waiting` or still `terminated`.
unready_containers() {
    # shellcheck disable=SC2016 # the variables are those of the template
    kubectl -n "$1" get pods -l "$OUR_PODS" -o 'go-template=
{{- range $pod := .items}}{{if not .metadata.deletionTimestamp}}
{{- range $member, $list := .status}}{{if eq $member "initContainerStatuses" "containerStatuses"}}
{{- range $list}}{{if not .ready}}
{{.restartCount}} {{$pod.metadata.name}} {{$pod.spec.nodeName}} {{.name}}
{{- with or .state.waiting .state.terminated}} {{.reason}}
{{- with .message}} {{printf "%q" .}}{{end}}{{end}}{{end}}{{end}}{{end}}{{end}}{{end}}{{end}}'
}

# The reasons of a container that lacks its image or a valid configuration.
CANNOT_START='^(ErrImage|ImagePullBackOff|InvalidImageName|CreateContainerConfigError)'

# Prints POD NODE CONTAINER REASON MESSAGE for each container in a namespace that will not recover
# by itself: it has failed three times, or it cannot start.
failed_containers() {
    unready_containers "$1" | awk -v cannot_start="$CANNOT_START" '
        $5 ~ cannot_start || ($1 >= 2 && $5 ~ /Error$|CrashLoopBackOff|OOMKilled/)' | cut -d' ' -f2-
}

# The errors that containerd, its shim and runc return for a probe whose container has just ended,
# which happens in each update (internal/cri/server/container_execsync.go).
HAS_ENDED='CONTAINER_EXITED|failed to find container|task [0-9a-f]+ not found|cannot exec in a (stopped|deleted)'

# Prints the Warning events of our workloads in a namespace. Each line begins with UID/COUNT,
# because Kubernetes records a repeated event in the same object with a higher count.
warnings() {
    kubectl -n "$1" get events --field-selector type=Warning -o 'go-template={{range .items}}
{{- .metadata.uid}}/{{or .count 1}} {{.reason}} of {{.involvedObject.name}}: {{printf "%q" .message}}
{{end}}' | grep -E '^[^ ]+ [^ ]+ of (bluetooth-operator|uinputrelay|bluetooth-web)' |
        grep -Ev "^[^ ]+ Unhealthy of .* probe errored.*($HAS_ENDED)" || true
}

# Deletes the pods that have failed earlier and not recovered, and records the existing warnings so
# that they are not printed. The cause may be gone, but the pod would still wait for minutes in its
# back-off. And a container that runs now may have met the cause already, and be about to fail.
forget_failures() {
    for pod in $(unready_containers "$1" |
        awk -v cannot_start="$CANNOT_START" '$1 > 0 || $5 ~ cannot_start { print $2 }' | sort -u); do
        kubectl -n "$1" delete pod "$pod" --wait=false --ignore-not-found >/dev/null
    done
    warnings "$1" >>"$work/earlier-warnings"
    : >"$work/printed"
}

# Usage: wait_for NAMESPACE WORKLOAD
wait_for() {
    say "Waiting for $2"
    deadline=$(($(date +%s) + ROLLOUT_SECONDS))
    until kubectl -n "$1" rollout status "$2" --timeout=15s >"$work/progress" 2>&1; do
        print_new_warnings "$1"
        stop_if_failed "$1"
        [ "$(date +%s)" -lt "$deadline" ] || time_out "$@"
        sleep 1 # kubectl returns at once while the API server is away
    done
}

print_new_warnings() {
    warnings "$1" | grep -vxFf "$work/earlier-warnings" | cut -d' ' -f2- | sort -u |
        grep -vxFf "$work/printed" >"$work/new" || return 0
    tee -a "$work/printed" <"$work/new" | sed 's/^/    /' | printable >&2
    # A missing ServiceAccount also causes FailedCreate for a moment, so check the message too.
    grep -Eq '^FailedCreate .*(denied|violates|quota to match|exceeded quota)' "$work/new" || return 0
    ! $only_page_is_left || give_up "the cluster refuses the page's pod, for the reason above."
    fail "the cluster refuses the pods, for the reason above."
}

# Usage: last_output NAMESPACE POD CONTAINER
# Prints the end of a container's log. While the kubelet replaces a container, it returns an error
# sentence instead of the log. The status of the pod may then still contain the end of that log
# (terminationMessagePolicy).
last_output() {
    for previous in false true; do
        ! kubectl -n "$1" logs "$2" -c "$3" --tail=15 --previous=$previous |
            grep -v '^unable to retrieve container logs' || return 0
    done
    kubectl -n "$1" get pod "$2" \
        -o "jsonpath={.status.containerStatuses[?(@.name==\"$3\")].lastState.terminated.message}" | grep .
}

stop_if_failed() {
    failed_containers "$1" >"$work/failed"
    [ -s "$work/failed" ] || return 0
    while read -r pod its_node container reason; do
        printf '%s\n' "The container $container of $pod on $its_node has failed: $reason"
        last_output "$1" "$pod" "$container" </dev/null 2>/dev/null >"$work/log" ||
            echo "Its log is not available now. Try: $(kubectl_for_user) logs -n $1 $pod -c $container" >"$work/log"
        sed 's/^/    /' "$work/log"
    done <"$work/failed" | printable >&2
    cut -d' ' -f2 "$work/failed" | grep -qxF "$node" || undo_on_failure=false
    give_up "a container does not start, for the reason above."
}

time_out() {
    cat "$work/progress" >&2
    kubectl -n "$1" get pods -l "$OUR_PODS" -o wide >&2
    kubectl -n "$1" logs -l "app.kubernetes.io/name=${2#*/}" --all-containers --prefix --tail=5 --ignore-errors |
        printable >&2
    # Do not undo the installation if this node's pods are ready. Another node that is switched off
    # also keeps a rollout from ending.
    ! is_ready_here || undo_on_failure=false
    give_up "$2 did not start within $((ROLLOUT_SECONDS / 60)) minutes."
}

give_up() {
    ! $only_page_is_left ||
        fail "$1 The operator works; only the web page does not. To switch the page off, run: \
sudo ./install --without web"
    ! $undo_on_failure || fail "$1 See docs/how-to/troubleshooting.md."
    fail "$1 See docs/how-to/troubleshooting.md. To give the node its radio back, run: sudo ./install undo"
}
