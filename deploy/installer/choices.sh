# The user's choices: which components are on, and the settings.
#
# The choices are stored in a ConfigMap, so that every server and every clone installs the same
# thing. The ConfigMap is in the namespace of the Bluetooth keys, so it lasts as long as they do.

# kustomize applies the components in this order. The component `namespace` moves the objects of all
# components before it. `web` comes after it, because the page uses its own namespace.
COMPONENTS="k0s microk8s selinux labeled-nodes prepare-node encrypted-keys liken-status trusted-sound-server \
host-bus monitoring namespace web"
# This component is on by default wherever the API server supports MutatingAdmissionPolicy. The
# others are off by default, so it is not listed in COMPONENTS.
BY_ANNOTATION=claim-by-annotation
CHOICES=bluetooth-installer
DEFAULT_NAMESPACE=bluetooth-system

# Each line of SETTINGS consists of a key, an example value, and the pattern of valid values. No
# pattern allows a character that ends a string in YAML.
DNS_LABEL='[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?'
DNS_NAME="$DNS_LABEL([.]$DNS_LABEL)*"
ADAPTER='[0-9a-f]{2}(-[0-9a-f]{2}){5}'
RADIO="(all|[*]|$ADAPTER)"
# The bytes that UTF-8 uses for letters, as in an international host name. \302 and \342 are left
# out, because the line breaks of Unicode begin with them.
LETTERS=$(printf '\200-\277\303-\341\343-\364')
URL_CHARACTER="[][A-Za-z0-9$LETTERS.:_~%-]"
SETTINGS="\
debugLogs true true|false
guests false true|false
namespace.name bluetooth $DNS_LABEL
web.expose https https|http|none
web.port 30443 [1-9][0-9]{0,4}
web.radios 04-4a-69-66-92-27 $RADIO(,$RADIO)*
web.allow block,unpair (block|unpair|restart|play)(,(block|unpair|restart|play))*
web.household default $DNS_LABEL
web.url https://pads.home.example [Hh][Tt][Tt][Pp][Ss]?://$URL_CHARACTER+(/$URL_CHARACTER*)*
web.ingress.host pads.home.example $DNS_NAME
web.ingress.className traefik $DNS_NAME
web.ingress.tlsSecret pads-tls $DNS_NAME"
CONTAINERS='bluetoothd operator media-bus relay web'
NUMBER='[0-9]*[.]?[0-9]+'
RESOURCE_KEYS=''
for container in $CONTAINERS; do
    for key in "resources.$container.limits" "resources.$container.requests"; do
        RESOURCE_KEYS="$RESOURCE_KEYS $key.cpu $key.memory"
        SETTINGS="$SETTINGS
$key.cpu 100m ${NUMBER}m?
$key.memory 128Mi $NUMBER([mkMGT]|[KMGT]i|e[0-9]+)?"
    done
done

# $work/choices consists of lines KEY=VALUE. If a key occurs several times, its last line counts. A
# component that is on is stored as NAME=on.
choice() { sed -n "s/^$1=//p" "$work/choices" | tail -n 1; }
choose() { printf '%s=%s\n' "$1" "$2" >>"$work/choices"; }
is_on() { [ "$(choice "$1")" = on ]; }
chosen_components() { for component in $COMPONENTS; do ! is_on "$component" || echo "$component"; done | xargs; }

# Prints the component that a setting belongs to, or nothing if every installation has the setting.
component_of() {
    case $1 in
        resources.web.*) echo web ;;
        resources.* | debugLogs | guests) ;;
        *) echo "${1%%.*}" ;;
    esac
}
is_in_effect() { [ -z "$(component_of "$1")" ] || is_on "$(component_of "$1")"; }

# Sets $namespace to the namespace of the installation. Any tenant can create a ConfigMap with our
# name, so an annotation of the CRD says which namespace contains the right ConfigMap.
find_namespace() {
    namespace=$(kubectl get crd adapters.bluetooth.liken.sh --ignore-not-found \
        -o 'jsonpath={.metadata.annotations.bluetooth\.liken\.sh/installer-namespace}')
    namespace=${namespace:-$DEFAULT_NAMESPACE}
}

