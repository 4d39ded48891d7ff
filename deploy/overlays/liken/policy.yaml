# Reserves the class bluetooth-adapter for the operator's namespace. A pod with a radio could keep the operator from
# starting, and could create a keyboard on the node with /dev/uhid.
#
# The operator's namespace is the one whose account bluetooth-operator may write the status of Adapters, which only
# a cluster admin can grant. This operator patches that status, and liken's Go operator updates it.
# Templates are not checked, because a tool can create the operator's template before its permissions.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: radios.bluetooth.liken.sh
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      # The API server converts the other versions. The spec of a claim is immutable.
      - apiGroups: [resource.k8s.io]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [resourceclaims]
        scope: "*"
  matchConditions:
    - name: claims-a-radio
      expression: >-
        object.spec.?devices.?requests.orValue([]).exists(r,
        r.?exactly.?deviceClassName.orValue('') == 'bluetooth-adapter' ||
        r.?firstAvailable.orValue([]).exists(s, s.deviceClassName == 'bluetooth-adapter'))
  validations:
    - expression: >-
        ['patch', 'update'].exists(verb, authorizer.serviceAccount(request.namespace, 'bluetooth-operator')
        .group('bluetooth.liken.sh').resource('adapters').subresource('status').check(verb).allowed())
      reason: Forbidden
      message: >-
        only the Bluetooth operator can use the class bluetooth-adapter, which gives a pod the radio itself.
        To get a controller, use the class bluetooth-input
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: radios.bluetooth.liken.sh
spec:
  policyName: radios.bluetooth.liken.sh
  validationActions: [Deny]
