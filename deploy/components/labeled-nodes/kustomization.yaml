# For install-liken.yaml on a cluster where only some nodes have a radio: runs the pods only on nodes with
# the label bluetooth.liken.sh/radio=true. Otherwise a pod stays Pending on each of the other nodes, and
# kubectl rollout status does not end. install.yaml already does this.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target:
      kind: DaemonSet
      name: bluetooth-operator
    patch: |
      - op: add
        path: /spec/template/spec/nodeSelector/bluetooth.liken.sh~1radio
        value: "true"
  # base/relay.yaml says why the relay gets an affinity instead.
  - target:
      kind: DaemonSet
      name: uinputrelay
    patch: |
      - op: add
        path: /spec/template/spec/affinity/nodeAffinity
        value:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - {key: bluetooth.liken.sh/radio, operator: In, values: ["true"]}
