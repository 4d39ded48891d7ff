apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: bluetooth-operator
  namespace: bluetooth-system
spec:
  template:
    spec:
      containers:
        - name: operator
          env:
            - name: BOND_KEYS
              value: /etc/bluetooth.liken.sh/keys
          volumeMounts:
            - name: keys
              mountPath: /etc/bluetooth.liken.sh/keys
              readOnly: true
      volumes:
        # Without the file the pod does not start, and cannot store keys that are not encrypted.
        - name: keys
          hostPath:
            path: /etc/bluetooth.liken.sh/keys
            type: File
