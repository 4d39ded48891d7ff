# The kinds and the policies that outlast an installation. Deleting the kinds deletes all their objects.
# No file contains the operator's namespace, because deleting that file would delete the Bluetooth keys.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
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
