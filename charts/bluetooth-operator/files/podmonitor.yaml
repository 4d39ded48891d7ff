apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: bluetooth-operator
  namespace: bluetooth-system
  labels:
    app.kubernetes.io/name: bluetooth-operator
    app.kubernetes.io/part-of: bluetooth.liken.sh
spec:
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels:
      app.kubernetes.io/name: bluetooth-operator
  podMetricsEndpoints:
    - port: metrics
      interval: 30s
      relabelings:
        - sourceLabels: [__meta_kubernetes_pod_node_name]
          targetLabel: node
