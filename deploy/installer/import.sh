# Importing the pairings of the node's own bluetoothd. The kubectl plugin does the work; see
# docs/start/import.md.
#
# Only the cluster's first installation on a node imports all pairings. A key stays on the node's
# disk after the user has unpaired its device in the cluster, so a later import of everything would
# trust that device again.
#
# $import is `all`, `choose` or empty.

is_import_due=false

# Prints the Adapter's name of each radio that has a device in the folder of the node's bluetoothd.
radios_with_devices() {
    for info in /var/lib/bluetooth/??:??:??:??:??:??/*/info; do
        [ ! -f "$info" ] || echo "$info"
    done | cut -d/ -f5 | tr 'A-F:' 'a-f-' | sort -u
}

# Prints what shows that the cluster has used this node or one of $radios before. It fails if the
# cluster does not answer, because an empty output permits the import.
earlier_use() {
    installed=$(installed_images) || return
    [ -z "$installed" ] || node_field '.metadata.labels.bluetooth\.liken\.sh/radio' || return
    crd=$(kubectl get crd adapters.bluetooth.liken.sh --ignore-not-found -o name) || return
    for radio in $radios; do
        choice "radio.$radio"
        [ -z "$crd" ] || kubectl get adapters.bluetooth.liken.sh "$radio" --ignore-not-found -o name || return
        # A restored backup or an import by hand has settled which devices the cluster trusts. The
        # Secrets of an import that has failed halfway do not count.
        [ ! -e "$STATE/importing" ] || continue
        bonds -l "bluetooth.liken.sh/adapter=$radio" || return
        kubectl -n "$namespace" get secrets "bluetooth-identity-$radio" "bluetooth-identity-$radio-spec" \
            --ignore-not-found -o name || return
    done
}

# Sets $is_import_due, and adds the node's radios to the choices for later installations.
plan_import() {
    radios=$(radios_with_devices)
    [ -n "$radios" ] || return 0
    earlier=$(earlier_use)
    [ -n "$earlier" ] || [ "$import_option" = --no-import ] || is_import_due=true
    for radio in $radios; do choose "radio.$radio" used; done
}

explain_no_import() {
    say "No pairings are imported, because the cluster has used this node before, and you may have unpaired a \
device since. To import one, see docs/start/import.md."
}

offer_import() {
    if [ "$action" = node ]; then
        say "To use them with the operator, import them before you label this node: docs/start/import.md."
    elif [ "$import_option" = --no-import ]; then
        return
    elif ! $is_import_due; then
        offer_later_import
    elif ! find_python; then
        say "With Python 3.11 or newer, this script could import their pairings."
        if [ -n "$import_option" ] || { ! may_ask && would_stop_service; }; then
            fail "the import needs Python 3.11 or newer. Install it, or give the pairings up with --no-import."
        fi
    elif [ -z "$import_option" ] && may_ask; then
        choose=''
        ! can_choose || choose=', or c to choose after the build'
        case $(answer_to "Import their pairings? [Y/n$choose]") in
            '' | y | yes) import=all ;;
            c | choose) import=${choose:+choose} ;;
        esac
    else
        say "Their pairings will be imported. To decline that, use --no-import."
        import=all
    fi
}

# The plugin can let the user choose devices only on a terminal that it can draw on.
can_choose() { may_ask && [ -t 2 ] && [ "${TERM-}" != dumb ]; }

offer_later_import() {
    if can_choose && find_python && [ -z "$rbac_warning" ]; then
        say "The cluster has used this node before, so this list can contain devices that you have unpaired."
        ! is_in "$(answer_to "Choose pairings to import after the build? [y/N]")" 'y yes' || import=choose
    else
        explain_no_import
    fi
}

# Runs the import. This has to happen before the operator switches the radio on, because some
# devices forget their key if the host refuses it.
import_pairings() {
    [ -z "$import" ] || import_chosen
    rm -f "$STATE/importing"
}

import_chosen() {
    say "Importing the pairings of this node"
    has_plugin || fail "the import needs the kubectl plugin. The node keeps its Bluetooth service. To give the \
pairings up, add --no-import."
    if [ "$import" = all ]; then
        set -- --yes
        mkdir -p "$STATE"
        : >"$STATE/importing"
    fi
    status=0
    run_import "$@" || status=$?
    # With the status 3, the user has chosen none.
    [ $status = 0 ] || [ $status = 3 ] ||
        fail "the import has failed. The node keeps its Bluetooth service. Run this again, or add --no-import."
    rm -f "$STATE/importing"
    stranded=''
    ! would_stop_service || stranded=$(keyboards_left_out)
    [ -z "$stranded" ] || say "These keyboards may stop working on the node, for the reason above: \
$stranded. $ANOTHER_KEYBOARD"
    [ -z "$stranded" ] || may_ask || may_disconnect keyboards ||
        fail "the node keeps its Bluetooth service. To continue without these keyboards, add --disconnect keyboards."
    [ -z "$stranded" ] && [ $status = 0 ] || confirm "Go on without them?"
}

run_import() { PATH=$(path_with_kubectl) "$PLUGIN/kubectl-bluetooth" import --namespace "$namespace" "$@"; }

keys_in() { sed -n 's/^[[:space:]]*Key[[:space:]]*=[[:space:]]*\([0-9A-Fa-f]*\).*/\1/p' | tr a-f A-F; }

# Succeeds if the cluster stores a key that the node's bluetoothd has for the device with the
# address $1. An encrypted Secret cannot be compared, and counts as the same key.
cluster_has_key() (
    name=bluetooth-bond-$(echo "$1" | tr 'A-F:' 'a-f-')
    ! bonds -l bluetooth.liken.sh/key | grep -qxF "secret/$name" || return 0
    stored=$(kubectl -n "$namespace" get secret "$name" --ignore-not-found -o 'jsonpath={.data.info}' | base64 -d | keys_in)
    [ -n "$stored" ] || return 1
    # A new pairing replaces some keys of a device, but not its identity key. So all have to match.
    for info in /var/lib/bluetooth/*/"$1"/info; do
        [ "$(keys_in <"$info" | sort)" != "$(echo "$stored" | sort)" ] || return 0
    done
    return 1
)

# Succeeds if the cluster lets the node use the device with the address $1. Before the CRDs exist,
# an import stores the Peripheral in a Secret.
is_shared_with_node() (
    name=$(echo "$1" | tr 'A-F:' 'a-f-')
    {
        kubectl get peripherals.bluetooth.liken.sh "$name" -o 'jsonpath={.spec}' 2>/dev/null ||
            kubectl -n "$namespace" get secret "bluetooth-bond-$name-spec" --ignore-not-found \
                -o 'jsonpath={.data.object}' | base64 -d
    } | grep '"sharedWithNode": *true' | grep -qv '"trusted": *false'
)

# Prints the addresses of the paired keyboards that would not type on the node under the operator.
keyboards_left_out() {
    for address in $(paired_keyboards); do
        if ! cluster_has_key "$address" || ! is_shared_with_node "$address"; then echo "$address"; fi
    done | xargs
}

# Prints a PATH in which `kubectl` runs $client. The plugin calls kubectl, but the command that
# reaches the cluster may be another one, such as `k3s kubectl`.
path_with_kubectl() {
    if [ "$client" != kubectl ]; then
        mkdir -p "$work/bin"
        printf '#!/bin/sh\nexec %s "$@"\n' "$client" >"$work/bin/kubectl"
        chmod +x "$work/bin/kubectl"
    fi
    echo "$work/bin:$PATH"
}
