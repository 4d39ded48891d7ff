images:
  # Where the three images are. The default is the name of images that were built here and imported.
  registry: docker.io/library
  # The default is the version of the chart.
  tag: ""
  # Names of Secrets in the release's namespace.
  pullSecrets: []

# For a cluster with liken's DRA driver: the operator's pod claims the radios, and no node needs a label.
liken: false
# With liken, still run only on the nodes with the label bluetooth.liken.sh/radio=true.
labeledNodes: false
# Further labels that a node has to have.
nodeSelector: {}
# The default runs on every node with a radio, whatever its taints are.
tolerations:
  - operator: Exists
# For the pods of both DaemonSets. The chart's own labels cannot be replaced.
affinity: {}
podLabels: {}
podAnnotations: {}
# With "" the pods have no class, and a node that lacks memory can evict them.
priorityClassName: system-node-critical

# k0s: /var/lib/k0s/kubelet. MicroK8s: /var/snap/microk8s/common/var/lib/kubelet.
kubeletRoot: /var/lib/kubelet
# For nodes on which SELinux is enforcing. It is not tested yet.
selinux: false
# A privileged container loads the kernel modules and stops the node's own Bluetooth service.
prepareNode: false
# Encrypt the Secrets with a key file that each node needs first: docs/how-to/encryption.md.
encryptedKeys: false
# Where the server can, an annotation gives a pod a claim: docs/how-to/workloads.md.
claimByAnnotation: true
# Metrics, alerts and a dashboard. This needs the CRDs of the Prometheus Operator.
monitoring: false
# The status and the metrics that programs for liken's Go operator read: docs/start/migrating.md.
likenStatus: false
# Pods with a claim on the media bus may set a speaker's own volume and use headsets: docs/how-it-works/threat-model.md.
trustedSoundServer: false
# Programs of the nodes, such as Home Assistant, keep Bluetooth. Every local user can then call bluetoothd,
# and read what is typed on an LE keyboard: docs/start/host-bus.md.
hostBus: false

# A page on which a household pairs controllers, in the namespace bluetooth-web: docs/how-to/web.md.
web:
  # Without true or false, it is on if `expose` is set.
  enabled: null
  # https or http: a port of the nodes, for a home without its own DNS. With https the page makes its certificate.
  expose: ""
  # That port. With 0, Kubernetes chooses one.
  port: 0
  # The namespace of its PairingRequests. It has to exist.
  household: default
  # Names from "kubectl get adapters", addresses, or the word all.
  radios: []
  # Any of block, unpair and restart.
  allow: []
  # Where a phone reaches the page. The default is the host of the Ingress.
  url: ""
  # There is an Ingress if it has a host.
  ingress:
    host: ""
    className: ""
    tlsSecret: ""
    annotations: {}
  # For the page's pod, to which the values of the DaemonSets do not apply.
  affinity: {}
  tolerations: []
  podLabels: {}
  podAnnotations: {}
  priorityClassName: ""
  env: []

# The DeviceClass bluetooth-input, with which pods can claim any paired input device.
deviceClass: true
# The CRDs. Helm never deletes them, because that would delete all pairings.
crds: true

# Merged into the requests and limits of each container.
resources:
  bluetoothd: {}
  operator: {}
  media-bus: {}
  relay: {}

# Further variables of each container, as in a pod: [{name: LOG_FORMAT, value: json}].
env:
  bluetoothd: []
  operator: []
  media-bus: []
  relay: []
