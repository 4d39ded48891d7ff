"""The metric that silences the alert BluetoothTaintsDropped on Kubernetes 1.34."""

from contextlib import nullcontext

import pytest
from bluetooth_operator import run
from bluetooth_operator.metrics.exporter import Metrics

from harness.waiting import until

pytestmark = pytest.mark.api


async def test_the_operator_exports_the_version_of_its_api_server(system, monkeypatch):
    async def exported():
        return metrics.registry.get_sample_value("bluetooth_kubernetes_minor_version")

    metrics = Metrics(system.config.bluetooth, liken=False)
    monkeypatch.setattr(run, "_measurements", lambda _: nullcontext(metrics))
    system.start()
    assert (1, await until(exported, "the version")) == await system.api.server_version()
