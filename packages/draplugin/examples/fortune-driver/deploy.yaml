# A DaemonSet that runs the fortune driver on all nodes, a DeviceClass for its devices, and a pod that
# claims one.
apiVersion: v1
kind: Namespace
metadata: {name: fortune}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: fortune-driver, namespace: fortune}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: fortune-driver}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get]}
  - {apiGroups: [resource.k8s.io], resources: [resourceclaims, deviceclasses], verbs: [get]}
  - apiGroups: [resource.k8s.io]
    resources: [resourceslices]
    verbs: [get, list, watch, create, update, delete]
  - {apiGroups: [events.k8s.io], resources: [events], verbs: [get, create, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: fortune-driver}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: fortune-driver}
subjects: [{kind: ServiceAccount, name: fortune-driver, namespace: fortune}]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: fortune-driver, namespace: fortune}
spec:
  selector: {matchLabels: {app: fortune-driver}}
  updateStrategy:
    # Starts the new instance before the old one is stopped (needs kubelet 1.33 or later).
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  template:
    metadata: {labels: {app: fortune-driver}}
    spec:
      serviceAccountName: fortune-driver
      tolerations: [{operator: Exists}]
      containers:
        - name: driver
          image: localhost/fortune-driver:1
          env:
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
          securityContext:
            # The driver runs as root, because the kubelet's directories belong to root.
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
          volumeMounts:
            - {name: plugins, mountPath: /var/lib/kubelet/plugins}
            - {name: registry, mountPath: /var/lib/kubelet/plugins_registry}
            - {name: cdi, mountPath: /var/run/cdi}
      volumes:
        - {name: plugins, hostPath: {path: /var/lib/kubelet/plugins, type: DirectoryOrCreate}}
        - {name: registry, hostPath: {path: /var/lib/kubelet/plugins_registry, type: Directory}}
        - {name: cdi, hostPath: {path: /var/run/cdi, type: DirectoryOrCreate}}
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: fortune}
spec:
  selectors: [{cel: {expression: device.driver == "fortune.example.com"}}]
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata: {name: cookie, namespace: fortune}
spec:
  spec:
    devices:
      requests: [{name: cookie, exactly: {deviceClassName: fortune}}]
---
apiVersion: v1
kind: Pod
metadata: {name: reader, namespace: fortune}
spec:
  restartPolicy: Never
  resourceClaims: [{name: cookie, resourceClaimTemplateName: cookie}]
  containers:
    - name: reader
      image: busybox
      command: [sh, -c, "env | grep FORTUNE"]
      resources: {claims: [{name: cookie}]}
