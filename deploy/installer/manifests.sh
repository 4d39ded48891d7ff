# Rendering the manifests with kubectl's kustomize, applying them, and deleting the objects that
# they no longer contain.

# Each object of install.yaml gets this label, with a new value in each run. An object that still
# carries an old value after the apply is left over from an earlier run.
APPLIED=bluetooth.liken.sh/applied
# The kinds of the objects to delete, in order: permissions are deleted before the policies that
# limit them. Namespaces are never deleted, because they contain the keys and the logins.
KINDS="daemonsets,deployments,ingresses,services,rolebindings,clusterrolebindings,roles,clusterroles,\
serviceaccounts,validatingadmissionpolicybindings,validatingadmissionpolicies,configmaps"

# Writes crds.yaml, which here includes the namespace, and install.yaml to $work, from a copy of deploy/.
render() {
    run=$(cat /proc/sys/kernel/random/uuid)
    cp -R deploy "$work"
    images_component >"$work/deploy/components/images/kustomization.yaml"
    component "namespace: \"$namespace\"" >"$work/deploy/components/namespace/kustomization.yaml"
    { namespace_manifest; cat deploy/crds.yaml; } >"$work/crds.yaml"
    kustomization >"$work/kustomization.yaml"
    # Hide kustomize's messages unless it fails, because it warns about the `vars` of the component
    # web.
    kubectl kustomize "$work" >"$work/install.yaml" 2>"$work/warnings" || fail "$(cat "$work/warnings")"
}

# The same namespace as in "Create the namespace" of docs/start/other-tools.md.
namespace_manifest() {
    cat <<YAML
apiVersion: v1
kind: Namespace
metadata:
  name: "$namespace"
  labels: {pod-security.kubernetes.io/enforce: privileged}
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
---
YAML
}

component() { printf '%s\n' 'apiVersion: kustomize.config.k8s.io/v1alpha1' 'kind: Component' "$1"; }

images_component() {
    component images:
    for image in $IMAGES; do
        echo "- {name: $image, newName: $LIBRARY/$image, newTag: \"$tag\"}"
    done
}

kustomization() {
    components=$(chosen_components) folders=''
    for name in $components; do
        if [ "$name" = monitoring ]; then folders="$folders deploy/$name,"; else folders="$folders deploy/components/$name,"; fi
    done
    if [ -z "$(choice "$BY_ANNOTATION")" ] && has_mutating_policies; then folders="$folders deploy/components/$BY_ANNOTATION,"; fi
    resources=deploy/base
    ! has_mutating_policies || resources="$resources, deploy/reservations"
    if is_on web; then
        write_web_settings "$work/web"
        case $(choice web.allow) in *restart* | *play*) folders="$folders deploy/components/web-programs," ;; esac
        folders="$folders web"
    fi
    cat <<YAML
resources: [$resources]
components: [$folders]
labels: [{pairs: {$APPLIED: "$run"}}]
patches:
- target: {kind: DaemonSet}
  patch: |
    kind: DaemonSet
    metadata: {name: all, annotations: {$MARK: script}}
YAML
    resource_patches
    # bluetoothd gets no such option, because its debug messages contain passkeys (BlueZ,
    # user_passkey_notify_callback in src/adapter.c).
    [ "$(choice debugLogs)" != true ] || container_patch operator command/- --verbose
    [ "$(choice guests)" != false ] || container_patch operator command/- --guests=false
}

# The DeviceClass is the administrator's policy. The script creates it if it is missing, and never
# changes it. A server-side apply would replace an edited selector without reporting a conflict.
DEVICE_CLASS=deploy/samples/bluetooth-input
has_device_class() { kubectl get deviceclass bluetooth-input >/dev/null 2>&1; }

apply() {
    kubectl apply --server-side -f "$work/crds.yaml" >/dev/null
    has_device_class || kubectl create -f $DEVICE_CLASS >/dev/null
    save_choices
    take_over_resources
    # Overwrite the page's ConfigMap in spite of conflicts. An admin's edits of it are not lost,
    # because read_edits_of_the_page has copied them into the choices.
    ! is_on web || kubectl apply --server-side --force-conflicts -l "$WEB_SETTINGS" -f "$work/install.yaml" >/dev/null
    kubectl apply --server-side -f "$work/install.yaml" >/dev/null
    delete_labelled "$APPLIED,$APPLIED!=$run"
    # The crds.yaml of 0.7.0 contains this binding, and the objects of that file lack the label.
    kubectl delete validatingadmissionpolicybinding uninstall.bluetooth.liken.sh --ignore-not-found >/dev/null
}

delete_labelled() {
    kinds=$KINDS
    ! has_prometheus || kinds=$kinds,podmonitors,prometheusrules
    ! has_mutating_policies || kinds=$kinds,mutatingadmissionpolicybindings,mutatingadmissionpolicies
    kubectl delete "$kinds" --all-namespaces -l "$1" --wait=false >/dev/null
}

# Deletes the installed objects by label, and then by manifest, because the objects lack the label
# in some installations, such as one from a plain kubectl apply.
delete_installation() {
    delete_labelled $APPLIED && kubectl delete -f deploy/install.yaml --ignore-not-found >/dev/null
}
