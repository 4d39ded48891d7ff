# Importing the pairings of the node's own bluetoothd. The kubectl plugin does the work; see
# docs/start/import.md.
#
# $import is `all`, `choose` or empty. Only --import or the user's answer to a question sets it, so
# that an update never brings back a device that the user has unpaired.

offer_import() {
    if [ "$action" = node ]; then
        say "To use them with the operator, import them before you label this node: docs/start/import.md."
    elif ! find_python; then
        say "With Python 3.11 or newer, this script could import their pairings."
    elif [ -z "$import" ] && may_ask; then
        # The plugin can let the user choose devices only on a terminal that it can draw on.
        choose=', or c to choose after the build'
        [ -t 2 ] && [ "${TERM-}" != dumb ] || choose=''
        case $(answer_to "Import their pairings? [Y/n$choose]") in
            '' | y | yes) import=all ;;
            c | choose) import=${choose:+choose} ;;
        esac
    elif [ -z "$import" ]; then
        say "With --import, this script would import their pairings."
    fi
}

check_import() {
    [ -z "$import" ] || find_python || fail "--import needs Python 3.11 or newer."
}

# Runs the import. This has to happen before the operator switches the radio on, because some
# devices forget their key if the host refuses it.
import_pairings() {
    [ -n "$import" ] || return 0
    if ! ls -d /var/lib/bluetooth/??:??:??:??:??:?? >/dev/null 2>&1; then
        say "This node has no pairings to import."
        return
    fi
    say "Importing the pairings of this node"
    has_plugin || fail "the import needs the kubectl plugin. The node's Bluetooth service still runs."
    [ "$import" = choose ] || set -- --yes
    left_out=$(keyboards_left_out) status=0
    run_import "$@" || status=$?
    case $status in
        0) [ -n "$left_out" ] || return 0 ;;
        3) ;; # the user has chosen none
        *) fail "the import has failed. The node's Bluetooth service still runs." ;;
    esac
    [ -z "$left_out" ] ||
        say "These keyboards may stop working on the node, for the reason above: $left_out. $ANOTHER_KEYBOARD"
    confirm "Go on without them?"
}

run_import() { PATH=$(path_with_kubectl) "$PLUGIN/kubectl-bluetooth" import --namespace "$namespace" "$@"; }

# Prints the addresses of the paired keyboards that the import will not share with the node: either
# the import skips them, or the cluster already stores its own settings for them.
keyboards_left_out() {
    systemctl is-active --quiet bluetooth.service && run_import --dry-run >"$work/plan" 2>/dev/null || return 0
    for address in $(paired_devices | awk '$1 == "KEYBOARD" { print $2 }'); do
        grep -q "^ *[0-9]*\. .* $(echo "$address" | tr 'A-F:' 'a-f-') .*sharedWithNode=true" "$work/plan" || echo "$address"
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
