# For a cluster with liken's DRA driver. The operator's pod claims the radios of its node, so no node needs
# a label, and the container of bluetoothd is not privileged.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base
  - deviceclass.yaml
  - claim.yaml
  - policy.yaml
patches:
  - path: operator.yaml
  - path: relay.yaml
