# A ReplicaSet replaces a deleted pod at once, while that pod still has its controllers. The successor would get
# other controllers, such as the gamepad in the drawer. This policy refuses that allocation, and the scheduler
# tries again within ten seconds.
#
# It sees only the claims with the label that `kubectl bluetooth use` gives to a Deployment with one replica.
# Its parameters are the Peripherals. With ResourceClaims as parameters, the API server would cache the claims of
# all drivers, and that cache can stop forever (Kubernetes issue 130887).
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: successors.bluetooth.liken.sh
spec:
  # A pod with other controllers is better than a pod that never starts.
  failurePolicy: Ignore
  paramKind: {apiVersion: bluetooth.liken.sh/v1alpha1, kind: Peripheral}
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector:
      matchLabels: {bluetooth.liken.sh/single-replica: "true"}
    resourceRules:
      - apiGroups: [resource.k8s.io]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [resourceclaims/status]
        scope: "*"
  matchConditions:
    - name: is-being-allocated
      expression: object.?status.?allocation.hasValue() && !oldObject.?status.?allocation.hasValue()
    # If the claim gets this controller, then it is free, and the Peripheral's status is a moment late.
    - name: gets-other-controllers
      expression: >-
        object.?status.?allocation.?devices.?results.orValue([]).all(result, result.device != params.metadata.name)
    # A pod on a dead node never ends, so the wait has a limit: twice the default grace period of a pod.
    # CEL has no clock, but the API server has just written the time of this request into managedFields.
    - name: has-waited-less-than-a-minute
      expression: >-
        dyn(object.metadata).managedFields.all(entry,
        timestamp(entry.time) < timestamp(dyn(object.metadata).creationTimestamp) + duration('60s'))
  variables:
    - name: pod
      expression: request.namespace + '/' + dyn(object.metadata).ownerReferences[0].name
    # The names of a ReplicaSet's pods differ only in their last five characters.
    - name: prefix
      expression: variables.pod.substring(0, size(variables.pod) - 5)
  validations:
    - expression: >-
        !params.?status.?pods.orValue([]).exists(other,
        other != variables.pod && size(other) == size(variables.pod) && other.startsWith(variables.prefix))
      message: the previous pod still has its controllers, so this pod waits for them, for about a minute at most
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: successors.bluetooth.liken.sh
spec:
  policyName: successors.bluetooth.liken.sh
  paramRef: {selector: {}, parameterNotFoundAction: Allow}
  validationActions: [Deny]
