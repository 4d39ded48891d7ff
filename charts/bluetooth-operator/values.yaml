# The values of the chart, with their defaults. docs/start/other-tools.md shows how to install it.
# The chart has two DaemonSets: the operator with bluetoothd, and the relay.

# Where the three images come from.
images:
  # The registry and the path before the name of each image. The default matches the images that
  # "./install node" builds and imports.
  registry: docker.io/library
  # The tag of the images. If it is empty, the version of the chart is used.
  tag: ""
  # The names of Secrets in the release's namespace with which the kubelet pulls the images.
  pullSecrets: []

# Set this on a cluster with liken's DRA driver. The operator's pod then claims the radios from that
# driver, and the nodes need no label: docs/start/other-tools.md.
liken: false
# With `liken`, run only on the nodes that have the label bluetooth.liken.sh/radio=true.
# Without `liken`, the pods always need that label.
labeledNodes: false
# Further labels that a node must have to run the pods of both DaemonSets.
nodeSelector: {}
# The tolerations of both DaemonSets. By default they tolerate every taint, so that they run on
# every node with a radio.
tolerations:
  - operator: Exists
# Affinity rules for the pods of both DaemonSets. They are added to the chart's own rules.
affinity: {}
# Further labels for the pods of both DaemonSets. You cannot replace a label that the chart sets.
podLabels: {}
# Further annotations for the pods of both DaemonSets.
podAnnotations: {}
# The priority class of both DaemonSets. With a lower class, or with "" for no class, the kubelet
# can evict their pods when the node runs short of memory.
priorityClassName: system-node-critical

# The kubelet's root folder on the nodes. Set it to /var/lib/k0s/kubelet on k0s, and to
# /var/snap/microk8s/common/var/lib/kubelet on MicroK8s.
kubeletRoot: /var/lib/kubelet
# Set this if SELinux is enforcing on the nodes.
selinux: false
# Prepare each node with a privileged container, which loads the kernel modules and stops the node's
# own Bluetooth service. Use this for nodes that you cannot log in to.
prepareNode: false
# What may lose Bluetooth when that container stops the node's own service: `keyboards`, `programs`
# or both. The container refuses any other loss: docs/start/other-tools.md.
prepareNodeDisconnects: []
# Encrypt the Bluetooth keys in their Secrets. First put a key file on each node with a radio:
# docs/how-to/encryption.md.
encryptedKeys: false
# Let an annotation give a pod a claim, so that the pods of any Helm chart can get controllers:
# docs/how-to/workloads.md. This has no effect unless the API server supports
# MutatingAdmissionPolicy, as Kubernetes 1.36 does.
claimByAnnotation: true
# Lend a free gamepad to the one running game that asks for guests and could have been given it.
# With false, a pod only ever reads the devices that the scheduler has allocated to its claim.
guests: true
# Add metrics, alerts and a dashboard: docs/reference/metrics.md. This needs the CRDs of the
# Prometheus Operator.
monitoring: false
# Also provide the status fields and the metrics of liken's Go operator, for programs that read
# them: docs/start/migrating.md.
likenStatus: false
# Let pods with a claim on a media bus set a speaker's own volume and use headsets. Read the risks
# first: docs/how-it-works/threat-model.md.
trustedSoundServer: false
# Let programs of the nodes, such as Home Assistant, keep Bluetooth. Every local user can then call
# bluetoothd, and read what is typed on a Bluetooth Low Energy keyboard: docs/start/host-bus.md.
hostBus: false

# A web page on which a household pairs controllers: docs/how-to/web.md. It runs in the namespace
# bluetooth-web.
web:
  # true installs the page, and false does not. With null, the page is installed if `expose` is
  # https or http.
  enabled: null
  # https or http makes the page reachable on a port of every node (a NodePort), so that your home
  # needs no DNS name for it. With https, the page creates its own certificate.
  expose: ""
  # The number of that node port. With 0, Kubernetes chooses a free port.
  port: 0
  # The namespace in which the page creates its PairingRequests. That namespace must exist.
  household: default
  # The radios that the page shows and uses: names from "kubectl get adapters", Bluetooth addresses,
  # or the word all. By default the page shows no radio.
  radios: []
  # What the household may do besides pairing, renaming and switching off controllers: a list with
  # any of block, unpair, restart and play.
  allow: []
  # The URL at which a phone reaches the page, such as https://pads.home.example. If it is empty,
  # the host of the Ingress is used.
  url: ""
  # The chart creates an Ingress for the page if you set `host`. `tlsSecret` names a Secret with a
  # certificate, in the namespace bluetooth-web. Without it, the Ingress controller uses its own.
  ingress:
    host: ""
    className: ""
    tlsSecret: ""
    annotations: {}
  # Affinity rules for the page's pod. The values for the DaemonSets above, such as `affinity` and
  # `tolerations`, do not apply to that pod. It runs beside an operator, where an imported image is,
  # unless `images.registry` is set or these rules require certain nodes.
  affinity: {}
  # Further tolerations for the page's pod.
  tolerations: []
  # Further labels for the page's pod.
  podLabels: {}
  # Further annotations for the page's pod.
  podAnnotations: {}
  # The priority class of the page's pod. With "", the pod has no class.
  priorityClassName: ""
  # Further environment variables for the page's container, written as in a pod.
  env: []

# Create the DeviceClass bluetooth-input, with which pods can claim any paired input device.
# An upgrade never changes a class that exists, and Helm never deletes it. A tool that only renders the
# chart, such as Argo CD, cannot see the class. Set this to false there if you write the class yourself.
deviceClass: true
# Create and update the CRDs and the policies that protect them. Helm never deletes them, because that
# would delete all Adapters and Peripherals.
crds: true

# Requests and limits for each container. They are merged into the defaults that
# docs/start/install.md lists.
# An example: relay: {limits: {memory: 128Mi}}
resources:
  bluetoothd: {}
  operator: {}
  media-bus: {}
  relay: {}
  web: {}

# Let the operator also log debug messages: docs/reference/metrics.md. They contain no key, passkey
# or keystroke.
debugLogs: false

# Further environment variables for each container, written as in a pod.
# An example: operator: [{name: LOG_FORMAT, value: json}]
env:
  bluetoothd: []
  operator: []
  media-bus: []
  relay: []
