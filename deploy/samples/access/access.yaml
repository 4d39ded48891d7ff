# Lets the group players pair controllers and use them in pods, all in the namespace play.
# The names contain the group, so that a second group gets objects of its own.
#
# A privileged pod, or a pod with a hostPath volume, could read every key and device of its node. So this policy
# refuses all pods while the namespace has no Pod Security level that forbids them. The sample does not contain the
# namespace with that label, because deleting the sample would then delete the users' workloads and volumes.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: bluetooth-players-pod-security
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: play
    objectSelector: {}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [pods, pods/ephemeralcontainers]
        scope: "*"
  matchConditions:
    # A pod from before has to be able to end, which can need the removal of a finalizer.
    - name: changes-what-runs
      expression: oldObject == null || object.spec != oldObject.spec
  validations:
    - expression: >-
        namespaceObject.metadata.?labels[?'pod-security.kubernetes.io/enforce'].orValue('')
        in ['baseline', 'restricted']
      reason: Forbidden
      messageExpression: >-
        'this namespace has to forbid privileged pods. Ask an administrator to run: kubectl label --overwrite namespace '
        + request.namespace + ' pod-security.kubernetes.io/enforce=baseline'
      message: this namespace needs the label pod-security.kubernetes.io/enforce=baseline
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: bluetooth-players-pod-security
spec:
  policyName: bluetooth-players-pod-security
  validationActions: [Deny]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: bluetooth-players-pairing
  namespace: play
rules:
  - apiGroups: [bluetooth.liken.sh]
    resources: [pairingrequests]
    verbs: [get, list, watch, create, update, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: bluetooth-players-pairing
  namespace: play
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: bluetooth-players-pairing
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: players
---
# The role edit is part of Kubernetes. It includes pods and ResourceClaims.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: bluetooth-players-edit
  namespace: play
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: edit
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: players
---
# Each operator keeps a little of every PairingRequest and every claim in its memory, so their number is limited.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: bluetooth-objects
  namespace: play
spec:
  hard:
    count/pairingrequests.bluetooth.liken.sh: "100"
    count/resourceclaims.resource.k8s.io: "100"
---
# For `kubectl bluetooth` and `draplugin explain`. These kinds have no namespace, so this applies to the whole cluster.
# Only reading: whoever can patch a Peripheral can set sharedWithNode, and then type into the node's console.
# They can also set useCable, and then send input to another user's pod from a USB device.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: bluetooth-players-viewer
rules:
  - apiGroups: [bluetooth.liken.sh]
    resources: [adapters, peripherals]
    verbs: [get, list, watch]
  - apiGroups: [resource.k8s.io]
    resources: [deviceclasses, resourceslices]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: bluetooth-players-viewer
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: bluetooth-players-viewer
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: players
