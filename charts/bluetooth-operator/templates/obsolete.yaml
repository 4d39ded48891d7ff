{{- /*
Deletes a binding that the chart of 0.7.0 has created. Helm does not delete that binding with the other objects
that leave a release, because it has the annotation helm.sh/resource-policy in the cluster. Helm deletes the
object of a hook in spite of that annotation, here both before and after it has created this stand-in.
*/ -}}
{{- $name := "uninstall.bluetooth.liken.sh" -}}
{{- if and .Values.crds (lookup "admissionregistration.k8s.io/v1" "ValidatingAdmissionPolicyBinding" "" $name) }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  policyName: none.bluetooth.liken.sh
  validationActions: [Audit]
{{- end }}
