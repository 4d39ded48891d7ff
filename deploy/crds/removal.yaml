# Refuses to delete the namespace with the Bluetooth keys, and to take the radio's label from a node under a pod.
#
# The policies are installed with the CRDs, so that an uninstallation does not delete them. Each one runs once for
# each Peripheral, whose status names its claims and the operator's namespace. They have no effect on a Peripheral
# without status.operatorNamespace, which 0.6.0 and liken's Go operator do not write.
#
# The parameter has to be a custom resource. The API server's cache of a built-in kind stops forever when the last
# binding is deleted (Kubernetes issue 130887, ensureParamsForPolicyLocked in policy_source.go).
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: keys.bluetooth.liken.sh
spec:
  # With Fail, no namespace could be deleted once the CRDs are gone.
  failurePolicy: Ignore
  paramKind: {apiVersion: bluetooth.liken.sh/v1alpha1, kind: Peripheral}
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [DELETE]
        resources: [namespaces]
        scope: "*"
  matchConditions:
    - name: is-the-namespace-of-the-operator
      expression: params.?status.?operatorNamespace.orValue('') == oldObject.metadata.name
    # A deleted Peripheral stays for as long as no operator removes its finalizer.
    - name: is-not-deleted
      expression: "!has(dyn(params.metadata).deletionTimestamp)"
  validations:
    # Kubernetes 1.34 checks the types of a validation only once, and would warn forever about `params` here,
    # because the CRD is not served yet at that time.
    - expression: "false"
      reason: Forbidden
      message: >-
        this namespace contains the keys of paired Bluetooth devices. To delete all pairings, follow "Delete
        everything" in docs/how-to/uninstall.md
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: keys.bluetooth.liken.sh
spec:
  policyName: keys.bluetooth.liken.sh
  paramRef: {selector: {}, parameterNotFoundAction: Allow}
  validationActions: [Deny]
---
# Refuses to uninstall from a node by removing its label, while a pod there has a controller. The relay would wait for
# that pod, but not if an older release has prepared the pod's claim. The pod then keeps its device numbers, and the
# kernel gives them to the next input devices, such as the node's keyboard.
#
# Do not rename this policy. No tool prunes it, so a cluster would keep the rules that it has under this name.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: uninstall.bluetooth.liken.sh
spec:
  # With Fail, no labelled node could be changed once the CRDs are gone.
  failurePolicy: Ignore
  paramKind: {apiVersion: bluetooth.liken.sh/v1alpha1, kind: Peripheral}
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [nodes]
        scope: "*"
  matchConditions:
    - name: a-pod-has-the-controller
      expression: >-
        params.?status.?operatorNamespace.hasValue() && size(params.?status.?claims.orValue([])) > 0
    - name: is-the-node-of-the-pod
      expression: params.?status.?node.orValue('') == request.name
    - name: removes-the-label
      expression: >-
        [oldObject, object].map(o, dyn(o).metadata.?labels[?'bluetooth.liken.sh/radio'].orValue('') == 'true')
        == [true, false]
  # Kubernetes does not check the types of a variable, so it cannot warn about `params` here.
  variables:
    # Only the operator removes an ended claim from the status, so the message says how to do that without it.
    # An operator that runs lists a claim again if it is still in use.
    - name: refusal
      expression: >-
        'the claim ' + params.status.claims[0] + ' still has the controller ' + params.metadata.name
        + '. Delete its pods, or run "kubectl bluetooth use WORKLOAD --undo", and try again. If the pods have'
        + ' ended, but their node is gone or its operator does not run, first run: kubectl patch peripheral '
        + params.metadata.name + ' --subresource=status --type=merge -p \'{"status":{"claims":null}}\''
  validations:
    - expression: "false"
      reason: Forbidden
      messageExpression: string(variables.refusal)
      message: a claim still has a controller. Delete its pods, and try again
---
# The API server evaluates no expression for a node without the label, or for the status of any node.
# Deleting a Node stays allowed, because that is how a cluster forgets a node that is gone.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: node-label.bluetooth.liken.sh
spec:
  policyName: uninstall.bluetooth.liken.sh
  paramRef: {selector: {}, parameterNotFoundAction: Allow}
  validationActions: [Deny]
  matchResources:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector:
      matchLabels: {bluetooth.liken.sh/radio: "true"}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [nodes]
        scope: "*"
