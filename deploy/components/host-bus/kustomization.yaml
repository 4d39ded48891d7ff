# Puts bluetoothd on the system bus of each node, so that programs such as Home Assistant keep Bluetooth.
# Every local user can then call bluetoothd, and read what is typed on an LE keyboard: docs/start/host-bus.md.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  # The container by its position, because a patch by name would move it in front of prepare-node.
  # The folder and not the socket, which a restart of the bus can replace.
  - target: {kind: DaemonSet, name: bluetooth-operator}
    patch: |
      - {op: test, path: /spec/template/spec/initContainers/-1/name, value: bluetoothd}
      - op: add
        path: /spec/template/spec/initContainers/-1/volumeMounts/-
        value: {name: host-bus, mountPath: /run/host-bus, readOnly: true}
      - op: add
        path: /spec/template/spec/volumes/-
        value: {name: host-bus, hostPath: {path: /run/dbus, type: DirectoryOrCreate}}
  # The annotation tells the component prepare-node that the node's programs keep Bluetooth.
  - target: {kind: DaemonSet, name: bluetooth-operator}
    patch: |
      kind: DaemonSet
      metadata: {name: bluetooth-operator}
      spec: {template: {metadata: {annotations: {bluetooth.liken.sh/host-bus: "true"}}}}
