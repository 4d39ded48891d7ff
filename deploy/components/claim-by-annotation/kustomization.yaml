# Gives controllers to the pods of charts that have no field for claims: docs/how-to/workloads.md. It needs Kubernetes 1.36.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - policy.yaml
