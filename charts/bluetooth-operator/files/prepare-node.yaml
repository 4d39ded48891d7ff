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
