# Gives the status of Adapters and Peripherals, and the metrics, the shape that programs for liken's Go operator
# read, such as its media-operator. docs/start/migrating.md lists the fields.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - path: operator.yaml
