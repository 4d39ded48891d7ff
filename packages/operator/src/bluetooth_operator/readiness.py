"""Explains why the operator is not ready, for its log and for its container's readiness probe."""

from __future__ import annotations

from draplugin import Registration


def problem(*, listed: bool, registration: Registration) -> str:
    """Return why the operator is not ready and what a user can do, or "" if it is ready.

    `listed` says whether the operator has listed its objects from the API server, and
    `registration` is the state of its registration with the kubelet. Readiness does not depend on
    Bluetooth: without a radio or bluetoothd, the operator still publishes the devices, with taints.
    """
    if not listed:
        return (
            "The operator has not read its objects from the API server yet. If this lasts, read the"
            " errors in its log."
        )
    if registration.state == "refused":
        return f"The kubelet refuses to register the driver: {registration.error}."
    if registration.state == "unavailable":
        return f"The driver cannot create its sockets: {registration.error}."
    if registration.state != "registered":
        return (
            "The kubelet has not registered the driver yet. If this lasts, the kubelet uses a"
            " directory other than /var/lib/kubelet; change the paths of the volumes."
        )
    return ""
