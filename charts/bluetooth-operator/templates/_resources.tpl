{{/* Prints a quantity such as 128Mi as a number, or nothing if only the API server can judge it. */}}
{{- define "bluetooth.number" -}}
{{- $factors := dict "" 1 "m" 0.001 "k" 1e3 "M" 1e6 "G" 1e9 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 -}}
{{- $digits := regexFind "^[0-9]*[.]?[0-9]+(e[+-]?[0-9]+)?" (toString .) -}}
{{- $factor := get $factors (trimPrefix $digits (toString .)) -}}
{{- if and $digits $factor }}{{ mulf $digits $factor }}{{ end -}}
{{- end -}}

{{/*
Merges the container's entry of the value .resources into .container. The API server accepts a limit
of 128 bytes, and it refuses a request above its limit only after Helm has changed other objects.
*/}}
{{- define "bluetooth.resources" -}}
{{- with get .resources .container.name -}}
{{- $merged := mergeOverwrite $.container.resources (deepCopy .) -}}
{{- $path := print "resources." $.container.name -}}
{{- range $name, $limit := $merged.limits -}}
{{- with include "bluetooth.number" $limit -}}
{{- if and (eq $name "memory") (gt (float64 .) 0.0) (lt (float64 .) 1048576.0) -}}
{{- fail (printf "%s.limits.memory=%v is less than 1Mi. A plain number means bytes, and m means thousandths of a byte. Use the unit Mi or Gi, as in 128Mi." $path $limit) -}}
{{- end -}}
{{- $request := get $merged.requests $name -}}
{{- if gt (include "bluetooth.number" $request | float64) (float64 .) -}}
{{- fail (printf "%s.requests.%s=%v is more than %s.limits.%s=%v. Raise the limit, or lower the request." $path $name $request $path $name $limit) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
