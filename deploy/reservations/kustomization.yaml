# The base does not contain this policy, because Kubernetes serves its kinds only since 1.36.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - policy.yaml
