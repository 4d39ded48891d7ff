{{/* Prints https or http if the page is exposed on a node port, and otherwise nothing. */}}
{{- define "bluetooth.webExposure" -}}
{{- without (list (.Values.web.expose | default "")) "none" | join "" -}}
{{- end -}}

{{/* "true" if the page is on; else nothing. */}}
{{- define "bluetooth.hasWeb" -}}
{{- if kindIs "bool" .Values.web.enabled | ternary .Values.web.enabled (include "bluetooth.webExposure" .) }}true{{ end -}}
{{- end -}}
