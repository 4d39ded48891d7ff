"""Everything except Python names that the imported packages and the CRDs offer to programs."""

from __future__ import annotations

from pathlib import Path

from bluetooth_operator.kinds.reasons import Reason
from bluetooth_operator.plan.devices import devices

from . import cluster_names, commands, json_keys, samples
from .listing import Item


def offer(repository: Path) -> set[Item]:
    """Return the items. The packages of `repository` have to be those that Python imports."""
    return {
        *commands.commands(repository),
        *commands.variables(repository),
        *json_keys.json_keys(),
        *json_keys.doctor_keys(),
        *cluster_names.crd_fields(repository),
        *cluster_names.attributes(devices(samples.world())),
        *cluster_names.keys(),
        *cluster_names.reasons(Reason),
        *cluster_names.draplugin_metrics(),
        *cluster_names.operator_metrics(),
    }
