{{/* Refuses to take the key file from an operator whose Secrets are encrypted. .pod is its new pod. */}}
{{- define "bluetooth.keepsKeyFile" -}}
{{- $namespace := .chart.Release.Namespace -}}
{{- $installed := lookup "apps/v1" "DaemonSet" $namespace "bluetooth-operator" -}}
{{- $variable := "\"name\":\"BOND_KEYS\"" -}}
{{- if and (contains $variable (toJson $installed.spec)) (not (contains $variable (toJson .pod))) -}}
{{- range $secret := (lookup "v1" "Secret" $namespace "").items -}}
{{- if hasKey ($secret.metadata.labels | default dict) "bluetooth.liken.sh/key" -}}
{{- fail (printf "Secret %s is encrypted, and this upgrade would take the key file from the operator. To keep your values, add --reset-then-reuse-values, or --set encryptedKeys=true. To end the encryption, first follow docs/how-to/encryption.md." $secret.metadata.name) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
