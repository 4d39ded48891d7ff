# The installation for any cluster, without the kinds in ../crds. The namespace has to exist.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - policy.yaml
  - evictions.yaml
  - warnings.yaml
  - mounts.yaml
  - successors.yaml
  - rbac.yaml
  - operator.yaml
  - relay.yaml
patches:
  - path: resources.yaml
  - path: probes.yaml
components:
  - ../components/images
