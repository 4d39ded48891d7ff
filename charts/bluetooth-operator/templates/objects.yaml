{{- /* The objects are those of deploy/, of which ./dev nox -s manifests puts copies into files/. */ -}}
{{- $names := list (ternary "install-liken" "install" .Values.liken) -}}
{{- if .Values.crds }}{{ $names = append $names "crds" }}{{ end -}}
{{- if .Values.monitoring }}{{ $names = concat $names (list "alerts" "podmonitor") }}{{ end -}}
{{- if .Capabilities.APIVersions.Has "admissionregistration.k8s.io/v1/MutatingAdmissionPolicy" -}}
{{- $names = append $names "reservations" -}}
{{- if .Values.claimByAnnotation }}{{ $names = append $names "claim-by-annotation" }}{{ end -}}
{{- end -}}
{{- range $name := $names -}}
{{- $text := $.Files.Get (printf "files/%s.yaml" $name) -}}
{{- $text = replace "namespace: bluetooth-system" (print "namespace: " (quote $.Release.Namespace)) $text -}}
{{- range $document := splitList "\n---\n" $text -}}
{{- $object := fromYaml (print $document "\n") -}}
{{- if eq $object.kind "DaemonSet" -}}
{{- $arguments := dict "chart" $ "pod" $object.spec.template.spec "metadata" $object.spec.template.metadata -}}
{{- if eq $object.metadata.name "bluetooth-operator" }}{{ include "bluetooth.operator" $arguments }}{{ end -}}
{{- if eq $object.metadata.name "uinputrelay" }}{{ include "bluetooth.relay" $arguments }}{{ end -}}
{{- include "bluetooth.everyPod" $arguments -}}
{{- if eq $object.metadata.name "bluetooth-operator" }}{{ include "bluetooth.keepsKeyFile" $arguments }}{{ end -}}
{{- include "bluetooth.podValues" (dict "template" $object.spec.template "values" $.Values "prefix" "") -}}
{{- if eq $object.metadata.name "uinputrelay" }}{{ include "bluetooth.selectorAsAffinity" $arguments }}{{ end -}}
{{- else if eq $name "crds" -}}
{{- $_ := set $object.metadata.annotations "helm.sh/resource-policy" "keep" -}}
{{- end }}
---
{{ toYaml $object }}
{{- end -}}
{{- end }}
