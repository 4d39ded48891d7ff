# The namespace, the kinds, and the policies that protect them. They are separate from the installation, because
# deleting the namespace deletes the Secrets with the Bluetooth keys, and deleting the kinds deletes all their objects.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - namespace.yaml
  - adapters.yaml
  - peripherals.yaml
  - pairingrequests.yaml
  - removal.yaml
# To delete all kinds with one command: kubectl delete crd -l app.kubernetes.io/part-of=bluetooth.liken.sh
labels:
  - pairs:
      app.kubernetes.io/part-of: bluetooth.liken.sh
# Argo CD and Flux keep these objects, also when they are removed from the repository.
commonAnnotations:
  argocd.argoproj.io/sync-options: Prune=false,Delete=false
  kustomize.toolkit.fluxcd.io/prune: disabled
