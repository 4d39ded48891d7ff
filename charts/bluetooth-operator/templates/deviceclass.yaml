{{- /*
The DeviceClass bluetooth-input is the administrator's policy. The chart creates it if it is missing,
and never changes or deletes it.

If this release has created the class, it is rendered with the spec that it has in the cluster, so
that Helm finds nothing to change. Leaving it out instead would make a rollback fail.
*/ -}}
{{- $object := fromYaml (.Files.Get "files/deviceclass.yaml") -}}
{{- $found := lookup $object.apiVersion $object.kind "" $object.metadata.name -}}
{{- $marks := dig "metadata" "annotations" dict $found -}}
{{- $owner := list (get $marks "meta.helm.sh/release-namespace") (get $marks "meta.helm.sh/release-name") -}}
{{- $isOwn := deepEqual $owner (list .Release.Namespace .Release.Name) -}}
{{- /* Helm reads this annotation from the cluster, where the class can lack it. */ -}}
{{- $wouldBeDeleted := and $isOwn (not (hasKey $marks "helm.sh/resource-policy")) -}}
{{- if or $wouldBeDeleted (and .Values.deviceClass (or $isOwn (not $found))) -}}
{{- if $found }}{{ $_ := set $object "spec" $found.spec }}{{ end -}}
{{- $_ := set $object.metadata "annotations" (dict "helm.sh/resource-policy" "keep") }}
{{ toYaml $object }}
{{- end }}
