apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: uinputrelay
  namespace: bluetooth-system
spec:
  template:
    spec:
      # The relay's udev rule hides Bluetooth keyboards from the node. So the relay must not start on a node whose
      # preparation was refused.
      initContainers:
        - name: wait-for-node
          image: set-by-kustomization
          command:
            - sh
            - -c
            - |
              trap 'exit 1' TERM
              echo "Waiting until the container prepare-node of the operator's pod has prepared this node."
              until [ -e /modules-load.d/bluetooth.liken.sh.conf ]; do sleep 1; done
          securityContext:
            runAsUser: 65534
            runAsGroup: 65534
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: modules-load
              mountPath: /modules-load.d
              readOnly: true
      volumes:
        - name: modules-load
          hostPath:
            path: /etc/modules-load.d
            type: DirectoryOrCreate
