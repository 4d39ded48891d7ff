apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: bluetooth-operator
  namespace: bluetooth-system
spec:
  template:
    spec:
      # kustomize puts this container before the others.
      initContainers:
        - name: prepare-node
          image: set-by-kustomization
          command: [sh, -c, chroot /node sh < /prepare/prepare-node.sh]
          env:
            # Without it systemctl does nothing in a chroot.
            - name: SYSTEMD_IGNORE_CHROOT
              value: "1"
            # What may lose Bluetooth when the node's own service stops: "keyboards", "programs" or
            # "keyboards,programs". The container refuses any other loss.
            - name: DISCONNECT
              value: ""
            # With the component host-bus, the programs of the node lose nothing.
            - name: HOST_BUS
              valueFrom:
                fieldRef:
                  fieldPath: metadata.annotations['bluetooth.liken.sh/host-bus']
          terminationMessagePolicy: FallbackToLogsOnError
          # Privileged, to load kernel modules and to tell systemd to stop a service.
          securityContext:
            runAsUser: 0
            runAsGroup: 0
            privileged: true
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: prepare-node
              mountPath: /prepare
              readOnly: true
            - name: node
              mountPath: /node
      volumes:
        - name: prepare-node
          configMap:
            name: prepare-node
        - name: node
          hostPath:
            path: /
            type: Directory
