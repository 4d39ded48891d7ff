{{/* Each of these changes the spec of a pod in place: .pod. The components of deploy/ do the same. */}}

{{/* Adds what the DaemonSet .patch has. As in kustomize, it comes first in each list. */}}
{{- define "bluetooth.add" -}}
{{- $patch := (fromYaml .patch).spec.template.spec -}}
{{- range $key := list "initContainers" "volumes" -}}
{{- with get $patch $key }}{{ $_ := set $.pod $key (concat . (get $.pod $key | default list)) }}{{ end -}}
{{- end -}}
{{- range $added := $patch.containers -}}
{{- range $container := $.pod.containers -}}
{{- if eq $container.name $added.name -}}
{{- range $key, $items := omit $added "name" -}}
{{- $_ := set $container $key (concat $items (get $container $key | default list)) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* The kubelet's folders have the same paths in the container and on the node. */}}
{{- define "bluetooth.kubeletRoot" -}}
{{- $default := "/var/lib/kubelet" -}}
{{- range $volume := .pod.volumes -}}
{{- if has $volume.name (list "plugin" "registry") -}}
{{- $_ := set $volume.hostPath "path" (replace $default $.root $volume.hostPath.path) -}}
{{- end -}}
{{- end -}}
{{- range $container := .pod.containers -}}
{{- if eq $container.name "operator" -}}
{{- $_ := set $container "args" (list (print "--kubelet=" $.root)) -}}
{{- range $mount := $container.volumeMounts -}}
{{- $_ := set $mount "mountPath" (replace $default $.root $mount.mountPath) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "bluetooth.prepareNodeName" -}}
prepare-node-{{ .Files.Get "files/prepare-node.sh" | sha256sum | trunc 10 }}
{{- end -}}

{{- define "bluetooth.operator" -}}
{{- $files := .chart.Files -}}
{{- $values := .chart.Values -}}
{{- if $values.encryptedKeys -}}
{{- include "bluetooth.add" (dict "pod" .pod "patch" ($files.Get "files/encrypted-keys.yaml")) -}}
{{- end -}}
{{- if $values.monitoring -}}
{{- include "bluetooth.add" (dict "pod" .pod "patch" ($files.Get "files/metrics.yaml")) -}}
{{- end -}}
{{- if $values.likenStatus -}}
{{- include "bluetooth.add" (dict "pod" .pod "patch" ($files.Get "files/liken-status.yaml")) -}}
{{- end -}}
{{- if $values.trustedSoundServer -}}
{{- include "bluetooth.add" (dict "pod" .pod "patch" ($files.Get "files/trusted-sound-server.yaml")) -}}
{{- end -}}
{{- if $values.hostBus -}}
{{- $bluetoothd := last .pod.initContainers -}}
{{- $mount := dict "name" "host-bus" "mountPath" "/run/host-bus" "readOnly" true -}}
{{- $volume := dict "name" "host-bus" "hostPath" (dict "path" "/run/dbus" "type" "DirectoryOrCreate") -}}
{{- $_ := set $bluetoothd "volumeMounts" (append $bluetoothd.volumeMounts $mount) -}}
{{- $_ := set .pod "volumes" (append .pod.volumes $volume) -}}
{{- $annotations := .metadata.annotations | default dict -}}
{{- $_ := set .metadata "annotations" (set $annotations "bluetooth.liken.sh/host-bus" "true") -}}
{{- end -}}
{{- if $values.prepareNode -}}
{{- $image := (first .pod.initContainers).image -}}
{{- include "bluetooth.add" (dict "pod" .pod "patch" ($files.Get "files/prepare-node.yaml")) -}}
{{- $_ := set (first .pod.initContainers) "image" $image -}}
{{- range $variable := (first .pod.initContainers).env -}}
{{- if eq $variable.name "DISCONNECT" }}{{ $_ := set $variable "value" (join "," $values.prepareNodeDisconnects) }}{{ end -}}
{{- end -}}
{{- $_ := set (first .pod.volumes).configMap "name" (include "bluetooth.prepareNodeName" .chart) -}}
{{- end -}}
{{- if ne $values.kubeletRoot "/var/lib/kubelet" -}}
{{- include "bluetooth.kubeletRoot" (dict "pod" .pod "root" $values.kubeletRoot) -}}
{{- end -}}
{{- end -}}

{{- define "bluetooth.relay" -}}
{{- /* bluetooth.selectorAsAffinity writes this rule again, together with those of the values. */ -}}
{{- if .pod.affinity.nodeAffinity -}}
{{- $_ := unset .pod.affinity "nodeAffinity" -}}
{{- $_ := set .pod.nodeSelector "bluetooth.liken.sh/radio" "true" -}}
{{- end -}}
{{- if .chart.Values.prepareNode -}}
{{- include "bluetooth.add" (dict "pod" .pod "patch" (.chart.Files.Get "files/prepare-node-relay.yaml")) -}}
{{- $_ := set (first .pod.initContainers) "image" "bluetooth-bluetoothd" -}}
{{- end -}}
{{- end -}}

{{/* Moves the labels of the nodeSelector into each term of the node affinity. deploy/base/relay.yaml says why. */}}
{{- define "bluetooth.selectorAsAffinity" -}}
{{- $labels := list -}}
{{- range $key, $value := omit .pod.nodeSelector "kubernetes.io/os" -}}
{{- $labels = append $labels (dict "key" $key "operator" "In" "values" (list $value)) -}}
{{- $_ := unset $.pod.nodeSelector $key -}}
{{- end -}}
{{- if $labels -}}
{{- $required := "requiredDuringSchedulingIgnoredDuringExecution" -}}
{{- $rules := .pod.affinity.nodeAffinity | default dict -}}
{{- $terms := list -}}
{{- range $term := (get $rules $required | default dict).nodeSelectorTerms | default (list dict) -}}
{{- $terms = append $terms (set (deepCopy $term) "matchExpressions" (concat $labels ($term.matchExpressions | default list))) -}}
{{- end -}}
{{- $_ := set .pod.affinity "nodeAffinity" (set $rules $required (dict "nodeSelectorTerms" $terms)) -}}
{{- end -}}
{{- end -}}

{{- define "bluetooth.everyPod" -}}
{{- $values := .chart.Values -}}
{{- $tag := $values.images.tag | default .chart.Chart.AppVersion -}}
{{- range $container := concat (.pod.initContainers | default list) .pod.containers -}}
{{- $name := $container.image | base | splitList ":" | first -}}
{{- $_ := set $container "image" (printf "%s/%s:%s" $values.images.registry $name $tag) -}}
{{- $variables := get ($values.env | default dict) $container.name -}}
{{- include "bluetooth.env" (dict "container" $container "variables" $variables "path" (print "env." $container.name)) -}}
{{- include "bluetooth.resources" (dict "container" $container "resources" $values.resources) -}}
{{- /* bluetoothd gets no such option, because its debug messages contain passkeys. */ -}}
{{- if and $values.debugLogs (eq $container.name "operator") -}}
{{- $_ := set $container "command" (append $container.command "--verbose") -}}
{{- end -}}
{{- if and (not $values.guests) (eq $container.name "operator") -}}
{{- $_ := set $container "command" (append $container.command "--guests=false") -}}
{{- end -}}
{{- end -}}
{{- range $name := $values.images.pullSecrets -}}
{{- $_ := set $.pod "imagePullSecrets" (append ($.pod.imagePullSecrets | default list) (dict "name" $name)) -}}
{{- end -}}
{{- if $values.labeledNodes }}{{ $_ := set .pod.nodeSelector "bluetooth.liken.sh/radio" "true" }}{{ end -}}
{{- $_ := mergeOverwrite .pod.nodeSelector $values.nodeSelector -}}
{{- $_ := set .pod "tolerations" $values.tolerations -}}
{{- if $values.selinux -}}
{{- $context := .pod.securityContext | default dict -}}
{{- $_ := set .pod "securityContext" (set $context "seLinuxOptions" (dict "type" "spc_t")) -}}
{{- end -}}
{{- end -}}
