# The operator's pod, one on each node with the label bluetooth.liken.sh/radio=true. resources.yaml has the CPU
# and memory of its containers.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: bluetooth-operator
  namespace: bluetooth-system
  labels:
    app.kubernetes.io/name: bluetooth-operator
    app.kubernetes.io/part-of: bluetooth.liken.sh
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: bluetooth-operator
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      # Only one bluetoothd can use a radio, so the old pod must end before the new one starts.
      maxSurge: 0
      maxUnavailable: 1
  template:
    metadata:
      labels:
        app.kubernetes.io/name: bluetooth-operator
        app.kubernetes.io/part-of: bluetooth.liken.sh
    spec:
      serviceAccountName: bluetooth-operator
      automountServiceAccountToken: false
      priorityClassName: system-node-critical
      # Run on every node with a radio, whatever its taints are.
      tolerations:
        - operator: Exists
      nodeSelector:
        kubernetes.io/os: linux
        bluetooth.liken.sh/radio: "true"
      # The kernel allows AF_BLUETOOTH sockets only in the host's network namespace.
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      # The kernel checks bluetoothd's capabilities in the initial user namespace.
      hostUsers: true
      securityContext:
        # The AppArmor profile of container runtimes has no rule for D-Bus, so the bus would refuse the
        # messages between these containers. Nodes without AppArmor ignore this.
        appArmorProfile:
          type: Unconfined
      initContainers:
        # The image starts a D-Bus bus in /run/dbus, and then bluetoothd. As a sidecar it ends after
        # the operator, which would otherwise report that it is missing.
        - name: bluetoothd
          image: bluetooth-bluetoothd
          # Privileged only at the start, because bluetoothd creates input devices with /dev/uhid, which the
          # device cgroup of other containers blocks. It has no token.
          # bluetoothd reads the bonds (the keys of paired devices) when it starts, so it waits until the operator
          # has written them and its settings.
          command: [drop-privileges, wait-for, /var/lib/bluetooth/restored, start-bluetoothd]
          restartPolicy: Always
          securityContext:
            runAsUser: 0
            runAsGroup: 0
            privileged: true
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: bonds
              mountPath: /var/lib/bluetooth
            - name: bus
              mountPath: /run/dbus
            - name: node-state
              mountPath: /var/lib/bluetooth.liken.sh
              readOnly: true
      containers:
        - name: operator
          image: bluetooth-operator
          command: [bluetooth-operator, run, --restore]
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
          # Root without capabilities, because root owns the files of the bonds, the sockets, and the
          # kubelet's plugin folders.
          securityContext: &unprivileged
            runAsUser: 0
            runAsGroup: 0
            privileged: false
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
            seccompProfile:
              type: RuntimeDefault
          volumeMounts:
            - name: token
              mountPath: /var/run/secrets/kubernetes.io/serviceaccount
              readOnly: true
            - name: bonds
              mountPath: /var/lib/bluetooth
            - name: bus
              mountPath: /run/dbus
              readOnly: true
            - name: settings
              mountPath: /etc/bluetooth/user
              readOnly: true
            - name: relay
              mountPath: /run/bluetooth.liken.sh
              readOnly: true
            - name: plugin
              mountPath: /var/lib/kubelet/plugins/bluetooth.liken.sh
            - name: registry
              mountPath: /var/lib/kubelet/plugins_registry
            - name: cdi
              mountPath: /var/run/cdi
            - name: health
              mountPath: /run/health
        # Gives the pods with a claim on the media bus a socket that allows only the calls of a sound
        # server.
        - name: media-bus
          image: bluetooth-bluetoothd
          # Not before bluetoothd, because liken's Go operator may still have its bus at the same path.
          command: [wait-for, /run/dbus/system_bus_socket, media-bus]
          securityContext: *unprivileged
          volumeMounts:
            - name: bus
              mountPath: /run/dbus
            - name: media-bus
              mountPath: /var/run/bluetooth.liken.sh/dbus
      volumes:
        # The token is bound to this pod, so the API server knows the node of the operator.
        - name: token
          projected:
            defaultMode: 0400
            sources:
              - serviceAccountToken:
                  path: token
                  expirationSeconds: 3600
              - configMap:
                  name: kube-root-ca.crt
                  items:
                    - key: ca.crt
                      path: ca.crt
              - downwardAPI:
                  items:
                    - path: namespace
                      fieldRef:
                        fieldPath: metadata.namespace
        # In memory, because the Bluetooth keys must not be written to a disk of the node. They are
        # stored in Secrets.
        - name: bonds
          emptyDir:
            medium: Memory
            sizeLimit: 16Mi
        # The socket of bluetoothd's bus, which allows everything, so it does not leave the pod.
        - name: bus
          emptyDir:
            medium: Memory
            sizeLimit: 1Mi
        # Lines for bluetoothd's main.conf and input.conf: docs/how-to/settings.md.
        - name: settings
          configMap:
            name: bluetoothd
            optional: true
        # The state that the probes read.
        - name: health
          emptyDir:
            medium: Memory
            sizeLimit: 1Mi
        # Not an emptyDir, because pods with a claim on the media bus mount this folder, and its path
        # must stay the same when this pod is replaced.
        - name: media-bus
          hostPath:
            path: /var/run/bluetooth.liken.sh/dbus
            type: DirectoryOrCreate
        # The socket of the relay, which runs in its own pod.
        - name: relay
          hostPath:
            path: /run/bluetooth.liken.sh
            type: DirectoryOrCreate
        # The kubelet finds the driver here.
        - name: plugin
          hostPath:
            path: /var/lib/kubelet/plugins/bluetooth.liken.sh
            type: DirectoryOrCreate
        - name: registry
          hostPath:
            path: /var/lib/kubelet/plugins_registry
            type: DirectoryOrCreate
        # The container runtime reads here which devices a container gets.
        - name: cdi
          hostPath:
            path: /var/run/cdi
            type: DirectoryOrCreate
        # Has the file `disabled` after ./install undo, when the node uses its radio itself.
        - name: node-state
          hostPath:
            path: /var/lib/bluetooth.liken.sh
            type: DirectoryOrCreate
