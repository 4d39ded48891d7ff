# A central publisher and a plugin on each node, two programs that stand for printers, a DeviceClass,
# and a pod that claims a printer.
apiVersion: v1
kind: Namespace
metadata: {name: printers}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: printers, namespace: printers}
data:
  printers.json: |
    {
      "lobby": {"address": "lobby.printers.svc:9100"},
      "office": {"address": "office.printers.svc:9100", "floor": "2"}
    }
---
# The garbage collector deletes the driver's slices together with this object.
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: printer}
spec:
  selectors: [{cel: {expression: device.driver == "printers.example.com"}}]
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: printer-publisher, namespace: printers}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: printer-publisher}
rules:
  - {apiGroups: [resource.k8s.io], resources: [deviceclasses], resourceNames: [printer], verbs: [get]}
  - {apiGroups: [resource.k8s.io], resources: [resourceclaims], verbs: [list, watch]}
  - apiGroups: [resource.k8s.io]
    resources: [resourceslices]
    verbs: [get, list, watch, create, update, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: printer-publisher}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: printer-publisher}
subjects: [{kind: ServiceAccount, name: printer-publisher, namespace: printers}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: printer-publisher, namespace: printers}
spec:
  selector: {matchLabels: {app: printer-publisher}}
  template:
    metadata: {labels: {app: printer-publisher}}
    spec:
      serviceAccountName: printer-publisher
      containers:
        - name: publisher
          image: localhost/printer-driver:1
          args: [publisher]
          securityContext:
            runAsUser: 65534
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
          volumeMounts: [{name: printers, mountPath: /etc/printers}]
      volumes: [{name: printers, configMap: {name: printers}}]
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: printer-plugin, namespace: printers}
---
# The plugins need no access to slices or nodes.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: printer-plugin}
rules:
  - {apiGroups: [resource.k8s.io], resources: [resourceclaims, deviceclasses], verbs: [get]}
  - {apiGroups: [events.k8s.io], resources: [events], verbs: [get, create, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: printer-plugin}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: printer-plugin}
subjects: [{kind: ServiceAccount, name: printer-plugin, namespace: printers}]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: printer-plugin, namespace: printers}
spec:
  selector: {matchLabels: {app: printer-plugin}}
  updateStrategy:
    # Starts the new instance before the old one is stopped (needs kubelet 1.33 or later).
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  template:
    metadata: {labels: {app: printer-plugin}}
    spec:
      serviceAccountName: printer-plugin
      # A pool for all nodes needs a plugin on every node.
      tolerations: [{operator: Exists}]
      containers:
        - name: plugin
          image: localhost/printer-driver:1
          args: [plugin]
          env:
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
          securityContext:
            # The plugin runs as root, because the kubelet's directories belong to root.
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
          volumeMounts:
            - {name: printers, mountPath: /etc/printers}
            - {name: plugins, mountPath: /var/lib/kubelet/plugins}
            - {name: registry, mountPath: /var/lib/kubelet/plugins_registry}
            - {name: cdi, mountPath: /var/run/cdi}
      volumes:
        - {name: printers, configMap: {name: printers}}
        - {name: plugins, hostPath: {path: /var/lib/kubelet/plugins, type: DirectoryOrCreate}}
        - {name: registry, hostPath: {path: /var/lib/kubelet/plugins_registry, type: Directory}}
        - {name: cdi, hostPath: {path: /var/run/cdi, type: DirectoryOrCreate}}
---
apiVersion: v1
kind: Pod
metadata: {name: lobby, namespace: printers, labels: {printer: lobby}}
spec:
  automountServiceAccountToken: false
  containers:
    - name: printer
      image: localhost/printer-driver:1
      args: [printer, 0.0.0.0]
      securityContext: {runAsUser: 65534, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
---
apiVersion: v1
kind: Service
metadata: {name: lobby, namespace: printers}
spec: {selector: {printer: lobby}, ports: [{port: 9100}]}
---
apiVersion: v1
kind: Pod
metadata: {name: office, namespace: printers, labels: {printer: office}}
spec:
  automountServiceAccountToken: false
  containers:
    - name: printer
      image: localhost/printer-driver:1
      args: [printer, 0.0.0.0]
      securityContext: {runAsUser: 65534, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
---
apiVersion: v1
kind: Service
metadata: {name: office, namespace: printers}
spec: {selector: {printer: office}, ports: [{port: 9100}]}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata: {name: printer, namespace: printers}
spec:
  spec:
    devices:
      requests: [{name: letters, exactly: {deviceClassName: printer}}]
      config: [{opaque: {driver: printers.example.com, parameters: {stamp: draft}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: writer, namespace: printers}
spec:
  restartPolicy: OnFailure
  resourceClaims: [{name: printer, resourceClaimTemplateName: printer}]
  containers:
    - name: writer
      image: busybox
      command: [sh, -c, 'echo hello | nc "${PRINTER_LETTERS%:*}" "${PRINTER_LETTERS##*:}"']
      resources: {claims: [{name: printer}]}
