# Finding this node's cluster, and checking that the script may install there. No function in this
# file changes the cluster.

LABEL=bluetooth.liken.sh/radio
OURS=app.kubernetes.io/part-of=bluetooth.liken.sh
# The script marks its DaemonSets with the annotation MARK. A later kubectl apply of other manifests
# removes it. An existing installation can carry MARK_WITH_COMPONENTS instead, which is only read.
MARK=bluetooth.liken.sh/installer
MARK_WITH_COMPONENTS=bluetooth.liken.sh/components

kubectl() { command $client "$@"; }

# Sets $client to a kubectl command that reaches this node's cluster, and $node to the node's name.
# If there is no such command, it fails and sets $unreachable to the reason. Several commands are
# tried, because a kubectl that was installed before k3s does not know the cluster of k3s.
find_node() {
    # Identify the node by its boot ID. Host names can differ from node names, and nodes that were
    # made from one disk image share a machine ID.
    boot=$(cat /proc/sys/kernel/random/boot_id)
    for client in kubectl 'k3s kubectl' 'k0s kubectl' 'microk8s kubectl'; do
        if node=$(kubectl get nodes --request-timeout=20s 2>"$work/error" \
            -o "jsonpath={.items[?(@.status.nodeInfo.bootID==\"$boot\")].metadata.name}"); then
            [ -z "$node" ] || return 0
            unreachable="this computer is not a node of the context $(kubectl config current-context)."
        elif [ "$client" = kubectl ]; then
            unreachable="kubectl cannot reach the cluster. It says: $(tail -n 1 "$work/error")"
        fi
    done
    node=''
    return 1
}

kubectl_for_user() (
    unset -f kubectl
    program=$(command -v "${client%% *}")
    case :$SUDO_PATH: in
        *":${program%/*}:"*) echo "sudo $client" ;;
        *) echo "sudo ${program%/*}/$client" ;;
    esac
)

node_field() { kubectl get node "$node" -o "jsonpath={$1}"; }
daemonsets() { kubectl -n "$namespace" get daemonsets -l $OURS -o "jsonpath=$1"; }
other_namespaces() {
    kubectl get daemonsets -A -l $OURS --field-selector "metadata.namespace!=$namespace" \
        -o 'jsonpath={.items[*].metadata.namespace}'
}

# installed_images, other_nodes and claims_in_use fail if the cluster does not answer. They must not
# just print nothing, because their callers take an empty list as permission to delete.
installed_images() {
    listed=$(daemonsets '{.items[*].spec.template..image}') && echo "$listed" | xargs -n 1 | sort -u | xargs
}

other_nodes() {
    kubectl get nodes -l $LABEL=true --field-selector "metadata.name!=$node" -o 'jsonpath={.items[*].metadata.name}'
}

claims_in_use() {
    claims=$(kubectl get resourceclaims -A -o "jsonpath={range .items[*]}{.metadata.namespace}/{.metadata.name} \
{.status.allocation.devices.results[?(@.driver==\"bluetooth.liken.sh\")].pool} {\"\\n\"}{end}") &&
        echo "$claims" | grep -F " $node " | cut -d' ' -f1 | xargs
}

check_cluster() {
    version=$(node_field .status.nodeInfo.kubeletVersion)
    [ "$(echo "$version" | cut -d. -f2)" -ge 34 ] ||
        fail "$node runs Kubernetes $version. 1.34 or newer is needed."
    engine=$(node_field .status.nodeInfo.containerRuntimeVersion)
    case $engine in
        containerd://1.*) check_cdi "$engine" ;;
        docker://*) fail "$node runs its pods with Docker. Use containerd or CRI-O." ;;
    esac
    check_not_helm
    check_migrated
    $replace || check_own
    if kubectl get --raw /apis/resource.k8s.io/v1/resourceslices | grep -q '"driver":"liken.sh"'; then
        fail "this cluster has liken's driver. Follow the steps for liken in docs/start/other-tools.md."
    fi
    others=$(other_nodes)
    for other in $others; do
        check_images_of "$other"
    done
}

# Fails if every pod may read Secrets. An update that adds no keys only sets $rbac_warning: its keys
# are exposed already, and a refusal would keep security fixes away. The check impersonates a
# service account that does not exist, and therefore has only the rights that every pod has.
check_rbac() {
    rbac_warning=''
    kubectl auth can-i get secrets -n "$namespace" --as=system:serviceaccount:bluetooth-check:nobody \
        >/dev/null 2>&1 || return 0
    problem="every pod of this cluster can read Secrets, and therefore the Bluetooth keys. On MicroK8s, run: \
sudo microk8s enable rbac. For other clusters, see docs/start/other-tools.md."
    installed=$(installed_images)
    [ -n "$installed" ] || fail "$problem"
    ! $is_import_due || fail "$problem To update without importing this node's keys, add --no-import."
    rbac_warning="Warning: $problem"
}

check_migrated() {
    if kubectl get adapters.bluetooth.liken.sh -o 'jsonpath={..finalizers}' 2>/dev/null | grep -q radio-present; then
        fail "this cluster has the pairings of liken's Go operator. See docs/start/migrating.md."
    fi
}

check_not_helm() {
    release=$(kubectl get daemonsets -A -l $OURS -o 'jsonpath={.items[*].metadata.annotations.meta\.helm\.sh/release-name}')
    [ -z "$release" ] || fail "Helm manages this installation. See docs/start/other-tools.md."
}

# Fails if the operator was not installed by this script. Applying the plain manifests over such an
# installation would remove what its components have added, such as the key that decrypts the bonds.
check_own() {
    found=$(kubectl get daemonsets -A --field-selector metadata.name=bluetooth-operator \
        -o 'jsonpath={range .items[*]}{.metadata.namespace} {.spec.selector} {.metadata.annotations}{"\n"}{end}' |
        grep -vF -e "\"$MARK\"" -e "\"$MARK_WITH_COMPONENTS\"" -e '{"app":"bluetooth-operator"}' |
        cut -d' ' -f1 | xargs)
    [ -z "$found" ] || fail "the operator in $found was installed in another way than with this script. To keep \
that way, run ./install node, and update as docs/how-to/upgrading.md says. To change to this script, run \
./install --replace, and name each of your components with --with."
}

# Usage: check_images_of NODE
# Fails if another node lacks an image with the new tag. The rollout would end the old pods on that
# node, and the new pods could not start. A kubelet lists only its 50 largest images, so the check
# is skipped if the list is full.
check_images_of() {
    listed=$(kubectl get node "$1" -o 'jsonpath={range .status.images[*]}{.names}{"\n"}{end}')
    [ "$(echo "$listed" | wc -l)" -lt 50 ] || return 0
    for image in $IMAGES; do
        echo "$listed" | grep -qF "/$image:$tag\"" ||
            fail "the node $1 lacks $image:$tag. Run ./install node --tag $tag on that node. Wait a minute \
until its kubelet has reported the images, and then run ./install --tag $tag here."
    done
}