read_choices() {
    find_namespace
    # shellcheck disable=SC2016 # the variables are those of the template
    kubectl -n "$namespace" get configmap $CHOICES --ignore-not-found \
        -o 'go-template={{range $key, $value := .data}}{{$key}}={{$value}}{{"\n"}}{{end}}' >"$work/choices"
    case $(choice format) in
        '' | 2) choose format 2 ;;
        *) fail "a later release has written the ConfigMap $CHOICES in $namespace. Update this clone." ;;
    esac
    was_encrypted=$(choice encrypted-keys)
    read_edits_of_the_page
}

# Copies the values of the page's own ConfigMap into the choices, because docs/how-to/web.md also
# lets an admin edit that ConfigMap directly.
read_edits_of_the_page() {
    is_on web || $replace || return 0
    kubectl -n bluetooth-web get configmap bluetooth-web --ignore-not-found -o 'jsonpath=web.radios={.data.RADIOS}
web.allow={.data.ALLOW}
web.household={.data.HOUSEHOLD}
web.url={.data.URL}
web.expose={.data.EXPOSE}
' >"$work/edits"
    # Unless the user has chosen a URL, the Ingress's host is not an edit. Releases up to 0.6.0
    # wrote it with http://, which must not become the user's choice.
    default="web.url="
    if [ -z "$(choice web.url)" ] && [ -n "$(choice web.ingress.host)" ]; then
        default="web.url=https\{0,1\}://$(choice web.ingress.host)"
    fi
    # The page also accepts spaces between the words of a list.
    sed -E 's/[ ,]+/,/g; s/=,/=/; s/,$//' "$work/edits" | sed "s|^$default\$|web.url=|; /^web.expose=\$/d" | while IFS='=' read -r key value; do
        # These values become part of the admission policy, so tell the user about each one that
        # differs from the stored choice.
        case $key:$value:$(choice "$key") in
            "$key:$value:$value" | web.radios:\*:all | web.household:default:) ;;
            *) say "Keeping $key=$value from the ConfigMap bluetooth-web." ;;
        esac
        choose "$key" "$value"
    done
}

url_of_ingress() {
    host=$(choice web.ingress.host)
    echo "${host:+https://$host}"
}

# Prints a list in which each Bluetooth address, in any spelling, is replaced by the name of its
# Adapter.
as_adapter_names() {
    byte='([0-9a-f]{2})[:_-]?'
    printf '%s\n' "$1" | tr A-F a-f | sed -E "s/(^|,)dev_/\\1/g; s/$byte$byte$byte$byte$byte([0-9a-f]{2})/\\1-\\2-\\3-\\4-\\5-\\6/g"
}

change_choices() {
    case $runtime in k0s* | microk8s*) choose "${runtime% *}" on ;; esac
    keys=$(echo "$SETTINGS" | cut -d' ' -f1 | xargs) configured=''
    had_web=$(choice web)
    printf %s "$changes" >"$work/changes"
    while read -r option value; do
        if [ "$option" = --set ]; then
            is_in "${value%%=*}" "$keys" && [ "${value#*=}" != "$value" ] ||
                fail "--set needs KEY=VALUE, with one of these keys: ${keys%% resources.*} \
resources.CONTAINER.{requests,limits}.{cpu,memory}
The containers are: $CONTAINERS"
            choose "${value%%=*}" "${value#*=}"
            [ "${value%%=*}" != web.radios ] || choose web.radios "$(as_adapter_names "${value#*=}")"
            # As in the chart, 0 lets Kubernetes choose the port.
            [ "$value" != web.port=0 ] || choose web.port ''
            configured="$configured $(component_of "${value%%=*}")"
        elif [ "$value" = $BY_ANNOTATION ]; then
            [ "$option" != --with ] || has_mutating_policies || fail "the component $value needs Kubernetes 1.36."
            if [ "$option" = --with ]; then choose "$value" ''; else choose "$value" off; fi
        else
            is_in "$value" "$COMPONENTS" || fail "there is no component '$value'. These exist: $COMPONENTS $BY_ANNOTATION"
            if [ "$option" = --with ]; then choose "$value" on; else choose "$value" ''; fi
        fi
    done <"$work/changes"
    for component in $configured; do
        is_on "$component" || fail "the component $component is off. Add --with $component."
    done
    ! is_on web || [ -n "$had_web" ] || expose_new_page
}

