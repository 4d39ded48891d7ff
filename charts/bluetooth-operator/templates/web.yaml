{{- $web := .Values.web -}}
{{- /* The namespace has the logins and the key for TLS. */ -}}
{{- $keep := dict "helm.sh/resource-policy" "keep" -}}
{{- if not $web.enabled -}}
{{- /* Helm reads the annotation from the cluster, where a release of 0.2.0 has not set it. */ -}}
{{- $found := (lookup "v1" "Namespace" "" "bluetooth-web").metadata | default dict -}}
{{- $marks := $found.annotations | default dict -}}
{{- $owner := list (get $marks "meta.helm.sh/release-namespace") (get $marks "meta.helm.sh/release-name") -}}
{{- if and (deepEqual $owner (list .Release.Namespace .Release.Name)) (not $found.deletionTimestamp) (not (hasKey $marks "helm.sh/resource-policy")) -}}
{{- $object := fromYaml (first (splitList "\n---\n" (.Files.Get "files/web-page.yaml"))) -}}
{{- $_ := set $object.metadata "annotations" $keep -}}
{{ toYaml $object }}
{{- end -}}
{{- else -}}
{{- if or (eq $web.household "bluetooth-web") (eq .Release.Namespace "bluetooth-web") -}}
{{- fail "the namespace bluetooth-web is only for the page and its logins" -}}
{{- end -}}
{{- $url := $web.url -}}
{{- if and $web.ingress.host (not $url) -}}
{{- $url = printf "%s://%s" (ternary "http" "https" (empty $web.ingress.tlsSecret)) $web.ingress.host -}}
{{- end -}}
{{- $data := dict "HOUSEHOLD" $web.household "RADIOS" (join "," $web.radios) "ALLOW" (join "," $web.allow) "URL" $url -}}
{{- range $document := splitList "\n---\n" (print (.Files.Get "files/web-page.yaml") "---\n" (.Files.Get "files/web-access.yaml")) -}}
{{- $object := fromYaml (print $document "\n") -}}
{{- if eq $object.kind "Namespace" -}}
{{- $_ := set $object.metadata "annotations" $keep -}}
{{- else if eq $object.kind "ConfigMap" -}}
{{- $_ := set $object "data" $data -}}
{{- else if and (eq $object.kind "RoleBinding") (eq $object.metadata.name "bluetooth-web-household") -}}
{{- $_ := set $object.metadata "namespace" $web.household -}}
{{- else if eq $object.kind "Deployment" -}}
{{- $pod := $object.spec.template -}}
{{- $_ := set $pod.metadata "annotations" (dict "checksum/settings" (toJson $data | sha256sum)) -}}
{{- include "bluetooth.podValues" (dict "template" $pod "values" $web "prefix" "web.") -}}
{{- include "bluetooth.env" (dict "container" (first $pod.spec.containers) "variables" $web.env "path" "web.env" "shared" (keys $data)) -}}
{{- $tag := $.Values.images.tag | default $.Chart.AppVersion -}}
{{- $_ := set (first $pod.spec.containers) "image" (printf "%s/bluetooth-operator:%s" $.Values.images.registry $tag) -}}
{{- range $name := $.Values.images.pullSecrets -}}
{{- $_ := set $pod.spec "imagePullSecrets" (append ($pod.spec.imagePullSecrets | default list) (dict "name" $name)) -}}
{{- end -}}
{{- end }}
---
{{ toYaml $object }}
{{- end }}
{{- with $web.ingress.host }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: bluetooth-web
  namespace: bluetooth-web
  annotations: {{ toJson $web.ingress.annotations }}
spec:
  {{- with $web.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- if $web.ingress.tlsSecret }}
  tls: [{hosts: [{{ quote . }}], secretName: {{ quote $web.ingress.tlsSecret }}}]
  {{- end }}
  rules:
    - host: {{ quote . }}
      http:
        paths:
          - {path: /, pathType: Prefix, backend: {service: {name: bluetooth-web, port: {name: http}}}}
{{- end }}
{{- end }}
