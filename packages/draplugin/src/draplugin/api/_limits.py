"""Limits of the Kubernetes API on ResourceSlices and their devices.

Each constant has a comment that names its original in k8s.io/api/resource/v1/types.go at v1.37.
"""

#: ResourceSliceMaxDevices.
MAX_DEVICES = 128
#: ResourceSliceMaxDevicesWithTaintsOrConsumesCounters: the limit for a slice in which any device
#: has taints or consumes counters, since 1.35.
MAX_DEVICES_WITH_TAINTS = 64
#: ResourceSliceMaxAttributesAndCapacitiesPerDevice.
MAX_ATTRIBUTES_AND_CAPACITIES = 32
#: DeviceTaintsMaxLength: taints of one device. It was 4 before 1.35.
MAX_TAINTS = 16
#: DeviceAttributeMaxValueLength: bytes of UTF-8 in a string or version attribute.
MAX_VALUE_BYTES = 64
#: DeviceMaxDomainLength: the domain in the name of an attribute or capacity, `<domain>/<ID>`.
MAX_DOMAIN_BYTES = 63
#: DeviceMaxIDLength: the ID in the name of an attribute or capacity.
MAX_ID_BYTES = 32
