# The settings resources.CONTAINER.KIND.RESOURCE, such as resources.relay.limits.memory. The Helm
# chart has the same names, and checks them in templates/_resources.tpl.
#
# An admin can also change a limit with "kubectl edit". The field then belongs to the field manager
# kubectl-edit, and server-side apply refuses to change it. So the script saves the edited value as
# a setting, and removes that field from the other manager's entry in metadata.managedFields.
# --force-conflicts would not be enough: it leaves a field shared if both managers have the same
# value, and it would overwrite the admin's other edits.

# Usage: find_container NAME
# Sets $workload, $its_namespace, and $container_path, which is the container's path in a JSON
# patch. A patch by name would move the container to the front, and bluetoothd before prepare-node.
find_container() {
    workload=DaemonSet/bluetooth-operator its_namespace=$namespace position=containers/0
    case $1 in
        bluetoothd) position=initContainers/-1 ;;
        media-bus) position=containers/1 ;;
        relay) workload=DaemonSet/uinputrelay ;;
        web) workload=Deployment/bluetooth-web its_namespace=bluetooth-web ;;
    esac
    container_path=/spec/template/spec/$position
}

# Usage: container_patch NAME PATH TEXT
# Prints a patch for kustomize that sets one field of a container.
container_patch() {
    find_container "$1"
    cat <<YAML
- target: {kind: ${workload%/*}, name: ${workload#*/}}
  patch: |
    - {op: test, path: $container_path/name, value: $1}
    - {op: add, path: $container_path/$2, value: "$3"}
YAML
}

