# Metrics, alerts and a dashboard for Prometheus and Grafana. docs/reference/metrics.md says how to use this component.
# Its objects need the kinds of the Prometheus Operator.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - podmonitor.yaml
  - alerts.yaml
configMapGenerator:
  # Grafana's sidecar loads the ConfigMaps with this label.
  - name: bluetooth-dashboard
    namespace: bluetooth-system
    files:
      - bluetooth.json=dashboard.json
    options:
      disableNameSuffixHash: true
      labels:
        grafana_dashboard: "1"
patches:
  - path: operator.yaml
