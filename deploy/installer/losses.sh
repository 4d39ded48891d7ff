# Telling the user what stops working together with the node's own Bluetooth service.
#
# A user on a terminal is asked whether to continue. Without a question, the script refuses to take
# the node's keyboard away, or the Bluetooth of a program, unless an option allows that loss.

ANOTHER_KEYBOARD="If you need such a keyboard to use this node, first plug in another keyboard or log in with SSH."

# Prints KIND ADDRESS NAME for each bond of the node's own bluetoothd, keyboards first.
paired_devices() { sh "$PREPARE" bonds | sed 's/^/    /' | printable | LC_ALL=C sort -u; }
paired_keyboards() { paired_devices | awk '$1 == "KEYBOARD" { print $2 }' | xargs; }

may_ask() { [ -t 0 ] && ! $yes; }
may_disconnect() { case $disconnect, in *,$1,*) ;; *) return 1 ;; esac; }
is_service_replaced() {
    [ "$(systemctl is-enabled bluetooth.service 2>/dev/null)" = masked ] && ! systemctl is-active --quiet bluetooth.service
}
would_stop_service() { sh "$PREPARE" would-stop-service; }

answer_to() {
    printf '%s ' "$1" >&2
    read -r answer || answer=no
    printf %s "$answer" | tr '[:upper:]' '[:lower:]'
}

confirm() {
    may_ask || return 0
    is_in "$(answer_to "$1 [y/N]")" 'y yes' || fail "cancelled. The node keeps its Bluetooth service."
}

confirm_losses() {
    activity='' stranded=''
    if ! is_service_replaced; then
        explain_programs
    elif ! $is_import_due; then
        [ "$import_option" != --import ] || [ -z "$radios" ] || explain_no_import
        return 0
    fi
    devices=$(paired_devices)
    [ -z "$devices" ] || explain_devices
    [ -n "$devices" ] || [ "$import_option" != --import ] || say "This node has no pairings to import."
    may_ask || refuse_losses
    [ -z "$devices$activity" ] || confirm 'Continue?'
}

# Sets $activity if a program seems to use the node's Bluetooth service, and would lose it.
explain_programs() {
    if [ "$action" = install ] && is_on host-bus; then
        say "This will replace the node's Bluetooth service. Its programs keep Bluetooth."
        return
    fi
    say "This will stop the node's Bluetooth service. Its programs, such as Home Assistant, lose Bluetooth \
unless you add the component host-bus: docs/start/host-bus.md."
    ! would_stop_service || activity=$(sh "$PREPARE" program-activity)
    [ -z "$activity" ] || say "A program seems to use that service now: $activity."
}

# Sets $stranded to the addresses of the keyboards that would stop working.
explain_devices() {
    say "These devices are paired with the node:"
    printf '%s\n' "$devices"
    offer_import
    if [ -n "$import" ]; then
        say "Imported keyboards and mice go on working on the node. Gamepads and remotes then work only in pods."
        return
    fi
    say "Those whose keys the operator lacks will stop working until you run sudo ./install undo."
    if [ "$action" = node ]; then stranded=$(paired_keyboards); else stranded=$(keyboards_left_out); fi
    [ -z "$stranded" ] || say "$ANOTHER_KEYBOARD"
}

refuse_losses() {
    would_stop_service || return 0
    refusals=''
    if [ -n "$stranded" ] && [ "$import_option" != --no-import ] && ! may_disconnect keyboards; then
        refusals="
These keyboards would stop working: $stranded. To continue anyway, add --disconnect keyboards."
    fi
    if [ -n "$activity" ] && ! may_disconnect programs; then
        refusals="$refusals
A program would lose Bluetooth. To continue anyway, add --disconnect programs."
        [ "$action" = node ] || refusals="$refusals To let it keep Bluetooth, add --with host-bus instead."
    fi
    [ -z "$refusals" ] || fail "the node keeps its Bluetooth service, and nothing was changed.$refusals"
}
