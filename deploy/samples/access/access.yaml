# Lets the group players pair controllers and use them in pods, all in the namespace play.
# Each binding has the group in its name, so that a second group gets bindings of its own.
apiVersion: v1
kind: Namespace
metadata:
  name: play
  labels:
    # A privileged pod, or a pod with a hostPath volume, could read every key and device of its node.
    pod-security.kubernetes.io/enforce: baseline
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: bluetooth-pairing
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
  name: bluetooth-pairing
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
  name: bluetooth-adapter-viewer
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
  name: bluetooth-adapter-viewer
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: players
