# Turning the settings of the component web into a generated kustomize component. The Helm chart
# does the same in templates/web.yaml.

# This label selects the page's ConfigMap and the page's namespace.
WEB_SETTINGS=bluetooth.liken.sh/web-settings

# Usage: write_web_settings FOLDER
write_web_settings() {
    mkdir "$1"
    household=$(choice web.household) url=$(choice web.url) expose=$(choice web.expose)
    expose=${expose#none}
    data="{RADIOS: \"$(choice web.radios | sed 's/all/*/g')\", ALLOW: \"$(choice web.allow)\", \
HOUSEHOLD: \"${household:=default}\", URL: \"${url:-$(url_of_ingress)}\", EXPOSE: \"$expose\"}"
    ingress >"$1/ingress.yaml"
    component 'resources: [ingress.yaml]' >"$1/kustomization.yaml"
    # The page reads its settings only when it starts. Their checksum is an annotation of the pod
    # template, so that a changed setting replaces the pod.
    cat >>"$1/kustomization.yaml" <<YAML
patches:
- target: {kind: ConfigMap, name: bluetooth-web}
  patch: |
    - {op: replace, path: /data, value: $data}
- target: {kind: ConfigMap|Namespace, name: bluetooth-web}
  patch: |
    kind: any
    metadata: {name: all, labels: {$WEB_SETTINGS: "true"}}
- target: {kind: RoleBinding, name: bluetooth-web-household}
  patch: |
    - {op: replace, path: /metadata/namespace, value: "$household"}
- target: {kind: Deployment, name: bluetooth-web}
  patch: |
    kind: Deployment
    metadata: {name: bluetooth-web}
    spec: {template: {metadata: {annotations: {checksum/settings: "$(echo "$data" | sha256sum | cut -c 1-64)"}}}}
YAML
    [ -z "$expose" ] || exposure >>"$1/kustomization.yaml"
    tolerations >>"$1/kustomization.yaml"
}

# Prints a patch for each custom NoExecute taint of this node, so that the page tolerates it. The
# page has to run beside the operator, and its manifest cannot know these taints.
tolerations() {
    taints=$(node_field '.spec.taints[?(@.effect=="NoExecute")].key')
    for taint in $taints; do
        case $taint in node.kubernetes.io/*) continue ;; esac
        cat <<YAML
- target: {kind: Deployment, name: bluetooth-web}
  patch: |
    - {op: add, path: /spec/template/spec/tolerations/-, value: {key: "$taint", operator: Exists}}
YAML
    done
}

exposure() {
    port=$(choice web.port)
    cat <<YAML
- target: {kind: Service, name: bluetooth-web}
  patch: |
    - {op: add, path: /spec/type, value: NodePort}
YAML
    [ -z "$port" ] || echo "    - {op: add, path: /spec/ports/0/nodePort, value: $port}"
    # An image that does not know EXPOSE would serve plain HTTP. With --tls, such an image refuses
    # to start instead.
    [ "$expose" = http ] || cat <<YAML
- target: {kind: Deployment, name: bluetooth-web}
  patch: |
    - {op: add, path: /spec/template/spec/containers/0/args, value: [--tls]}
YAML
}

# Sets web.expose=https for a page that is not deployed yet and has no other address configured. An
# update, or a takeover of an existing page, therefore exposes nothing.
expose_new_page() {
    [ -z "$(choice web.expose)$(choice web.url)$(choice web.ingress.host)" ] || return 0
    running=$(kubectl -n bluetooth-web get deployment bluetooth-web --ignore-not-found -o name)
    [ -n "$running" ] || choose web.expose https
}

explain_page() {
    expose=$(choice web.expose)
    if [ -n "${expose#none}$(choice web.url)$(choice web.ingress.host)" ]; then
        say "To log a phone in to the page: $(kubectl_for_user) bluetooth invite NAME"
    else
        say "Phones cannot reach the web page yet. To open a port for it on every node, run: \
sudo ./install --set web.expose=https"
    fi
}

ingress() {
    host=$(choice web.ingress.host) class=$(choice web.ingress.className) secret=$(choice web.ingress.tlsSecret)
    [ -n "$host" ] || return 0
    cat <<YAML
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: bluetooth-web, namespace: bluetooth-web}
spec:
  rules:
  - host: "$host"
    http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: bluetooth-web, port: {name: http}}}}]}
YAML
    [ -z "$class" ] || echo "  ingressClassName: \"$class\""
    if [ -n "$secret" ]; then
        echo "  tls: [{hosts: [\"$host\"], secretName: \"$secret\"}]"
    elif [ -z "$(choice web.url)" ]; then
        # The controller serves its own certificate. With web.url, a proxy in front of it may have
        # the TLS.
        echo "  tls: [{hosts: [\"$host\"]}]"
    fi
}
