"""The names that users see in Kubernetes objects and on nodes."""

from __future__ import annotations

DRIVER = "bluetooth.liken.sh"
GROUP = "bluetooth.liken.sh"
VERSION = "v1alpha1"
API_VERSION = f"{GROUP}/{VERSION}"
FIELD_MANAGER = "bluetooth-operator"

CDI_KIND = f"{DRIVER}/controller"
MEDIA_SUFFIX = "-media"
SUPPORTS_SOUND = "sound.liken.sh/supportsSound"

# Attributes that all devices of the driver have. `draplugin lint` finds this in the entry points.
COMMON_ATTRIBUTES = ("address",)

# These finalizers delay a deletion until the operator that serves the radio has done its part.
PERIPHERAL_FINALIZER = f"{GROUP}/unpair"
ADAPTER_FINALIZER = f"{GROUP}/adapter-present"
# That of liken's Go operator. `kubectl bluetooth migrate` removes it as its last step.
GO_ADAPTER_FINALIZER = f"{GROUP}/radio-present"

# Users commit Adapters and Peripherals for their specs. A tool that prunes one would unpair
# devices.
KEEP_ANNOTATIONS = {
    "argocd.argoproj.io/sync-options": "Prune=false,Delete=false",
    "kustomize.toolkit.fluxcd.io/prune": "disabled",
}
# The labels and annotations with which Argo CD, Flux, Helm, and k3s or Fleet mark their objects.
SYNC_MARKS = (
    "argocd.argoproj.io/tracking-id",
    "argocd.argoproj.io/instance",
    "kustomize.toolkit.fluxcd.io/name",
    "meta.helm.sh/release-name",
    "objectset.rio.cattle.io/id",
)

# On a Peripheral: disconnect the device once; see plan.controllers.switching_off.
DISCONNECT_ANNOTATION = f"{GROUP}/disconnect"

ADAPTER_LABEL = f"{GROUP}/adapter"
# On a bond Secret: the namespace and the UID of the PairingRequest for which the bond was made.
NAMESPACE_LABEL = f"{GROUP}/namespace"
REQUEST_ANNOTATION = f"{GROUP}/request"
# On a bond Secret: the number of the pairing whose keys it has; see kinds/ledger.py.
PAIRING_ANNOTATION = f"{GROUP}/pairing"
# On a bond Secret: "true" if the device is blocked, so that it is also without its Peripheral.
BLOCKED_ANNOTATION = f"{GROUP}/blocked"
# On a Secret with a key in doubt, instead of ADAPTER_LABEL, by which every release loads a bond.
HELD_LABEL = f"{GROUP}/held"
# In its name, between the device and its receipt.
HELD_INFIX = "-held-"
# At the end of the name of a Secret that has the spec of an object which the operator will create.
SPEC_SUFFIX = "-spec"
# On an encrypted bond Secret: the name of the key, so that a selector finds those with an old key.
KEY_LABEL = f"{GROUP}/key"
# On a bond Secret and on a Lease: see kinds/formats.py.
FORMAT_ANNOTATION = f"{GROUP}/format"
SECRET_TYPE = f"{GROUP}/bond"
SECRET_PREFIX = "bluetooth-bond-"  # noqa: S105 - a name, not a secret
IDENTITY_PREFIX = "bluetooth-identity-"
# On the Secret with the identity key of a radio: the radio.
IDENTITY_LABEL = f"{GROUP}/identity"
NODES_KEY = "nodes.json"

TAINT_DISCONNECTED = f"{DRIVER}/disconnected"
TAINT_NO_INPUT_NODE = f"{DRIVER}/no-input-node"
TAINT_NODE_MOVED = f"{DRIVER}/node-moved"
# The condition of a device in the status of a claim whose pods are evicted: plan.claims.evictions.
EVICTING = "Evicting"
# On a pod: the name of a ResourceClaimTemplate; see deploy/components/claim-by-annotation.
CLAIM_ANNOTATION = f"{GROUP}/claim"
# The folder of the relay's option --openable-nodes.
OPENABLE_NODES = "/dev/.udev/bluetooth.liken.sh"

# On the Lease of each operator: what selects it, and the radios of its node.
OPERATOR_LABEL = ("app.kubernetes.io/name", "bluetooth-operator")
ADAPTERS_ANNOTATION = f"{GROUP}/adapters"
# There too: see `kinds.ledger.receipt`.
RECEIPTS_ANNOTATION = f"{GROUP}/receipts"
# Operators of 0.1.0 take the first name among the Leases for the leader's. This one comes before
# those of nodes, so none of them leads while it is renewed.
LEADER_LEASE = "0--leader"
# On an Adapter, by the leader: the other nodes that have a radio with the same address.
ALSO_ON_ANNOTATION = f"{GROUP}/also-on"
# On an Adapter without spec.privacy: the mode that it has taken from the other radios of its node.
FOLLOWED_PRIVACY_ANNOTATION = f"{GROUP}/followed-privacy"

# The directory with the socket of the container media-bus. A claim mounts it at the same path.
BUS_DIRECTORY = "/var/run/bluetooth.liken.sh/dbus"
BUS_SOCKET = f"{BUS_DIRECTORY}/system_bus_socket"

# The service of LE input devices (HID over GATT).
HID_OVER_GATT = "00001812-0000-1000-8000-00805f9b34fb"

# What the operator and doctor say about a radio that the kernel could not set up.
KERNEL_LOG = "sudo dmesg | grep -i bluetooth"
FIRMWARE_ADVICE = (
    "Usually its firmware is missing. Install the package linux-firmware, or on Debian the package"
    " for its maker, such as firmware-realtek. Then plug the radio in again or restart the node."
)
