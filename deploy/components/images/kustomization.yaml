# The only place with the registry and the tags of the images. To use your own registry, set newName,
# such as registry.example/bluetooth-operator. For imported images, CRI-O needs docker.io/library/ before each
# name; the generated manifests have that.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
images:
  - name: bluetooth-operator
    newName: bluetooth-operator
    newTag: 0.8.0
  - name: bluetooth-bluetoothd
    newName: bluetooth-bluetoothd
    newTag: 0.8.0
  - name: uinputrelay
    newName: uinputrelay
    newTag: 0.8.0
