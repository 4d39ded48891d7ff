# The pod uses the host's network, so the metrics are served at the address of the node, without a password.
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
            - name: HOST_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.hostIP
            - name: METRICS_ADDRESS
              value: $(HOST_IP):9477
          ports:
            - name: metrics
              containerPort: 9477
