# A DaemonSet that runs the serial driver on all nodes, a DeviceClass for its devices, and a
# Deployment that claims one.
apiVersion: v1
kind: Namespace
metadata: {name: serial}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: serial-driver, namespace: serial}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: serial-driver}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get]}
  - {apiGroups: [resource.k8s.io], resources: [resourceclaims, deviceclasses], verbs: [get]}
  - apiGroups: [resource.k8s.io]
    resources: [resourceslices]
    verbs: [get, list, watch, create, update, delete]
  - {apiGroups: [events.k8s.io], resources: [events], verbs: [get, create, patch]}
  - {apiGroups: [resource.k8s.io], resources: [resourceclaims/status], verbs: [update, patch]}
  - apiGroups: [resource.k8s.io]
    resources: [resourceclaims/driver]
    resourceNames: [serial.example.com]
    verbs: ["associated-node:update", "associated-node:patch"]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: serial-driver}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: serial-driver}
subjects: [{kind: ServiceAccount, name: serial-driver, namespace: serial}]
---
# The role covers the slices of all nodes and drivers. This policy lets each pod of the driver write
# only its own, so that one node cannot take over the devices of the others.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: serial-driver}
spec:
  matchConstraints:
    resourceRules:
      - apiGroups: [resource.k8s.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE, DELETE]
        resources: [resourceslices]
  matchConditions:
    - name: is-the-driver
      expression: request.userInfo.username == "system:serviceaccount:serial:serial-driver"
  variables:
    - name: node
      expression: request.userInfo.?extra[?"authentication.kubernetes.io/node-name"][?0].orValue("")
  validations:
    - expression: >-
        variables.node != "" && [oldObject, object].all(slice, slice == null ||
        slice.spec.driver == "serial.example.com" && slice.spec.?nodeName.orValue("") == variables.node)
      message: the driver can only write its own slices of its own node
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: serial-driver}
spec: {policyName: serial-driver, validationActions: [Deny]}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: serial-driver, namespace: serial}
spec:
  selector: {matchLabels: {app: serial-driver}}
  updateStrategy:
    # Starts the new instance before the old one is stopped (needs kubelet 1.33 or later).
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  template:
    metadata: {labels: {app: serial-driver}}
    spec:
      serviceAccountName: serial-driver
      tolerations: [{operator: Exists}]
      containers:
        - name: driver
          image: localhost/serial-driver:1
          env:
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
          livenessProbe: {httpGet: {port: 8080}, initialDelaySeconds: 30}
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
metadata: {name: serial}
spec:
  selectors: [{cel: {expression: device.driver == "serial.example.com"}}]
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata: {name: stick, namespace: serial}
spec:
  spec:
    devices:
      requests: [{name: stick, exactly: {deviceClassName: serial}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: reader, namespace: serial}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: {app: reader}}
  template:
    metadata: {labels: {app: reader}}
    spec:
      # Until an evicted pod has ended, its /dev/stick can be another device.
      terminationGracePeriodSeconds: 1
      resourceClaims: [{name: stick, resourceClaimTemplateName: stick}]
      containers:
        - name: reader
          image: busybox
          command: [sh, -c, "stat -c %t:%T /dev/stick && exec sleep 86400"]
          securityContext: {runAsUser: 1000}
          resources: {claims: [{name: stick}]}
