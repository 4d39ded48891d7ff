{{- /*
Stops "helm uninstall" before it deletes anything, while a pod has a controller. The policy is in deploy/crds/removal.yaml.

Helm first labels its record of the release as uninstalling, and then creates the hook. The refusal of the hook ends
the command. The label is refused too, which Helm only logs, because it cannot upgrade a release with that label.
*/ -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: bluetooth-uninstall
  namespace: {{ quote .Release.Namespace }}
  annotations:
    helm.sh/hook: pre-delete
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: helm-hook.bluetooth.liken.sh
spec:
  policyName: uninstall.bluetooth.liken.sh
  paramRef: {selector: {}, parameterNotFoundAction: Allow}
  validationActions: [Deny]
  matchResources:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [configmaps]
        resourceNames: [bluetooth-uninstall]
        scope: "*"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: helm-record.bluetooth.liken.sh
spec:
  policyName: uninstall.bluetooth.liken.sh
  paramRef: {selector: {}, parameterNotFoundAction: Allow}
  validationActions: [Deny]
  matchResources:
    matchPolicy: Equivalent
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: {{ quote .Release.Namespace }}}
    objectSelector:
      matchLabels: {owner: helm, name: {{ quote .Release.Name }}, status: uninstalling}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [secrets]
        scope: "*"
