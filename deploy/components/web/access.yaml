apiVersion: v1
kind: ServiceAccount
metadata:
  name: bluetooth-web
  namespace: bluetooth-web
---
# It cannot create a Secret, so it cannot invite anybody or get another token.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: bluetooth-web-logins
  namespace: bluetooth-web
rules:
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, list, watch, update, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: bluetooth-web-logins
  namespace: bluetooth-web
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: bluetooth-web-logins
subjects:
  - kind: ServiceAccount
    name: bluetooth-web
    namespace: bluetooth-web
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: bluetooth-web-household
rules:
  - apiGroups: [bluetooth.liken.sh]
    resources: [pairingrequests]
    verbs: [list, watch, create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: bluetooth-web-household
  namespace: default
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: bluetooth-web-household
subjects:
  - kind: ServiceAccount
    name: bluetooth-web
    namespace: bluetooth-web
---
# The policies below limit patch and delete.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: bluetooth-web
rules:
  - apiGroups: [bluetooth.liken.sh]
    resources: [adapters]
    verbs: [list, watch]
  - apiGroups: [bluetooth.liken.sh]
    resources: [peripherals]
    verbs: [list, watch, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: bluetooth-web
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: bluetooth-web
subjects:
  - kind: ServiceAccount
    name: bluetooth-web
    namespace: bluetooth-web
---
# RBAC cannot name fields, and a patch of a Peripheral could set sharedWithNode.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: web-fields.bluetooth.liken.sh
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - apiGroups: [bluetooth.liken.sh]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [pairingrequests, peripherals]
        scope: "*"
  matchConditions:
    - name: is-the-page
      expression: request.userInfo.username == 'system:serviceaccount:bluetooth-web:bluetooth-web'
  variables:
    - name: fields
      expression: "request.resource.resource == 'peripherals' ? ['alias', 'trusted'] : ['device', 'confirm']"
  validations:
    - expression: >-
        request.operation != 'CREATE' || object.spec.device == '' && object.spec.windowSeconds == 180 &&
        size(object.metadata.labels) == 1 && !has(object.metadata.annotations) &&
        !has(object.metadata.finalizers) && !has(object.metadata.ownerReferences)
      message: the page may only create a plain request
    - expression: >-
        request.operation != 'UPDATE' || [object.?spec.orValue({}), oldObject.?spec.orValue({})].all(s,
        s.all(k, k in variables.fields || object.?spec[?k] == oldObject.?spec[?k])) &&
        object.metadata.?labels == oldObject.metadata.?labels &&
        object.metadata.?annotations == oldObject.metadata.?annotations &&
        object.metadata.?finalizers == oldObject.metadata.?finalizers &&
        object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences
      messageExpression: "'the page may only change ' + variables.fields.join(' and ')"
      message: the page may not change this field
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: web-fields.bluetooth.liken.sh
spec:
  policyName: web-fields.bluetooth.liken.sh
  validationActions: [Deny]
---
# What the administrator has allowed in the ConfigMap.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: web.bluetooth.liken.sh
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - apiGroups: [bluetooth.liken.sh]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE, DELETE]
        resources: [pairingrequests, peripherals]
        scope: "*"
  matchConditions:
    - name: is-the-page
      expression: request.userInfo.username == 'system:serviceaccount:bluetooth-web:bluetooth-web'
  variables:
    - name: radios
      expression: params.data.RADIOS.replace(' ', ',').split(',')
    - name: allowed
      expression: params.data.ALLOW.replace(' ', ',').split(',')
    - name: item
      expression: "oldObject == null ? object : oldObject"
    - name: isRequest
      expression: request.resource.resource == 'pairingrequests'
  validations:
    - expression: >-
        '*' in variables.radios || (variables.isRequest ? variables.item.spec.adapter :
        variables.item.?status.?adapter.orValue('none')) in variables.radios
      message: the administrator has not listed this radio for the page
    - expression: >-
        !variables.isRequest || request.namespace == params.data.HOUSEHOLD &&
        'bluetooth.liken.sh/web' in variables.item.metadata.?labels.orValue({})
      message: the page may only write its own requests, in the namespace of the household
    - expression: >-
        request.operation != 'UPDATE' || 'block' in variables.allowed ||
        object.?spec.?trusted == oldObject.?spec.?trusted
      message: the administrator has not allowed the page to block
    - expression: request.operation != 'DELETE' || variables.isRequest || 'unpair' in variables.allowed
      message: the administrator has not allowed the page to unpair
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: web.bluetooth.liken.sh
spec:
  policyName: web.bluetooth.liken.sh
  validationActions: [Deny]
  paramRef:
    name: bluetooth-web
    namespace: bluetooth-web
    # Deny would refuse every user's writes, the operator's too, before matchConditions are read.
    # The policy above holds without the ConfigMap, and the page's pod does not start without it.
    parameterNotFoundAction: Allow
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: logins.bluetooth.liken.sh
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: bluetooth-web
    objectSelector: {}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [UPDATE, DELETE]
        resources: [secrets]
        scope: "*"
  matchConditions:
    - name: is-the-page
      expression: request.userInfo.username == 'system:serviceaccount:bluetooth-web:bluetooth-web'
  validations:
    - expression: >-
        oldObject.type == 'bluetooth.liken.sh/login' && (request.operation == 'DELETE' ||
        'invitation' in oldObject.data && !has(object.metadata.finalizers))
      message: the page may only use an invitation, or delete a login
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: logins.bluetooth.liken.sh
spec:
  policyName: logins.bluetooth.liken.sh
  validationActions: [Deny]