check_settings() {
    echo "$SETTINGS" | while read -r key example pattern; do
        choice "$key" | LC_ALL=C grep -Eqvx "($pattern)?" || continue
        fail "'$(choice "$key")' is not valid for $key. An example: --set $key=$example
To clear it, run: sudo ./install --set $key="
    done
}

check_choices() {
    check_settings
    choose_namespace
    elsewhere=$(other_namespaces)
    [ -z "$elsewhere" ] ||
        fail "the operator runs in another namespace. Add --with namespace --set namespace.name=${elsewhere%% *}"
    check_encryption
    ! grep -qx -- '--with host-bus' "$work/changes" || say "With host-bus, every local user of a node, and each \
container that mounts /run/dbus, can call bluetoothd and read what is typed on an LE keyboard. \
An attacker who takes over the operator's pod can become root on the node. See docs/start/host-bus.md."
    ! is_on monitoring || has_prometheus ||
        fail "the component monitoring needs the Prometheus Operator. See docs/reference/metrics.md."
    is_on web || return 0
    household=$(choice web.household)
    ! is_in bluetooth-web "$household $namespace" || fail "the namespace bluetooth-web is only for the page and its logins."
    kubectl get namespace "${household:=default}" >/dev/null || fail "first create the namespace $household."
    [ -n "$(choice web.radios)" ] ||
        say "The page will not show any radio. To show all radios, add --set web.radios=all."
    case $(choice web.url) in
        *://*/[!/]*) say "The path in web.url is ignored, because the page cannot run below a path. \
Give it its own host name or port." ;;
    esac
}

has_prometheus() { kubectl get crd podmonitors.monitoring.coreos.com prometheusrules.monitoring.coreos.com >/dev/null 2>&1; }
has_mutating_policies() { kubectl get --raw /apis/admissionregistration.k8s.io/v1 | grep -q '"mutatingadmissionpolicies"'; }
bonds() { kubectl -n "$namespace" get secrets --field-selector type=bluetooth.liken.sh/bond -o name "$@"; }

choose_namespace() {
    desired=$DEFAULT_NAMESPACE
    ! is_on namespace || desired=$(choice namespace.name)
    [ "${desired:=bluetooth}" != "$namespace" ] || return 0
    content=$(installed_images && bonds)
    [ -z "$content" ] ||
        fail "the operator or its keys are in $namespace, and cannot be moved to $desired by this script. See docs/how-to/backup.md."
    namespace=$desired
}

check_encryption() {
    if is_on encrypted-keys; then
        [ -f /etc/bluetooth.liken.sh/keys ] ||
            fail "first create /etc/bluetooth.liken.sh/keys on each node with a radio. See docs/how-to/encryption.md."
    elif [ -n "$was_encrypted" ] || $replace || [ -z "$(installed_images)" ]; then
        encrypted=$(bonds -l bluetooth.liken.sh/key)
        [ -z "$encrypted" ] ||
            fail "the Bluetooth keys are encrypted, so they need the component encrypted-keys. See docs/how-to/encryption.md."
    fi
}

# Stores the choices in the ConfigMap. Keys that this script does not know are kept, because a later
# release may have written them.
save_choices() {
    awk -F= '{ line[$1] = $0 } END { for (key in line) if (line[key] ~ /=./) print line[key] }' \
        "$work/choices" >"$work/saved-choices"
    kubectl -n "$namespace" create configmap $CHOICES --from-env-file="$work/saved-choices" --dry-run=client -o json |
        kubectl apply --server-side --force-conflicts -f - >/dev/null
    # Remove the cleared keys with a patch. Server-side apply would keep a key that an admin has
    # edited, because another field manager owns that key.
    cleared=$(awk -F= '{ line[$1] = $0 } END { for (key in line) if (line[key] !~ /=./) printf "\"%s\":null,", key }' \
        "$work/choices")
    [ -z "$cleared" ] ||
        kubectl -n "$namespace" patch configmap $CHOICES --type=merge -p "{\"data\":{${cleared%,}}}" >/dev/null
    kubectl annotate --overwrite crd adapters.bluetooth.liken.sh \
        "bluetooth.liken.sh/installer-namespace=$namespace" >/dev/null
}
