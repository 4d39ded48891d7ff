# The relay, one on each node with an operator's pod. It creates the virtual input devices that pods read.
# It has its own DaemonSet, because an update starts the new relay before the old one ends, which the
# operator's pod cannot do. resources.yaml has its CPU and memory.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: uinputrelay
  namespace: bluetooth-system
  labels:
    app.kubernetes.io/name: uinputrelay
    app.kubernetes.io/part-of: bluetooth.liken.sh
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: uinputrelay
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      # The new relay takes the devices over from the running one, so that no pod notices the update.
      # Only with maxSurge does a deleted pod get its successor while it is still terminating
      # (podsShouldBeOnNode in Kubernetes' pkg/controller/daemon/daemon_controller.go).
      maxSurge: 1
      maxUnavailable: 0
  template:
    metadata:
      labels:
        app.kubernetes.io/name: uinputrelay
        app.kubernetes.io/part-of: bluetooth.liken.sh
    spec:
      serviceAccountName: uinputrelay
      automountServiceAccountToken: false
      # A year. Without a successor, the relay ends with the last container that has one of its devices.
      terminationGracePeriodSeconds: 31536000
      priorityClassName: system-node-critical
      tolerations:
        - operator: Exists
      nodeSelector:
        kubernetes.io/os: linux
      # A kubelet that starts kills each pod whose nodeSelector no longer matches, even a relay that waits. In the pod of
      # a DaemonSet, the node's name replaces this affinity (ReplaceDaemonSetPodNodeNameNodeAffinity in Kubernetes).
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - {key: bluetooth.liken.sh/radio, operator: In, values: ["true"]}
      # udev sends its events only in the host's network namespace and the initial user namespace.
      hostNetwork: true
      hostUsers: true
      containers:
        - name: relay
          image: uinputrelay
          # Container runtimes copy the nodes in /dev into privileged containers, except those in /dev/.udev.
          # While pods use its devices, a deleted relay waits for its successor, and then for the end of these pods.
          # The operator mounts the in-use file into them, so its path has to be the same on the node.
          command: [uinputrelay, serve, --socket, /run/bluetooth.liken.sh/relay.sock,
                    --handoff, /run/uinputrelay/handoff.sock, --phys-prefix, bluetooth.liken.sh,
                    --udev-rule, /run/udev/rules.d/72-bluetooth.liken.sh.rules,
                    --openable-nodes, /dev/.udev/bluetooth.liken.sh, --linger, "25",
                    --in-use-file, /run/bluetooth.liken.sh/in-use,
                    --in-use-advice, 'Do not delete this pod with --force. "kubectl bluetooth doctor" names the pods to end.']
          # Privileged, because the device cgroup of other containers blocks /dev/uinput and input
          # devices that appear later. At startup the relay drops the privileges that it does not need.
          # It has no token.
          securityContext:
            runAsUser: 0
            runAsGroup: 0
            privileged: true
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: dev
              mountPath: /dev
            - name: udev
              mountPath: /run/udev
              readOnly: true
            # The relay writes a rule that hides its devices from the node's own programs.
            - name: udev-rules
              mountPath: /run/udev/rules.d
            - name: socket
              mountPath: /run/bluetooth.liken.sh
            - name: handoff
              mountPath: /run/uinputrelay
            - name: health
              mountPath: /run/health
            - name: node-state
              mountPath: /var/lib/bluetooth.liken.sh
              readOnly: true
      volumes:
        # The host's /dev, because new devices do not appear in the /dev of a container.
        - name: dev
          hostPath:
            path: /dev
            type: Directory
        - name: udev
          hostPath:
            path: /run/udev
            type: DirectoryOrCreate
        - name: udev-rules
          hostPath:
            path: /run/udev/rules.d
            type: DirectoryOrCreate
        - name: socket
          hostPath:
            path: /run/bluetooth.liken.sh
            type: DirectoryOrCreate
        # The socket on which the next relay gets access to all input. Only relays mount this folder.
        - name: handoff
          hostPath:
            path: /run/uinputrelay
            type: DirectoryOrCreate
        # The state that the probes read.
        - name: health
          emptyDir:
            medium: Memory
            sizeLimit: 1Mi
        # Has the file `disabled` after ./install undo, when the node uses its radio itself.
        - name: node-state
          hostPath:
            path: /var/lib/bluetooth.liken.sh
            type: DirectoryOrCreate
