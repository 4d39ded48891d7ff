"""List the public interface of the packages, CRDs, chart and ./install, except Python names."""

from __future__ import annotations

from pathlib import Path

from bluetooth_operator.kinds.reasons import Reason
from bluetooth_operator.plan.claims.resource_slice import devices

from . import chart, cluster_names, commands, installer, json_keys, metric_labels, page, samples
from .listing import Item


def offer(repository: Path) -> set[Item]:
    """Return every public command, flag, field, key and metric of `repository` as an item.

    The packages that Python imports have to come from `repository`.
    """
    return {
        *commands.commands(repository),
        *commands.variables(repository),
        *installer.words(repository),
        *chart.values(repository),
        *page.page_names(),
        *json_keys.json_keys(),
        *json_keys.doctor_keys(),
        *cluster_names.crd_fields(repository),
        *cluster_names.attributes(devices(samples.reservations.world())),
        *cluster_names.keys(),
        *cluster_names.reasons(Reason),
        *cluster_names.draplugin_metrics(),
        *cluster_names.operator_metrics(),
        *metric_labels.label_values(),
    }