resource_patches() {
    for key in $RESOURCE_KEYS; do
        value=$(choice "$key") field=${key#resources.}
        [ -z "$value" ] || container_patch "${field%%.*}" "resources/$(echo "${field#*.}" | tr . /)" "$value"
    done
}

# Prints the value that the manifests contain for a key, or nothing if they contain none.
default_resource() {
    sed 's/#.*//; s/[{},]/ /g' deploy/base/resources.yaml deploy/components/web/page.yaml | awk -v key="$1:" '
        /^        - name:/ { container = $3 }
        $1 ~ /^(requests|limits):$/ { kind = substr($1, 1, length($1) - 1) }
        { for (i = 1; i < NF; i++) if (("resources." container "." kind "." $i) == key) print $(i + 1) }'
}

effective_resource() { choice "$1" | grep . || default_resource "$1"; }

# Succeeds if both quantities, such as 1Gi and 500M, are given and the first is larger.
exceeds() {
    [ -n "$1" ] && [ -n "$2" ] && LC_ALL=C awk -v first="$1" -v second="$2" '
        function number(text) {
            if (!match(text, /[mkKMGT]/)) return text + 0
            unit = substr(text, RSTART, 1)
            if (unit == "m") return text / 1000
            return text * (text ~ /i$/ ? 1024 : 1000) ^ index("KMGT", toupper(unit))
        }
        BEGIN { exit !(number(first) > number(second)) }'
}

# Fails if a container could not start with its resources. The API server accepts a limit of 128
# bytes and a request of 100 CPUs, and its dry run checks nothing while the namespace is missing.
check_resources() {
    for key in $RESOURCE_KEYS; do
        value=$(choice "$key")
        if [ -n "$value" ] && is_in_effect "$key"; then check_resource; fi
    done
}

check_resource() {
    resource=${key##*.}
    if [ "$resource" = memory ] && exceeds "$value" 0 && exceeds 1Mi "$value"; then
        refuse_resource "$key=$value is less than 1Mi. A plain number means bytes, and m means thousandths \
of a byte. Use the unit Mi or Gi, as in 128Mi."
    fi
    request_key=${key%.*.*}.requests.$resource limit_key=${key%.*.*}.limits.$resource
    request=$(effective_resource "$request_key") limit=$(effective_resource "$limit_key")
    ! exceeds "$request" "$limit" ||
        refuse_resource "$request_key=$request is more than $limit_key=$limit. Raise the limit, or lower the request."
    [ "$key" = "$request_key" ] || return 0
    allocatable=$(node_field ".status.allocatable.$resource")
    ! exceeds "$request" "$allocatable" ||
        refuse_resource "$key=$value is more than the $allocatable that the node $node offers. Lower the request."
}

refuse_resource() {
    fail "$1 Nothing was changed.
To restore the default, run: sudo ./install --set $key="
}

# Prints KEY VALUE FIELD OWNERSHIP for each request or limit of $workload that another field manager
# owns. FIELD and OWNERSHIP are paths for a JSON patch: to the value, and into managedFields.
edited_resources() {
    # shellcheck disable=SC2016 # the variables are those of the template
    kubectl -n "$its_namespace" get "$workload" --ignore-not-found --show-managed-fields -o 'go-template=
{{- range $entry, $owner := .metadata.managedFields}}{{if or (ne .manager "kubectl") (ne .operation "Apply")}}
{{- with index .fieldsV1 "f:spec"}}{{with index . "f:template"}}{{with $owned := index . "f:spec"}}
{{- range $list, $containers := $.spec.template.spec}}{{if eq $list "containers" "initContainers"}}
{{- range $position, $container := $containers}}{{with index $owned (print "f:" $list)}}
{{- with index . (printf "k:{\"name\":%q}" $container.name)}}{{with $kinds := index . "f:resources"}}
{{- range $kind, $values := $container.resources}}{{with $fields := index $kinds (print "f:" $kind)}}
{{- range $resource, $value := $values}}{{range $field, $_ := $fields}}{{if eq $field (print "f:" $resource) -}}
resources.{{$container.name}}.{{$kind}}.{{$resource}} {{$value}}
{{- " "}}/spec/template/spec/{{$list}}/{{$position}}/resources/{{$kind}}/{{$resource}}
{{- " "}}/metadata/managedFields/{{$entry}}/fieldsV1/f:spec/f:template/f:spec/f:{{$list -}}
/k:{"name":"{{$container.name}}"}/f:resources/f:{{$kind}}/{{$field}}
{{end}}{{end}}{{end}}{{end}}{{end}}{{end}}{{end}}{{end}}{{end}}{{end}}{{end}}{{end}}{{end}}{{end}}{{end}}{{end}}' \
        >"$work/owned"
    while read -r key rest; do
        ! is_in "$key" "$RESOURCE_KEYS" || echo "$key $rest"
    done <"$work/owned"
}

# Copies the resources that an admin has edited into the choices. Sets $edited to one container of
# each workload that has such edits.
read_edited_resources() {
    edited=''
    for container in operator relay web; do
        [ $container != web ] || is_on web || $replace || continue
        find_container $container
        edited_resources >"$work/edited"
        [ ! -s "$work/edited" ] || edited="$edited $container"
        while read -r key value _; do
            [ "$value" != "$(effective_resource "$key")" ] || continue
            case $changes in *"--set $key="*) continue ;; esac
            say "Keeping $key=$value from $workload."
            choose "$key" "$value"
        done <"$work/edited"
    done
}

# Succeeds if the manifests conflict with no edits other than those of CPU and memory.
only_resources_conflict() {
    ! kubectl apply --server-side --dry-run=server -l "!$WEB_SETTINGS" -f "$work/install.yaml" 2>&1 |
        grep -E '(^-|conflict with .*:) [.]' | grep -Eqv '[.]resources[.](requests|limits)[.](cpu|memory)$'
}

# Takes the edited fields from their field managers. The paths are read again, because the server
# sorts managedFields by time, and the build has taken minutes.
take_over_resources() {
    for container in $edited; do
        find_container "$container"
        edited_resources >"$work/edited"
        while read -r key _ field ownership; do
            echo "- {op: remove, path: '$ownership'}"
            # An apply removes only fields that it has set before, so it would keep a cleared CPU limit.
            [ -n "$(effective_resource "$key")" ] || echo "- {op: remove, path: '$field'}"
        done <"$work/edited" | sort -u >"$work/patch"
        [ ! -s "$work/patch" ] ||
            kubectl -n "$its_namespace" patch "$workload" --type=json --patch-file="$work/patch" >/dev/null
    done
}
