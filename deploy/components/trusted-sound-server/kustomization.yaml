# Lets pods with a claim on the media bus set a speaker's own volume and use headsets. docs/how-it-works/threat-model.md says
# what else they can then do.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - path: operator.yaml
