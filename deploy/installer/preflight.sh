# Letting the API server validate the rendered manifests, before the build and before the choices
# are saved. Otherwise a value that only the server refuses would be saved, and would make every
# later run fail.

PORT_CHECK=bluetooth-web-port-check

check_manifests() {
    : >"$work/refusals"
    if is_on web; then
        check_port
        check_ingress
        dry_run --force-conflicts -l "$WEB_SETTINGS" -f "$work/install.yaml"
    fi
    has_device_class || dry_run -f "$DEVICE_CLASS"
    if [ -n "$edited" ] && only_resources_conflict; then
        # take_over_resources ends these conflicts before the real apply.
        dry_run -f "$work/crds.yaml"
        dry_run --force-conflicts -f "$work/install.yaml"
    else
        dry_run -l "!$WEB_SETTINGS" -f "$work/crds.yaml" -f "$work/install.yaml"
    fi
    [ -s "$work/refusals" ] || return 0
    sed 's/^/    /' "$work/refusals" | printable >&2
    fail "the cluster refuses the manifests, for the reason above. Nothing was changed.$(explain_settings)"
}

# Applies manifests as a server-side dry run, and appends the errors to $work/refusals. NotFound
# errors are ignored: a dry run creates no namespace, so on a first installation the server cannot
# validate the objects in that namespace. kubectl's warnings and the log lines of its libraries are
# ignored too.
dry_run() {
    kubectl apply --server-side --dry-run=server "$@" >/dev/null 2>"$work/answer" ||
        grep -Ev '^(Error from server \(NotFound\)|Warning:|[EIW][0-9]{4} )' "$work/answer" >>"$work/refusals" || true
}

explain_settings() {
    for key in $(echo "$SETTINGS" | cut -d' ' -f1); do
        [ -z "$(choice "$key")" ] || ! is_in_effect "$key" ||
            printf '\nIf %s=%s is the cause, clear it with: sudo ./install --set %s=' "$key" "$(choice "$key")" "$key"
    done
}

# Validates the page's Ingress while its namespace does not exist yet. The Ingress consists of the
# user's values, so it gets a dry run in the namespace `default` instead. The policies of that
# namespace do not apply to the page, so only an "Invalid value" error counts.
check_ingress() {
    [ -s "$work/web/ingress.yaml" ] || return 0
    existing=$(kubectl get namespace bluetooth-web --ignore-not-found -o name)
    [ -z "$existing" ] || return 0
    sed 's/namespace: bluetooth-web/namespace: default/' "$work/web/ingress.yaml" |
        kubectl create --dry-run=server -f - 2>&1 | grep 'Invalid value' >>"$work/refusals" || true
}

# Fails if the cluster refuses web.port as a node port. A dry run accepts a port outside the
# cluster's range, and no API reports that range. So this function creates a Service without pods
# and deletes it again. If the script is interrupted in between, the Service's label lets the next
# run delete it.
check_port() {
    port=$(choice web.port) expose=$(choice web.expose)
    [ -n "$port" ] && [ -n "${expose#none}" ] || return 0
    present=$(kubectl -n bluetooth-web get service bluetooth-web --ignore-not-found -o 'jsonpath={..nodePort}')
    [ "$port" != "$present" ] || return 0
    delete_port_check
    if kubectl -n default create -f - >/dev/null 2>"$work/answer" <<YAML
apiVersion: v1
kind: Service
metadata: {name: $PORT_CHECK, labels: {$APPLIED: port-check}}
spec: {type: NodePort, ports: [{port: 80, nodePort: $port}]}
YAML
    then
        delete_port_check
        return
    fi
    # Any other error, such as an exceeded quota in the namespace `default`, says nothing about the
    # port.
    reason=$(sed -n 's/.*nodePort: Invalid value: [0-9]*: //p' "$work/answer" | head -n 1)
    [ -z "$reason" ] || fail "the cluster refuses web.port=$port: $reason. Nothing was changed.
Choose another port, or let Kubernetes choose one with: sudo ./install --set web.port="
}

delete_port_check() { kubectl -n default delete service $PORT_CHECK --ignore-not-found >/dev/null; }
