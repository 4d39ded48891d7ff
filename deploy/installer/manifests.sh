# Rendering the manifests with kubectl's kustomize, applying them, and deleting what they lack.

# A label of each applied object. Its value changes with each run, which shows the objects that are left over.
APPLIED=bluetooth.liken.sh/applied
# Permissions are deleted before the policies that limit them. Namespaces have keys and logins, and stay.
KINDS="daemonsets,deployments,ingresses,services,rolebindings,clusterrolebindings,roles,clusterroles,\
serviceaccounts,validatingadmissionpolicybindings,validatingadmissionpolicies,configmaps"

# Writes crds.yaml and install.yaml to $work, from a copy of deploy/.
render() {
    run=$(cat /proc/sys/kernel/random/uuid)
    cp -R deploy "$work"
    images_component >"$work/deploy/components/images/kustomization.yaml"
    component "namespace: \"$namespace\"" >"$work/deploy/components/namespace/kustomization.yaml"
    printf '%s\n' 'resources: [deploy/crds]' 'components: [deploy/components/namespace]' >"$work/kustomization.yaml"
    kubectl kustomize "$work" >"$work/crds.yaml"
    kustomization >"$work/kustomization.yaml"
    # It warns of the `vars` of the component web.
    kubectl kustomize "$work" >"$work/install.yaml" 2>"$work/warnings" || fail "$(cat "$work/warnings")"
}

component() { printf '%s\n' 'apiVersion: kustomize.config.k8s.io/v1alpha1' 'kind: Component' "$1"; }

images_component() {
    component images:
    for image in $IMAGES; do
        echo "- {name: $image, newName: $LIBRARY/$image, newTag: \"$tag\"}"
    done
}

kustomization() {
    components=$(chosen_components) folders='' mark="$MARK: script"
    for name in $components; do
        if [ "$name" = monitoring ]; then folders="$folders deploy/$name,"; else folders="$folders deploy/components/$name,"; fi
        mark="$MARK_WITH_COMPONENTS: $components"
    done
    if [ -z "$(choice "$BY_ANNOTATION")" ] && has_mutating_policies; then folders="$folders deploy/components/$BY_ANNOTATION,"; fi
    if is_on web; then
        write_web_settings "$work/web"
        folders="$folders web"
    fi
    cat <<YAML
resources: [deploy/base]
components: [$folders]
labels: [{pairs: {$APPLIED: "$run"}}]
patches:
- target: {kind: DaemonSet}
  patch: |
    kind: DaemonSet
    metadata: {name: all, annotations: {$mark}}
YAML
}

apply() {
    kubectl apply --server-side -f "$work/crds.yaml" -f deploy/samples/bluetooth-input >/dev/null
    save_choices
    # An admin's edits of this ConfigMap are part of the choices.
    ! is_on web || kubectl apply --server-side --force-conflicts -l "$WEB_SETTINGS" -f "$work/install.yaml" >/dev/null
    kubectl apply --server-side -f "$work/install.yaml" >/dev/null
    delete_labelled "$APPLIED,$APPLIED!=$run"
}

delete_labelled() {
    kinds=$KINDS
    ! has_prometheus || kinds=$kinds,podmonitors,prometheusrules
    ! has_mutating_policies || kinds=$kinds,mutatingadmissionpolicybindings,mutatingadmissionpolicies
    kubectl delete "$kinds" --all-namespaces -l "$1" --wait=false >/dev/null
}

# An installation of 0.2.0 or of kubectl has no label.
delete_installation() {
    delete_labelled $APPLIED && kubectl delete -f deploy/install.yaml --ignore-not-found >/dev/null
}
