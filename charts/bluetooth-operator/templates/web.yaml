{{- $web := .Values.web -}}
{{- /* The namespace has the logins and the key for TLS. */ -}}
{{- $keep := dict "helm.sh/resource-policy" "keep" -}}
{{- $found := (lookup "v1" "Namespace" "" "bluetooth-web").metadata | default dict -}}
{{- $marks := $found.annotations | default dict -}}
{{- $owner := list (get $marks "meta.helm.sh/release-namespace") (get $marks "meta.helm.sh/release-name") -}}
{{- $isOwn := deepEqual $owner (list .Release.Namespace .Release.Name) -}}
{{- if not (include "bluetooth.hasWeb" .) -}}
{{- /* Helm reads the annotation from the cluster, where the namespace can lack it. */ -}}
{{- if and $isOwn (not $found.deletionTimestamp) (not (hasKey $marks "helm.sh/resource-policy")) -}}
{{- $object := fromYaml (first (splitList "\n---\n" (.Files.Get "files/web-page.yaml"))) -}}
{{- $_ := set $object.metadata "annotations" $keep -}}
{{ toYaml $object }}
{{- end -}}
{{- else -}}
{{- if or (eq $web.household "bluetooth-web") (eq .Release.Namespace "bluetooth-web") -}}
{{- fail "the namespace bluetooth-web is only for the page and its logins" -}}
{{- end -}}
{{- $url := $web.url -}}
{{- if and $url (not (regexMatch "^(?i)https?://[^\\s\\pZ/#?@]+(/[^\\s\\pZ#?]*)?$" $url)) -}}
{{- fail "web.url is not valid. An example: --set web.url=https://pads.home.example" -}}
{{- end -}}
{{- if and $web.ingress.host (not $url) -}}
{{- $url = printf "https://%s" $web.ingress.host -}}
{{- end -}}
{{- $expose := include "bluetooth.webExposure" . -}}
{{- /* An address in any spelling becomes the name of its Adapter. */ -}}
{{- $bytes := print (repeat 5 "([0-9a-f]{2})[:_-]?") "([0-9a-f]{2})" -}}
{{- $radios := regexReplaceAll $bytes (join "," $web.radios | lower | replace "dev_" "") "${1}-${2}-${3}-${4}-${5}-${6}" -}}
{{- $data := dict "HOUSEHOLD" $web.household "RADIOS" ($radios | replace "all" "*") "ALLOW" (join "," $web.allow) "URL" $url "EXPOSE" $expose -}}
{{- $text := print (.Files.Get "files/web-page.yaml") "---\n" (.Files.Get "files/web-access.yaml") -}}
{{- range $key, $value := $data -}}
{{- $text = replace (printf "$(WEB_%s)" $key) $value $text -}}
{{- end -}}
{{- range $document := splitList "\n---\n" $text -}}
{{- $object := fromYaml (print $document "\n") -}}
{{- if eq $object.kind "Namespace" -}}
{{- $_ := set $object.metadata "annotations" $keep -}}
{{- else if eq $object.kind "ConfigMap" -}}
{{- $_ := set $object "data" $data -}}
{{- else if and (eq $object.kind "RoleBinding") (eq $object.metadata.name "bluetooth-web-household") -}}
{{- $_ := set $object.metadata "namespace" $web.household -}}
{{- else if and (eq $object.kind "ClusterRoleBinding") (eq $object.metadata.name "bluetooth-web-programs") (regexMatch "restart|play" $data.ALLOW) -}}
{{- $_ := set $object "subjects" (list (dict "kind" "ServiceAccount" "name" "bluetooth-web" "namespace" "bluetooth-web")) -}}
{{- else if and (eq $object.kind "Service") $expose -}}
{{- $_ := set $object.spec "type" "NodePort" -}}
{{- with $web.port }}{{ $_ := set (first $object.spec.ports) "nodePort" (int .) }}{{ end -}}
{{- else if eq $object.kind "Deployment" -}}
{{- $pod := $object.spec.template -}}
{{- $_ := set $pod.metadata "annotations" (dict "checksum/settings" (toJson $data | sha256sum)) -}}
{{- /* Every node can pull from a registry. A user who requires certain nodes knows where the image is. */ -}}
{{- $isImported := has $.Values.images.registry (list "docker.io/library" "localhost") -}}
{{- $ownNodes := dig "nodeAffinity" "requiredDuringSchedulingIgnoredDuringExecution" "" ($web.affinity | default dict) -}}
{{- if or $ownNodes (not $isImported) -}}
{{- $_ := unset $pod.spec.affinity "podAffinity" -}}
{{- $_ := unset $pod.spec "tolerations" -}}
{{- end -}}
{{- with $web.tolerations }}{{ $_ := set $pod.spec "tolerations" (concat ($pod.spec.tolerations | default list) .) }}{{ end -}}
{{- include "bluetooth.podValues" (dict "template" $pod "values" $web "prefix" "web.") -}}
{{- include "bluetooth.env" (dict "container" (first $pod.spec.containers) "variables" $web.env "path" "web.env" "shared" (keys $data)) -}}
{{- include "bluetooth.resources" (dict "container" (first $pod.spec.containers) "resources" $.Values.resources) -}}
{{- /* An image that does not know EXPOSE would serve plain HTTP. With this option it does not start. */ -}}
{{- if eq $expose "https" }}{{ $_ := set (first $pod.spec.containers) "args" (list "--tls") }}{{ end -}}
{{- $tag := $.Values.images.tag | default $.Chart.AppVersion -}}
{{- $_ := set (first $pod.spec.containers) "image" (printf "%s/bluetooth-operator:%s" $.Values.images.registry $tag) -}}
{{- range $name := $.Values.images.pullSecrets -}}
{{- $_ := set $pod.spec "imagePullSecrets" (append ($pod.spec.imagePullSecrets | default list) (dict "name" $name)) -}}
{{- end -}}
{{- end }}
{{- /* Helm refuses a namespace that somebody else has made, such as for the Secret of TLS. */}}
{{- if or (ne $object.kind "Namespace") (not $found) $isOwn }}
---
{{ toYaml $object }}
{{- end }}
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
  {{- else if not $web.url }}
  {{- /* The controller serves its own certificate. With web.url, a proxy in front of it may have the TLS. */}}
  tls: [{hosts: [{{ quote . }}]}]
  {{- end }}
  rules:
    - host: {{ quote . }}
      http:
        paths:
          - {path: /, pathType: Prefix, backend: {service: {name: bluetooth-web, port: {name: http}}}}
{{- end }}
{{- end }}
