"""Asks the API server whether the cluster has device taints, with the rights of a tenant."""

from __future__ import annotations

import json

from ..model.claims import single_claim, tolerations
from ..model.kinds.claims import Template
from .kubectl import Kubectl, KubectlError


def has_taints(kubectl: Kubectl, namespace: str) -> bool | None:
    """Return whether device taints work, or None if the user may not create a template to try.

    Without the feature gate DRADeviceTaints, Kubernetes 1.35 and newer drop the tolerations of a
    template, which a dry run shows. 1.34 keeps them, but evicts wrongly with that gate, so the gate
    has to be off there (kubernetes #132927 and #134434).
    """
    server = json.loads(kubectl.versions)["serverVersion"]
    if (int(server["major"]), int(server["minor"].rstrip("+"))) < (1, 35):
        return False
    exactly = {
        "deviceClassName": single_claim.DEVICE_CLASS,
        "tolerations": [single_claim.TOLERATES_SLEEP],
    }
    devices = {"requests": [{"name": "probe", "exactly": exactly}]}
    probe = single_claim.with_devices(devices, "", template=True, namespace="")
    probe["metadata"] = {"generateName": "probe-"}
    options = ("--dry-run=server", "--filename=-", "--output=json", "--validate=false")
    try:
        stored = kubectl.run(
            "create", *options, f"--namespace={namespace}", stdin=json.dumps(probe)
        )
    except KubectlError as error:
        if error.reason != "Forbidden":
            raise
        return None
    return tolerations.are_stored(Template.parse(json.loads(stored)).devices)
