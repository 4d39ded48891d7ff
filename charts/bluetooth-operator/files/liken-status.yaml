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
            - name: LIKEN_STATUS
              value: "true"
