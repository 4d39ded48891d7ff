# Prepares each node when the operator's pod starts, so that you do not have to log in to it. For this a privileged
# container runs prepare-node.sh in the file system of the node.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
configMapGenerator:
  - name: prepare-node
    namespace: bluetooth-system
    files: [prepare-node.sh]
patches:
  - path: operator.yaml
  - path: relay.yaml
replacements:
  # Any image with a shell would do. This one is on the node anyway.
  - source:
      kind: DaemonSet
      name: bluetooth-operator
      fieldPath: spec.template.spec.initContainers.[name=bluetoothd].image
    targets:
      - select:
          kind: DaemonSet
          name: bluetooth-operator
        fieldPaths: ["spec.template.spec.initContainers.[name=prepare-node].image"]
      - select:
          kind: DaemonSet
          name: uinputrelay
        fieldPaths: ["spec.template.spec.initContainers.[name=wait-for-node].image"]
