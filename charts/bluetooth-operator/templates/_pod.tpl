{{/* The values that the DaemonSets and the page have in common. Helm removes one that is set to null. */}}

{{/* Changes the pod template .template in place. .prefix is the path of .values, for errors. */}}
{{- define "bluetooth.podValues" -}}
{{- $metadata := .template.metadata -}}
{{- $pod := .template.spec -}}
{{- range $value, $field := dict "podLabels" "labels" "podAnnotations" "annotations" -}}
{{- range $key, $text := get $.values $value | default dict -}}
{{- $present := get $metadata $field | default dict -}}
{{- /* Selectors find the pods by their labels, and an annotation restarts the page. */ -}}
{{- if hasKey $present $key -}}
{{- fail (printf "The chart sets %s itself. Remove it from %s%s." $key $.prefix $value) -}}
{{- end -}}
{{- $_ := set $metadata $field (set $present $key $text) -}}
{{- end -}}
{{- end -}}
{{- /* The terms of the manifests stay: with liken, one keeps the relay on the operator's nodes. */ -}}
{{- range $kind, $added := .values.affinity -}}
{{- $rules := dig "affinity" $kind dict $pod -}}
{{- range $rule, $terms := $added -}}
{{- if hasKey $rules $rule }}{{ $terms = concat (get $rules $rule) ($terms | default list) }}{{ end -}}
{{- $_ := set $rules $rule $terms -}}
{{- end -}}
{{- $_ := set $pod "affinity" (set ($pod.affinity | default dict) $kind $rules) -}}
{{- end -}}
{{- if .values.priorityClassName -}}
{{- $_ := set $pod "priorityClassName" .values.priorityClassName -}}
{{- else if hasKey .values "priorityClassName" -}}
{{- $_ := unset $pod "priorityClassName" -}}
{{- end -}}
{{- end -}}

{{/*
Adds .variables, which are the value .path, to .container. They come last, so that they can refer to
the others. The chart's own are not replaced, because ports, mounts and policies depend on them.
.shared are the names that the container gets from a ConfigMap.
*/}}
{{- define "bluetooth.env" -}}
{{- $own := .shared | default list -}}
{{- range .container.env }}{{ $own = append $own .name }}{{ end -}}
{{- $added := list -}}
{{- range .variables | default list -}}
{{- if has .name $own -}}
{{- fail (printf "The chart sets %s itself. Remove it from %s." .name $.path) -}}
{{- else if has .name $added -}}
{{- fail (printf "%s has the variable %s twice. Remove one of them." $.path .name) -}}
{{- end -}}
{{- $added = append $added .name -}}
{{- $_ := set $.container "env" (append ($.container.env | default list) .) -}}
{{- end -}}
{{- end -}}
