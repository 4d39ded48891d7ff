{{- /*
The DeviceClass bluetooth-input is the administrator's policy. The chart creates it if it is missing,
and never changes or deletes it.

It is created by a hook, because a rollback applies every object that a revision has stored.
*/ -}}
{{- $object := fromYaml (.Files.Get "files/deviceclass.yaml") -}}
{{- $found := lookup $object.apiVersion $object.kind "" $object.metadata.name -}}
{{- $marks := dig "metadata" "annotations" dict $found -}}
{{- $owner := list (get $marks "meta.helm.sh/release-namespace") (get $marks "meta.helm.sh/release-name") -}}
{{- $isOwn := deepEqual $owner (list .Release.Namespace .Release.Name) -}}
{{- $annotations := dict "helm.sh/resource-policy" "keep" -}}
{{- /* Helm deletes an object that leaves the release, unless it has that annotation in the cluster. */ -}}
{{- $wouldBeDeleted := and $isOwn (not (hasKey $marks "helm.sh/resource-policy")) -}}
{{- /* Helm 3 cannot roll back to a revision with the class from a revision without it. */ -}}
{{- $hasToStay := and $isOwn (hasPrefix "v3." .Capabilities.HelmVersion.Version) -}}
{{- if or $wouldBeDeleted (and .Values.deviceClass (or $hasToStay (not $found))) -}}
{{- if $found -}}
{{- $_ := set $object "spec" $found.spec -}}
{{- else if lookup $object.apiVersion $object.kind "" "" -}}
{{- /*
Even an empty list shows that Helm sees the cluster. With "helm template" it does not, and a tool such
as Argo CD would run the hook at each synchronization. The default deletion policy is replaced,
because it deletes an existing class.
*/ -}}
{{- $annotations = dict "helm.sh/hook" "pre-install,pre-upgrade" "helm.sh/hook-delete-policy" "hook-failed" -}}
{{- end -}}
{{- $_ := set $object.metadata "annotations" $annotations }}
{{ toYaml $object }}
{{- end }}
