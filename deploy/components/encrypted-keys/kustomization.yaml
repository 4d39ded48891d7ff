# Encrypts the Secrets with the Bluetooth keys. docs/how-to/encryption.md says what this protects, and how to create the
# key file on each node first.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - path: operator.yaml
