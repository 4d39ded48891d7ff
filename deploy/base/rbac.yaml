# The permissions of the operator. They are exactly those that its code uses (tests/deploy/test_grants.py).
# policy.yaml restricts it further: to the ResourceSlices of its own node, and to Secrets with bonds.
# evictions.yaml restricts it to the status of its own devices in claims.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: bluetooth-operator
  namespace: bluetooth-system
# The pod mounts a token only into the two containers that need one, and not into bluetoothd's.
automountServiceAccountToken: false
---
# The relay does not use the API server. It has its own account, so that it has no permissions.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: uinputrelay
  namespace: bluetooth-system
automountServiceAccountToken: false
---
# Not bluetooth-operator, which would replace the role and the binding of liken's Go operator.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: bluetooth.liken.sh
rules:
  # The devices of the node. The operator watches them, because the kubelet and users can delete
  # slices, which the operator then creates again.
  - apiGroups: [resource.k8s.io]
    resources: [resourceslices]
    verbs: [get, list, watch, create, update, delete]
  # To prepare a claim, the operator reads its allocation and parameters. It reads the class if the
  # API server has not recorded to which requests the parameters of the class belong.
  - apiGroups: [resource.k8s.io]
    resources: [resourceclaims, deviceclasses]
    verbs: [get]
  # A free gamepad is lent to a running claim only if today's classes and taints allow that.
  - apiGroups: [resource.k8s.io]
    resources: [deviceclasses, devicetaintrules]
    verbs: [list, watch]
  # It marks the devices in a claim whose pods are evicted, so that no new pod joins it. Claims cannot be
  # selected by their node. The last rule is needed since Kubernetes 1.36.
  - apiGroups: [resource.k8s.io]
    resources: [resourceclaims]
    verbs: [list, watch]
  - apiGroups: [resource.k8s.io]
    resources: [resourceclaims/status]
    verbs: [patch]
  - apiGroups: [resource.k8s.io]
    resources: [resourceclaims/driver]
    resourceNames: [bluetooth.liken.sh]
    verbs: [associated-node:patch]
  # The Node is the owner of the slices, so the operator reads its UID.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get]
  # The operator creates Adapters and Peripherals and sets their finalizers. Users delete them.
  - apiGroups: [bluetooth.liken.sh]
    resources: [adapters, peripherals]
    verbs: [get, list, watch, create, patch]
  # Users create PairingRequests. The operator deletes the finished ones.
  - apiGroups: [bluetooth.liken.sh]
    resources: [pairingrequests]
    verbs: [get, list, watch, delete]
  - apiGroups: [bluetooth.liken.sh]
    resources: [adapters/status, peripherals/status, pairingrequests/status]
    verbs: [patch]
  # To tell the deletion of one object from an uninstallation, which must not unpair any device.
  # doctor also compares them with the operator's release.
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames: [adapters.bluetooth.liken.sh, pairingrequests.bluetooth.liken.sh, peripherals.bluetooth.liken.sh]
    verbs: [get]
  # Events are in the namespace of their object. get and patch increase the count of a repeated event.
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [get, create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: bluetooth.liken.sh
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: bluetooth.liken.sh
subjects:
  - kind: ServiceAccount
    name: bluetooth-operator
    namespace: bluetooth-system
---
# In the operator's namespace only: the Secrets with the bonds, and the Leases. Each operator renews its
# own, and the elected leader reads the others to find out which nodes have a running operator.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: bluetooth-operator
  namespace: bluetooth-system
rules:
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, list, watch, create, patch, delete]
  # Only this namespace itself, for the same purpose as the CustomResourceDefinitions above.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, list, create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: bluetooth-operator
  namespace: bluetooth-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: bluetooth-operator
subjects:
  - kind: ServiceAccount
    name: bluetooth-operator
    namespace: bluetooth-system
