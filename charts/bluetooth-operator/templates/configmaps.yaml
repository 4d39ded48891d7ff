{{- if .Values.prepareNode }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "bluetooth.prepareNodeName" . }}
  namespace: {{ quote .Release.Namespace }}
data:
  prepare-node.sh: {{ .Files.Get "files/prepare-node.sh" | toJson }}
{{- end }}
{{- if .Values.monitoring }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: bluetooth-dashboard
  namespace: {{ quote .Release.Namespace }}
  labels:
    grafana_dashboard: "1"
data:
  bluetooth.json: {{ .Files.Get "files/dashboard.json" | toJson }}
{{- end }}
