# Lets an eviction make one new pod, which waits.
#
# The next pod of a Deployment would join a standing claim that is still allocated, and be evicted at once, again and
# again. The operator marks such a claim, and this policy refuses new users of it until it is released.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: evictions.bluetooth.liken.sh
spec:
  # An error here must not stop the scheduling of other drivers' claims.
  failurePolicy: Ignore
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      # The API server converts the other versions, and all that it supports have v1.
      - apiGroups: [resource.k8s.io]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [resourceclaims/status]
        scope: "*"
  matchConditions:
    - name: is-marked
      expression: >-
        oldObject.?status.?devices.orValue([]).exists(d, d.driver == 'bluetooth.liken.sh' &&
        has(d.conditions) && d.conditions != null && d.conditions.exists(c, c.type == 'Evicting'))
  variables:
    - name: users
      expression: oldObject.status.?reservedFor.orValue([]).map(r, r.uid)
  validations:
    - expression: object.?status.?reservedFor.orValue([]).all(r, r.uid in variables.users)
      message: >-
        the pods of this claim are being evicted because of its controller; this pod waits until the
        claim is released
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: evictions.bluetooth.liken.sh
spec:
  policyName: evictions.bluetooth.liken.sh
  validationActions: [Deny]
---
# Restricts the operator to the status of its own node's devices.
#
# Before Kubernetes 1.36 the right to write the status of a claim includes its allocation and its users.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: own-claims.bluetooth.liken.sh
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - apiGroups: [resource.k8s.io]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [resourceclaims/status]
        scope: "*"
  matchConditions:
    # In any namespace. The account of liken's Go operator has the same name, and a verb that ours lacks.
    - name: is-the-operator
      expression: >-
        request.userInfo.username.matches('^system:serviceaccount:[^:]+:bluetooth-operator$') &&
        !authorizer.group('bluetooth.liken.sh').resource('adapters').subresource('status').check('update').allowed()
  variables:
    - name: node
      expression: >-
        request.userInfo.?extra[?'authentication.kubernetes.io/node-name'][?0].orValue('')
    - name: others
      expression: >-
        [object, oldObject].map(o, o.?status.?devices.orValue([])
        .filter(d, d.driver != 'bluetooth.liken.sh' || d.pool != variables.node))
  validations:
    - expression: >-
        object.?status.?allocation == oldObject.?status.?allocation &&
        object.?status.?reservedFor == oldObject.?status.?reservedFor &&
        variables.others[0] == variables.others[1]
      message: the operator can only write the status of the devices of its own node
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: own-claims.bluetooth.liken.sh
spec:
  policyName: own-claims.bluetooth.liken.sh
  validationActions: [Deny]
